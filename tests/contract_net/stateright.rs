//! The contract net as a plain [`stateright::Model`], around the machines that ship. Copy this file to write your own.
//!
//! `cargo test --test contract_net explorer -- --ignored --nocapture` opens it in stateright's Explorer.

use std::{collections::BTreeSet, num::NonZeroU32, sync::Arc};

use althing::contract_net::participant::{Config, Disk, Input, Participant, Timer, Write};
use althing::contract_net::{award::LowestCost, *};
use althing::{Capabilities, Durable, Event, Machine, NodeId, Op, Outbox};
use stateright::{Checker, Model, Property};

// `outside` takes any number, while `new` takes only those below 128, which a set of voters can hold.
const MANAGER: NodeId = NodeId::outside(0);
const CONTRACTORS: [NodeId; 2] = [NodeId::outside(1), NodeId::outside(2)];
const TASK: TaskId = TaskId::new(1);
const CAPACITY: NonZeroU32 = NonZeroU32::MIN;

/// Either the `Manager` or a `Contractor`.
pub(crate) type Node<R> = Participant<LowestCost, R>;

/// One task and two contractors. Each run has up to one fault: a lost message, or a crash of the manager.
pub(crate) struct NetModel<R: Rules> {
    pub(crate) may_crash: bool,
    pub(crate) rules: R,
    /// Lets the tests in `example_mutants.rs` put a bug into the operations of each step.
    pub(crate) tamper: fn(&mut Vec<Op<Node<R>>>),
}

#[derive(Clone, PartialEq, Hash, Debug)]
pub(crate) struct State<R> {
    nodes: [Arc<Node<R>>; 3],
    host: Host,
}

/// Everything outside the machines. The properties read only this.
#[derive(Clone, PartialEq, Hash, Debug, Default)]
struct Host {
    /// The manager's disk. Contractors do not crash here, so they need none.
    synced: Arc<Disk>,
    unsynced: Vec<Write>,
    /// The messages in flight, as sender, receiver and message. They can arrive in any order.
    network: BTreeSet<(NodeId, NodeId, Message)>,
    timers: BTreeSet<(NodeId, Timer)>,
    /// Every award that was ever sent. Its epoch is the fencing token under which the contractor may work.
    awards: BTreeSet<(Epoch, NodeId)>,
    /// The awards in force. One ends when the manager's lease on it expires, or its holder gives it back.
    holders: BTreeSet<(Epoch, NodeId)>,
    sent_unsynced_award: bool,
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
        let mut state = State { nodes: configs(self.rules).map(start).map(Arc::new), host: Host::default() };
        for input in setup() {
            self.run(&mut state, MANAGER, |node, out| node.step(Event::Input(input), out));
        }
        vec![state]
    }

    fn actions(&self, State { nodes, host }: &State<R>, actions: &mut Vec<Action>) {
        actions.extend(host.network.iter().copied().map(Action::Deliver));
        actions.extend(host.network.iter().copied().filter(|_| !host.had_fault).map(Action::Lose));
        actions.extend(host.timers.iter().copied().filter(may_expire).map(Action::Timeout));
        actions.extend(nodes.iter().filter_map(|node| Some(Action::Bid(node.id(), bid(node)?))));
        actions.extend((self.may_crash && !host.had_fault).then_some(Action::CrashManager));
    }

    fn next_state(&self, state: &State<R>, action: Action) -> Option<State<R>> {
        let mut next = state.clone();
        match action {
            Action::Deliver(envelope @ (from, to, message)) => {
                next.host.network.remove(&envelope);
                if let Message::Decline { epoch, .. } = message {
                    next.host.holders.remove(&(epoch, from));
                }
                self.run(&mut next, to, |node, out| node.step(Event::Message { from, message }, out));
            }
            Action::Lose(envelope) => next.host.had_fault = next.host.network.remove(&envelope),
            Action::Timeout((id, timer)) => {
                next.host.timers.remove(&(id, timer));
                if let Timer::Manager(manager::Timer::Lease(_, expired, _)) = timer {
                    next.host.holders.retain(|(epoch, _)| *epoch != expired);
                }
                self.run(&mut next, id, |node, out| node.step(Event::Timer(timer), out));
            }
            Action::Bid(id, bid) => self.run(&mut next, id, |node, out| node.step(Event::Input(bid), out)),
            Action::CrashManager => {
                let [config, ..] = configs(self.rules);
                next.host.timers.retain(|(owner, _)| *owner != MANAGER);
                next.host.unsynced.clear();
                let disk = Disk::clone(&state.host.synced);
                self.run(&mut next, MANAGER, |node, out| *node = Node::restart(config, disk, out));
                next.host.had_fault = true;
            }
        }
        Some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        let always = Property::<Self>::always;
        vec![
            always("the task has one holder at a time", |_, state| state.host.holders.len() <= 1),
            always("an award is synced before it is sent", |_, state| !state.host.sent_unsynced_award),
            always("no epoch is awarded to two contractors", |_, State { host, .. }| {
                host.awards.iter().is_sorted_by(|(earlier, _), (later, _)| earlier < later)
            }),
            // Without this, a manager that never awards a task again would pass.
            Property::sometimes("both contractors get the task in turn", |_, State { host, .. }| {
                CONTRACTORS.iter().all(|id| host.awards.iter().any(|(_, winner)| winner == id))
            }),
        ]
    }
}

impl<R: Rules> NetModel<R> {
    /// Steps or restarts a node, and performs the resulting effects.
    fn run(&self, state: &mut State<R>, id: NodeId, act: impl FnOnce(&mut Node<R>, &mut Outbox<Node<R>>)) {
        let mut out = Outbox::new();
        act(Arc::make_mut(&mut state.nodes[id.index()]), &mut out);
        let host = &mut state.host;
        let disk = &mut host.synced;
        let mut ops = out.drain().collect();
        (self.tamper)(&mut ops);
        for op in ops {
            match op {
                Op::Write(_) | Op::Sync if id != MANAGER => {}
                Op::Write(write) => host.unsynced.push(write),
                Op::Sync => host.unsynced.drain(..).for_each(|write| Arc::make_mut(disk).apply(&write)),
                Op::Send { to, message } => {
                    if let Message::Award { epoch, .. } = message {
                        host.awards.insert((epoch, to));
                        host.holders.insert((epoch, to));
                        // A real manager can crash right after it sends, so a later sync is too late.
                        let stored = disk.ledger.task(TASK).and_then(|task| task.tenure());
                        host.sent_unsynced_award |= stored != Some(Tenure { epoch, agent: to.into() });
                    }
                    host.network.insert((id, to, message));
                }
                Op::Arm(timer) => _ = host.timers.insert((id, timer)),
                Op::Disarm(timer) => _ = host.timers.remove(&(id, timer)),
                Op::Output(_) => {}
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

const MODEL: NetModel<Published> = NetModel { may_crash: true, rules: Published, tamper: |_| {} };

#[test]
fn no_task_is_assigned_twice() {
    MODEL.checker().spawn_bfs().join().assert_properties();
}

#[test]
#[ignore = "serves a web page until you press Ctrl-C"]
fn explorer() {
    println!("Open http://127.0.0.1:3000");
    MODEL.checker().serve("127.0.0.1:3000");
}
