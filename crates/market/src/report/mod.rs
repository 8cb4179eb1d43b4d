//! Measures the coordination tax of a run from the attempts that the list has recorded.
//!
//! | file | what it does |
//! |---|---|
//! | `record`, `selection` | keep what a report needs of each task, and choose the tasks of a run |
//! | `run` | puts the recorded times in order, and counts the agents |
//! | `conflicts` | finds the files that merge conflicts have added to a task |
//! | `timeline` | divides each task's lifetime, and the run's elapsed time, into parts |
//! | `files`, `names`, `spans` | tell waiting for a file from waiting for an agent |
//! | `stages`, `plan` | the run as a task graph, for the critical path and for `althing plan` |
//! | `replay` | runs that graph on the real task server, in simulated time |
//! | `notes` | name what limits the accuracy |

mod conflicts;
mod files;
mod names;
mod notes;
mod plan;
mod record;
mod replay;
mod run;
mod selection;
mod spans;
mod stages;
#[cfg(test)]
mod tests;
mod timeline;

use std::time::{Duration, Instant};

use crate::wire::report::{self, Forecast, Report};
use crate::wire::timestamp;
use names::Names;
pub(crate) use plan::is_export;
pub(crate) use record::Task;
use run::Run;
pub(crate) use selection::{MAX_TASKS, Selection};
use stages::Stages;

/// What a report needs besides its tasks.
#[derive(Clone, Copy)]
pub(crate) struct Settings {
    /// The time in milliseconds since 1970.
    pub(crate) now: u64,
    /// The delay after a task's first failure. The list doesn't record past delays.
    pub(crate) retry_delay: Duration,
    /// How long a cancelled attempt may keep its files locked. The list doesn't record when its agent stopped.
    pub(crate) lease: Duration,
    /// Whether to export the run for `althing plan`.
    pub(crate) with_plan: bool,
    pub(crate) deadline: Deadline,
}

/// When to give up on a report.
#[derive(Clone, Copy)]
pub(crate) struct Deadline(pub(crate) Instant);

/// Why a run gets no report.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum TooLarge {
    #[error("a report covers up to {MAX_TASKS} tasks, and this run has more")]
    Tasks,
    #[error(
        "a report covers up to {} MiB of attempts, dependencies and touched names, and this run has more",
        selection::MAX_BYTES >> 20
    )]
    Bytes,
    #[error("the report on this run takes too long")]
    Time,
}

impl Deadline {
    pub(crate) fn check(self) -> Result<(), TooLarge> {
        if Instant::now() < self.0 { Ok(()) } else { Err(TooLarge::Time) }
    }
}

/// Makes the report. This can take seconds, so call it where it may block.
pub(crate) fn measure(selection: Selection, settings: Settings) -> Result<Report, TooLarge> {
    selection.check()?;
    let mut notes = notes::on_selection(&selection);
    let mut run = Run::new(selection.tasks, settings);
    conflicts::date_touches(&mut run, settings.deadline)?;
    let (Some(first), Some(last)) = (run.tasks.first(), run.tasks.last()) else {
        return Ok(Report { notes, ..Report::default() });
    };
    let names = Names::new(&run.tasks);
    let mut timelines: Vec<_> = run.tasks.iter().map(|task| timeline::of(task, &run)).collect();
    let files = files::attribute(&run, &names, &mut timelines, settings)?;
    let task_time = timeline::total(&timelines);
    let stages = Stages::new(&run);
    notes.extend(notes::on_run(&run, &stages));

    let rate = |agents: u64, elapsed_ms: u64| {
        let speedup = if elapsed_ms == 0 { 0.0 } else { task_time.work_ms as f64 / elapsed_ms as f64 };
        Forecast { agents, elapsed_ms, speedup, efficiency: speedup / agents.max(1) as f64 }
    };
    let plan = settings.with_plan.then(|| plan::export(&stages, &names, settings.deadline)).transpose()?;
    let (sizes, handoff) = (team_sizes(run.agents), replay::handoff(&run, &timelines));
    let predict =
        |agents: &u64| Some(rate(*agents, replay::elapsed(&stages, *agents, handoff, settings.deadline)?));
    let mut forecast: Vec<_> = sizes.iter().map_while(predict).collect();
    if forecast.len() < sizes.len() {
        notes.push("The forecast is incomplete: the run is too large to replay for every team size.".into());
    }
    forecast.sort_by_key(|row| row.agents);
    let forecast_warning = notes::on_forecast(&run, &forecast);
    notes.extend(forecast_warning.clone());

    let Forecast { agents, elapsed_ms, speedup, efficiency } = rate(run.agents, run.ended - run.started);
    Ok(Report {
        run: report::Run {
            first: first.number,
            last: last.number,
            tasks: run.tasks.len() as u64,
            unfinished: run.tasks.iter().filter(|task| !task.has_ended()).count() as u64,
            agents,
            started: timestamp(run.started),
            elapsed_ms,
        },
        elapsed: timeline::elapsed(&run, &timelines),
        task_time,
        task_time_ms: run.tasks.iter().map(|task| task.ended - task.posted).sum(),
        speedup,
        efficiency,
        critical_path: stages.critical_path(),
        files,
        forecast,
        forecast_warning,
        notes,
        plan,
    })
}

/// The team sizes of the forecast. The most useful ones come first, in case time runs out.
fn team_sizes(agents: u64) -> Vec<u64> {
    const ALL_UP_TO: u64 = 16;
    if agents == 0 {
        return Vec::new(); // Nothing has been measured yet.
    }
    let most = (2 * agents).max(8);
    let mut sizes = vec![agents, most, 1, agents / 2, agents + agents / 2];
    if most <= ALL_UP_TO {
        sizes.extend(1..most);
    } else {
        sizes.extend((1..=most.ilog2()).map(|power| 1 << power));
    }
    let mut seen = std::collections::BTreeSet::from([0]);
    sizes.retain(|size| seen.insert(*size));
    sizes
}
