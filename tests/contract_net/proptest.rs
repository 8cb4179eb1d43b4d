//! The contract net under random steps, with proptest alone. Copy this file to write your own.
//!
//! proptest generates the steps themselves, so it can shrink a failing run to the few steps that matter.
//! `example_mutants.rs` shows that each property can fail.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::num::NonZeroU32;

use althing::contract_net::participant::{Config, Disk, Output, Participant, Timer, Write};
use althing::contract_net::{award::LowestCost, *};
use althing::{Capabilities, Durable, Event, Machine, NodeId, Op, Outbox};
use proptest::prelude::*;

// `outside` takes any number, while `new` takes only those below 128, which a set of voters can hold.
const MANAGER: NodeId = NodeId::outside(0);
const CONTRACTORS: [NodeId; 2] = [NodeId::outside(1), NodeId::outside(2)];

pub(crate) const ONE_HOLDER: &str = "the task has one holder at a time";
pub(crate) const ONE_WINNER: &str = "no epoch is awarded to two contractors";
pub(crate) const SYNCED_FIRST: &str = "an award is synced before it is sent";

/// Either the `Manager` or a `Contractor`.
type Node<R> = Participant<LowestCost, R>;
/// A sender and a receiver.
type Link = (NodeId, NodeId);
/// Lets a test put a bug into the operations of each step.
pub(crate) type Tamper<R> = fn(&mut Vec<Op<Node<R>>>);

/// A step names a link, and acts on its oldest message. An index into all messages would shrink badly, because
/// removing an earlier step would shift it. A step that is not possible does nothing.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Step {
    Deliver(Link),
    /// One of the node's armed timers expires: the number chooses which.
    Timeout(NodeId, usize),
    Lose(Link),
    /// A copy of the message joins the end of its link. So messages are repeated and, with `Lose`, reordered.
    Duplicate(Link),
    Crash(NodeId),
}

pub(crate) fn steps() -> impl Strategy<Value = Vec<Step>> {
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

struct Net<R: Rules> {
    configs: [Config<LowestCost, R>; 3],
    nodes: [Node<R>; 3],
    tamper: Tamper<R>,
    host: Host,
}

/// Everything outside the machines. The properties read only this.
#[derive(Default)]
struct Host {
    synced: [Disk; 3],
    unsynced: [Vec<Write>; 3],
    timers: BTreeSet<(NodeId, Timer)>,
    network: BTreeMap<Link, VecDeque<Message>>,
    /// Every award that was ever sent. Its epoch is the fencing token under which the contractor may work.
    awards: BTreeSet<(Epoch, NodeId)>,
    /// The awards in force. One ends when the manager's lease on it expires, or its holder gives it back.
    holders: BTreeSet<(Epoch, NodeId)>,
    violations: BTreeSet<&'static str>,
}

impl<R: Rules> Net<R> {
    /// A manager with two contractors and one task, for which it pays at most 10.
    fn new(rules: R, tamper: Tamper<R>) -> Self {
        let capacity = NonZeroU32::MIN;
        let contractor = |id| contractor::Config::new(id, MANAGER, capacity).expect("it is not the manager");
        let [first, second] = CONTRACTORS.map(|id| Config::Contractor(contractor(id).with_rules(rules)));
        let configs = [Config::Manager(manager::Config::new(MANAGER).with_rules(rules)), first, second];
        let nodes = configs.map(|config| Node::restart(config, Default::default(), &mut Outbox::new()));
        let mut net = Self { configs, nodes, tamper, host: Host::default() };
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
                let message = self.host.network.get_mut(&(from, to))?.pop_front()?;
                if let Message::Decline { epoch, .. }
                | Message::Report { epoch, outcome: Outcome::Failed, .. } = message
                {
                    self.host.holders.remove(&(epoch, from));
                }
                self.run(to, |node, out| node.step(Event::Message { from, message }, out));
            }
            Step::Timeout(id, choice) => {
                let (_, timer) =
                    *self.host.timers.iter().filter(|(owner, _)| *owner == id).cycle().nth(choice)?;
                self.host.timers.remove(&(id, timer));
                if let Timer::Manager(manager::Timer::Lease(_, expired, _)) = timer {
                    self.host.holders.retain(|(epoch, _)| *epoch != expired);
                }
                self.run(id, |node, out| node.step(Event::Timer(timer), out));
            }
            Step::Lose(link) => _ = self.host.network.get_mut(&link)?.pop_front()?,
            Step::Duplicate(link) => {
                let queue = self.host.network.get_mut(&link)?;
                queue.push_back(*queue.front()?);
            }
            Step::Crash(id) => {
                let config = self.configs[id.index()];
                self.host.timers.retain(|(owner, _)| *owner != id);
                self.host.unsynced[id.index()].clear();
                let disk = self.host.synced[id.index()].clone();
                self.run(id, |node, out| *node = Node::restart(config, disk, out));
            }
        }
        Some(())
    }

    /// Steps or restarts a node, and performs the resulting effects.
    fn run(&mut self, id: NodeId, act: impl FnOnce(&mut Node<R>, &mut Outbox<Node<R>>)) {
        let mut out = Outbox::new();
        act(&mut self.nodes[id.index()], &mut out);
        let mut ops = out.drain().collect();
        (self.tamper)(&mut ops);
        let mut answers = Vec::new();
        for op in ops {
            let unsynced = &mut self.host.unsynced[id.index()];
            match op {
                Op::Write(write) => unsynced.push(write),
                Op::Sync => unsynced.drain(..).for_each(|write| self.host.synced[id.index()].apply(&write)),
                Op::Send { to, message } => {
                    if let Message::Award { task, epoch, .. } = message {
                        self.host.judge_award(task, epoch, to);
                    }
                    self.host.network.entry((id, to)).or_default().push_back(message);
                }
                Op::Arm(timer) => _ = self.host.timers.insert((id, timer)),
                Op::Disarm(timer) => _ = self.host.timers.remove(&(id, timer)),
                Op::Output(Output::Contractor(contractor::Output::Asked { task, round, .. })) => {
                    let cost = Money::new(id.get().into());
                    let bid = Bid { id: BidId::new(1), cost, capability_match: 0, time_estimate: 0 };
                    answers.push(contractor::Input::Bid { task, round, bid });
                }
                Op::Output(Output::Contractor(contractor::Output::Start { task, epoch })) => {
                    answers.push(contractor::Input::Finished { task, epoch, result: Digest::new(1) });
                }
                Op::Output(_) => {}
            }
        }
        answers.into_iter().for_each(|input| self.answer(id, input));
    }

    /// A contractor's application bids, or finishes its work, at once.
    fn answer(&mut self, id: NodeId, input: contractor::Input) {
        self.run(id, |node, out| node.step(Event::Input(input.into()), out));
    }
}

impl Host {
    fn judge_award(&mut self, task: TaskId, epoch: Epoch, winner: NodeId) {
        self.holders.insert((epoch, winner));
        self.violations.extend((self.holders.len() > 1).then_some(ONE_HOLDER));
        self.awards.insert((epoch, winner));
        let winners = self.awards.iter().filter(|(awarded, _)| *awarded == epoch).count();
        self.violations.extend((winners > 1).then_some(ONE_WINNER));
        // A real manager can crash right after it sends, so a later sync is too late.
        let stored = self.synced[MANAGER.index()].ledger.task(task).and_then(|task| task.tenure());
        let is_unsynced = stored != Some(Tenure { epoch, agent: winner.into() });
        self.violations.extend(is_unsynced.then_some(SYNCED_FIRST));
    }
}

/// Takes the steps, and returns the properties that they break.
pub(crate) fn violations<R: Rules>(rules: R, tamper: Tamper<R>, steps: &[Step]) -> BTreeSet<&'static str> {
    let mut net = Net::new(rules, tamper);
    steps.iter().for_each(|step| _ = net.take(*step));
    net.host.violations
}

proptest! {
    #[test]
    fn no_task_is_assigned_twice(steps in steps()) {
        prop_assert_eq!(violations(Published, |_| {}, &steps), BTreeSet::new());
    }
}
