//! Raft's election under random steps, with proptest alone. Copy this file to write your own.
//!
//! proptest generates the steps themselves, so it can shrink a failing run to the few steps that matter.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use althing::raft::election::{Ballot, Config, Election, Message, Published, Rules, Term, Timer};
use althing::{Event, Machine, NodeId, NodeSet, Op, Outbox};
use proptest::prelude::*;
use proptest::test_runner::{RngSeed, TestError, TestRunner};

const SERVERS: u8 = 3;

/// A sender and a receiver.
type Link = (NodeId, NodeId);

/// A step names a link, and acts on its oldest message. An index into all messages would shrink badly, because
/// removing an earlier step would shift it. A step that is not possible does nothing.
#[derive(Clone, Copy, Debug)]
enum Step {
    Deliver(Link),
    Timeout(NodeId, Timer),
    Lose(Link),
    /// A copy of the message joins the end of its link. So messages are repeated and, with `Lose`, reordered.
    Duplicate(Link),
    Crash(NodeId),
}

fn steps() -> impl Strategy<Value = Vec<Step>> {
    let server = || (0..SERVERS).prop_map(|number| NodeId::new(number).expect("the number is small"));
    let link = || (server(), server()).prop_filter("no server sends to itself", |(from, to)| from != to);
    let timer = prop::sample::select(&[Timer::Election, Timer::Heartbeat, Timer::Lease, Timer::Quorum]);
    let step = prop_oneof![
        12 => link().prop_map(Step::Deliver),
        8 => (server(), timer).prop_map(|(id, timer)| Step::Timeout(id, timer)),
        1 => link().prop_map(Step::Lose),
        1 => link().prop_map(Step::Duplicate),
        1 => server().prop_map(Step::Crash),
    ];
    prop::collection::vec(step, 0..150)
}

struct Cluster<R> {
    configs: Vec<Config<(), R>>,
    servers: Vec<Election<(), R>>,
    timers: BTreeSet<(NodeId, Timer)>,
    network: BTreeMap<Link, VecDeque<Message<()>>>,
}

impl<R: Rules> Cluster<R> {
    fn new(rules: R, is_extended: bool) -> Self {
        let voters = NodeSet::first(SERVERS);
        let config = |id| {
            let config = Config::new(id, voters).expect("each server is a voter").with_rules(rules);
            config.with_pre_vote(is_extended).with_check_quorum(is_extended)
        };
        let configs: Vec<_> = voters.iter().map(config).collect();
        let start = |config: &_| Election::restart(*config, Ballot::default(), &mut Outbox::new());
        // A new server asks its host only to arm its election timer.
        let timers = voters.iter().map(|id| (id, Timer::Election)).collect();
        Self { servers: configs.iter().map(start).collect(), configs, timers, network: BTreeMap::new() }
    }

    /// Returns `None` if the step is not possible.
    fn take(&mut self, step: Step) -> Option<()> {
        let mut out = Outbox::new();
        match step {
            Step::Deliver((from, to)) => {
                let message = self.network.get_mut(&(from, to))?.pop_front()?;
                self.servers[to.index()].step(Event::Message { from, message }, &mut out);
                self.perform(to, out);
            }
            Step::Timeout(id, timer) => {
                self.timers.take(&(id, timer))?;
                self.servers[id.index()].step(Event::Timer(timer), &mut out);
                self.perform(id, out);
            }
            Step::Lose(link) => _ = self.network.get_mut(&link)?.pop_front()?,
            Step::Duplicate(link) => {
                let queue = self.network.get_mut(&link)?;
                queue.push_back(*queue.front()?);
            }
            // Only the disk survives. `durable` returns the disk with every write applied.
            Step::Crash(id) => {
                let server = &mut self.servers[id.index()];
                *server = Election::restart(self.configs[id.index()], server.durable(), &mut out);
                self.timers.retain(|(owner, _)| *owner != id);
                self.perform(id, out);
            }
        }
        Some(())
    }

    /// Does what a server has asked its host to do.
    fn perform(&mut self, id: NodeId, mut out: Outbox<Election<(), R>>) {
        for op in out.drain() {
            match op {
                Op::Send { to, message } => self.network.entry((id, to)).or_default().push_back(message),
                Op::Arm(timer) => _ = self.timers.insert((id, timer)),
                Op::Disarm(timer) => _ = self.timers.remove(&(id, timer)),
                Op::Write(_) | Op::Sync | Op::Output(_) => {}
            }
        }
    }
}

/// Takes the steps, and fails as soon as a term has had two leaders.
fn check<R: Rules>(mut cluster: Cluster<R>, steps: &[Step]) -> Result<(), TestCaseError> {
    let mut leaders = BTreeMap::<Term, NodeId>::new();
    for step in steps {
        cluster.take(*step);
        for leader in cluster.servers.iter().filter(|server| server.is_leader()) {
            let first = *leaders.entry(leader.term()).or_insert(leader.id());
            prop_assert_eq!(first, leader.id(), "{:?} has two leaders", leader.term());
        }
    }
    Ok(())
}

proptest! {
    /// `is_extended` turns on pre-vote and check-quorum, from Ongaro's thesis.
    #[test]
    fn no_term_has_two_leaders(is_extended: bool, steps in steps()) {
        check(Cluster::new(Published, is_extended), &steps)?;
    }
}

#[test]
fn a_server_that_votes_twice_shrinks_to_a_short_run() {
    #[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
    struct VotesTwice;
    impl Rules for VotesTwice {
        fn may_vote_for(&self, _candidate: NodeId, _vote: Option<NodeId>) -> bool {
            true
        }
    }
    let rng_seed = RngSeed::Fixed(1);
    let config = ProptestConfig { rng_seed, cases: 10_000, failure_persistence: None, ..Default::default() };
    let result =
        TestRunner::new(config).run(&steps(), |steps| check(Cluster::new(VotesTwice, false), &steps));
    let Err(TestError::Fail(_, shrunk)) = result else { panic!("the bug was not found: {result:?}") };
    // The run had up to 150 steps. proptest removes one step at a time, so another seed may leave more of them.
    assert!(shrunk.len() <= 10, "{shrunk:#?}");
}
