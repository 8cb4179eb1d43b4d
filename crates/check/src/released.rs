//! Older ways in, which keep working: paths of earlier releases, and checks that return only a report. These give the same
//! verdicts as those that return [`Findings`](crate::Findings).

use althing::machine::Machine;
use althing::observe::History;

use crate::base::limits::Limits;
use crate::declare::cluster::Cluster;
use crate::search::{Spill, SpillError};
use crate::space::Space;
use crate::verify::liveness;
use crate::verify::liveness::LivenessReport;
use crate::verify::report::Report;

impl<M: Machine, H: History<M>> Cluster<M, H> {
    /// Like [`Space::verify_in_full`], but returns only the report. Caveats go to standard error.
    /// [`verify`](Self::verify) is much faster.
    #[doc(hidden)]
    pub fn check(self, limits: &Limits) -> Report {
        self.into_space().check(limits)
    }
}

impl Space {
    /// See [`verify_in_full`](Self::verify_in_full).
    #[doc(hidden)]
    pub fn check(&self, limits: &Limits) -> Report {
        self.verify_in_full(limits).warn()
    }

    /// See [`verify_at_random`](Self::verify_at_random).
    #[doc(hidden)]
    pub fn check_at_random(&self, walks: u64, steps: usize, limits: &Limits) -> Report {
        self.verify_at_random(walks, steps, limits).warn()
    }

    /// See [`verify_on_disk`](Self::verify_on_disk).
    ///
    /// # Errors
    /// [`SpillError`] if the folder cannot be used.
    #[doc(hidden)]
    pub fn check_on_disk(&self, limits: &Limits, spill: &Spill) -> Result<Report, SpillError> {
        Ok(self.verify_on_disk(limits, spill)?.warn())
    }

    /// See [`verify_by_stateright`](Self::verify_by_stateright).
    #[cfg(feature = "stateright")]
    #[doc(hidden)]
    pub fn check_by_stateright(&self, limits: &Limits) -> Report {
        self.verify_by_stateright(limits).warn()
    }

    /// Like [`verify_liveness`](Self::verify_liveness), but without its reductions, so it can be far slower.
    #[doc(hidden)]
    pub fn check_liveness(&self, limits: &Limits) -> LivenessReport {
        liveness::judge_liveness(self, limits, false).warn()
    }
}

#[doc(hidden)]
pub mod budget {
    pub use crate::Budgets;
}

#[doc(hidden)]
pub mod cell {
    pub use crate::{Cell, Stimulus, Symmetric, Tamper, Traceable, Written};
}

#[doc(hidden)]
pub mod check {
    pub use crate::{PropertyReport, Report, Status};
}

#[doc(hidden)]
pub mod cluster {
    pub use crate::{Cluster, Network};
}

#[doc(hidden)]
pub mod goal {
    pub use crate::{Goal, How, Liveness};
}

#[doc(hidden)]
pub mod limits {
    pub use crate::{Cut, Limits, Progress, memory_available, memory_held};
}

#[doc(hidden)]
pub mod model {
    pub use crate::{Missing, Model, ModelError, Mutant, Mutation, Profile};
}

#[doc(hidden)]
pub mod property {
    pub use crate::{Scene, View};
}

#[doc(hidden)]
pub mod recover {
    pub use crate::Recovery;
}
