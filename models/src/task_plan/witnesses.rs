//! Situations and steps that must occur, or the invariants would say little.

use althing::task_market::server::{Pause, Purpose, Status};
use althing::task_market::{Answer, Refusal, Request, Rules};

use super::facts::{Task, Tasks, Turn};
use super::order::FIRST_LAPSE;
use super::{Bounds, Plan, RETRY_DELAY};

type OfTask = fn(Task<'_>) -> bool;

pub(super) fn add<R: Rules>(mut cluster: Plan<R>, bounds: &Bounds) -> Plan<R> {
    for (name, _, holds) in situations(bounds).into_iter().filter(|(_, is_possible, _)| *is_possible) {
        cluster = cluster.sometimes(name, move |view| {
            view.machines().any(|server| Tasks(server.state()).all().any(holds))
        });
    }
    let is_plain = bounds.shape == 0 && !bounds.skills && !bounds.priorities;
    if matches!(bounds.paths, 1 | 2) && bounds.tasks > 3 && is_plain && bounds.agents * bounds.capacity > 1 {
        cluster = cluster.sometimes("a task that was overtaken has its turn", |view| {
            view.history().overtaken.as_ref().is_some_and(|(_, blockers)| blockers.is_empty())
        });
        if bounds.dated && bounds.paths == 1 {
            cluster = cluster.sometimes("a reservation is about to lapse", |view| {
                view.history().stalled == FIRST_LAPSE - 1
            });
        }
    }
    let names = steps(bounds).into_iter().filter(|(_, is_possible)| *is_possible).map(|(name, _)| name);
    cluster
        .transitions(names.collect(), |step| Turn::of(step).and_then(|turn| label(&turn)).unwrap_or_default())
}

fn situations(bounds: &Bounds) -> [(&'static str, bool, OfTask); 14] {
    let Bounds { setbacks, attempts, failures, declines, later, agents, tasks, shape, skills, .. } = *bounds;
    let can_fail = (failures || bounds.expiries) && setbacks >= attempts;
    let is_split = bounds.subtasks > 0 && setbacks > 0 && !skills;
    [
        ("a task is done", !skills, |it| it.is_done()),
        ("a task has used up its attempts", can_fail, |it| it.has_no_attempts()),
        (
            "a last attempt waits for another agent",
            bounds.dated && failures && agents > 1 && attempts > 1 && setbacks >= attempts - 1 && !skills,
            |it| {
                it.status() == Status::Open
                    && !it.is_delayed()
                    && it.last_agent().is_some_and(|agent| it.preferred_to(agent).next().is_some())
            },
        ),
        ("a delay has grown", setbacks > 1 && (failures && attempts > 2 || declines), |it| {
            it.details.pause.as_ref().and_then(Pause::delay).is_some_and(|delay| delay.length > RETRY_DELAY)
        }),
        (
            "a task is done after more awards than attempts",
            setbacks >= attempts && (declines || later),
            |it| it.is_done() && it.known.epoch.get() > it.allowance().into(),
        ),
        ("another agent has a task that was declined", declines && setbacks > 0 && agents > 1, |it| {
            it.is_in_progress() && it.is_delayed()
        }),
        ("a task that had failed is done", can_fail && bounds.retries && bounds.changes > 0, |it| {
            it.is_done() && it.details.used_before_retry > 0
        }),
        ("a task is done after one that was listed later", shape > 1 && tasks > 1 && !skills, |it| {
            it.is_done() && it.dependencies().any(|other| other.id > it.id)
        }),
        (
            "a task waits for another name of what it touches",
            bounds.paths == 1 && tasks > 1 && shape == 0,
            |it| it.status() == Status::Open && it.rivals().any(Task::is_in_progress),
        ),
        ("a subtask is in progress", is_split, |it| it.is_in_progress() && it.details.parent.is_some()),
        ("a task is done after its subtasks", is_split, |it| it.is_done() && !it.details.splits.is_empty()),
        ("a subtask is split", is_split && bounds.nested && setbacks > 1, |it| {
            it.details.parent.is_some() && !it.details.splits.is_empty()
        }),
        ("an attempt is recorded with its output", bounds.dated, |it| {
            it.details.attempts.iter().any(|attempt| attempt.stdout.is_some())
        }),
        ("a full list has dropped an attempt", bounds.full && bounds.dated && later && setbacks > 0, |it| {
            it.details.dropped_attempts > 0
        }),
    ]
}

const RETRIED: &str = "a retry revives a dependent";
const TOO_EARLY: &str = "a change is refused because an agent works";
const EDITED: &str = "a task is edited";
const CYCLE: &str = "a cycle is refused";
const DIFFERS: &str = "a known key has other content";
const MOVED: &str = "a merge is refused because its base has moved";
const UNMERGED: &str = "a result is refused because it lacks its merge";
const LATE: &str = "a late report is refused";
const REPEATED: &str = "a split is repeated";
const USELESS: &str = "a useless reservation ends";
const DISMISSED: &str = "an agent is dismissed";
const FILTERED: &str = "a filter hides a task";

fn steps(bounds: &Bounds) -> [(&'static str, bool); 12] {
    let Bounds { tasks, shape, changes, setbacks, late, skills, .. } = *bounds;
    let (is_split, can_fail) = (bounds.subtasks > 0 && setbacks > 0 && !skills, setbacks >= bounds.attempts);
    let is_lost = bounds.failures && can_fail && changes > 0 || bounds.cancels && changes > 1;
    [
        (RETRIED, bounds.retries && is_lost && shape > 0 && tasks > 1),
        (TOO_EARLY, bounds.edits > 0 && changes > 0 || bounds.retries && bounds.cancels && changes > 1),
        (EDITED, bounds.edits > 0 && changes > 0),
        (CYCLE, bounds.posts || is_split),
        (DIFFERS, bounds.posts),
        (MOVED, bounds.merges > 0 && tasks > 1 && !skills),
        (UNMERGED, bounds.promises),
        (LATE, late && setbacks > 0),
        (REPEATED, late && is_split),
        (USELESS, skills && bounds.paths == 1 && tasks > 2 && shape == 0 && bounds.agents > 1),
        (DISMISSED, bounds.until > 0),
        (FILTERED, bounds.readers),
    ]
}

fn label(turn: &Turn<'_>) -> Option<&'static str> {
    let answers = turn.effects().answers();
    if turn.timer == Some(Purpose::Reservations) {
        return answers.iter().any(|(_, it)| matches!(it, Answer::Work(_))).then_some(USELESS);
    }
    let is_dismissal = answers.iter().any(|(_, it)| matches!(it, Answer::NoWork | Answer::Pending));
    let Some(answer) = turn.answer() else {
        return (is_dismissal && turn.timer.is_none()).then_some(DISMISSED);
    };
    match (turn.request?, answer) {
        (_, Answer::Refused(Refusal::MergePromised(_))) => Some(UNMERGED),
        (_, Answer::Refused(Refusal::InProgress(_))) => Some(TOO_EARLY),
        (_, Answer::Refused(Refusal::Cycle(_))) => Some(CYCLE),
        (_, Answer::Refused(Refusal::Moved(_))) => Some(MOVED),
        (_, Answer::Refused(Refusal::Over { .. })) => Some(LATE),
        (_, Answer::Revived(tasks)) => (tasks.len() > 1).then_some(RETRIED),
        (Request::Edit(..), Answer::Task { .. }) => Some(EDITED),
        (Request::Split { .. }, Answer::Posted { .. }) => turn.writes_nothing().then_some(REPEATED),
        (_, Answer::Posted { known, .. }) => known.iter().any(|it| it.differs).then_some(DIFFERS),
        (_, Answer::Tasks { tasks, .. }) => (tasks.len() < turn.after.all().count()).then_some(FILTERED),
        _ => None,
    }
}
