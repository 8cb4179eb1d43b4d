//! The contract net under random steps, with proptest alone. Copy this file to write your own.
//!
//! proptest generates the steps themselves, so it can shrink a failing run to the few steps that matter.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::num::NonZeroU32;

use althing::contract_net::participant::{Config, Output, Participant, Timer};
use althing::contract_net::{award::LowestCost, *};
use althing::{Capabilities, Event, Machine, NodeId, Op, Outbox};
use proptest::prelude::*;
use proptest::test_runner::{RngSeed, TestError, TestRunner};

// `outside` takes any number, while `new` takes only those below 128, which a set of voters can hold.
const MANAGER: NodeId = NodeId::outside(0);
const CONTRACTORS: [NodeId; 2] = [NodeId::outside(1), NodeId::outside(2)];

/// Either the `Manager` or a `Contractor`.
type Node<R> = Participant<LowestCost, R>;
/// A sender and a receiver.
type Link = (NodeId, NodeId);

/// A step names a link, and acts on its oldest message. An index into all messages would shrink badly, because
/// removing an earlier step would shift it. A step that is not possible does nothing.
#[derive(Clone, Copy, Debug)]
enum Step {
    Deliver(Link),
    /// One of the node's armed timers expires: the number chooses which.
    Timeout(NodeId, usize),
    Lose(Link),
    /// A copy of the message joins the end of its link. So messages are repeated and, with `Lose`, reordered.
    Duplicate(Link),
    Crash(NodeId),
}

fn steps() -> impl Strategy<Value = Vec<Step>> {
    let contractor = || prop::sample::select(&CONTRACTORS);
    let node = || prop_oneof![Just(MANAGER), contractor()];
    let link = || prop_oneof![(Just(MANAGER), contractor()), (contractor(), Just(MANAGER))];
    let step = prop_oneof![
        20 => link().prop_map(Step::Deliver),
        4 => (node(), 0..3_usize).prop_map(|(id, choice)| Step::Timeout(id, choice)),
        1 => link().prop_map(Step::Lose),
        1 => link().prop_map(Step::Duplicate),
        1 => node().prop_map(Step::Crash),
    ];
    prop::collection::vec(step, 0..150)
}

struct Net<R> {
    configs: [Config<LowestCost, R>; 3],
    nodes: [Node<R>; 3],
    timers: BTreeSet<(NodeId, Timer)>,
    network: BTreeMap<Link, VecDeque<Message>>,
    /// Every award that was ever sent. Its epoch is the fencing token under which the contractor may work.
    awards: BTreeSet<(Epoch, NodeId)>,
}

impl<R: Rules> Net<R> {
    /// A manager with two contractors and one task, for which it pays at most 10.
    fn new(rules: R) -> Self {
        let capacity = NonZeroU32::MIN;
        let contractor = |id| contractor::Config::new(id, MANAGER, capacity).expect("it is not the manager");
        let [first, second] = CONTRACTORS.map(|id| Config::Contractor(contractor(id).with_rules(rules)));
        let configs = [Config::Manager(manager::Config::new(MANAGER).with_rules(rules)), first, second];
        let nodes = configs.map(|config| Node::restart(config, Default::default(), &mut Outbox::new()));
        let mut net = Self { configs, nodes, timers: [].into(), network: [].into(), awards: [].into() };
        let join = |node| manager::Input::Join { node, capabilities: Capabilities::NONE, capacity };
        let create = manager::Input::Create { task: TaskId::new(1), terms: Terms::new(Money::new(10)) };
        for input in [join(CONTRACTORS[0]), join(CONTRACTORS[1]), create] {
            net.run(MANAGER, |node, out| node.step(Event::Input(input.into()), out));
        }
        net
    }

    /// Returns `None` if the step is not possible.
    fn take(&mut self, step: Step) -> Option<()> {
        match step {
            Step::Deliver((from, to)) => {
                let message = self.network.get_mut(&(from, to))?.pop_front()?;
                self.run(to, |node, out| node.step(Event::Message { from, message }, out));
            }
            Step::Timeout(id, choice) => {
                let (_, timer) = *self.timers.iter().filter(|(owner, _)| *owner == id).cycle().nth(choice)?;
                self.timers.remove(&(id, timer));
                self.run(id, |node, out| node.step(Event::Timer(timer), out));
            }
            Step::Lose(link) => _ = self.network.get_mut(&link)?.pop_front()?,
            Step::Duplicate(link) => {
                let queue = self.network.get_mut(&link)?;
                queue.push_back(*queue.front()?);
            }
            // Only the disk survives. `durable` returns the disk with every write applied.
            Step::Crash(id) => {
                let config = self.configs[id.index()];
                self.timers.retain(|(owner, _)| *owner != id);
                self.run(id, |node, out| *node = Node::restart(config, node.durable(), out));
            }
        }
        Some(())
    }

    /// Lets a node act, and then does what the node asks of its host.
    fn run(&mut self, id: NodeId, act: impl FnOnce(&mut Node<R>, &mut Outbox<Node<R>>)) {
        let mut out = Outbox::new();
        act(&mut self.nodes[id.index()], &mut out);
        for op in out.drain() {
            match op {
                Op::Send { to, message } => {
                    if let Message::Award { epoch, .. } = message {
                        self.awards.insert((epoch, to));
                    }
                    self.network.entry((id, to)).or_default().push_back(message);
                }
                Op::Arm(timer) => _ = self.timers.insert((id, timer)),
                Op::Disarm(timer) => _ = self.timers.remove(&(id, timer)),
                Op::Output(Output::Contractor(contractor::Output::Asked { task, round, .. })) => {
                    let cost = Money::new(id.get().into());
                    let bid = Bid { id: BidId::new(1), cost, capability_match: 0, time_estimate: 0 };
                    self.answer(id, contractor::Input::Bid { task, round, bid });
                }
                Op::Output(Output::Contractor(contractor::Output::Start { task, epoch })) => {
                    self.answer(id, contractor::Input::Finished { task, epoch, result: Digest::new(1) });
                }
                Op::Write(_) | Op::Sync | Op::Output(_) => {}
            }
        }
    }

    /// A contractor's application bids, or finishes its work, at once.
    fn answer(&mut self, id: NodeId, input: contractor::Input) {
        self.run(id, |node, out| node.step(Event::Input(input.into()), out));
    }
}

/// Takes the steps, and fails if an epoch was awarded to two contractors.
fn check<R: Rules>(rules: R, steps: &[Step]) -> Result<(), TestCaseError> {
    let mut net = Net::new(rules);
    steps.iter().for_each(|step| _ = net.take(*step));
    let epochs: BTreeSet<Epoch> = net.awards.iter().map(|(epoch, _)| *epoch).collect();
    prop_assert_eq!(epochs.len(), net.awards.len(), "two awards share an epoch: {:?}", net.awards);
    Ok(())
}

proptest! {
    #[test]
    fn no_task_is_assigned_twice_under_one_epoch(steps in steps()) {
        check(Published, &steps)?;
    }
}

#[test]
fn a_manager_that_reuses_an_epoch_shrinks_to_a_short_run() {
    #[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
    struct ReusesEpoch;
    impl Rules for ReusesEpoch {
        fn award_epoch(&self, _latest: Epoch) -> Option<Epoch> {
            Some(Epoch::new(1))
        }
    }
    let rng_seed = RngSeed::Fixed(1);
    let config = ProptestConfig { rng_seed, cases: 10_000, failure_persistence: None, ..Default::default() };
    let result = TestRunner::new(config).run(&steps(), |steps| check(ReusesEpoch, &steps));
    let Err(TestError::Fail(_, shrunk)) = result else { panic!("the bug was not found: {result:?}") };
    // The run had up to 150 steps. proptest removes one step at a time, so another seed may leave more of them.
    assert!(shrunk.len() <= 15, "{shrunk:#?}");
}
