//! The limits of a command that explores states, and its progress line.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

use bytesize::ByteSize;
use clap::Args;
use indicatif::{MultiProgress, ProgressBar, ProgressDrawTarget, ProgressStyle};

use crate::base::limits::{Limits, Progress, memory_available, memory_held};
use crate::tools::cli::error::CommandError;
use crate::tools::cli::output::{grouped, stderr};
use crate::tools::cli::parallel::in_order;
use crate::trace::printable;

/// Without a terminal, the least time between two lines that count the finished searches.
const LOG_INTERVAL: Duration = Duration::from_secs(10);

#[derive(Args, Default)]
pub(crate) struct LimitArgs {
    /// Number of threads, up to 256 [default: one per core]
    #[arg(long, value_name = "N", default_value_t = 0, hide_default_value = true, value_parser = clap::value_parser!(u16).range(..=256))]
    threads: u16,
    /// Stop after this time, such as 90s or 10m
    #[arg(long, value_name = "TIME", value_parser = parse_time)]
    time_limit: Option<Duration>,
    /// Stop when this much memory is in use, such as 500MB or 2GiB [default: 90% of the free memory]
    #[arg(long, value_name = "SIZE", value_parser = parse_memory_limit)]
    memory_limit: Option<ByteSize>,
}

fn parse_time(text: &str) -> Result<Duration, &'static str> {
    humantime::parse_duration(text).map_err(|_| "expected a number and a unit, such as 90s or 10m")
}

fn parse_memory_limit(text: &str) -> Result<ByteSize, &'static str> {
    memory_held().ok_or("this system does not report memory use (on Linux, /proc must be mounted)")?;
    text.parse().map_err(|_| "expected a number and a unit, such as 500MB or 2GiB")
}

impl LimitArgs {
    /// How many bytes the process may use. `None` if no limit was given and the system does not report how
    /// much memory is free.
    pub(crate) fn memory(&self) -> Option<u64> {
        let held = memory_held().unwrap_or(0);
        self.memory_limit.map(|size| size.0).or_else(|| memory_available().map(|free| held + free / 10 * 9))
    }
}

/// One run of a command. All its explorations share one time limit, and Ctrl-C stops them all.
pub(crate) struct Session<'a> {
    args: &'a LimitArgs,
    start: Instant,
    interrupt: Arc<AtomicBool>,
    /// A line for each exploration that is running.
    lines: MultiProgress,
}

impl<'a> Session<'a> {
    pub(crate) fn start(args: &'a LimitArgs) -> Self {
        let interrupt = Arc::new(AtomicBool::new(false));
        let flag = Arc::clone(&interrupt);
        // If the handler cannot be set, Ctrl-C ends the process without partial results. That is acceptable.
        let _ = ctrlc::set_handler(move || flag.store(true, Ordering::Relaxed));
        Self { args, start: Instant::now(), interrupt, lines: MultiProgress::new() }
    }

    pub(crate) fn is_interrupted(&self) -> bool {
        self.interrupt.load(Ordering::Relaxed)
    }

    /// Whether a limit is reached or the user pressed Ctrl-C. For commands that have no states to count.
    pub(crate) fn is_over(&self) -> bool {
        let held = self.args.memory_limit.and_then(|limit| Some(memory_held()? >= limit.0));
        let is_late = self.args.time_limit.is_some_and(|limit| self.start.elapsed() >= limit);
        self.is_interrupted() || is_late || held == Some(true)
    }

    /// How many threads to use.
    pub(crate) fn threads(&self) -> usize {
        match self.args.threads {
            0 => std::thread::available_parallelism().map_or(1, usize::from),
            threads => threads.into(),
        }
    }

    pub(crate) fn elapsed(&self) -> Duration {
        self.start.elapsed()
    }

    /// Does several jobs at once, and passes on their results in order. An error stops the others, like Ctrl-C. With
    /// `counts`, it shows how many are done.
    pub(crate) fn side_by_side<J: Sync, T: Send>(
        &self,
        jobs: &'a [J],
        at_once: usize,
        counts: bool,
        work: impl Fn(&'a J) -> Result<T, CommandError> + Sync,
        mut receive: impl FnMut(T) -> Result<(), CommandError>,
    ) -> Result<(), CommandError> {
        let stop = &*self.interrupt;
        let work = |job| work(&jobs[job as usize]).inspect_err(|_| stop.store(true, Ordering::Relaxed));
        let bar = self.lines.add(progress_bar());
        let mut done = 0;
        let mut logged = self.start;
        let receive = |result: Result<T, _>| {
            done += 1;
            let line = format!("{done} of {} searches done", jobs.len());
            if counts && !bar.is_hidden() {
                bar.set_message(line);
                bar.tick();
            } else if counts && logged.elapsed() >= LOG_INTERVAL {
                logged = Instant::now();
                let _ = writeln!(stderr(), "{line}");
            }
            self.lines.suspend(|| receive(result?))
        };
        let outcome = in_order(jobs.len() as u64, at_once, stop, work, receive, || true);
        bar.finish_and_clear();
        outcome
    }

    /// Explores within the remaining time, and shows the progress under this title. Without a terminal, that is one
    /// line a minute.
    pub(crate) fn explore<T>(&self, title: &str, explore: impl FnOnce(&Limits) -> T) -> T {
        let bar = self.lines.add(progress_bar());
        let (shown, title) = (bar.clone(), printable(title));
        let (start, logged) = (Instant::now(), AtomicU64::new(0));
        let outcome = explore(&Limits {
            threads: self.args.threads.into(),
            time: self.args.time_limit.map(|limit| limit.saturating_sub(self.start.elapsed())),
            memory: self.args.memory(),
            interrupt: Some(Arc::clone(&self.interrupt)),
            until: None,
            watch: Some(Arc::new(move |progress| {
                let (line, minutes) =
                    (format!("{title}: {}", describe(progress)), start.elapsed().as_secs() / 60);
                if shown.is_hidden() && logged.swap(minutes, Ordering::Relaxed) < minutes {
                    // A log that cannot be written is no reason to give up the search.
                    let _ = writeln!(stderr(), "{line}");
                }
                shown.set_message(line);
                shown.tick();
            })),
        });
        bar.finish_and_clear();
        self.lines.remove(&bar);
        outcome
    }
}

/// A line on standard error. `indicatif` hides it unless standard error is a terminal.
pub(crate) fn progress_bar() -> ProgressBar {
    let style = ProgressStyle::with_template("{spinner} {wide_msg}");
    ProgressBar::with_draw_target(None, ProgressDrawTarget::stderr())
        .with_style(style.unwrap_or_else(|_| ProgressStyle::default_spinner()))
}

fn describe(progress: &Progress) -> String {
    let rate = progress.unique_states as f64 / progress.elapsed.as_secs_f64().max(1e-3);
    let memory =
        progress.memory.map_or_else(String::new, |held| format!(", {}", ByteSize(held).display().iec()));
    let outlook = outlook(progress).unwrap_or_default();
    format!(
        "{} states, {} k/s, depth {}, queue {}{memory}{outlook}",
        grouped(progress.unique_states),
        grouped((rate / 1e3) as usize),
        progress.depth,
        grouped(progress.queue),
    )
}

/// The estimated number of states, and the time for the rest of them.
fn outlook(progress: &Progress) -> Option<String> {
    let all = progress.estimate? as f64;
    let expanded = progress.unique_states.saturating_sub(progress.queue).max(1) as f64;
    let left = match progress.elapsed.as_secs_f64() * (all / expanded - 1.0) {
        seconds @ ..100.0 => format!("{seconds:.0} s"),
        seconds @ ..6000.0 => format!("{:.0} min", seconds / 60.0),
        seconds => format!("{:.0} h", seconds / 3600.0),
    };
    Some(format!("; estimated: {all:.1e} states, {left} left"))
}
