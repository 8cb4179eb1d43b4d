//! The contract net as a plain [`stateright::Model`], around the machines that ship. Copy this file to write your own.
//!
//! `cargo test --test contract_net explorer -- --ignored --nocapture` opens it in stateright's Explorer.

use std::collections::BTreeSet;
use std::num::NonZeroU32;

use althing::contract_net::participant::{Config, Input, Participant, Timer};
use althing::contract_net::{award::LowestCost, *};
use althing::{Capabilities, Event, Machine, NodeId, Op, Outbox};
use stateright::{Checker, Model, Property};

// `outside` takes any number, while `new` takes only those below 128, which a set of voters can hold.
const MANAGER: NodeId = NodeId::outside(0);
const CONTRACTORS: [NodeId; 2] = [NodeId::outside(1), NodeId::outside(2)];
const TASK: TaskId = TaskId::new(1);
const CAPACITY: NonZeroU32 = NonZeroU32::MIN;

/// Either the `Manager` or a `Contractor`.
pub(crate) type Node<R> = Participant<LowestCost, R>;

/// One task and two contractors. Each run has up to one fault: a lost message, or a crash of the manager.
pub(crate) struct NetModel<R> {
    pub(crate) may_crash: bool,
    pub(crate) rules: R,
}

#[derive(Clone, PartialEq, Hash, Debug)]
pub(crate) struct State<R> {
    nodes: [Node<R>; 3],
    /// The messages in flight, as sender, receiver and message. They can arrive in any order.
    network: BTreeSet<(NodeId, NodeId, Message)>,
    timers: BTreeSet<(NodeId, Timer)>,
    /// Every award that was ever sent. Its epoch is the fencing token under which the contractor may work.
    awards: BTreeSet<(Epoch, NodeId)>,
    had_fault: bool,
}

#[derive(Clone, PartialEq, Debug)]
pub(crate) enum Action {
    Deliver((NodeId, NodeId, Message)),
    Lose((NodeId, NodeId, Message)),
    Timeout((NodeId, Timer)),
    Bid(NodeId, Input),
    CrashManager,
}

impl<R: Rules> Model for NetModel<R> {
    type State = State<R>;
    type Action = Action;

    fn init_states(&self) -> Vec<State<R>> {
        let start = |config| Node::restart(config, Default::default(), &mut Outbox::new());
        let nodes = configs(self.rules).map(start);
        let (network, timers, awards) = Default::default();
        let mut state = State { nodes, network, timers, awards, had_fault: false };
        for input in setup() {
            state.run(MANAGER, |node, out| node.step(Event::Input(input), out));
        }
        vec![state]
    }

    fn actions(&self, state: &State<R>, actions: &mut Vec<Action>) {
        actions.extend(state.network.iter().copied().map(Action::Deliver));
        actions.extend(state.network.iter().copied().filter(|_| !state.had_fault).map(Action::Lose));
        actions.extend(state.timers.iter().copied().filter(may_expire).map(Action::Timeout));
        actions.extend(state.nodes.iter().filter_map(|node| Some(Action::Bid(node.id(), bid(node)?))));
        actions.extend((self.may_crash && !state.had_fault).then_some(Action::CrashManager));
    }

    fn next_state(&self, state: &State<R>, action: Action) -> Option<State<R>> {
        let mut next = state.clone();
        match action {
            Action::Deliver(envelope @ (from, to, message)) => {
                next.network.remove(&envelope);
                next.run(to, |node, out| node.step(Event::Message { from, message }, out));
            }
            Action::Lose(envelope) => next.had_fault = next.network.remove(&envelope),
            Action::Timeout((id, timer)) => {
                next.timers.remove(&(id, timer));
                next.run(id, |node, out| node.step(Event::Timer(timer), out));
            }
            Action::Bid(id, input) => next.run(id, |node, out| node.step(Event::Input(input), out)),
            // Only the disk survives. `durable` returns the disk with every write applied.
            Action::CrashManager => {
                let [config, ..] = configs(self.rules);
                next.timers.retain(|(owner, _)| *owner != MANAGER);
                next.run(MANAGER, |node, out| *node = Node::restart(config, node.durable(), out));
                next.had_fault = true;
            }
        }
        Some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::always("no epoch is awarded to two contractors", |_, state: &State<R>| {
                let epochs: BTreeSet<Epoch> = state.awards.iter().map(|(epoch, _)| *epoch).collect();
                epochs.len() == state.awards.len()
            }),
            // Without this, a manager that never awards a task again would pass.
            Property::sometimes("both contractors get the task in turn", |_, state: &State<R>| {
                CONTRACTORS.iter().all(|id| state.awards.iter().any(|(_, winner)| winner == id))
            }),
        ]
    }
}

impl<R: Rules> State<R> {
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
                    self.network.insert((id, to, message));
                }
                Op::Arm(timer) => _ = self.timers.insert((id, timer)),
                Op::Disarm(timer) => _ = self.timers.remove(&(id, timer)),
                Op::Write(_) | Op::Sync | Op::Output(_) => {}
            }
        }
    }
}

pub(crate) fn configs<R: Rules>(rules: R) -> [Config<LowestCost, R>; 3] {
    let contractor = |id| contractor::Config::new(id, MANAGER, CAPACITY).expect("it is not the manager");
    let [first, second] = CONTRACTORS.map(|id| Config::Contractor(contractor(id).with_rules(rules)));
    [Config::Manager(manager::Config::new(MANAGER).with_rules(rules)), first, second]
}

/// Tells the manager of its contractors, and of a task for which it may hold two rounds of bids.
pub(crate) fn setup() -> [Input; 3] {
    let join = |node| manager::Input::Join { node, capabilities: Capabilities::NONE, capacity: CAPACITY };
    let rounds = NonZeroU32::new(2).expect("it is not 0");
    let terms = Terms::new(Money::new(10)).offered(Money::new(10), Ratio::ONE, rounds);
    [join(CONTRACTORS[0]), join(CONTRACTORS[1]), manager::Input::Create { task: TASK, terms }].map(Into::into)
}

/// The bid of a contractor that was asked for one. Its cost is the contractor's id.
pub(crate) fn bid<R: Rules>(node: &Node<R>) -> Option<Input> {
    let call = node.contractor()?.call(TASK).filter(|call| call.bid.is_none())?;
    let cost = Money::new(node.id().get().into());
    let bid = Bid { id: BidId::new(1), cost, capability_match: 0, time_estimate: 0 };
    Some(contractor::Input::Bid { task: TASK, round: call.round, bid }.into())
}

/// Only two kinds of timer expire here, at any moment: the end of the bidding, and the manager's lease on an award.
pub(crate) fn may_expire((_, timer): &(NodeId, Timer)) -> bool {
    matches!(timer, Timer::Manager(manager::Timer::Bids(_) | manager::Timer::Lease(..)))
}

#[test]
fn no_task_is_assigned_twice_under_one_epoch() {
    NetModel { may_crash: true, rules: Published }.checker().spawn_bfs().join().assert_properties();
}

#[test]
fn stateright_catches_a_manager_that_reuses_an_epoch() {
    #[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
    struct ReusesEpoch;
    impl Rules for ReusesEpoch {
        fn award_epoch(&self, _latest: Epoch) -> Option<Epoch> {
            Some(Epoch::new(1))
        }
    }
    let checker = NetModel { may_crash: true, rules: ReusesEpoch }.checker().spawn_bfs().join();
    checker.assert_any_discovery("no epoch is awarded to two contractors");
}

#[test]
#[ignore = "serves a web page until you press Ctrl-C"]
fn explorer() {
    println!("Open http://127.0.0.1:3000");
    NetModel { may_crash: true, rules: Published }.checker().serve("127.0.0.1:3000");
}
