//! A lock service with leases and fencing tokens, checked with drifting clocks and crashes.
//!
//! ```sh
//! cargo run --release -p althing-check --example lease
//! cargo run --release -p althing-check --example lease -- counts-from-grant
//! ```

use std::process::ExitCode;

use althing::observe::{History, Step};
use althing::{Durable, Event, Machine, NodeId, Op, Outbox, Persistent};
use althing_check::time::Window;
use althing_check::{Cluster, Limits};

/// Mistakes that the checker must find.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) enum Bug {
    /// A worker counts its lease from the grant, not from its request.
    CountsFromGrant,
    /// A restarted service grants a lease at once.
    ForgetsLease,
    /// The service sends a token before it is on the disk.
    GrantsFirst,
    /// The service gives every lease the same token.
    ReusesToken,
}

const BUGS: [(&str, Bug); 4] = [
    ("counts-from-grant", Bug::CountsFromGrant),
    ("forgets-lease", Bug::ForgetsLease),
    ("grants-first", Bug::GrantsFirst),
    ("reuses-token", Bug::ReusesToken),
];

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) enum Message {
    Acquire { attempt: u64 },
    Granted { attempt: u64, token: u64 },
}

/// The only timer of each node.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) struct Lease;

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub(crate) struct Counter(u64);

impl Durable for Counter {
    type Write = u64;

    fn apply(&mut self, value: &u64) {
        self.0 = *value;
    }
}

/// Node 0. It grants one lease at a time.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Service {
    bug: Option<Bug>,
    token: Persistent<Counter>,
    is_taken: bool,
}

impl Machine for Service {
    type Config = Option<Bug>;
    type Durable = Counter;
    type Input = ();
    type Message = Message;
    type Timer = Lease;
    type Output = ();

    fn restart(bug: Option<Bug>, token: Counter, out: &mut Outbox<Self>) -> Self {
        // The last lease may still be running, so wait for a full one.
        let is_taken = token.0 > 0 && bug != Some(Bug::ForgetsLease);
        if is_taken {
            out.arm(Lease);
        }
        Self { bug, token: Persistent::restored(token), is_taken }
    }

    fn durable(&self) -> Counter {
        *self.token
    }

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        match event {
            Event::Message { from, message: Message::Acquire { attempt } } if !self.is_taken => {
                let token = if self.bug == Some(Bug::ReusesToken) { 1 } else { self.token.0 + 1 };
                if self.bug == Some(Bug::GrantsFirst) {
                    self.token.record_behind(token, out);
                } else {
                    self.token.record(token, out);
                }
                self.is_taken = true;
                out.arm(Lease);
                out.send(from, Message::Granted { attempt, token });
            }
            Event::Timer(Lease) => self.is_taken = false,
            _ => {}
        }
    }
}

/// Asks for the lease at an input, and outputs the token when it has it.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Worker {
    bug: Option<Bug>,
    /// It is on the disk, so that a restarted worker does not take an old grant for a new one.
    attempt: Persistent<Counter>,
    phase: Phase,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Phase {
    Idle,
    Asking,
    Holding,
}

impl Machine for Worker {
    type Config = Option<Bug>;
    type Durable = Counter;
    type Input = ();
    type Message = Message;
    type Timer = Lease;
    type Output = u64;

    fn restart(bug: Option<Bug>, attempt: Counter, _: &mut Outbox<Self>) -> Self {
        Self { bug, attempt: Persistent::restored(attempt), phase: Phase::Idle }
    }

    fn durable(&self) -> Counter {
        *self.attempt
    }

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        match (event, self.phase) {
            (Event::Input(()), Phase::Idle) => {
                self.phase = Phase::Asking;
                self.attempt.record(self.attempt.0 + 1, out);
                // The grant may be slow to arrive, so the lease counts from here.
                out.arm(Lease);
                out.send(NodeId::default(), Message::Acquire { attempt: self.attempt.0 });
            }
            (Event::Message { message: Message::Granted { attempt, token }, .. }, Phase::Asking)
                if attempt == self.attempt.0 =>
            {
                self.phase = Phase::Holding;
                if self.bug == Some(Bug::CountsFromGrant) {
                    out.arm(Lease);
                }
                out.output(token);
            }
            (Event::Timer(Lease), _) => self.phase = Phase::Idle,
            _ => {}
        }
    }
}

#[althing::roles]
pub(crate) enum Node {
    Service(Service),
    Worker(Worker),
}

/// The tokens that workers have given to their applications, in order.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(crate) struct Tokens(Vec<u64>);

impl History<Node> for Tokens {
    fn observe(&mut self, step: &Step<'_, Node>) {
        for op in step.performed {
            if let Op::Output(Node::Worker(token)) = op {
                self.0.push(*token);
            }
        }
    }
}

/// A service and two workers. A worker's lease lasts three ticks and the service's five, but each clock may be a tick off.
pub(crate) fn cluster(bug: Option<Bug>) -> Cluster<Node, Tokens> {
    let holds = |node: &&Node| node.as_worker().is_some_and(|it| it.phase == Phase::Holding);
    Cluster::<Node, Tokens>::new([Node::Service(bug), Node::Worker(bug), Node::Worker(bug)])
        .inputs([Node::Worker(())])
        .budgets([2], |event| matches!(event, Event::Input(_)).then_some(0))
        .bound_states("three tokens", |node| node.as_service().is_none_or(|it| it.token.0 <= 3))
        .crashes(1)
        .timed(|_, timer| match timer {
            Node::Worker(Lease) => Window::between(2, 4),
            Node::Service(Lease) => Window::from(4),
        })
        .always("OneHolder", move |view| view.machines().filter(holds).count() <= 1)
        .always("TokensGrow", |view| view.history().0.is_sorted_by(|a, b| a < b))
        .each_step("TokenIsDurable", |step| {
            step.sends().all(|(disk, _, message)| match message {
                Message::Granted { token, .. } => disk == Node::Service(Counter(*token)),
                Message::Acquire { .. } => true,
            })
        })
        .sometimes("a second lease", |view| view.history().0.len() == 2)
}

fn main() -> ExitCode {
    let name = std::env::args().nth(1);
    let bug = BUGS.into_iter().find(|(known, _)| Some(*known) == name.as_deref()).map(|(_, bug)| bug);
    if let (Some(name), None) = (name, bug) {
        eprintln!("there is no bug {name:?}; try one of {:?}", BUGS.map(|(name, _)| name));
        return ExitCode::from(2);
    }
    let findings = cluster(bug).verify(&Limits::default());
    println!("{findings}");
    if findings.is_ok() { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}
