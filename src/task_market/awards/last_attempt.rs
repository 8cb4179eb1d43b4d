//! Keeps a task's last attempt for an agent that has not failed at it. See [Attempts](crate::task_market::server#attempts).
//!
//! A broken agent fails at once, and so is always the one that asks while the healthy ones work. Nothing here is stored: it
//! only narrows the choice of the leader, whose awards are in the log.

use alloc::collections::BTreeMap;

use crate::contract_net::ids::{AgentId, TaskId};
use crate::contract_net::ledger::{Agent, Task};
use crate::task_market::TaskServer;
use crate::task_market::awards::leases::Leases;
use crate::task_market::awards::team::Bids;
use crate::task_market::rules::Rules;
use crate::task_market::server::{Attempt, Details, Outcome, State};

/// How long a last attempt waits for an agent that may itself be waiting for that task.
const MAX_MUTUAL_WAIT_MILLIS: u64 = 3_600_000;

/// The latest news of each member. A member without an entry has not asked since the restart, and is expected to.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(crate) struct Attendance(BTreeMap<AgentId, News>);

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
enum News {
    Asked(Bids),
    /// It has hung up, or was told that no more work will come.
    Gone,
}

/// Decides who may have a last attempt. It borrows no more of the server than it needs, so that the queue can search with it.
#[derive(Clone, Copy)]
pub(crate) struct LastAttempts<'a> {
    attendance: &'a Attendance,
    leases: &'a Leases,
    now: u64,
}

impl Attendance {
    pub(crate) fn forget(&mut self, agent: AgentId) {
        self.0.remove(&agent);
    }

    pub(crate) fn last_attempts<'a>(&'a self, leases: &'a Leases, now: u64) -> LastAttempts<'a> {
        LastAttempts { attendance: self, leases, now }
    }
}

impl<R: Rules> TaskServer<R> {
    /// Without the time, the list records no attempts, and so has no use for the news.
    pub(crate) fn note_request(&mut self, agent: AgentId, bids: &Bids) {
        if self.now > 0 {
            self.attendance.0.insert(agent, News::Asked(bids.clone()));
        }
    }

    /// A request has ended for good. Its agent is gone, unless it has a task or another request.
    pub(crate) fn note_departure(&mut self, agent: AgentId) {
        let is_asking = self.waiters.asking().iter().any(|asking| asking.agent == agent);
        if !is_asking
            && self.leases.held_by(agent).is_empty()
            && let Some(news) = self.attendance.0.get_mut(&agent)
        {
            *news = News::Gone;
        }
    }

    pub(crate) fn last_attempts(&self) -> LastAttempts<'_> {
        self.attendance.last_attempts(&self.leases, self.now)
    }
}

impl LastAttempts<'_> {
    /// Whether the task is down to its last attempt, and waits for another agent than this one.
    pub(crate) fn avoid<R: Rules>(
        self,
        agent: AgentId,
        (task, known): (TaskId, &Task),
        state: &State,
        rules: R,
    ) -> bool {
        if known.award.is_none() || !rules.is_protected(known.round, known.last_round()) {
            return false;
        }
        let Some(details) = state.details(task) else { return false };
        let ended_as = |outcomes: [Outcome; 2]| {
            details.attempts.iter().rev().filter(move |attempt| outcomes.contains(&attempt.outcome))
        };
        let is_by = |attempt: &Attempt, agent| state.list().name_of(agent) == Some(&attempt.agent);

        // Earlier failures do not count after a retry, because the operator may have repaired their cause.
        let failures = known.round.get().saturating_sub(details.used_before_retry).saturating_sub(1) as usize;
        let has_failed = |agent| {
            ended_as([Outcome::Failed, Outcome::Expired]).take(failures).any(|attempt| is_by(attempt, agent))
        };
        let has_put_off =
            |agent| ended_as([Outcome::Declined, Outcome::Postponed]).any(|attempt| is_by(attempt, agent));

        let is_awaited = |(other, record): (AgentId, &Agent)| {
            let is_affordable = match self.attendance.0.get(&other) {
                Some(News::Asked(bids)) => rules.is_affordable(bids.of(state.kind(task)).cost, known.reserve),
                Some(News::Gone) => return false,
                None => true,
            };
            (record.is_member || record.load > 0)
                && rules.is_capable(record.capabilities, known.terms.needs)
                && is_affordable
                && !has_failed(other)
                && rules.last_attempt_awaits(has_put_off(other))
                && !self.may_be_deadlocked(other, details, state)
        };
        has_failed(agent) && state.list().ledger().agents().any(is_awaited)
    }

    /// An agent may have posted this task during its own attempt, and keep renewing its lease until the task has ended. The
    /// list cannot tell that from long work, so the task waits for such an agent only for a while.
    fn may_be_deadlocked(self, agent: AgentId, details: &Details, state: &State) -> bool {
        let latest_end = details.attempts.last().map_or(0, |attempt| attempt.ended);
        let began_earlier = |held| state.details(held).is_some_and(|held| held.started <= details.posted);

        self.now.saturating_sub(latest_end) >= MAX_MUTUAL_WAIT_MILLIS
            && self.leases.held_by(agent).into_iter().any(began_earlier)
    }
}
