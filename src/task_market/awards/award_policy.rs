//! What the choice of winners remembers between steps.

use alloc::collections::BTreeMap;
use core::time::Duration;

use crate::contract_net::ids::AgentId;
use crate::contract_net::ledger::Ledger;
use crate::task_market::Out;
use crate::task_market::awards::queue::Sort;
use crate::task_market::awards::team::{Bids, Member};
use crate::task_market::rules::Rules;
use crate::task_market::server::{self, Purpose};

/// For how many milliseconds after its last attempt an agent is expected to ask again.
const GRACE: u64 = 2_000;
/// After how many milliseconds the forecast is made again, if nothing else happens.
const REVIEW: u64 = 1_000;

/// Between steps, `review` is set exactly while there are `waits`, and is due no later than the first of them. If the
/// lowest bid wins at once, everything stays empty.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(crate) struct AwardPolicy {
    /// The agents that tasks may wait for, although they don't ask now.
    workers: BTreeMap<AgentId, Worker>,
    /// The sorts of tasks that wait for better agents, and until when at most.
    waits: BTreeMap<Sort, u64>,
    /// The timer that ends the waits, and when it is due.
    review: Option<(u64, server::Timer)>,
    /// Whether the timer of a window is running.
    is_collecting: bool,
}

/// An agent that has a task, or had one a moment ago.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct Worker {
    /// The bids with which it got the task; `None` if that was before a restart.
    bids: Option<Bids>,
    /// When its latest attempt ended.
    ended: u64,
}

impl AwardPolicy {
    pub(crate) fn add_worker(&mut self, agent: AgentId) {
        self.workers.entry(agent).or_default();
    }

    pub(crate) fn note_bids(&mut self, agent: AgentId, bids: Bids) {
        self.workers.entry(agent).and_modify(|worker| worker.bids = Some(bids));
    }

    pub(crate) fn note_end(&mut self, agent: AgentId, now: u64) {
        self.workers.entry(agent).and_modify(|worker| worker.ended = now);
    }

    pub(crate) fn forget_worker(&mut self, agent: AgentId) {
        self.workers.remove(&agent);
    }

    /// Stops expecting the agents that have no task, and have not asked again in time.
    pub(crate) fn forget_absent_workers(&mut self, ledger: &Ledger, now: u64) {
        self.workers.retain(|agent, worker| {
            ledger.agent(*agent).is_some_and(|known| known.load > 0) || now.abs_diff(worker.ended) < GRACE
        });
    }

    pub(crate) fn workers(&self) -> impl Iterator<Item = Member<'_>> {
        self.workers.iter().map(|(agent, worker)| (*agent, worker.bids.as_ref()))
    }

    pub(crate) fn waits(&self) -> &BTreeMap<Sort, u64> {
        &self.waits
    }

    /// [`Self::time_review`] must follow in the same step.
    pub(crate) fn set_waits(&mut self, waits: BTreeMap<Sort, u64>) {
        self.waits = waits;
    }

    /// While tasks wait, a timer runs that ends no later than the first of their waits.
    pub(crate) fn time_review<R: Rules>(&mut self, now: u64, out: &mut Out<R>) {
        let due = self.waits.values().min().map(|until| now.saturating_add(REVIEW).min(*until));
        if due.zip(self.review).is_some_and(|(due, (running, _))| running <= due) {
            return;
        }
        self.review.take().into_iter().for_each(|(_, timer)| out.disarm(timer));
        if let Some(due) = due {
            let duration = Duration::from_millis(due.saturating_sub(now));
            let timer = server::Timer { purpose: Purpose::Review(due), duration };
            self.review = Some((due, timer));
            out.arm(timer);
        }
    }

    /// When the review was due, if this is its timer.
    pub(crate) fn take_review(&mut self, timer: server::Timer) -> Option<u64> {
        self.review.take_if(|(_, running)| *running == timer).map(|(due, _)| due)
    }

    /// Returns whether a window has begun, and needs its timer.
    pub(crate) fn open_window(&mut self) -> bool {
        !core::mem::replace(&mut self.is_collecting, true)
    }

    pub(crate) fn close_window(&mut self) {
        self.is_collecting = false;
    }

    pub(crate) fn is_collecting(&self) -> bool {
        self.is_collecting
    }
}
