//! The invariants of attempts: how they end, what they cost, and the delays between them.

use std::collections::BTreeSet;
use std::time::Duration;

use althing::task_market::server::{Outcome, Pause, Purpose};
use althing::task_market::{Answer, Refusal, Request};

use super::RETRY_DELAY;
use super::facts::{self, Moment, Task, Turn};
use super::requests::BRANCH;

/// An award ends only for a reason. A task is done once, under its current award, and then never changes.
pub(super) fn finished_once(turn: &Turn<'_>) -> bool {
    turn.each_task(|was, is| {
        let holding = turn.request.and_then(facts::holding).filter(|holding| holding.task == was.id);
        let is_delivered = holding.is_some() && matches!(turn.request, Some(Request::Deliver { .. }));
        let is_accepted = || turn.answer().is_some_and(|it| matches!(it, Answer::Accepted { .. }));
        let is_kept = is.is_in_progress() && is.known.epoch == was.known.epoch;
        let is_right = match turn.outcome(was) {
            _ if was.is_done() => {
                (is.known, is.entry.result.as_ref()) == (was.known, was.entry.result.as_ref())
            }
            Some(outcome) => !is_kept && is.is_done() == (outcome == Outcome::Done),
            None => !is.is_done() && (is_kept || !was.is_in_progress()),
        };
        let commit = turn.report().and_then(|report| report.merge.as_ref()).map(|merge| &merge.commit);
        let counts = is.is_done()
            && holding.is_some_and(|it| is.was_held_as(it))
            && (commit.is_none() || is.details.commit.as_ref() == commit)
            && (was.is_done() || is.details.commit.as_ref() == commit);
        is_right && (!is_delivered || is_accepted() == counts)
    })
}

/// Only a failure or an expiry uses up an attempt, and a task is given up exactly when none is left.
pub(super) fn are_counted(turn: &Turn<'_>) -> bool {
    turn.each_task(|was, is| {
        let is_used = matches!(turn.outcome(was), Some(Outcome::Failed | Outcome::Expired));
        let is_last = is_used && is.used() >= was.known.terms.rounds.get();
        is.used() == was.used() + u32::from(is_used)
            && (was.has_no_attempts() || is.has_no_attempts() == is_last)
    })
}

/// A last attempt avoids the agents that have failed at it, while another one works or asks. An agent between two tasks counts,
/// too, unless the bounds let agents go without leaving the ledger.
pub(super) fn last_is_protected(turn: &Turn<'_>, may_depart: bool) -> bool {
    let askers = turn.effects().askers_after();
    turn.each_award(|tasks, task, agent| {
        let is_present = |other| {
            !may_depart || tasks.held_by(other) > 0 || askers.iter().any(|(asker, ..)| *asker == other)
        };
        !task.preferred_to(agent).any(is_present)
    })
}

/// Each setback starts the delay that is due: the first one, doubled for each earlier setback of its kind.
pub(super) fn delays_grow(turn: &Turn<'_>) -> bool {
    let doubled = |times: u32| (RETRY_DELAY * (1 << times.min(9))).min(Duration::from_secs(300));
    let is_timed = |task: Task<'_>, length| {
        let timer = (Purpose::Delay(task.id, task.known.epoch), length);
        turn.effects().armed().iter().any(|it| (it.purpose(), it.duration()) == timer)
    };
    turn.each_task(|was, is| {
        let (outcome, earlier) = (turn.outcome(was), was.details.postponements);
        let (length, decliners) = match (outcome, &was.details.pause) {
            (Some(Outcome::Failed), _) if !is.has_ended() => {
                (doubled(was.used() - was.details.used_before_retry), None)
            }
            (Some(Outcome::Postponed), _) => {
                (turn.report().and_then(|report| report.retry_after).unwrap_or(doubled(earlier)), None)
            }
            (Some(Outcome::Declined), Some(Pause::Declined(_, agents))) => {
                (doubled(earlier), Some(agents.iter().copied().chain(was.last_agent()).collect()))
            }
            (Some(Outcome::Declined), _) => (doubled(earlier), Some(BTreeSet::from_iter(was.last_agent()))),
            _ => {
                let starts_over = outcome == Some(Outcome::Split) || was.is_lost() && !is.is_lost();
                return is.details.postponements == if starts_over { 0 } else { earlier }
                    && (!is.is_delayed() || is.details.pause == was.details.pause);
            }
        };
        let recorded = match &is.details.pause {
            Some(Pause::Backoff(delay)) => Some((delay.length, None)),
            Some(Pause::Declined(delay, agents)) => Some((delay.length, Some(agents.clone()))),
            _ => None,
        };
        recorded == Some((length, decliners))
            && is_timed(was, length)
            && is.details.postponements == earlier + u32::from(outcome != Some(Outcome::Failed))
    })
}

/// No agent gets a task that is delayed for it. A delay lasts until its own timer expires or the task is retried, and a
/// restart doesn't shorten it.
pub(super) fn delay_kept(turn: &Turn<'_>) -> bool {
    let armed = turn.effects().armed();
    let lasts = turn.each_task(|was, is| {
        let Some(Pause::Backoff(delay) | Pause::Declined(delay, _)) = &was.details.pause else { return true };
        let own = |purpose| matches!(purpose, Purpose::Delay(task, _) if task == was.id);
        // Only a decline lets another award begin during its delay. Its timer then names an earlier award.
        // After a restart it names the latest award, so only the duration tells its late expiry from the next delay's.
        let is_latest = turn.timer == Some(Purpose::Delay(was.id, was.known.epoch))
            && turn.duration == Some(delay.length);
        let may_be_due =
            turn.timer.is_some_and(own) && matches!(was.details.pause, Some(Pause::Declined(..)));
        if is_latest || turn.request == Some(&Request::Retry(was.id)) && !was.has_ended() {
            return !is.is_delayed() || may_be_due;
        }
        let is_whole = || armed.iter().all(|timer| !own(timer.purpose()) || timer.duration() == delay.length);
        may_be_due || is.has_ended() || turn.outcome(was).is_some() || is.is_delayed() && is_whole()
    });
    lasts && turn.each_award(|_, task, agent| !task.is_delayed_for(agent))
}

/// Exactly the delayed tasks have a timer for that, and each lease has one. The timer for tidying always runs.
pub(super) fn delays_end(now: &Moment<'_>) -> bool {
    now.is_running(Purpose::Tidy)
        && now.tasks.all().all(|task| {
            let count = |is_own: &dyn Fn(Purpose) -> bool| {
                now.timers.iter().filter(|it| is_own(it.purpose())).count()
            };
            let delays = count(&|it| matches!(it, Purpose::Delay(id, _) if id == task.id));
            let leases = count(&|it| matches!(it, Purpose::Lease(id, ..) if id == task.id));
            (delays, leases) == (task.is_delayed().into(), task.is_leased().into())
        })
}

/// The head moves only with an accepted result whose base it is. An old base is refused, and changes nothing.
/// So is a result that lacks its promised merge.
pub(super) fn merges_in_line(turn: &Turn<'_>) -> bool {
    let (before, after) = (turn.before.0.head(BRANCH), turn.after.0.head(BRANCH));
    if let Some(Request::Head(_)) = turn.request {
        return turn.is_answered(&Answer::Head(before.cloned())) && after == before;
    }
    let merge = turn.report().and_then(|report| report.merge.as_ref());
    let holding = turn.request.and_then(facts::holding);
    let task = holding.and_then(|holding| turn.before.get(holding.task).filter(|it| it.is_held_as(holding)));
    if task.is_some_and(|task| turn.omits_promised_merge(task)) {
        return turn.writes_nothing() && matches!(turn.refusal(), Some(Refusal::MergePromised(_)));
    }
    let Some((merge, task)) = merge.zip(task) else { return after == before };
    if turn.has_old_base() {
        return turn.writes_nothing() && turn.refusal() == before.cloned().map(Refusal::Moved).as_ref();
    }
    after == Some(&merge.commit)
        && turn.after.get(task.id).is_some_and(|is| is.is_done() && is.details.commit.as_ref() == after)
}
