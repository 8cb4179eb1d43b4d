//! The contract net, with forged announcements, bids, refusals and rejections.

use std::collections::{BTreeMap, BTreeSet};

use althing::contract_net::message::Pricing;
use althing::contract_net::participant::{Config, Disk, Input, Participant, Timer};
use althing::contract_net::{LowestCost, Message, Offer, Round, Rules, TaskId, manager};
use althing::{Capabilities, Event, NodeId, Op};
use stateright::Property;

use crate::contract_net::{
    self, History, MANAGER, Market, RESERVE, bid_of, is_deadline_without_bid, is_renewal,
};
use crate::system::{Envelope, Scenario, System};

/// A [`Market`] with one task, on a network that forges announcements, bids, refusals and rejections.
///
/// Work finishes or fails, and leases expire. No lease is renewed, no pause ends, no contractor leaves, and no task is forgotten.
/// Nobody passes, and the time for bids ends only after a bid, so only an award ends a round.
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
        let offer =
            Offer { needs: Capabilities::NONE, reserve: RESERVE, pricing: Pricing::AsBid, idempotent: false };
        let mut forged = Vec::new();

        // These messages decide who gets an award. Safety depends only on what follows the award.
        for id in market.contractor_ids() {
            for round in (1..=market.rounds).map(Round::new) {
                forged.push(Envelope::new(MANAGER, id, Message::Announce { task, round, offer }));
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

    /// The network repeats messages, so an award stays in flight once it is sent.
    fn holds_back(&self, forged: &Envelope<Message>, in_flight: &[Envelope<Message>]) -> bool {
        let rounds_won_by = |contractor: NodeId| {
            in_flight.iter().filter_map(move |sent| match sent.message {
                Message::Award { round, .. } if sent.to == contractor => Some(round),
                _ => None,
            })
        };

        match forged.message {
            // The manager can get the forged bid at any time, so the contractor's own bid matters only once it has won.
            Message::Announce { round, .. } => !rounds_won_by(forged.to).any(|won| won == round),
            // A contractor that has won nothing cannot be busy.
            Message::Refuse { .. } => rounds_won_by(forged.from).next().is_none(),
            _ => false,
        }
    }

    fn counts_crashes(&self) -> bool {
        false
    }

    /// The states are finite at every size, and the user of the program chooses that size.
    fn max_states(&self) -> usize {
        usize::MAX
    }

    fn timeouts(&self, node: &Self::Node, armed: &BTreeSet<Timer>) -> Vec<Timer> {
        let mut timers = self.market.timeouts(node, armed);
        timers.retain(|timer| !is_renewal(timer) && !is_deadline_without_bid(node, timer));
        // The end of a pause only repeats an announcement, which the network forges anyway. It would double the states.
        timers.retain(|timer| !matches!(timer, Timer::Manager(manager::Timer::Pause(_))));
        timers
    }

    /// Adds the witnesses that a [`Market`] with `awards_only` could not reach.
    fn properties() -> Vec<Property<System<Self>>> {
        let mut properties = contract_net::properties();
        properties.extend(contract_net::witnesses_of_ended_work());
        properties
    }

    /// This names the inputs to leave out, so that an input that a fork adds is still offered.
    fn inputs(&self, node: &Self::Node) -> Vec<Input> {
        use manager::Input::{Forget, Leave};

        let mut inputs = self.market.inputs(node);
        inputs.retain(|input| !matches!(input, Input::Manager(Leave(_) | Forget(_))));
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
