//! The limits of a command that explores states, and its progress line.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

use bytesize::ByteSize;
use clap::Args;
use indicatif::{MultiProgress, ProgressBar, ProgressDrawTarget, ProgressStyle};
use parking_lot::Mutex;

use crate::base::limits::{Limits, memory_available, memory_held};
use crate::tools::cli::error::CommandError;
use crate::tools::cli::output::stderr;
use crate::tools::cli::parallel::in_order;
use crate::tools::cli::progress::ProgressLine;
use crate::trace::printable;

/// Without a terminal, the least time between two lines that count the finished searches.
const LOG_INTERVAL: Duration = Duration::from_secs(10);

/// A command that takes longer than this shows its hints.
const HINT_DELAY: Duration = Duration::from_secs(3);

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
    hints: Hints,
}

/// The hints that have not been shown yet.
#[derive(Clone)]
struct Hints {
    due: Instant,
    texts: Arc<Mutex<Vec<String>>>,
    lines: MultiProgress,
}

impl Hints {
    fn show_if_due(&self) {
        if Instant::now() < self.due {
            return;
        }
        for text in self.texts.lock().drain(..) {
            // A hint that cannot be written is no reason to give up the search.
            let _ = self.lines.suspend(|| writeln!(stderr(), "hint: {text}"));
        }
    }
}

impl<'a> Session<'a> {
    pub(crate) fn start(args: &'a LimitArgs) -> Self {
        let interrupt = Arc::new(AtomicBool::new(false));
        let flag = Arc::clone(&interrupt);
        // If the handler cannot be set, Ctrl-C ends the process without partial results. That is acceptable.
        let _ = ctrlc::set_handler(move || flag.store(true, Ordering::Relaxed));

        let start = Instant::now();
        let lines = MultiProgress::new();
        let hints = Hints { due: start + HINT_DELAY, texts: Arc::default(), lines: lines.clone() };
        Self { args, start, interrupt, lines, hints }
    }

    /// Adds hints for standard error. They are shown only if the command takes more than a few seconds.
    pub(crate) fn hint(&self, texts: impl IntoIterator<Item = String>) {
        self.hints.texts.lock().extend(texts);
    }

    /// Shows the hints if it is time. [`explore`](Self::explore) does so by itself.
    pub(crate) fn show_due_hints(&self) {
        self.hints.show_if_due();
    }

    /// A line on standard error. `indicatif` hides it unless standard error is a terminal.
    pub(crate) fn progress_bar(&self) -> ProgressBar {
        let style = ProgressStyle::with_template("{spinner} {wide_msg}");
        let bar = ProgressBar::with_draw_target(None, ProgressDrawTarget::stderr())
            .with_style(style.unwrap_or_else(|_| ProgressStyle::default_spinner()));
        self.lines.add(bar)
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
        let bar = self.progress_bar();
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
        let bar = self.progress_bar();
        let hints = self.hints.clone();
        let progress_line = Mutex::new(ProgressLine::default());
        let (shown, title) = (bar.clone(), printable(title));
        let (start, logged) = (Instant::now(), AtomicU64::new(0));
        let outcome = explore(&Limits {
            threads: self.args.threads.into(),
            time: self.args.time_limit.map(|limit| limit.saturating_sub(self.start.elapsed())),
            memory: self.args.memory(),
            interrupt: Some(Arc::clone(&self.interrupt)),
            until: None,
            watch: Some(Arc::new(move |progress| {
                hints.show_if_due();

                let line = format!("{title}: {}", progress_line.lock().update(progress));
                let minutes = start.elapsed().as_secs() / 60;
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
