//! What the jobs cost, and the clock that both systems' workers share.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, OnceLock};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant, UNIX_EPOCH};

use anyhow::{Result, anyhow};
use clap::ValueEnum;

use crate::{Run, report};

const SLOW: Duration = Duration::from_millis(50);
/// jobs.py needs the time of a specialist for the lower bound.
const SKILLED: Duration = Duration::from_millis(10);
const KINDS: u64 = 3;
/// A paced producer waits this long before each job, so that the system is idle again.
const PACE: Duration = Duration::from_millis(10);

#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Workload {
    Empty,
    /// Each job takes 10 ms
    Short,
    /// The same, and the workers report the longest time in which they have finished no job
    Interrupted,
    /// Each job takes 100 ms
    Long,
    /// Each task is the time of its submission, and the workers report the median time until they start one
    Paced,
    /// The first contractor takes 50 ms to bid, or the first worker to work
    OneSlow,
    /// There are three kinds of tasks. Each worker needs 10 ms for one kind, and 50 ms for the others
    Skilled,
    /// The same, but all bids are equal
    SkilledFlat,
    /// The work sleeps for the whole run
    Sleep,
}

impl Workload {
    pub(crate) fn work_time(self, worker: u8, task: u64) -> Duration {
        // SplitMix64's first round makes the kinds look random, and the same in each run.
        let mixed = (task + 1).wrapping_mul(0x9e37_79b9_7f4a_7c15);
        let kind = ((mixed ^ (mixed >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9) >> 33) % KINDS;
        match self {
            Self::Empty | Self::OneSlow | Self::Paced => Duration::ZERO,
            Self::Short | Self::Interrupted => Duration::from_millis(10),
            Self::Long => Duration::from_millis(100),
            Self::Skilled | Self::SkilledFlat if kind == u64::from(worker) % KINDS => SKILLED,
            Self::Skilled | Self::SkilledFlat => SLOW,
            Self::Sleep => Duration::MAX,
        }
    }

    /// A time for which the worker's thread blocks.
    pub(crate) fn stall(self, worker: u8) -> Duration {
        if self == Self::OneSlow && worker == 0 { SLOW } else { Duration::ZERO }
    }
}

/// Waits for the next turn of a paced producer, and returns its task.
pub(crate) fn paced_task() -> u64 {
    thread::sleep(PACE);
    micros_now()
}

fn micros_now() -> u64 {
    UNIX_EPOCH.elapsed().unwrap_or_default().as_micros() as u64
}

/// Counts jobs from the start of the first one.
#[derive(Clone, Default)]
pub(crate) struct Tally(Arc<Counts>);

#[derive(Default)]
struct Counts {
    begin: OnceLock<Instant>,
    started: AtomicU64,
    finished: AtomicU64,
    latest_nanos: AtomicU64,
    longest_gap_nanos: AtomicU64,
    latencies: Mutex<Vec<Duration>>,
}

impl Tally {
    pub(crate) fn start(&self, workload: Workload, task: u64) {
        if let (Workload::Paced, Ok(mut latencies)) = (workload, self.0.latencies.lock()) {
            latencies.push(Duration::from_micros(micros_now().saturating_sub(task)));
        }
        self.0.begin.get_or_init(Instant::now);
        self.0.started.fetch_add(1, Ordering::Relaxed);
    }

    pub(crate) fn finish(&self) {
        self.end_gap();
        self.0.finished.fetch_add(1, Ordering::Release);
    }

    fn end_gap(&self) {
        let now = self.elapsed().as_nanos() as u64;
        let before = self.0.latest_nanos.fetch_max(now, Ordering::Relaxed);
        self.0.longest_gap_nanos.fetch_max(now.saturating_sub(before), Ordering::Relaxed);
    }

    /// Reports the finished jobs at the end of the run, or the started ones if they only sleep.
    pub(crate) fn conclude(
        &self,
        run: &Run,
        workload: Workload,
        mut workers: Vec<JoinHandle<Result<()>>>,
    ) -> Result<()> {
        let finished = || self.0.finished.load(Ordering::Acquire);
        while finished() < run.jobs && self.elapsed() < run.duration() {
            if let Some(ended) = workers.extract_if(.., |worker| worker.is_finished()).next() {
                return ended.join().map_err(|_| anyhow!("a worker has panicked"))?;
            }
            thread::sleep(Duration::from_millis(20));
        }
        if workload == Workload::Paced {
            let mut latencies = self.0.latencies.lock().map_err(|_| anyhow!("a worker has panicked"))?;
            latencies.sort_unstable();
            report(finished(), latencies.get(latencies.len() / 2).copied().unwrap_or_default());
        } else if workload == Workload::Interrupted {
            self.end_gap();
            report(finished(), Duration::from_nanos(self.0.longest_gap_nanos.load(Ordering::Relaxed)));
        } else if workload == Workload::Sleep {
            report(self.0.started.load(Ordering::Relaxed), self.elapsed());
        } else {
            report(finished(), Duration::from_nanos(self.0.latest_nanos.load(Ordering::Relaxed)));
        }
        Ok(())
    }

    fn elapsed(&self) -> Duration {
        self.0.begin.get().map_or(Duration::ZERO, Instant::elapsed)
    }
}
