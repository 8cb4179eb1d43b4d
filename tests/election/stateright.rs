//! Raft's election as a plain [`stateright::Model`], around the `Election` that ships. Copy this file to write your own.
//!
//! `cargo test --test election explorer -- --ignored --nocapture` opens it in stateright's Explorer.

use std::collections::BTreeSet;

use althing::raft::election::{Ballot, Config, Election, Message, Published, Rules, Term, Timer};
use althing::{Event, Machine, NodeId, NodeSet, Op, Outbox};
use stateright::{Checker, Model, Property};

/// The bounds that keep the search finite, and the rules that the servers follow.
pub(crate) struct ElectionModel<R> {
    pub(crate) servers: NodeSet,
    pub(crate) last_term: Term,
    pub(crate) losses: u8,
    pub(crate) crashes: u8,
    pub(crate) rules: R,
}

/// A sender, a receiver and a message.
type Envelope = (NodeId, NodeId, Message<()>);

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) struct State<R> {
    servers: Vec<Election<(), R>>,
    /// The messages in flight, which can arrive in any order.
    network: BTreeSet<Envelope>,
    /// Every server that has ever led a term. A crash does not hide it.
    leaders: BTreeSet<(Term, NodeId)>,
    losses: u8,
    crashes: u8,
}

#[derive(Clone, PartialEq, Debug)]
pub(crate) enum Action {
    Deliver(Envelope),
    Lose(Envelope),
    Timeout(NodeId),
    Crash(NodeId),
}

impl<R: Rules> ElectionModel<R> {
    pub(crate) fn config(&self, id: NodeId) -> Config<(), R> {
        let config = Config::new(id, self.servers).expect("each server is a voter");
        config.with_pre_vote(false).with_check_quorum(false).with_rules(self.rules)
    }
}

impl<R: Rules> Model for ElectionModel<R> {
    type State = State<R>;
    type Action = Action;

    fn init_states(&self) -> Vec<State<R>> {
        let start = |id| Election::restart(self.config(id), Ballot::default(), &mut Outbox::new());
        let servers = self.servers.iter().map(start).collect();
        vec![State { servers, network: BTreeSet::new(), leaders: BTreeSet::new(), losses: 0, crashes: 0 }]
    }

    fn actions(&self, state: &State<R>, actions: &mut Vec<Action>) {
        for envelope in &state.network {
            actions.push(Action::Deliver(*envelope));
            actions.extend((state.losses < self.losses).then_some(Action::Lose(*envelope)));
        }
        for server in &state.servers {
            // Only election timers expire here, and every server but a leader has one.
            let may_stand = !server.is_leader() && server.term() < self.last_term;
            actions.extend(may_stand.then_some(Action::Timeout(server.id())));
            actions.extend((state.crashes < self.crashes).then_some(Action::Crash(server.id())));
        }
    }

    fn next_state(&self, state: &State<R>, action: Action) -> Option<State<R>> {
        let mut next = state.clone();
        match action {
            Action::Deliver(envelope @ (from, to, message)) => {
                next.network.remove(&envelope);
                next.step(to, Event::Message { from, message });
            }
            Action::Lose(envelope) => {
                next.network.remove(&envelope);
                next.losses += 1;
            }
            Action::Timeout(id) => next.step(id, Event::Timer(Timer::Election)),
            // Only the disk survives. `durable` returns the disk with every write applied.
            Action::Crash(id) => {
                let disk = state.servers[id.index()].durable();
                next.servers[id.index()] = Election::restart(self.config(id), disk, &mut Outbox::new());
                next.crashes += 1;
            }
        }
        Some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::always("at most one leader per term", |_, state: &State<R>| {
                let terms: BTreeSet<Term> = state.leaders.iter().map(|(term, _)| *term).collect();
                terms.len() == state.leaders.len()
            }),
            // Without this, a cluster that never elects anybody would pass.
            Property::sometimes("a leader, despite a loss and a crash", |_, state: &State<R>| {
                state.losses > 0 && state.crashes > 0 && state.servers.iter().any(Election::is_leader)
            }),
        ]
    }
}

impl<R: Rules> State<R> {
    fn step(&mut self, id: NodeId, event: Event<Election<(), R>>) {
        let server = &mut self.servers[id.index()];
        let mut out = Outbox::new();
        server.step(event, &mut out);
        for op in out.drain() {
            if let Op::Send { to, message } = op {
                self.network.insert((id, to, message));
            }
        }
        self.leaders.extend(server.is_leader().then_some((server.term(), id)));
    }
}

fn three_servers<R>(rules: R) -> ElectionModel<R> {
    ElectionModel { servers: NodeSet::first(3), last_term: Term::new(1), losses: 1, crashes: 1, rules }
}

#[test]
fn no_term_has_two_leaders() {
    three_servers(Published).checker().spawn_bfs().join().assert_properties();
}

#[test]
fn stateright_catches_a_server_that_votes_twice() {
    #[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
    struct VotesTwice;
    impl Rules for VotesTwice {
        fn may_vote_for(&self, _candidate: NodeId, _vote: Option<NodeId>) -> bool {
            true
        }
    }
    let checker = three_servers(VotesTwice).checker().spawn_bfs().join();
    // Each of two candidates needs a timeout, a request that arrives, and the reply.
    assert_eq!(checker.assert_any_discovery("at most one leader per term").into_actions().len(), 6);
}

#[test]
#[ignore = "serves a web page until you press Ctrl-C"]
fn explorer() {
    println!("Open http://127.0.0.1:3000");
    three_servers(Published).checker().serve("127.0.0.1:3000");
}
