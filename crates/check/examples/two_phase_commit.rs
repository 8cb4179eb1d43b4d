//! Two-phase commit, written and checked in one file. Copy it as a template for your own protocol.
//!
//! The protocol follows Gray and Lamport, "Consensus on Transaction Commit" (2006), section 3. A
//! coordinator asks the resource managers to prepare a transaction. It commits once all of them are
//! prepared. Until then it may abort, and so may each manager that has not said yet that it is
//! prepared.
//!
//! ```text
//! cargo run --release -p althing-check --example two_phase_commit
//! cargo run --release -p althing-check --example two_phase_commit -- --broken
//! ```

use std::process::ExitCode;

use althing::{Durable, Event, Machine, NodeId, NodeSet, Outbox, Persistent};
use althing_check::{Cluster, Limits, Recovery};

fn main() -> ExitCode {
    let broken = std::env::args().any(|argument| argument == "--broken");
    let (ok, report) = if broken { check::<true>() } else { check::<false>() };
    println!("{report}");
    if ok { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

/// Returns whether all is well, and the printed report.
pub(crate) fn check<const HASTY: bool>() -> (bool, String) {
    let report = cluster::<HASTY>().verify(&Limits::default());
    (report.is_ok(), report.to_string())
}

/// What to check: a coordinator and three managers, with up to two crashes, on a network that loses,
/// repeats, delays and reorders messages.
fn cluster<const HASTY: bool>() -> Cluster<Participant<HASTY>> {
    let coordinator = NodeId::default();
    let nodes = NodeSet::first(4);
    let managers = nodes.without(coordinator);
    let recovery = Recovery::<Participant<HASTY>> {
        rounds: 2,
        schedule: |_, nodes| vec![(Patience, nodes)],
        answers: |_| None,
        goal: |participants| participants.iter().all(|participant| participant.has_decided()),
    };
    Cluster::<Participant<HASTY>>::new(nodes.iter().map(|id| Config { id, coordinator, managers }))
        .crashes(2)
        .describe(|participant| format!("{:?}", *participant.state))
        .always("Agreement", |view| {
            let any = |state| view.machines().any(|participant| *participant.state == state);
            !(any(State::Committed) && any(State::Aborted))
        })
        .each_step("PreparedIsDurable", |step| {
            step.sends().all(|(disk, _, said)| *said != Message::Prepared || disk == State::Prepared)
        })
        .recoverable("EveryoneDecides", recovery)
        .sometimes("all commit", |view| view.machines().all(|p| *p.state == State::Committed))
        .sometimes("all abort", |view| view.machines().all(|p| *p.state == State::Aborted))
}

/// The configuration of a participant. It is the coordinator, or one of the managers.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct Config {
    id: NodeId,
    coordinator: NodeId,
    managers: NodeSet,
}

/// How far a participant is in the transaction. This is all that it keeps on its disk.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
enum State {
    /// Nothing is promised yet.
    #[default]
    Working,
    /// A manager has promised to do what the coordinator decides.
    Prepared,
    Committed,
    Aborted,
}

impl Durable for State {
    type Write = Self;

    fn apply(&mut self, write: &Self) {
        *self = *write;
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Message {
    Prepare,
    Prepared,
    Commit,
    Abort,
}

/// The only timer: how long to wait for the others.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
struct Patience;

/// The coordinator or a manager. A `HASTY` coordinator has a bug: it does not wait for all managers.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Participant<const HASTY: bool> {
    config: Config,
    state: Persistent<State>,
    /// The managers that told the coordinator that they are prepared. A restart forgets them, and the
    /// coordinator asks again.
    prepared: NodeSet,
}

impl<const HASTY: bool> Machine for Participant<HASTY> {
    type Config = Config;
    type Durable = State;
    type Input = !;
    type Message = Message;
    type Timer = Patience;
    type Output = !;

    fn restart(config: Config, disk: State, out: &mut Outbox<Self>) -> Self {
        let participant = Self { config, state: Persistent::restored(disk), prepared: NodeSet::EMPTY };
        participant.speak(out);
        participant
    }

    fn durable(&self) -> State {
        *self.state
    }

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        match event {
            Event::Message { from, message } => self.receive(from, message, out),
            Event::Timer(Patience) => match *self.state {
                State::Working => self.enter(State::Aborted, out),
                State::Prepared => self.speak(out), // Its promise binds it, so it can only ask again.
                State::Committed | State::Aborted => {}
            },
            Event::Input(never) => match never {},
        }
    }
}

impl<const HASTY: bool> Participant<HASTY> {
    fn receive(&mut self, from: NodeId, message: Message, out: &mut Outbox<Self>) {
        match (message, *self.state) {
            (Message::Prepare, State::Working) => self.enter(State::Prepared, out),
            (Message::Prepared, State::Working) => {
                self.prepared = self.prepared.with(from);
                if self.prepared == self.config.managers || HASTY {
                    self.enter(State::Committed, out);
                }
            }
            (Message::Commit, State::Prepared) => self.enter(State::Committed, out),
            (Message::Abort, State::Working | State::Prepared) => self.enter(State::Aborted, out),
            // The sender missed the answer, so repeat it.
            (Message::Prepare | Message::Prepared, _) => self.speak(out),
            (Message::Commit | Message::Abort, _) => {}
        }
    }

    /// Changes the state on the disk, and tells the others once it is there.
    fn enter(&mut self, state: State, out: &mut Outbox<Self>) {
        self.state.record(state, out);
        self.speak(out);
    }

    /// Tells the others what they need to know about the current state.
    fn speak(&self, out: &mut Outbox<Self>) {
        let Config { id, coordinator, managers } = self.config;
        let coordinates = id == coordinator;
        let message = match *self.state {
            State::Working if coordinates => Some(Message::Prepare),
            State::Prepared => Some(Message::Prepared),
            State::Committed if coordinates => Some(Message::Commit),
            State::Aborted => Some(Message::Abort),
            State::Working | State::Committed => None,
        };
        let others = if coordinates { managers } else { NodeSet::only(coordinator) };
        if let Some(message) = message {
            others.iter().for_each(|to| out.send(to, message));
        }
        if !self.has_decided() {
            out.arm(Patience);
        }
    }

    fn has_decided(&self) -> bool {
        matches!(*self.state, State::Committed | State::Aborted)
    }
}
