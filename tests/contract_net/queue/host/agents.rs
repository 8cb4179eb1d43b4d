//! The applications of the agents, which bid and work.

use althing::NodeId;
use althing::contract_net::contractor::{Input, Output};
use althing::contract_net::{Bid, BidId, Digest, Epoch, Money, Offer, Round, Rules, TaskId};

use super::{Happening, Host, Request, Settlement, Shift};
use crate::queue::workload::SLOW_ANSWER;

/// A worker notices `Stop` only after this long, which is nearly all that the default timing allows.
const MILLIS_TO_STOP: u64 = 200;
/// A task that kills its worker does so after this long.
const MILLIS_TO_CRASH: u64 = 400;

impl<R: Rules> Host<'_, R> {
    pub(super) fn obey(&mut self, id: NodeId, output: Output) {
        match output {
            Output::Asked { task, round, offer } => self.answer(id, task, round, offer),
            Output::Start { task, epoch } => self.start_work(id, task, epoch),
            Output::Stop { task, epoch } => {
                if let Some((shift, due)) = self.nodes[id.index()].work.remove(&task) {
                    self.agenda.remove(&due);
                    let end = due.0.min(self.now + MILLIS_TO_STOP);
                    self.end_shift(shift, end, task, Input::Failed { task, epoch });
                }
            }
            Output::Settled { task, epoch, ack } => self.settlements.push(Settlement { task, epoch, ack }),
            Output::Refused(_) => {}
        }
    }

    fn answer(&mut self, id: NodeId, task: TaskId, round: Round, offer: Offer) {
        let index = id.index() - 1;
        let agent = self.workload.agents[index];
        let cost = Money::new(agent.cost);

        let dislikes_task = index < 64 && self.workload.tasks[task.get() as usize].passers >> index & 1 == 1;
        let passes = dislikes_task || agent.passes_during.iter().any(|span| span.contains(self.now));
        let is_unwilling = passes || cost > offer.reserve;
        self.asked.push(Request {
            time: self.now,
            agent: index,
            task: task.get() as usize,
            round,
            is_unwilling,
        });

        if self.workload.tasks[task.get() as usize].is_ignored {
            return;
        }

        let bid = Bid { id: BidId::new(1), cost, capability_match: 0, time_estimate: 0 };
        let answer = if passes { Input::Pass { task, round } } else { Input::Bid { task, round, bid } };
        let slowdown = if agent.slow_during.contains(self.now) { SLOW_ANSWER } else { 0 };
        self.input(self.now + agent.millis_to_bid + slowdown, id, answer);
    }

    fn start_work(&mut self, id: NodeId, task: TaskId, epoch: Epoch) {
        let shift =
            Shift { agent: id.index() - 1, task: task.get() as usize, epoch, start: self.now, end: self.now };
        self.shifts.push(shift);

        let latest = self.shifts.len() - 1;
        let planned = &self.workload.tasks[shift.task];
        let is_doomed = planned.always_fails || self.workload.agents[shift.agent].is_broken;
        if is_doomed || self.workload.service_outage.contains(self.now) {
            return self.end_shift(latest, self.now, task, Input::Failed { task, epoch });
        }

        let mut end = self.now + planned.millis;
        if planned.kills_worker {
            self.schedule(self.now + MILLIS_TO_CRASH, id, Happening::Restart);
            end += MILLIS_TO_CRASH;
        }
        self.end_shift(latest, end, task, Input::Finished { task, epoch, result: Digest::new(1) });
    }

    /// Plans the end of a shift, and what the worker then reports.
    fn end_shift(&mut self, shift: usize, end: u64, task: TaskId, report: Input) {
        self.shifts[shift].end = end;
        let id = NodeId::outside(self.shifts[shift].agent as u32 + 1);
        let due = self.input(end, id, report);
        self.nodes[id.index()].work.insert(task, (shift, due));
    }
}
