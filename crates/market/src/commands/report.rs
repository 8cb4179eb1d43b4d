//! `althing-market report`.

use std::fs;
use std::path::{Path, PathBuf};

use althing_table::text::{escaped, one_line};
use anyhow::{Context, Result, ensure};
use axum::http::Method;
use clap::Args;

use super::{print, print_json};
use crate::client::Client;
use crate::report::is_export;
use crate::wire::report::{CriticalPath, Parts, Report};

const QUEUE: &str = "waiting for other checks";
const HELP: &str = "\
How to read it:
  ELAPSED        the run's duration, followed back from its last task through the tasks that it waited for.
                 Shorten the largest part to finish sooner
  ALL TASKS      the time of each task from its posting to its end, added up
  files          another task touched the same file, although an agent was free
  agents         the task was ready, but no suitable agent took it
  other checks   with `work --worktree`, attempts queue to be merged and checked one at a time
  delays         the pause after a failed or postponed attempt, or until a retry
  not recorded   the time before a task was posted, or of attempts that the list has dropped
  speed-up       work divided by elapsed time; efficiency is the speed-up for each agent
  critical path  the longest chain of dependent attempts. No number of agents is faster
  forecast       the same attempts, replayed by the server's own scheduler with equal agents.
                 If it misses this run's own time by more than 15 %, the report says that it cannot be trusted

A run begins when a task is posted after the list was idle for 10 seconds. A report covers up to 20000 tasks.
An agent counts as often as it held tasks at once.

Examples:
  althing-market report                       the latest run
  althing-market report --from 1              all tasks in the list
  althing-market report --plan run.json       then: althing plan run.json --gantt run.svg
  althing-market demo                         a report on a scripted team";

/// Shows where a run's time went.
#[derive(Args)]
#[command(after_help = HELP)]
pub(crate) struct Measure {
    /// The first task [default: the first of the latest run]
    #[arg(long, value_name = "TASK")]
    from: Option<u64>,
    /// The last task
    #[arg(long, value_name = "TASK")]
    to: Option<u64>,
    /// Also write the tasks with their times in seconds to this file, for `althing plan`. Tasks that touch the same file
    /// keep their order. Only an earlier export is overwritten
    #[arg(long, value_name = "FILE")]
    plan: Option<PathBuf>,
    /// Print JSON, with times in milliseconds
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    client: Client,
}

impl Measure {
    pub(crate) async fn run(&self) -> Result<()> {
        let bounds = [("from", self.from), ("to", self.to)];
        let bounds: String =
            bounds.iter().filter_map(|(name, task)| Some(format!("&{name}={}", (*task)?))).collect();
        let path = format!("/v1/report?plan={}{bounds}", self.plan.is_some());
        let mut report: Report = self.client.call(Method::GET, &path, None).await?;
        if let Some(file) = &self.plan {
            let plan = report.plan.take().context("there are no tasks with recorded times to export")?;
            ensure!(
                may_replace(file),
                "{} exists, and is not an exported run: choose another name",
                file.display()
            );
            fs::write(file, plan).with_context(|| format!("cannot write {}", file.display()))?;
        }
        Ok(if self.json { print_json(&report) } else { print(&describe(&report)) }?)
    }
}

/// `--plan` is easily taken for an input, so it only replaces its own output.
fn may_replace(file: &Path) -> bool {
    let has_content = fs::metadata(file).is_ok_and(|it| it.is_file() && it.len() > 0);
    !has_content || fs::read_to_string(file).is_ok_and(|text| is_export(&text))
}

/// The report as people read it.
pub(super) fn describe(report: &Report) -> String {
    // The warning is shown with the forecast.
    let notes = report.notes.iter().filter(|note| Some(*note) != report.forecast_warning.as_ref());
    let notes = notes.map(|note| escaped(note)).collect();
    let sections = if report.run.tasks == 0 {
        vec![notes]
    } else {
        vec![
            summary(report),
            parts(report),
            path(&report.critical_path),
            files(report),
            forecast(report),
            notes,
        ]
    };
    let sections = sections.into_iter().filter(|lines| !lines.is_empty());
    sections.map(|lines| lines.join("\n")).collect::<Vec<_>>().join("\n\n")
}

fn summary(Report { run, speedup, efficiency, .. }: &Report) -> Vec<String> {
    let (tasks, agents, time) =
        (count(run.tasks, "task"), count(run.agents, "agent"), duration(run.elapsed_ms));
    let so_far = if run.unfinished > 0 { " so far" } else { "" };
    vec![
        format!("{tasks} ({} to {}) took {time}{so_far} with {agents}.", run.first, run.last),
        format!("Speed-up {speedup:.2}, efficiency {:.0}%.", efficiency * 100.0),
    ]
}

fn parts(report: &Report) -> Vec<String> {
    let rows = |parts: Parts, total| {
        [
            ("work", parts.work_ms),
            ("failed attempts", parts.failed_ms),
            ("waiting for dependencies", parts.dependencies_ms),
            ("waiting for subtasks", parts.subtasks_ms),
            ("waiting for files", parts.files_ms),
            ("waiting for agents", parts.agents_ms),
            (QUEUE, parts.queue_ms),
            ("delays between attempts", parts.delays_ms),
            ("not recorded", parts.other_ms),
            ("total", total),
        ]
        .map(|(name, part)| (name, part, 100.0 * part as f64 / u64::max(total, 1) as f64))
    };
    let cell = |part, share: f64| format!("{:>10} {share:>4.0}%", duration(part));
    let mut lines = vec![format!("{:<24}  {:>16}  {:>16}", "TIME", "ELAPSED", "ALL TASKS")];
    let both = rows(report.elapsed, report.run.elapsed_ms)
        .into_iter()
        .zip(rows(report.task_time, report.task_time_ms));
    for ((name, elapsed, elapsed_share), (_, all, all_share)) in both {
        if elapsed > 0 || all > 0 || ![QUEUE, "not recorded"].contains(&name) {
            lines.push(format!("{name:<24}  {}  {}", cell(elapsed, elapsed_share), cell(all, all_share)));
        }
    }
    lines
}

fn path(CriticalPath { length_ms, steps }: &CriticalPath) -> Vec<String> {
    const SHOWN: usize = 12;
    let mut lines = vec![format!("Critical path: {}. No number of agents is faster.", duration(*length_ms))];
    for step in steps.iter().take(SHOWN) {
        lines.push(format!("{:>10}  task {}: {}", duration(step.length_ms), step.task, escaped(&step.title)));
    }
    if steps.len() > SHOWN {
        lines.push(format!("{:>10}  and {} more (--json lists all)", "", steps.len() - SHOWN));
    }
    lines
}

fn files(report: &Report) -> Vec<String> {
    let heading = (!report.files.is_empty()).then(|| "Files that cost most:".to_string());
    let files = report.files.iter().map(|file| {
        format!(
            "{:>10}  {} ({} waited)",
            duration(file.waited_ms),
            one_line(&file.name),
            count(file.tasks, "task")
        )
    });
    heading.into_iter().chain(files).collect()
}

fn forecast(report: &Report) -> Vec<String> {
    let heading =
        (!report.forecast.is_empty()).then(|| "AGENTS    FORECAST  SPEED-UP  EFFICIENCY".to_string());
    let rows = report.forecast.iter().map(|row| {
        let (time, percent) = (duration(row.elapsed_ms), row.efficiency * 100.0);
        let mark = if row.agents == report.run.agents { "  as in this run" } else { "" };
        format!("{:>6}  {time:>10}  {:>8.2}  {percent:>9.0}%{mark}", row.agents, row.speedup)
    });
    report.forecast_warning.as_deref().map(escaped).into_iter().chain(heading).chain(rows).collect()
}

fn count(number: u64, noun: &str) -> String {
    format!("{number} {noun}{}", if number == 1 { "" } else { "s" })
}

fn duration(millis: u64) -> String {
    let seconds = millis as f64 / 1000.0;
    match millis {
        ..120_000 => format!("{seconds:.2} s"),
        120_000..7_200_000 => format!("{:.1} min", seconds / 60.0),
        _ => format!("{:.1} h", seconds / 3600.0),
    }
}
