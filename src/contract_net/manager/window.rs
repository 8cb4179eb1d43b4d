//! Awards the tasks of a window together.

use alloc::collections::BTreeSet;
use alloc::vec::Vec;

use crate::contract_net::award::AwardRule;
use crate::contract_net::ids::{AgentId, TaskId};
use crate::contract_net::manager::{Manager, Output};
use crate::contract_net::refusal::Refusal;
use crate::contract_net::rules::Rules;
use crate::contract_net::window::{self, Lot};
use crate::outbox::Effects;

impl<A: AwardRule, R: Rules> Manager<A, R> {
    /// Ends a window (state table, several tasks). Each award is a command of its own and passes the same
    /// checks as any other. For the tasks without a winner, the time for bids is over.
    pub(super) fn clear(&mut self, tasks: &BTreeSet<TaskId>, out: &mut impl Effects<Self>) {
        let lots: Vec<_> = tasks.iter().filter_map(|task| self.lot(*task)).collect();
        let room = |agent: AgentId| {
            self.ledger.agent(agent).map_or(0, |agent| agent.capacity.get().saturating_sub(agent.load))
        };
        match window::clear(&lots, room, self.config.award.pricing()) {
            Err(error) => out.output(Output::Refused(Refusal::Window(error))),
            Ok(choices) => {
                let chosen = lots.iter().zip(&choices).filter_map(|(lot, choice)| Some((lot, (*choice)?)));
                for (lot, choice) in chosen {
                    self.award_choice(lot.task, choice, out);
                }
                let left = lots.iter().zip(&choices).filter(|(_, choice)| choice.is_none());
                left.for_each(|(lot, _)| self.end_bidding(lot.task, out));
            }
        }
    }

    /// The task with its bids, if it is announced. Leaves out the agents that may not win it.
    fn lot(&self, task: TaskId) -> Option<Lot> {
        let (auction, known) = (self.auctions.get(&task)?, self.ledger.task(task)?);
        if !auction.is_running() || !self.may_start(task, known) {
            return None;
        }
        let bids = auction.by_agents().map(|(agent, bid)| (agent, *bid));
        let bids = bids.filter(|(agent, _)| self.may_win(task, known, *agent));
        Some(Lot { task, reserve: known.reserve, bids: bids.collect() })
    }
}
