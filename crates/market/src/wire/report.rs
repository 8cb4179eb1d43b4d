//! Where the time of a run went: the answer of `GET /v1/report`. All durations are whole milliseconds.

use althing::task_market::Text;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Where the time of a run went, and how long it would take with more or fewer agents.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
pub(crate) struct Report {
    /// The tasks that the report is about.
    pub(crate) run: Run,
    /// The run's elapsed time, followed back from its last task through the dependencies and subtasks that ended last.
    /// The parts add up to `run.elapsed_ms`.
    pub(crate) elapsed: Parts,
    /// The time of all tasks, each from its posting to its end. The parts add up to `task_time_ms`.
    pub(crate) task_time: Parts,
    /// The sum of the tasks' lifetimes.
    pub(crate) task_time_ms: u64,
    /// The work divided by the elapsed time: how much faster the run was than one agent that never fails or waits.
    pub(crate) speedup: f64,
    /// The speed-up divided by `run.agents`, from 0 to 1.
    pub(crate) efficiency: f64,
    /// The longest chain of attempts through dependencies and subtasks. No number of agents is faster.
    pub(crate) critical_path: CriticalPath,
    /// The 10 files for which tasks waited longest, the most costly first.
    pub(crate) files: Vec<ContestedFile>,
    /// The time to expect with 1 to twice as many agents, and at least up to 8. Large teams get a selection.
    /// It is empty until an attempt has begun.
    pub(crate) forecast: Vec<Forecast>,
    /// Says that the forecast cannot be trusted, if it misses this run's own time by more than 15 %. It is in `notes`, too.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) forecast_warning: Option<String>,
    /// What limits the accuracy of this report, such as unfinished tasks or attempts that the list no longer has.
    pub(crate) notes: Vec<String>,
    /// With `plan=true`: the run as a file for `althing plan`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) plan: Option<String>,
}

/// The tasks of a report. By default, these are the tasks posted since the list was last idle for 10 seconds.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
pub(crate) struct Run {
    /// The lowest task number, or 0 if there are no tasks.
    pub(crate) first: u64,
    /// The highest task number, or 0 if there are no tasks.
    pub(crate) last: u64,
    /// How many tasks were measured.
    pub(crate) tasks: u64,
    /// How many of them have not ended. They count up to now.
    pub(crate) unfinished: u64,
    /// How many agents worked on them. An agent counts as often as it held tasks at once.
    pub(crate) agents: u64,
    /// When the first task was posted (RFC 3339).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) started: Option<String>,
    /// The time from then until the last task ended, or until now.
    pub(crate) elapsed_ms: u64,
}

/// A time, divided by what it was spent on. Each millisecond is in exactly one part.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub(crate) struct Parts {
    /// Attempts that delivered a result or posted subtasks, or are still in progress.
    pub(crate) work_ms: u64,
    /// Attempts that failed, expired, or ended without a result in another way.
    pub(crate) failed_ms: u64,
    /// Waiting for dependencies.
    pub(crate) dependencies_ms: u64,
    /// Waiting for subtasks.
    pub(crate) subtasks_ms: u64,
    /// Waiting while another task touched the same file, although an agent was free.
    pub(crate) files_ms: u64,
    /// Ready, and waiting for an agent.
    pub(crate) agents_ms: u64,
    /// Waiting in the merge queue of `work --worktree`, for the checks of other attempts.
    #[serde(default)]
    pub(crate) queue_ms: u64,
    /// Delays between attempts.
    pub(crate) delays_ms: u64,
    /// Time without a record: attempts that the list has dropped and, in `elapsed`, the time before a task was posted.
    pub(crate) other_ms: u64,
}

/// The longest chain of attempts.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
pub(crate) struct CriticalPath {
    /// Its length.
    pub(crate) length_ms: u64,
    /// Its steps, in order. A task that was split occurs before and after its subtasks.
    pub(crate) steps: Vec<PathStep>,
}

/// A task on the critical path.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub(crate) struct PathStep {
    /// Its number.
    pub(crate) task: u64,
    /// The beginning of its title.
    pub(crate) title: Text,
    /// The time of its attempts in this step, including those that failed.
    pub(crate) length_ms: u64,
}

/// A file, folder or pattern for which tasks waited.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub(crate) struct ContestedFile {
    /// The name, as the waiting tasks have it in `touches`.
    pub(crate) name: Text,
    /// Its share of `task_time.files_ms`.
    pub(crate) waited_ms: u64,
    /// How many tasks waited for it.
    pub(crate) tasks: u64,
}

/// The same attempts, replayed with another number of equal agents.
#[derive(Clone, Copy, Debug, Serialize, Deserialize, JsonSchema)]
pub(crate) struct Forecast {
    /// The number of agents.
    pub(crate) agents: u64,
    /// The time to expect.
    pub(crate) elapsed_ms: u64,
    /// The work divided by that time.
    pub(crate) speedup: f64,
    /// The speed-up divided by the number of agents.
    pub(crate) efficiency: f64,
}
