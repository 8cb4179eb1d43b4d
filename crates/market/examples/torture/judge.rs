//! Judges what agents and posters have seen, and the list in the end. It knows none of the servers' rules, only what users
//! are promised.

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use althing_market::json::{State, Task};

use crate::notes::{Award, EDITED, Notes, RETRY_AFTER, Tenure, Time};

/// The tasks in the end, by their numbers.
pub(crate) type List = BTreeMap<u64, Task>;

/// What must be true at any time. Each rule returns the first thing that is wrong.
const ALWAYS: [fn(&Notes) -> Option<String>; 11] = [
    one_holder_at_a_time,
    deadlines_are_kept,
    leases_keep_their_length,
    cancelled_tasks_are_not_renewed,
    tokens_grow,
    one_result_counts,
    prices_follow_bids,
    delays_are_kept,
    edits_count,
    merges_form_a_line,
    goals_are_split_once,
];

/// What must be true in the end, when all tasks have ended.
const FINALLY: [fn(&Notes, &List) -> Option<String>; 4] =
    [no_task_is_lost, cancellations_match, payments_match, terms_are_kept];

/// The first thing that is wrong so far.
pub(crate) fn judge_so_far(notes: &Notes) -> Option<String> {
    ALWAYS.iter().find_map(|rule| rule(notes))
}

/// The first thing that is wrong in the end.
pub(crate) fn judge(notes: &Notes, list: &List) -> Option<String> {
    judge_so_far(notes)
        .or_else(|| all_tasks_end(list))
        .or_else(|| FINALLY.iter().find_map(|rule| rule(notes, list)))
}

/// Every task that was posted is in the list, once, and nothing else is.
fn no_task_is_lost(notes: &Notes, list: &List) -> Option<String> {
    for (key, posted) in &notes.posted {
        let Some(number) = posted.task else { continue };
        if list.get(&number).and_then(|task| task.key.as_deref()) != Some(key) {
            return Some(format!("`{key}` was posted as task {number}, but that is {:?}", list.get(&number)));
        }
    }
    let mut keys = BTreeSet::new();
    list.values().find_map(|task| {
        let key = task.key.as_deref().unwrap_or_default();
        let is_known = notes.posted.get(key).is_some_and(|posted| !posted.is_refused);
        (!is_known || !keys.insert(key)).then(|| format!("nobody has posted this, or not twice: {task:?}"))
    })
}

/// Nothing is forgotten while others work.
pub(crate) fn all_tasks_end(list: &List) -> Option<String> {
    let open = list.values().find(|task| !task.state.has_ended());
    open.map(|task| format!("this task never ends: {task:?}"))
}

/// When an agent can no longer be sure that the task is its own.
fn end(tenure: &Tenure) -> Time {
    tenure.let_go.unwrap_or(Time::MAX).min(tenure.until)
}

/// A task belongs to one agent at a time, and so does everything that tasks touch. Cancelling a task changes neither.
fn one_holder_at_a_time(notes: &Notes) -> Option<String> {
    let touches = notes.posted.values().filter_map(|posted| Some((posted.task?, &posted.touches)));
    let touches: BTreeMap<_, _> = touches.collect();
    let mut things: BTreeMap<String, Vec<(&Award, &Tenure)>> = BTreeMap::new();
    for (award, tenure) in &notes.tenures {
        let names = touches
            .get(&award.task)
            .copied()
            .into_iter()
            .flatten()
            .flat_map(|thing| files(thing))
            .map(|file| format!("`{file}`"))
            .chain([format!("task {}", award.task)]);
        names.for_each(|name| things.entry(name).or_default().push((award, tenure)));
    }
    things.into_iter().find_map(|(thing, mut held)| {
        held.sort_by_key(|(_, tenure)| tenure.from);
        let mut last: Option<(&Award, &Tenure)> = None;
        for next in held {
            if let Some(last) = last
                && last.0.agent != next.0.agent
                && next.1.from < end(last.1)
            {
                return Some(format!("two agents have {thing}:\n  {}\n  {}", tell(last), tell(next)));
            }
            last = last.filter(|last| end(last.1) > end(next.1)).or(Some(next));
        }
        None
    })
}

/// The files that a name stands for.
fn files(name: &str) -> Vec<&str> {
    if name == "src/" { vec!["src/lib.rs", "src/main.rs"] } else { vec![name.trim_start_matches("./")] }
}

/// Nobody gets a task during a delay that an agent has asked for, unless somebody retries it.
fn delays_are_kept(notes: &Notes) -> Option<String> {
    let [earlier, later] = successions(notes).find(|[(award, earlier), (_, later)]| {
        // The servers count in whole milliseconds, by another clock.
        let end = earlier.let_go.map(|let_go| let_go + RETRY_AFTER.mul_f64(0.95));
        earlier.has_postponed && !notes.retried.contains(&award.task) && Some(later.from) < end
    })?;
    Some(format!("a task is handed out during its delay:\n  {}\n  {}", tell(earlier), tell(later)))
}

/// A task is not edited while an agent has it, and later agents get the new input.
fn edits_count(notes: &Notes) -> Option<String> {
    let wrong = notes.tenures.iter().find(|(award, tenure)| {
        let edit = notes.edits.get(&award.task).and_then(|edit| Some((edit.asked, edit.confirmed?)));
        edit.is_some_and(|(asked, confirmed)| {
            tenure.from < asked && confirmed < end(tenure)
                || confirmed < tenure.asked && tenure.input != EDITED
        })
    })?;
    Some(format!("an agent misses an edit:\n  {}", tell(wrong)))
}

/// No two merges have the same base.
fn merges_form_a_line(notes: &Notes) -> Option<String> {
    let mut bases = BTreeSet::new();
    let wrong = notes
        .tenures
        .iter()
        .find(|(_, tenure)| tenure.base.as_ref().is_some_and(|base| !bases.insert(base)))?;
    Some(format!("a merge has overwritten another one:\n  {}", tell(wrong)))
}

/// Whoever continues a goal sees its subtask, and so doesn't split it again.
fn goals_are_split_once(notes: &Notes) -> Option<String> {
    let mut goals = BTreeSet::new();
    let wrong = notes.tenures.iter().find(|(award, tenure)| tenure.has_split && !goals.insert(award.task))?;
    Some(format!("a goal is split twice:\n  {}", tell(wrong)))
}

/// Nobody is refused before the deadline, unless the task is cancelled.
fn deadlines_are_kept(notes: &Notes) -> Option<String> {
    let early = notes.tenures.iter().find(|(award, tenure)| {
        let cancelled = notes.cancellations.get(&award.task).map_or(Time::MAX, |it| it.asked);
        tenure.refused.is_some_and(|refused| refused < end(tenure).min(cancelled))
    });
    early.map(|early| format!("an agent loses its task before the deadline:\n  {}", tell(early)))
}

/// Every renewal of an award has the same length, whichever server answers.
fn leases_keep_their_length(notes: &Notes) -> Option<String> {
    let changed = notes.tenures.iter().find(|(_, Tenure { leases, .. })| {
        leases.iter().any(|(shortest, _)| leases.iter().any(|(_, longest)| longest < shortest))
    })?;
    let told: BTreeSet<_> = changed.1.leases.iter().map(|(shortest, _)| shortest).collect();
    Some(format!("one award has leases of {told:?} seconds:\n  {}", tell(changed)))
}

/// Once a cancellation is confirmed, nobody gets the task or a new deadline for it.
fn cancelled_tasks_are_not_renewed(notes: &Notes) -> Option<String> {
    let late = notes.tenures.iter().find(|(award, tenure)| {
        let confirmed = notes.cancellations.get(&award.task).and_then(|it| it.confirmed);
        confirmed.is_some_and(|confirmed| confirmed < tenure.renewed)
    })?;
    Some(format!("a cancelled task is renewed at {:.3?}:\n  {}", late.1.renewed, tell(late)))
}

/// A price is never below the bid, and never `u64::MAX`, which stands for "no limit". A task that was posted to be paid as
/// bid keeps that pricing.
fn prices_follow_bids(notes: &Notes) -> Option<String> {
    let as_bid = notes.posted.values().filter(|posted| posted.is_paid_as_bid);
    let as_bid: BTreeSet<_> = as_bid.filter_map(|posted| posted.task).collect();
    let wrong = notes.tenures.iter().find(|(award, Tenure { cost, price, .. })| {
        let is_wrong = |cost| *price < cost || (*price > cost && as_bid.contains(&award.task));
        *price == u64::MAX || cost.is_some_and(is_wrong)
    })?;
    Some(format!("a bid of {:?} gets the price {}:\n  {}", wrong.1.cost, wrong.1.price, tell(wrong)))
}

/// A task is cancelled if that was confirmed, and only if somebody has asked for it.
pub(crate) fn cancellations_match(notes: &Notes, list: &List) -> Option<String> {
    list.values().find_map(|task| {
        match (notes.cancellations.get(&task.task), task.state == State::Cancelled) {
            (None, true) => Some(format!("nobody has cancelled this task: {task:?}")),
            (Some(it), false) if it.confirmed.is_some() => Some(format!("a cancellation is gone: {task:?}")),
            _ => None,
        }
    })
}

/// Everything that was given to one agent after another.
fn successions(notes: &Notes) -> impl Iterator<Item = [(&Award, &Tenure); 2]> {
    let pairs = notes.tenures.iter().zip(notes.tenures.iter().skip(1));
    pairs.filter(|(earlier, later)| earlier.0.task == later.0.task).map(|(earlier, later)| [earlier, later])
}

/// A later holder has a higher token, so that others can tell them apart.
fn tokens_grow(notes: &Notes) -> Option<String> {
    let is_wrong = |[earlier, later]: &[(&Award, &Tenure); 2]| {
        earlier.0.token == later.0.token || later.1.from < earlier.1.asked
    };
    let [earlier, later] = successions(notes).find(is_wrong)?;
    Some(format!("the tokens are wrong:\n  {}\n  {}", tell(earlier), tell(later)))
}

/// A task ends with a result. So if a result counts, it is that of the last agent that had the task.
fn one_result_counts(notes: &Notes) -> Option<String> {
    let [paid, later] = successions(notes).find(|[earlier, _]| earlier.1.paid.is_some())?;
    Some(format!(
        "this result counts, but another agent has had the task since:\n  {}\n  {}",
        tell(paid),
        tell(later)
    ))
}

/// Agents have earned what they were promised, for exactly those results that are in the list.
fn payments_match(notes: &Notes, list: &List) -> Option<String> {
    for paid in notes.tenures.iter().filter(|(_, tenure)| tenure.paid.is_some()) {
        let task = list.get(&paid.0.task);
        if task.is_none_or(|task| task.state != State::Done || task.agent.as_deref() != Some(&paid.0.agent)) {
            return Some(format!("a result is gone:\n  {}\n  {task:?}", tell(paid)));
        }
    }
    list.values().filter(|task| task.state == State::Done).find_map(|task| {
        let of_task = notes.tenures.iter().filter(|(award, _)| award.task == task.task);
        // Perhaps the agent never heard that its result counts.
        let author = of_task.into_iter().find(|(award, tenure)| {
            task.agent.as_deref() == Some(&award.agent)
                && tenure.result.is_some()
                && tenure.result == task.result
        });
        let Some(author) = author else { return Some(format!("nobody has delivered this result: {task:?}")) };
        let Tenure { price, paid, .. } = author.1;
        let is_right = task.price == Some(*price) && paid.is_none_or(|(_, paid)| paid == *price);
        (!is_right).then(|| format!("the price is wrong:\n  {}\n  {task:?}", tell(author)))
    })
}

/// Each task is done on its terms: after others, for at most its price limit, and in as many attempts as it may have.
fn terms_are_kept(notes: &Notes, list: &List) -> Option<String> {
    notes.posted.values().find_map(|posted| {
        let task = list.get(&posted.task?)?;
        let tenures: Vec<_> = notes.tenures.iter().filter(|(award, _)| award.task == task.task).collect();
        let wrong = tenures.iter().find(|(_, tenure)| {
            let early = task.after.iter().find(|earlier| {
                let result = list.get(earlier).and_then(|earlier| earlier.result.as_ref());
                result.is_none() || tenure.results.get(earlier) != result
            });
            early.is_some() || posted.price_limit.is_some_and(|limit| tenure.price > limit)
        });
        if let Some(wrong) = wrong {
            return Some(format!("this is against the terms:\n  {}\n  {task:?}", tell(*wrong)));
        }
        let has_failed = |earlier| list.get(earlier).is_some_and(|task| task.state != State::Done);
        let may_fail = task.attempt == task.attempts || task.after.iter().any(has_failed);
        let may_fail = may_fail || task.state == State::Cancelled;
        let failures = tenures.iter().filter(|(_, tenure)| tenure.has_failed).count();
        let is_wrong = failures > task.attempts as usize || task.touches.len() != posted.touches.len();
        let is_wrong = is_wrong || task.attempts != posted.attempts && !notes.retried.contains(&task.task);
        let is_wrong = is_wrong || task.after.len() != posted.after.len();
        let is_wrong = is_wrong || (task.state != State::Done && !may_fail);
        is_wrong.then(|| format!("the task has other terms than {posted:?}:\n  {task:?}"))
    })
}

/// One line about an award.
fn tell((award, tenure): (&Award, &Tenure)) -> String {
    let Award { task, token, agent } = award;
    let Tenure { asked, from, until, let_go, refused, paid, .. } = tenure;
    format!(
        "task {task}, token {token}, {agent}: asked at {asked:.3?}, got it at {from:.3?}, until {until:.3?}, \
         let go at {let_go:.3?}, refused at {refused:.3?}, paid at {paid:.3?}"
    )
}
