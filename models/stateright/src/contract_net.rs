//! **No double assignment:** in the contract net, a task never has two awards in force at the same time.
//!
//! An award comes into force when the manager sends it. It ends when the manager's lease on it expires, or when the
//! manager hears that its holder has declined it or failed. A result does not end it, so a task that is done must not
//! be awarded again. The properties judge only what the manager's host sees: messages, timers and the disk.
//!
//! Whether a former holder stops working in time depends on clocks. The model `contract-net-timed` of `althing check`
//! covers that.

use std::collections::{BTreeMap, BTreeSet};
use std::num::NonZeroU32;

use althing::contract_net::participant::{Config, Disk, Input, Participant, Timer};
use althing::contract_net::{Bid, BidId, Digest, Epoch, LowestCost, Message, Money, Outcome, Ratio, Rules};
use althing::contract_net::{TaskId, Tenure, Terms, contractor, manager};
use althing::{Capabilities, Event, NodeId, Op};
use stateright::Property;

use crate::system::{Scenario, System};

/// The guarantee.
pub const NO_DOUBLE_ASSIGNMENT: &str = "no double assignment";
/// An epoch is a fencing token, so two contractors must never get the same epoch of a task.
pub const ONE_HOLDER_PER_EPOCH: &str = "one holder per epoch";
/// The guarantee rests on this: a manager that forgets an award in a crash would award the task again.
pub const AWARDS_ARE_SYNCED: &str = "an award is synced before it is sent";

const MANAGER: NodeId = NodeId::outside(0);
/// Each contractor works on one task at a time.
const CAPACITY: NonZeroU32 = NonZeroU32::MIN;
/// The most that the manager pays for a task. It is above every bid.
const RESERVE: Money = Money::new(1_000);

/// A manager that auctions tasks to contractors.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct Market<R> {
    /// The number of contractors.
    pub contractors: u8,
    /// The number of tasks.
    pub tasks: u8,
    /// The manager gives a task up after this many rounds of bids.
    pub rounds: u32,
    /// Keeps a search small: work neither finishes nor fails, only the manager crashes, and only the manager's
    /// timers for bids and leases expire.
    pub awards_only: bool,
    /// `Published` for the real protocol, or a mutant.
    pub rules: R,
}

/// What the manager's host has seen.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct History {
    in_force: BTreeSet<Award>,
    ever_sent: BTreeSet<Award>,
    sent_unsynced_award: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
struct Award {
    task: TaskId,
    epoch: Epoch,
    holder: NodeId,
}

impl<R: Rules> Scenario for Market<R> {
    /// Either the `Manager` or a `Contractor`.
    type Node = Participant<LowestCost, R>;
    type History = History;

    fn properties() -> Vec<Property<System<Self>>> {
        vec![
            Property::<System<Self>>::always(NO_DOUBLE_ASSIGNMENT, |_, state| {
                !any_pair(&state.history.in_force, |a, b| a.task == b.task)
            }),
            Property::<System<Self>>::always(ONE_HOLDER_PER_EPOCH, |_, state| {
                !any_pair(&state.history.ever_sent, |a, b| a.task == b.task && a.epoch == b.epoch)
            }),
            Property::<System<Self>>::always(AWARDS_ARE_SYNCED, |_, state| {
                !state.history.sent_unsynced_award
            }),
            // Without this, a manager that never awards a task a second time would pass.
            Property::<System<Self>>::sometimes("a task changes hands", |_, state| {
                any_pair(&state.history.ever_sent, |a, b| a.task == b.task && a.holder != b.holder)
            }),
        ]
    }

    fn observe_op(history: &mut History, _id: NodeId, op: &Op<Self::Node>, disk: &Disk) {
        let Op::Send { to, message } = *op else { return };

        // `Go` tells the holder of an award that it may work, so it brings even an ended award back into force.
        if let Message::Award { task, epoch, .. } | Message::Go { task, epoch, .. } = message {
            let award = Award { task, epoch, holder: to };
            history.in_force.insert(award);
            history.ever_sent.insert(award);

            let synced = disk.ledger.task(task).and_then(|record| record.tenure());
            history.sent_unsynced_award |= synced != Some(Tenure { epoch, agent: to.into() });
        }
    }

    fn observe_event(history: &mut History, _id: NodeId, event: &Event<Self::Node>) {
        match *event {
            Event::Timer(Timer::Manager(manager::Timer::Lease(task, epoch, _))) => {
                history.in_force.retain(|award| (award.task, award.epoch) != (task, epoch));
            }
            Event::Message { from, message: Message::Decline { task, epoch } }
            | Event::Message { from, message: Message::Report { task, epoch, outcome: Outcome::Failed } } => {
                history.in_force.remove(&Award { task, epoch, holder: from });
            }
            _ => {}
        }
    }

    fn describe(history: &History) -> String {
        let describe =
            |award: &Award| format!("{} holds {:?} in epoch {}", award.holder, award.task, award.epoch);
        let awards: Vec<_> = history.in_force.iter().map(describe).collect();
        format!("awards in force: [{}]", awards.join(", "))
    }

    fn configs(&self) -> BTreeMap<NodeId, Config<LowestCost, R>> {
        let manager = manager::Config::new(MANAGER).with_rules(self.rules);
        let mut configs = BTreeMap::from([(MANAGER, Config::Manager(manager))]);

        for id in self.contractor_ids() {
            let contractor = contractor::Config::new(id, MANAGER, CAPACITY).expect("it is not the manager");
            configs.insert(id, Config::Contractor(contractor.with_rules(self.rules)));
        }
        configs
    }

    fn setup(&self) -> Vec<(NodeId, Input)> {
        let mut inputs = Vec::new();
        for node in self.contractor_ids() {
            inputs.push(manager::Input::Join { node, capabilities: Capabilities::NONE, capacity: CAPACITY });
        }

        let rounds = NonZeroU32::new(self.rounds).expect("a task needs a round of bids");
        for number in 1..=self.tasks {
            let terms = Terms::new(RESERVE).offered(RESERVE, Ratio::ONE, rounds);
            inputs.push(manager::Input::Create { task: TaskId::new(number.into()), terms });
        }

        inputs.into_iter().map(|input| (MANAGER, input.into())).collect()
    }

    fn inputs(&self, node: &Self::Node) -> Vec<Input> {
        let Some(contractor) = node.contractor() else { return Vec::new() };
        let mut inputs = Vec::new();

        // A contractor bids its own number, so no two bids tie.
        let cost = Money::new(node.id().get().into());
        let bid = Bid { id: BidId::new(1), cost, capability_match: 0, time_estimate: 0 };
        for (task, call) in contractor.calls() {
            if call.bid.is_none() {
                inputs.push(contractor::Input::Bid { task, round: call.round, bid });
            }
        }

        if !self.awards_only {
            for (task, work) in contractor.works() {
                let epoch = work.epoch;
                if work.executing {
                    inputs.push(contractor::Input::Finished { task, epoch, result: Digest::new(1) });
                }
                if work.executing || work.stopping {
                    inputs.push(contractor::Input::Failed { task, epoch });
                }
            }
        }

        inputs.into_iter().map(Input::from).collect()
    }

    fn timeouts(&self, _node: &Self::Node, armed: &BTreeSet<Timer>) -> Vec<Timer> {
        let mut timers: Vec<_> = armed.iter().copied().collect();
        if self.awards_only {
            timers.retain(|timer| {
                matches!(timer, Timer::Manager(manager::Timer::Bids(_) | manager::Timer::Lease(..)))
            });
        }
        timers
    }

    fn may_crash(&self, id: NodeId) -> bool {
        id == MANAGER || !self.awards_only
    }
}

impl<R> Market<R> {
    fn contractor_ids(&self) -> impl Iterator<Item = NodeId> {
        (1..=self.contractors).map(|number| NodeId::outside(number.into()))
    }
}

/// Whether any two different awards are related in this way.
fn any_pair(awards: &BTreeSet<Award>, are_related: impl Fn(&Award, &Award) -> bool) -> bool {
    awards.iter().any(|a| awards.iter().any(|b| a != b && are_related(a, b)))
}

/// A task can change hands only with at least two contractors and two rounds.
pub fn two_contractors<R: Rules>(rules: R) -> System<Market<R>> {
    let scenario = Market { contractors: 2, tasks: 1, rounds: 2, awards_only: true, rules };
    System { scenario, max_crashes: 1, max_timeouts: None, duplicates: false }
}
