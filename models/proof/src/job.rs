//! Runs checks on several threads, and prints each result when it is known.

use std::sync::Mutex;
use std::thread;
use std::time::Instant;

use anyhow::{Result, anyhow};
use serde_json::json;

/// A check. It returns what it has established.
pub(crate) struct Job<'a> {
    pub(crate) name: String,
    /// The word for its success. Only a solver's result is `proved`.
    success: &'static str,
    check: Box<dyn FnOnce() -> Result<String> + Send + 'a>,
}

impl<'a> Job<'a> {
    pub(crate) fn new(
        name: impl Into<String>,
        success: &'static str,
        check: impl FnOnce() -> Result<String> + Send + 'a,
    ) -> Self {
        Self { name: name.into(), success, check: Box::new(check) }
    }

    /// Returns whether it has passed.
    fn run(self, as_json: bool) -> bool {
        let Self { name, success, check } = self;
        let start = Instant::now();
        // A new thread numbers its terms afresh, so the solver gets the same questions in every run.
        let result = thread::scope(|scope| scope.spawn(check).join())
            .unwrap_or_else(|_| Err(anyhow!("the check has panicked")));
        let seconds = start.elapsed().as_secs_f64();
        let ok = result.is_ok();
        let status = if ok { success.into() } else { format!("not {success}") };
        let text = result.unwrap_or_else(|error| format!("{error:#}"));
        if as_json {
            println!(
                "{}",
                json!({ "name": name, "ok": ok, "status": status, "text": text, "seconds": seconds })
            );
        } else {
            let status = if ok { status } else { status.to_uppercase() };
            println!("{status:<12} {name:<29} {seconds:>5.1} s  {}", text.replace('\n', "\n    "));
        }
        ok
    }
}

/// Returns how many have failed.
pub(crate) fn run_all(jobs: Vec<Job<'_>>, as_json: bool) -> usize {
    let count = jobs.len();
    let queue = Mutex::new(jobs.into_iter());
    let work =
        || std::iter::from_fn(|| queue.lock().ok()?.next()).map(|job| usize::from(job.run(as_json))).sum();
    thread::scope(|scope| {
        let workers: Vec<_> =
            (0..thread::available_parallelism().map_or(1, usize::from)).map(|_| scope.spawn(work)).collect();
        count - workers.into_iter().map(|worker| worker.join().unwrap_or(0)).sum::<usize>()
    })
}
