//! Raft's election under random steps, with proptest alone. Copy this file to write your own.
//!
//! proptest generates the steps themselves, so it can shrink a failing run to the few steps that matter.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use althing::raft::election::{Ballot, Config, Election, Message, Published, Rules, Term, Timer};
use althing::{Event, Machine, NodeId, NodeSet, Op, Outbox};
use proptest::prelude::*;
use proptest::test_runner::{RngSeed, TestError, TestRunner};

const SERVERS: u8 = 3;
const ONE_LEADER: &str = "at most one leader per term";
const SYNCED_FIRST: &str = "a vote is synced before it is sent";

/// A sender and a receiver.
type Link = (NodeId, NodeId);
/// Lets a test put a bug into the operations of each step.
type Tamper<R> = fn(&mut Vec<Op<Election<(), R>>>);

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

struct Cluster<R: Rules> {
    configs: Vec<Config<(), R>>,
    servers: Vec<Election<(), R>>,
    timers: BTreeSet<(NodeId, Timer)>,
    network: BTreeMap<Link, VecDeque<Message<()>>>,
    synced: [Ballot; SERVERS as usize],
    /// Each write replaces the ballot, so only a server's latest one matters.
    unsynced: BTreeMap<NodeId, Ballot>,
    tamper: Tamper<R>,
    violations: BTreeSet<&'static str>,
}

impl<R: Rules> Cluster<R> {
    fn new(rules: R, is_extended: bool, tamper: Tamper<R>) -> Self {
        let voters = NodeSet::first(SERVERS);
        let config = |id| {
            let config = Config::new(id, voters).expect("each server is a voter").with_rules(rules);
            config.with_pre_vote(is_extended).with_check_quorum(is_extended)
        };
        let configs: Vec<_> = voters.iter().map(config).collect();
        let start = |config: &_| Election::restart(*config, Ballot::default(), &mut Outbox::new());
        // A new server asks its host only to arm its election timer.
        let timers = voters.iter().map(|id| (id, Timer::Election)).collect();
        Self {
            servers: configs.iter().map(start).collect(),
            configs,
            timers,
            network: BTreeMap::new(),
            synced: Default::default(),
            unsynced: BTreeMap::new(),
            tamper,
            violations: BTreeSet::new(),
        }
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
            Step::Crash(id) => {
                self.unsynced.remove(&id);
                let disk = self.synced[id.index()];
                self.servers[id.index()] = Election::restart(self.configs[id.index()], disk, &mut out);
                self.timers.retain(|(owner, _)| *owner != id);
                self.perform(id, out);
            }
        }
        Some(())
    }

    /// Does what a server has asked its host to do.
    fn perform(&mut self, id: NodeId, mut out: Outbox<Election<(), R>>) {
        let disk = &mut self.synced[id.index()];
        let mut ops = out.drain().collect();
        (self.tamper)(&mut ops);
        for op in ops {
            match op {
                Op::Write(ballot) => _ = self.unsynced.insert(id, ballot),
                Op::Sync => *disk = self.unsynced.remove(&id).unwrap_or(*disk),
                Op::Send { to, message } => {
                    // A real server can crash right after it sends, so a later sync is too late.
                    let is_unsynced = match message {
                        Message::RequestVote { term, .. } => *disk != Ballot { term, vote: Some(id) },
                        Message::VoteReply { term, granted } => {
                            granted && *disk != Ballot { term, vote: Some(to) }
                        }
                        _ => false,
                    };
                    self.violations.extend(is_unsynced.then_some(SYNCED_FIRST));
                    self.network.entry((id, to)).or_default().push_back(message);
                }
                Op::Arm(timer) => _ = self.timers.insert((id, timer)),
                Op::Disarm(timer) => _ = self.timers.remove(&(id, timer)),
                Op::Output(_) => {}
            }
        }
    }
}

/// Takes the steps, and returns the properties that they break.
fn violations<R: Rules>(mut cluster: Cluster<R>, steps: &[Step]) -> BTreeSet<&'static str> {
    let mut leaders = BTreeMap::<Term, NodeId>::new();
    for step in steps {
        cluster.take(*step);
        for leader in cluster.servers.iter().filter(|server| server.is_leader()) {
            let first = *leaders.entry(leader.term()).or_insert(leader.id());
            cluster.violations.extend((first != leader.id()).then_some(ONE_LEADER));
        }
    }
    cluster.violations
}

proptest! {
    /// `is_extended` turns on pre-vote and check-quorum, from Ongaro's thesis.
    #[test]
    fn no_term_has_two_leaders(is_extended: bool, steps in steps()) {
        prop_assert_eq!(violations(Cluster::new(Published, is_extended, |_| {}), &steps), BTreeSet::new());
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
    counterexample(ONE_LEADER, VotesTwice, true, |_| {});
    let shrunk = counterexample(ONE_LEADER, VotesTwice, false, |_| {});
    // The run had up to 150 steps. proptest removes one step at a time, so another seed may leave more of them.
    assert!(shrunk.len() <= 10, "{shrunk:#?}");
}

#[test]
fn a_late_or_missing_sync_is_caught() {
    counterexample(SYNCED_FIRST, Published, true, |ops| ops.sort_by_key(|op| *op == Op::Sync));
    counterexample(ONE_LEADER, Published, false, |ops| ops.retain(|op| *op != Op::Sync));
}

/// A shrunk run that breaks the property. Panics if proptest finds none.
fn counterexample<R: Rules>(property: &str, rules: R, is_extended: bool, tamper: Tamper<R>) -> Vec<Step> {
    let rng_seed = RngSeed::Fixed(1);
    let config = ProptestConfig { rng_seed, failure_persistence: None, ..Default::default() };
    let result = TestRunner::new(config).run(&steps(), |steps| {
        prop_assert!(!violations(Cluster::new(rules, is_extended, tamper), &steps).contains(property));
        Ok(())
    });
    let Err(TestError::Fail(_, shrunk)) = result else { panic!("the bug was not found: {result:?}") };
    shrunk
}
