//! The contract net, with forged bids, refusals and rejections.

use std::collections::{BTreeMap, BTreeSet};

use althing::contract_net::participant::{Config, Disk, Input, Participant, Timer};
use althing::contract_net::{LowestCost, Message, Round, Rules, TaskId, contractor, manager};
use althing::{Event, NodeId, Op};
use stateright::Property;

use crate::contract_net::{self, History, MANAGER, Market, bid_of};
use crate::system::{Envelope, Scenario, System};

/// A [`Market`] with one task, on a network that forges bids, refusals and rejections.
///
/// Work finishes or fails, and leases expire. No lease is renewed, and no contractor leaves.
#[derive(Clone, Debug)]
pub struct ForgingMarket<R> {
    market: Market<R>,
    forged: Vec<Envelope<Message>>,
}

impl<R: Rules> ForgingMarket<R> {
    /// Builds a system with [this module's faults](super). The manager gives the task up after `rounds` rounds of bids.
    pub fn system(contractors: u8, rounds: u8, rules: R) -> System<Self> {
        let market = Market { contractors, tasks: 1, rounds: rounds.into(), awards_only: false, rules };
        let task = TaskId::new(1);
        let mut forged = Vec::new();

        // These messages decide who gets an award. Safety depends only on what follows the award.
        for id in market.contractor_ids() {
            for round in (1..=market.rounds).map(Round::new) {
                forged.push(Envelope::new(id, MANAGER, Message::Bid { task, round, bid: bid_of(id) }));
                forged.push(Envelope::new(id, MANAGER, Message::Refuse { task, round, busy: true }));
                forged.push(Envelope::new(MANAGER, id, Message::Reject { task, round }));
            }
        }

        super::with_all_faults(Self { market, forged })
    }
}

impl<R: Rules> Scenario for ForgingMarket<R> {
    type Node = Participant<LowestCost, R>;
    type History = History;

    fn forged(&self) -> &[Envelope<Message>] {
        &self.forged
    }

    fn counts_crashes(&self) -> bool {
        false
    }

    /// No lease is renewed, because each renewal has a new number, and so a search would never end.
    fn timeouts(&self, node: &Self::Node, armed: &BTreeSet<Timer>) -> Vec<Timer> {
        let mut timers = self.market.timeouts(node, armed);
        timers.retain(|timer| !matches!(timer, Timer::Contractor(contractor::Timer::Claim(_))));
        timers
    }

    /// Adds the witnesses that a [`Market`] with `awards_only` could not reach.
    fn properties() -> Vec<Property<System<Self>>> {
        let mut properties = contract_net::properties();
        properties.extend(contract_net::witnesses_of_ended_work());
        properties
    }

    /// No contractor leaves.
    fn inputs(&self, node: &Self::Node) -> Vec<Input> {
        let mut inputs = self.market.inputs(node);
        inputs.retain(|input| !matches!(input, Input::Manager(manager::Input::Leave(_))));
        inputs
    }

    // The rest is the same as in `Market`.

    fn observe_op(history: &mut History, id: NodeId, op: &Op<Self::Node>, disk: &Disk) {
        Market::observe_op(history, id, op, disk);
    }

    fn observe_event(history: &mut History, id: NodeId, event: &Event<Self::Node>) {
        Market::observe_event(history, id, event);
    }

    fn observe_crash(history: &mut History, id: NodeId) {
        Market::<R>::observe_crash(history, id);
    }

    fn describe(history: &History) -> String {
        Market::<R>::describe(history)
    }

    fn configs(&self) -> BTreeMap<NodeId, Config<LowestCost, R>> {
        self.market.configs()
    }

    fn setup(&self) -> Vec<(NodeId, Input)> {
        self.market.setup()
    }
}
