//! Watches a running check: shows its progress, and notices what keeps growing.

use std::io::{Write, stderr};
use std::sync::Arc;
use std::time::{Duration, Instant};

use althing::node::NodeId;
use bytesize::ByteSize;
use parking_lot::Mutex;

use crate::base::limits::{Limits, Progress, memory_held};
use crate::space::Space;
use crate::space::behaviour::Behaviour;
use crate::space::caveat::{Caveat, CaveatKind};
use crate::trace::shortened;

/// The first line of progress comes after this time. The pauses double until they are `LONGEST_PAUSE`.
const FIRST_PAUSE: Duration = Duration::from_secs(2);
const LONGEST_PAUSE: Duration = Duration::from_secs(60);

/// How the hint about growing states ends.
pub(crate) const GROWTH_ADVICE: &str = ". If that has no end, bound it: see Cluster::environment, budgets and bound_states or, for \
                                        goals, Liveness::within";

pub(crate) struct Watcher {
    /// The user's limits, with a `watch` that also serves this watcher.
    pub(crate) limits: Limits,
    growth: Arc<Growth>,
    start: Instant,
}

/// How the numbers of cells and histories have grown.
struct Growth {
    behaviour: Arc<dyn Behaviour>,
    /// The elapsed time and the counts, sampled whenever the time has grown by 10 %.
    samples: Mutex<Vec<(Duration, (usize, usize))>>,
}

impl Watcher {
    /// Begins a check.
    pub(crate) fn new(space: &Space, limits: &Limits) -> Self {
        let growth = Arc::new(Growth { behaviour: space.behaviour.clone(), samples: Mutex::default() });
        let (own, shared, start) = (limits.watch.clone(), growth.clone(), Instant::now());
        let next_line = Mutex::new(FIRST_PAUSE);
        let watch = move |progress: &Progress| {
            let elapsed = start.elapsed();
            shared.sample(elapsed);
            match &own {
                Some(watch) => watch(progress),
                None if elapsed >= *next_line.lock() => {
                    *next_line.lock() = elapsed + elapsed.min(LONGEST_PAUSE);
                    show(progress, shared.hint());
                }
                None => {}
            }
        };
        // The order of the search decides which past stands for a digest, so that must not be left to chance.
        let threads = if space.settings.digests.is_some() { 1 } else { limits.threads };
        Self { limits: Limits { watch: Some(Arc::new(watch)), threads, ..limits.clone() }, growth, start }
    }

    /// Whether a limit is reached, for work after the search. `progress` is what the search has done.
    pub(crate) fn is_over(&self, progress: &Progress) -> bool {
        let elapsed = self.start.elapsed().max(progress.elapsed);
        self.limits.look(&Progress { elapsed, memory: memory_held(), ..*progress }).is_some()
    }

    pub(crate) fn elapsed(&self) -> Duration {
        self.start.elapsed()
    }

    /// The limits for a further search, with the time that is left.
    pub(crate) fn remaining(&self) -> Limits {
        self.limits.after(self.elapsed())
    }

    /// Why the search may not end.
    pub(crate) fn hint(&self) -> Option<Caveat> {
        Some(Caveat::new(CaveatKind::Incomplete, self.growth.hint()?))
    }
}

impl Growth {
    fn sample(&self, elapsed: Duration) {
        let mut samples = self.samples.lock();
        if samples.last().is_none_or(|(time, _)| elapsed >= *time + *time / 10) {
            samples.push((elapsed, self.behaviour.counts()));
        }
    }

    /// Names the node whose states grew most during the second half of the run so far. `None` if nothing grew, or there
    /// are too few samples.
    fn hint(&self) -> Option<String> {
        let (old_cells, old_histories) = {
            let samples = self.samples.lock();
            let half = samples.last().map_or(Duration::ZERO, |(time, _)| *time / 2);
            samples.iter().rfind(|(time, _)| *time <= half)?.1
        };
        let (cells, histories) = self.behaviour.counts();
        let of = |node: NodeId, from: usize| {
            (from as u32..cells as u32).filter(move |cell| self.behaviour.owner(*cell) == Some(node))
        };
        let nodes =
            (0..crate::faults::network::MAX_NODES as u8).rev().filter_map(|number| NodeId::new(number).ok());
        let node = nodes.max_by_key(|node| of(*node, old_cells).count())?;
        if let Some(latest) = of(node, old_cells).next_back() {
            let (count, latest) = (of(node, 0).count(), shortened(self.behaviour.describe(latest)));
            return Some(format!(
                "{node} has had {count} states and keeps getting new ones, such as {latest}{GROWTH_ADVICE}"
            ));
        }
        (histories > old_histories)
            .then(|| format!("the history has had {histories} states and keeps growing{GROWTH_ADVICE}"))
    }
}

/// Writes to standard error directly. The test harness captures `eprintln!`, so a hanging test would show nothing.
fn show(progress: &Progress, hint: Option<String>) {
    let Progress { unique_states, depth, elapsed, memory, .. } = progress;
    let memory = memory.map_or_else(String::new, |bytes| format!(", {}", ByteSize(bytes)));
    let hint = hint.map_or_else(String::new, |hint| format!("; {hint}"));
    let seconds = elapsed.as_secs();
    // A log that cannot be written is no reason to give up the search.
    let _ =
        writeln!(stderr(), "althing-check: {unique_states} states, depth {depth}, {seconds} s{memory}{hint}");
}
