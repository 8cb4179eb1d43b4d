//! Names everything that a report leaves out or has to estimate.

use althing::task_market::server::{Outcome, Status};

use super::{Run, Selection, Stages, Task};
use crate::wire::report::Forecast;

/// By how many percent a forecast may miss the run that it was made from.
const TOLERANCE: u64 = 15;

pub(super) fn on_selection(selection: &Selection) -> Vec<String> {
    let older = selection.cut().map(|first| {
        format!(
            "This is the latest run, from task {first} on. --from {} includes all older tasks.",
            selection.oldest
        )
    });
    let untimed = note(
        "Left out, because the list recorded no times before version 2 of its data",
        selection.untimed.iter().copied(),
    );
    let is_empty = selection.tasks.is_empty() && untimed.is_none();
    let empty =
        is_empty.then(|| "There are no such tasks. The list forgets ended tasks after --keep.".into());
    [older, untimed, empty].into_iter().flatten().collect()
}

pub(super) fn on_run(run: &Run, stages: &Stages<'_>) -> Vec<String> {
    let is_outside = |number: &u64| run.index(*number).is_none();
    let has_outside = |task: &Task| {
        task.after.iter().chain(task.attempts.iter().flat_map(|attempt| &attempt.subtasks)).any(is_outside)
    };
    let was_held_back = |task: &Task| {
        let is_open_ended = |outcome| matches!(outcome, Some(Outcome::Postponed | Outcome::Cancelled));
        task.used_before_retry > 0
            || task.attempts.iter().any(|it| it.delay > 0 && !it.is_delay_known && is_open_ended(it.outcome))
    };
    let kept_files = |task: &Task| {
        !task.touches.is_empty() && task.attempts.iter().any(|it| it.outcome == Some(Outcome::Cancelled))
    };
    let cases: [(&str, &dyn Fn(&Task) -> bool); 8] = [
        ("Unfinished, so all figures cover only the work up to now", &|task| !task.has_ended()),
        ("Failed or cancelled, and counted up to the end of their last attempt", &|task| {
            matches!(task.status, Status::Failed | Status::Cancelled)
        }),
        (
            "Cancelled in progress. The time for which their files stayed locked is estimated, and is not forecast",
            &kept_files,
        ),
        (
            "The list has dropped early attempts, whose time counts as not recorded and is not forecast",
            &|task| task.dropped_attempts > 0,
        ),
        ("Retried or postponed, and the whole time until the next attempt counts as a delay", &was_held_back),
        (
            "Dependencies or subtasks are outside this report, so waiting for them may count as waiting for agents",
            &has_outside,
        ),
        (
            "Had merge conflicts, which the forecast repeats for every team, although a smaller one would have fewer",
            &|task| !task.added_touches.is_empty(),
        ),
        ("Some agents may not qualify, but the forecast assumes that all do", &|task| task.is_selective),
    ];
    let numbers = |(text, applies): (&str, &dyn Fn(&Task) -> bool)| {
        note(text, run.tasks.iter().filter(|task| applies(task)).map(|task| task.number))
    };
    let mut notes: Vec<_> = cases.into_iter().filter_map(numbers).collect();
    let late = stages.all.iter().filter(|stage| stage.posted > (run.ended - run.started) / 20);
    notes.extend(note(
        "Posted during the run, and at the same times in the forecast",
        late.map(|stage| stage.task.number),
    ));
    if stages.had_cycle {
        notes.push(
            "The critical path and the forecast leave out dependencies that were added after an attempt."
                .into(),
        );
    }
    notes
}

/// The replay with the real number of agents tests the assumptions behind all rows.
pub(super) fn on_forecast(run: &Run, forecast: &[Forecast]) -> Option<String> {
    let replayed = forecast.iter().find(|row| row.agents == run.agents)?.elapsed_ms;
    let real = run.ended - run.started;
    (replayed.abs_diff(real).saturating_mul(100) > real * TOLERANCE).then(|| {
        let [replayed, real] = [replayed, real].map(|millis| millis as f64 / 1000.0);
        format!(
            "The forecast cannot be trusted: for this run's own team it gives {replayed:.3} s, but the run took {real:.3} s."
        )
    })
}

/// A remark with the tasks that it applies to, unless there are none.
fn note(text: &str, mut tasks: impl Iterator<Item = u64>) -> Option<String> {
    const NAMED: usize = 5;
    let named: Vec<_> = tasks.by_ref().take(NAMED).map(|task| task.to_string()).collect();
    let more = match tasks.count() {
        0 => String::new(),
        more => format!(" and {more} more"),
    };
    let noun = if named.len() == 1 { "task" } else { "tasks" };
    (!named.is_empty()).then(|| format!("{text}: {noun} {}{more}.", named.join(", ")))
}
