//! One node of the simulated world.

use std::collections::BTreeMap;
use std::num::NonZeroU32;

use althing::contract_net::award::LowestCost;
use althing::contract_net::bidder::CostModel;
use althing::contract_net::message::Offer;
use althing::contract_net::participant::{Config, Disk, Participant, Timer};
use althing::contract_net::{Epoch, Money, Round, Rules, TaskId, contractor, manager};
use althing::{Capabilities, Machine, Outbox};

use super::{Node, Plan, id};
use crate::random::Random;

/// A node with its disk, its timers, and the state of its application.
pub(super) struct Seat<R: Rules> {
    pub(super) config: Config<LowestCost, R>,
    pub(super) node: Node<R>,
    pub(super) disk: Disk,
    /// The timers that were armed since the last start, and whether they are still running.
    pub(super) timers: BTreeMap<Timer, bool>,
    pub(super) asked: Vec<(TaskId, Round, Offer)>,
    pub(super) at_work: BTreeMap<TaskId, Epoch>,
    pub(super) stopping: Vec<(TaskId, Epoch)>,
    pub(super) model: CostModel,
}

impl<R: Rules> Seat<R> {
    pub(super) fn new(number: u8, plan: &Plan<R>, random: &mut Random) -> Self {
        let capacity = NonZeroU32::MIN.saturating_add(random.below(3) as u32);
        let config = if number == 0 {
            let config = manager::Config::new(id(0)).with_rules(plan.rules);
            Config::Manager(if random.percent(30) { config.with_windows() } else { config })
        } else {
            let config = contractor::Config::new(id(number), id(0), capacity).expect("two different nodes");
            Config::Contractor(config.with_rules(plan.rules))
        };
        let model = CostModel {
            capabilities: Capabilities::from_bits(random.below(64)),
            fixed: Money::new(random.below(20)),
            per_unit: Money::new(1 + random.below(3)),
            speed: NonZeroU32::MIN.saturating_add(random.below(4) as u32),
        };
        let node = Participant::restart(config, Disk::default(), &mut Outbox::new());
        let (disk, timers, at_work) = (Disk::default(), BTreeMap::new(), BTreeMap::new());
        Self { config, node, disk, timers, asked: Vec::new(), at_work, stopping: Vec::new(), model }
    }

    /// The timers that are running, or those that were stopped.
    pub(super) fn timers(&self, running: bool) -> Vec<Timer> {
        self.timers.iter().filter(|(_, runs)| **runs == running).map(|(timer, _)| *timer).collect()
    }
}
