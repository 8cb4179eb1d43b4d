//! Random runs of a cluster, as a strategy for proptest.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::{fmt, thread};

use althing::machine::Machine;
use althing::observe::History;
use parking_lot::Mutex;
use proptest::prelude::{Strategy, TestCaseError, any};

use crate::base::panics::prepare;
use crate::declare::cluster::Cluster;
use crate::space::Space;
use crate::tools::testing::fuzz::{Defect, Script};
use crate::tools::testing::notes;
use crate::trace::Trace;
use crate::walk::Sightings;

/// The stack of a thread that builds a story. It is that of a main thread, on which the steps may have run before.
const STACK_BYTES: usize = 8 << 20;

/// Draws runs of the cluster.
impl<M: Machine, H: History<M>> Cluster<M, H> {
    /// A strategy for proptest: see [`Space::runs`].
    pub fn runs(self, steps: usize) -> impl Strategy<Value = Run> + use<M, H> {
        self.into_space().runs(steps)
    }
}

impl Space {
    /// A strategy for proptest: random runs of up to this many steps, which shrink. Ticks in a row count as one step.
    /// Needs the feature `proptest`.
    ///
    /// A run depends on proptest's seed alone, so the regressions that proptest saves fail again in the next process.
    ///
    /// ```
    /// # use althing::{NodeId, NodeSet, raft::election::{Config, Election}};
    /// # use althing_check::Cluster;
    /// # fn cluster() -> Cluster<Election> {
    /// #     Cluster::new([0, 1, 2].map(|i| Config::new(NodeId::new(i).unwrap(), NodeSet::first(3)).unwrap()))
    /// # }
    /// proptest::proptest!(|(run in cluster().runs(50))| run.check()?);
    /// ```
    pub fn runs(&self, steps: usize) -> impl Strategy<Value = Run> + use<> {
        let space = Arc::new(self.without_digests());
        let series = Arc::new(Series::default());
        // A run may first be replayed for the message of a panic, when no thread can install a hook.
        prepare();
        // A smaller code is no simpler, so only the list shrinks.
        let code = any::<u32>().no_shrink();
        // The first code draws the habits of the run, so it stays while the others go.
        let codes = (code, proptest::collection::vec(code, 0..=steps));
        // A move has several steps, so this limit shrinks too. Most runs begin with the full one.
        let max_steps = (0..=steps.saturating_mul(4)).prop_map(move |limit| limit.min(steps));
        (codes, max_steps).prop_map(move |((first, others), max_steps)| {
            let codes = [first].into_iter().chain(others).collect();
            Run {
                space: space.clone(),
                series: Arc::clone(&series),
                script: Script { codes, max_steps, continuation: None, fair_run: Some(first.into()) },
            }
        })
    }
}

/// A random run of a cluster, from [`Cluster::runs`]. Its `Debug` output is its story, so that is what proptest prints.
#[derive(Clone)]
pub struct Run {
    /// It computes nothing. Each use takes a new space, so that memory does not grow with the number of cases.
    space: Arc<Space>,
    script: Script,
    series: Arc<Series>,
}

/// What the runs of one strategy share.
#[derive(Default)]
struct Series {
    /// The last run that has failed in the random schedules, and its error.
    slow_failure: Mutex<Option<(Script, TestCaseError)>>,
    has_failed: AtomicBool,
    sightings: Sightings,
}

impl Drop for Series {
    fn drop(&mut self) {
        // A failure ends the series early, so it would be no surprise if a witness were missing.
        if !*self.has_failed.get_mut() && !thread::panicking() {
            notes::show_new(self.sightings.notes());
        }
    }
}

impl Run {
    /// Checks the invariants after each step, and then the [liveness goals](crate::walk#the-goals). Each
    /// [caveat](crate::walk::Walk::caveats) is written to standard error once. After the last run of the strategy, a note names
    /// the witnesses that have not occurred and the goals that were never false.
    ///
    /// # Errors
    /// The name of the invariant or the goal that is violated. If random schedules have shown that, proptest's attempts to
    /// shrink the run are rejected, because each would repeat them all. The story is shrunk all the same.
    pub fn check(&self) -> Result<(), TestCaseError> {
        match &*self.series.slow_failure.lock() {
            Some((failed, error)) if *failed == self.script => return Err(error.clone()),
            // The first code never shrinks, so it identifies a case.
            Some((failed, _)) if failed.codes[0] == self.script.codes[0] => {
                return Err(TestCaseError::reject("the checker shrinks this run itself"));
            }
            _ => {}
        }
        let space = self.space.anew();
        let defect = match self.script.run(&space, Some(&self.series.sightings)) {
            Ok(walk) => {
                notes::show_new(walk.caveats());
                return Ok(());
            }
            Err(defect) => defect,
        };
        self.series.has_failed.store(true, Ordering::Relaxed);
        let error = TestCaseError::fail(format!("{} is violated", defect.property()));
        if matches!(defect, Defect::OfSchedules(_)) {
            *self.series.slow_failure.lock() = Some((self.script.clone(), error.clone()));
        }
        Err(error)
    }

    /// The run as a trace. If the run violates an invariant, the trace is shrunk. Otherwise it has every step, and its
    /// `property` is empty.
    pub fn trace(&self) -> Trace {
        let space = self.space.anew();
        match self.script.run(&space, None) {
            Ok(walk) => space.trace(walk.actions(), ""),
            Err(defect) => defect.trace(&space),
        }
    }
}

impl fmt::Debug for Run {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // proptest formats a failing run inside its panic. If a step panicked again on that thread, the process would abort.
        let replay_elsewhere = || {
            let builder = thread::Builder::new().stack_size(STACK_BYTES);
            thread::scope(|scope| builder.spawn_scoped(scope, || self.trace()).ok()?.join().ok())
        };
        let trace = if thread::panicking() { replay_elsewhere() } else { Some(self.trace()) };
        let Some(trace) = trace else { return f.write_str("a run that could not be replayed") };
        match trace.property.is_empty() {
            true => write!(f, "a run that violates no invariant:\n\n{}", trace.story().trim_end()),
            false => write!(f, "{trace}"),
        }
    }
}
