//! A test that explores every state.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use althing::machine::Machine;
use althing::observe::History;

use crate::base::limits::Limits;
use crate::declare::cluster::Cluster;
use crate::space::Space;
use crate::space::caveat::CaveatKind;
use crate::tools::testing::Failure;
use crate::tools::testing::notes::show;
use crate::verify::verify_safety;

/// A test gives up after this time, so that a search without an end cannot hang it.
const TIME_LIMIT: Duration = Duration::from_secs(300);

/// Tests the cluster.
impl<M: Machine, H: History<M>> Cluster<M, H> {
    /// Checks everything that the cluster declares: see [`Space::test`].
    ///
    /// # Panics
    /// With the findings, unless all is well.
    #[track_caller]
    pub fn test(self) {
        self.into_space().test();
    }

    /// Like [`test`](Self::test), but with your own limits and without a panic.
    ///
    /// # Errors
    /// The findings, unless all is well.
    pub fn try_test(self, limits: &Limits) -> Result<(), Failure> {
        self.into_space().try_test(limits)
    }
}

impl Space {
    /// Checks everything that the cluster declares: it [verifies](Self::verify) the properties, and then the
    /// [liveness goals](Self::verify_liveness) if there are any. It prints the findings. The test harness hides
    /// those if the test passes, so their caveats also go straight to standard error.
    ///
    /// An incomplete search never passes. After two seconds, the test writes its progress and what keeps growing to
    /// standard error, even while the test harness captures the output. After five minutes, it fails.
    /// [`try_test`](Self::try_test) takes other limits.
    ///
    /// # Panics
    /// With the findings, unless all is well. They tell the story of a violation.
    #[track_caller]
    pub fn test(&self) {
        if let Err(failure) = self.try_test(&Limits { time: Some(TIME_LIMIT), ..Limits::default() }) {
            panic!("{failure}");
        }
    }

    /// Like [`test`](Self::test), but with your own limits and without a panic. The time limit is for both checks together.
    /// With [`Limits::watch`], you take care of the terminal: neither progress nor caveats get past the test harness.
    ///
    /// # Errors
    /// The findings, unless all is well.
    pub fn try_test(&self, limits: &Limits) -> Result<(), Failure> {
        let (start, only) = (Instant::now(), self.settings.only.as_deref());
        let is_of_goal = only.is_some_and(|name| self.is_goal(name));
        let has_goals = is_of_goal || only.is_none() && !self.settings.goals.is_empty();
        let mut caveats = BTreeSet::new();
        if !is_of_goal {
            let mut findings = verify_safety(self, limits);
            if !findings.is_ok() {
                let trace = findings.properties.iter().find_map(|property| property.trace.clone());
                return Err(Failure::new(findings.to_string(), trace));
            }
            findings.drop_caveats(CaveatKind::GoalsUnchecked);
            println!("{findings}");
            caveats.extend(findings.caveats);
        }
        if has_goals {
            let mut findings = self.verify_liveness(&limits.after(start.elapsed()));
            if !is_of_goal {
                findings.drop_caveats(CaveatKind::InvariantsUnchecked);
            }
            if !findings.is_ok() {
                let trace = findings.goals.iter().find_map(|goal| goal.trace.clone());
                return Err(Failure::new(findings.to_string(), trace));
            }
            println!("{findings}");
            caveats.extend(findings.caveats);
        }
        if limits.watch.is_none() {
            caveats.iter().for_each(|caveat| show(caveat));
        }
        Ok(())
    }
}
