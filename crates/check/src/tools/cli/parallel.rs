//! Does jobs on several threads, and hands out their results in order.

use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::thread;
use std::time::Duration;

use crate::tools::cli::error::CommandError;

/// How often `look` is called.
const LOOK: Duration = Duration::from_millis(100);

/// Does jobs `0..jobs`, and passes each result to `receive`, in the order of the jobs. `look` is called from
/// time to time. It returns whether to go on; otherwise `stop` is set, and no further job begins. The jobs
/// themselves should look at `stop` too.
pub(crate) fn in_order<T: Send>(
    jobs: u64,
    threads: usize,
    stop: &AtomicBool,
    work: impl Fn(u64) -> T + Sync,
    mut receive: impl FnMut(T) -> Result<(), CommandError>,
    look: impl Fn() -> bool,
) -> Result<(), CommandError> {
    let next = AtomicU64::new(0);
    let is_stopped = || stop.load(Ordering::Relaxed);
    let go_on = |go_on: bool| stop.fetch_or(!go_on, Ordering::Relaxed);
    go_on(look());
    thread::scope(|scope| {
        // A job that panics stops the others.
        let work = |job| {
            catch_unwind(AssertUnwindSafe(|| work(job))).unwrap_or_else(|panic| {
                go_on(false);
                resume_unwind(panic)
            })
        };
        let (sender, results) = channel();
        for _ in 0..threads {
            let (sender, next) = (sender.clone(), &next);
            scope.spawn(move || {
                while !is_stopped() {
                    let job = next.fetch_add(1, Ordering::Relaxed);
                    // The receiver is gone after an error.
                    if job >= jobs || sender.send((job, work(job))).is_err() {
                        break;
                    }
                }
            });
        }
        drop(sender);
        let (mut waiting, mut expected) = (BTreeMap::new(), 0);
        loop {
            match results.recv_timeout(LOOK) {
                Ok((job, result)) => drop(waiting.insert(job, result)),
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => break,
            }
            go_on(look());
            while let Some(result) = waiting.remove(&expected) {
                receive(result).inspect_err(|_| stop.store(true, Ordering::Relaxed))?;
                expected += 1;
            }
        }
        // Some jobs are missing if it was stopped.
        waiting.into_values().try_for_each(receive)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn results_come_in_the_order_of_the_jobs() {
        let (stop, mut results) = (AtomicBool::new(false), Vec::new());
        let work = |job| {
            thread::sleep(Duration::from_millis(if job % 3 == 0 { 5 } else { 0 }));
            job
        };
        let collect = |job| {
            results.push(job);
            Ok(())
        };
        let done = in_order(20, 4, &stop, work, collect, || true);
        assert!(done.is_ok());
        assert_eq!(results, (0..20).collect::<Vec<_>>());
    }

    #[test]
    fn a_panic_stops_the_other_jobs() {
        let stop = AtomicBool::new(false);
        assert!(catch_unwind(|| in_order(20, 2, &stop, |job| assert_ne!(job, 3), Ok, || true)).is_err());
        assert!(stop.load(Ordering::Relaxed));
    }

    #[test]
    fn no_job_begins_after_a_stop_or_an_error() {
        let (stop, mut received) = (AtomicBool::new(false), 0);
        let count = |_| {
            received += 1;
            Ok(())
        };
        assert!(in_order(20, 2, &stop, |job| job, count, || false).is_ok());
        assert_eq!(received, 0);

        let stop = AtomicBool::new(false);
        let refuse = |_| Err(CommandError::Output(std::io::ErrorKind::BrokenPipe.into()));
        assert!(in_order(u64::MAX, 2, &stop, |job| job, refuse, || true).is_err());
        assert!(stop.load(Ordering::Relaxed));
    }
}
