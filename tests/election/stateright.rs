//! Raft's election as a plain [`stateright::Model`], around the `Election` that ships. Copy this file to write your own.
//!
//! `cargo test --test election explorer -- --ignored --nocapture` opens it in stateright's Explorer.

use std::collections::{BTreeMap, BTreeSet};

use althing::raft::election::{Ballot, Config, Election, Message, Published, Rules, Term, Timer};
use althing::{Event, Machine, NodeId, NodeSet, Op, Outbox};
use stateright::{Checker, Model, Property};

pub(crate) const ONE_LEADER: &str = "at most one leader per term";
pub(crate) const SYNCED_FIRST: &str = "a vote is synced before it is sent";

/// The bounds that keep the search finite, and the rules that the servers follow.
pub(crate) struct ElectionModel<R: Rules> {
    pub(crate) servers: NodeSet,
    /// Turns off pre-vote and check-quorum, and lets only election timers expire.
    pub(crate) is_basic: bool,
    pub(crate) last_term: Term,
    /// Pre-votes and heartbeats can repeat within a term, so they need this limit to keep the search small.
    pub(crate) timeouts: Option<u8>,
    pub(crate) max_in_flight: usize,
    pub(crate) losses: u8,
    pub(crate) crashes: u8,
    pub(crate) rules: R,
    /// Lets the tests in `example_mutants.rs` put a bug into the operations of each step.
    pub(crate) tamper: fn(&mut Vec<Op<Election<(), R>>>),
}

/// A sender, a receiver and a message.
type Envelope = (NodeId, NodeId, Message<()>);

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(crate) struct State<R> {
    servers: Vec<Election<(), R>>,
    synced: Vec<Ballot>,
    /// Each write replaces the ballot, so only a server's latest one matters.
    unsynced: BTreeMap<NodeId, Ballot>,
    /// The messages in flight, which can arrive in any order.
    network: BTreeSet<Envelope>,
    /// Every server that has ever led a term. A crash does not hide it.
    leaders: BTreeSet<(Term, NodeId)>,
    sent_unsynced_vote: bool,
    timeouts_left: Option<u8>,
    losses: u8,
    crashes: u8,
}

#[derive(Clone, PartialEq, Debug)]
pub(crate) enum Action {
    Deliver(Envelope),
    Lose(Envelope),
    Timeout(NodeId, Timer),
    Crash(NodeId),
}

impl<R: Rules> ElectionModel<R> {
    pub(crate) fn config(&self, id: NodeId) -> Config<(), R> {
        let config = Config::new(id, self.servers).expect("each server is a voter").with_rules(self.rules);
        if self.is_basic { config.with_pre_vote(false).with_check_quorum(false) } else { config }
    }

    /// Steps a server with an event, and performs the resulting effects.
    fn step(&self, state: &mut State<R>, id: NodeId, event: Event<Election<(), R>>) {
        let server = &mut state.servers[id.index()];
        let disk = &mut state.synced[id.index()];
        let mut out = Outbox::new();
        server.step(event, &mut out);
        let mut ops = out.drain().collect();
        (self.tamper)(&mut ops);
        for op in ops {
            match op {
                Op::Write(ballot) => _ = state.unsynced.insert(id, ballot),
                Op::Sync => *disk = state.unsynced.remove(&id).unwrap_or(*disk),
                Op::Send { to, message } => {
                    // A real server can crash right after it sends, so a later sync is too late.
                    state.sent_unsynced_vote |= match message {
                        Message::RequestVote { term, .. } => *disk != Ballot { term, vote: Some(id) },
                        Message::VoteReply { term, granted: true } => {
                            *disk != Ballot { term, vote: Some(to) }
                        }
                        _ => false,
                    };
                    state.network.insert((id, to, message));
                }
                // The election must be safe even if a timer expires that is not armed.
                Op::Arm(_) | Op::Disarm(_) | Op::Output(_) => {}
            }
        }
        state.leaders.extend(server.is_leader().then_some((server.term(), id)));
    }
}

impl<R: Rules + Default> Model for ElectionModel<R> {
    type State = State<R>;
    type Action = Action;

    fn init_states(&self) -> Vec<State<R>> {
        let start = |id| Election::restart(self.config(id), Ballot::default(), &mut Outbox::new());
        let servers = self.servers.iter().map(start).collect();
        let synced = self.servers.iter().map(|_| Ballot::default()).collect();
        vec![State { servers, synced, timeouts_left: self.timeouts, ..State::default() }]
    }

    fn actions(&self, state: &State<R>, actions: &mut Vec<Action>) {
        for envelope in &state.network {
            actions.push(Action::Deliver(*envelope));
            actions.extend((state.losses < self.losses).then_some(Action::Lose(*envelope)));
        }
        for server in &state.servers {
            let timeout = |timer| Action::Timeout(server.id(), timer);
            if state.timeouts_left != Some(0) {
                actions.extend((server.term() < self.last_term).then_some(timeout(Timer::Election)));
                let others = [Timer::Lease, Timer::Heartbeat, Timer::Quorum];
                actions.extend(others.into_iter().filter(|_| !self.is_basic).map(timeout));
            }
            actions.extend((state.crashes < self.crashes).then_some(Action::Crash(server.id())));
        }
    }

    fn next_state(&self, state: &State<R>, action: Action) -> Option<State<R>> {
        let mut next = state.clone();
        match action {
            Action::Deliver(envelope @ (from, to, message)) => {
                next.network.remove(&envelope);
                self.step(&mut next, to, Event::Message { from, message });
            }
            Action::Lose(envelope) => {
                next.network.remove(&envelope);
                next.losses += 1;
            }
            Action::Timeout(id, timer) => {
                self.step(&mut next, id, Event::Timer(timer));
                if next != *state {
                    next.timeouts_left = state.timeouts_left.map(|left| left - 1);
                }
            }
            Action::Crash(id) => {
                next.unsynced.remove(&id);
                let disk = state.synced[id.index()];
                next.servers[id.index()] = Election::restart(self.config(id), disk, &mut Outbox::new());
                next.crashes += 1;
            }
        }
        (next.network.len() <= self.max_in_flight).then_some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::always(ONE_LEADER, |_, state: &State<R>| {
                let terms: BTreeSet<Term> = state.leaders.iter().map(|(term, _)| *term).collect();
                terms.len() == state.leaders.len()
            }),
            Property::always(SYNCED_FIRST, |_, state: &State<R>| !state.sent_unsynced_vote),
            // Without this, a cluster that never elects anybody would pass.
            Property::<Self>::sometimes("a leader in each term, despite the faults", |model, state| {
                (state.losses, state.crashes) == (model.losses, model.crashes)
                    && state.leaders.len() as u64 == model.last_term.get()
                    && state.servers.iter().any(Election::is_leader)
            }),
        ]
    }
}

pub(crate) fn three_servers<R: Rules>(rules: R) -> ElectionModel<R> {
    ElectionModel {
        servers: NodeSet::first(3),
        is_basic: true,
        last_term: Term::new(1),
        timeouts: None,
        max_in_flight: usize::MAX,
        losses: 1,
        crashes: 1,
        rules,
        tamper: |_| {},
    }
}

pub(crate) fn default_settings<R: Rules>(rules: R) -> ElectionModel<R> {
    ElectionModel {
        servers: NodeSet::first(2),
        is_basic: false,
        last_term: Term::new(2),
        timeouts: Some(3),
        ..three_servers(rules)
    }
}

#[test]
fn no_term_has_two_leaders() {
    three_servers(Published).checker().spawn_bfs().join().assert_properties();
    default_settings(Published).checker().spawn_bfs().join().assert_properties();
}

#[test]
#[ignore = "serves a web page until you press Ctrl-C"]
fn explorer() {
    println!("Open http://127.0.0.1:3000");
    three_servers(Published).checker().serve("127.0.0.1:3000");
}
