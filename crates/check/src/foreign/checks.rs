//! What the checks of a [`Space`] do about digests. All of this does nothing for a cluster of ordinary machines.

use super::Foreign;
use super::audit::Effort;
use super::book::Book;
use super::dispute::DIGEST;
use super::replayed::{SETUP, unmerged};
use crate::check::Status;
use crate::findings::Findings;
use crate::flaw::Flaw;
use crate::limits::{Cut, Limits, Progress, memory_held};
use crate::liveness::LivenessReport;
use crate::panics::catch;
use crate::space::Space;
use crate::space::state::Action;
use crate::watch::Watcher;

/// A [`Book`] without the type of its nodes.
pub(crate) trait Digests: Send + Sync {
    /// Sets the number of threads for complete audits.
    fn set_threads(&self, threads: usize);
    /// Audits the steps that are new since the last call.
    ///
    /// # Errors
    /// The limit that has ended the audit.
    fn audit(&self, effort: &Effort<'_>) -> Result<(), Cut>;
    /// Whether any step so far has come out differently than before, in a search or in an audit.
    fn undisputed(&self) -> Result<(), Flaw>;
    /// What the last complete audit has covered.
    fn summary(&self) -> String;
}

impl<F: Foreign> Digests for Book<F> {
    fn set_threads(&self, threads: usize) {
        self.audit.lock().threads = threads;
    }

    fn audit(&self, effort: &Effort<'_>) -> Result<(), Cut> {
        self.audit_new_steps(effort)
    }

    fn undisputed(&self) -> Result<(), Flaw> {
        self.dispute
            .get()
            .map_or(Ok(()), |dispute| Err(self.flaw.get_or_init(|| self.explain(dispute)).clone()))
    }

    fn summary(&self) -> String {
        self.audit.lock().summary()
    }
}

/// How an audit has ended, if it has found nothing.
pub(crate) enum Audited {
    /// There are no digests.
    Needless,
    /// With a sentence on what it has covered.
    Complete(String),
    Cut(Cut),
}

impl Space {
    /// The limits for a search. Its order decides which past stands for a digest, so that must not be left to chance.
    pub(crate) fn search_limits(&self, limits: &Limits) -> Limits {
        Limits { threads: if self.settings.digests.is_some() { 1 } else { limits.threads }, ..limits.clone() }
    }

    /// The caveat of every check.
    pub(crate) fn digest_caveat(&self) -> Option<String> {
        let caveat = "the verdict rests on the digest: nodes with equal digests are assumed to behave alike, which an audit \
                      tests but cannot prove";
        self.settings.digests.as_ref().map(|_| caveat.into())
    }

    /// Gives the audit the threads that the search will not use.
    ///
    /// # Errors
    /// A flaw if there are foreign nodes that nobody would audit, because their configurations come from another cluster.
    pub(crate) fn prepare_audit(&self, limits: &Limits) -> Result<(), Flaw> {
        if let Some(digests) = &self.settings.digests {
            digests.set_threads(limits.threads());
            return Ok(());
        }
        let is_foreign =
            |cell: &u32| catch(|| self.behaviour.debug(*cell)).is_ok_and(|it| it.contains(SETUP));
        if self.cells(&self.initial())[..self.settings.nodes].iter().any(is_foreign) {
            let cause =
                "the digests of these nodes would not be audited: declare them with Cluster::foreign()";
            return Err(Flaw::of_declaration(cause.into()));
        }
        Ok(())
    }

    /// The complete audit. `progress` is what the search has done.
    pub(crate) fn audit_digests(&self, watcher: &Watcher, progress: &Progress) -> Result<Audited, Flaw> {
        let Some(digests) = &self.settings.digests else { return Ok(Audited::Needless) };
        let look = || {
            let elapsed = watcher.elapsed().max(progress.elapsed);
            watcher.limits.look(&Progress { elapsed, memory: memory_held(), ..*progress })
        };
        let ended = digests.audit(&Effort { look: &look, is_complete: true });
        digests.undisputed()?;
        Ok(ended.map_or_else(Audited::Cut, |()| Audited::Complete(digests.summary())))
    }

    /// The same after a check of liveness. No goal is reached if a limit ends the audit.
    pub(crate) fn audit_goals(
        &self,
        findings: &mut Findings<LivenessReport>,
        watcher: &Watcher,
    ) -> Result<(), Flaw> {
        let Findings { report, caveats, .. } = findings;
        match self.audit_digests(watcher, &report.explored)? {
            Audited::Needless => {}
            Audited::Complete(summary) => caveats.push(summary),
            Audited::Cut(cut) => {
                for goal in report.goals.iter_mut().filter(|goal| goal.status == Status::Holds) {
                    goal.status = Status::Unknown;
                }
                report.cut = report.cut.or(Some(cut));
                caveats.push(format!("the audit of the digests is incomplete ({cut})"));
            }
        }
        Ok(())
    }

    /// The part of the audit that a walk can afford after each step.
    pub(crate) fn audit_new_digests(&self) -> Result<(), Flaw> {
        let Some(digests) = &self.settings.digests else { return Ok(()) };
        // Without limits it is never cut.
        _ = digests.audit(&Effort { look: &|| None, is_complete: false });
        digests.undisputed()
    }

    /// Takes these actions with real nodes that have no other past, from their first start.
    ///
    /// # Errors
    /// The flaw, if a step comes out differently than in this space, or if one was found earlier.
    pub(crate) fn rehearse(&self, actions: &[Action]) -> Result<(), Flaw> {
        let Some(digests) = &self.settings.digests else { return Ok(()) };
        // The same behaviour gives the same numbers to events, so the actions keep their meaning.
        let twin = Self::new(self.settings.clone(), self.behaviour.clone());
        let end = unmerged(|| {
            twin.beginning().as_ref().ok()?;
            let end = actions.iter().try_fold(twin.initial(), |state, action| twin.apply(&state, *action))?;
            // Recoverability takes further steps.
            Some(twin.violated(&end))
        });
        digests.undisputed()?;
        end.map(drop).ok_or_else(|| Flaw::new(DIGEST, "real nodes cannot take the run that was found".into()))
    }
}
