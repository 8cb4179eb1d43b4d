//! Random runs of a cluster, as a strategy for proptest.

use std::fmt;
use std::sync::Arc;

use althing::machine::Machine;
use althing::observe::History;
use proptest::prelude::{Strategy, TestCaseError, any};

use crate::declare::cluster::Cluster;
use crate::space::Space;
use crate::tools::testing::fuzz::{run_codes, tell};
use crate::trace::Trace;

/// Draws runs of the cluster.
impl<M: Machine, H: History<M>> Cluster<M, H> {
    /// A strategy for proptest: see [`Space::runs`].
    pub fn runs(self, steps: usize) -> impl Strategy<Value = Run> + use<M, H> {
        self.into_space().runs(steps)
    }
}

impl Space {
    /// A strategy for proptest: random runs of up to this many steps, which shrink. Needs the feature `proptest`.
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
        // A smaller code is no simpler, so only the list shrinks.
        let codes = proptest::collection::vec(any::<u16>().no_shrink(), 0..=steps);
        codes.prop_map(move |codes| Run { space: space.clone(), codes })
    }
}

/// A random run of a cluster, from [`Cluster::runs`]. Its `Debug` output is its story, so that is what proptest prints.
#[derive(Clone)]
pub struct Run {
    /// It computes nothing. Each use takes a new space, so that memory does not grow with the number of cases.
    space: Arc<Space>,
    codes: Vec<u16>,
}

impl Run {
    /// Checks the invariants after each step. Witnesses and liveness goals are not checked.
    ///
    /// # Errors
    /// The name of the invariant that is violated.
    pub fn check(&self) -> Result<(), TestCaseError> {
        let checked = run_codes(&self.space.anew(), &self.codes).map(drop);
        checked.map_err(|defect| TestCaseError::fail(format!("{} is violated", defect.property())))
    }

    /// The run as a trace. If the run violates an invariant, the trace is shrunk. Otherwise it has every step, and its
    /// `property` is empty.
    pub fn trace(&self) -> Trace {
        let space = self.space.anew();
        match run_codes(&space, &self.codes) {
            Ok(actions) => space.trace(&actions, ""),
            Err(defect) => tell(&space, &self.codes, &defect),
        }
    }
}

impl fmt::Debug for Run {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let trace = self.trace();
        match trace.property.is_empty() {
            true => write!(f, "a run that violates no invariant:\n\n{}", trace.story().trim_end()),
            false => write!(f, "{trace}"),
        }
    }
}
