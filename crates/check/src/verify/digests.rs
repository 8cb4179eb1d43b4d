//! What the checks of a [`Space`] do about digests. All of this does nothing for a cluster of ordinary machines.

use crate::base::limits::{Cut, Limits, Progress, memory_held};
use crate::base::panics::catch;
use crate::search::watch::Watcher;
use crate::space::Space;
use crate::space::caveat::{Caveat, CaveatKind};
use crate::space::digests::{DIGEST, Effort, SETUP};
use crate::space::flaw::Flaw;
use crate::verify::findings::Findings;
use crate::verify::report::Status;

/// How an audit has ended, if it has found nothing.
pub(crate) enum Audited {
    /// There are no digests.
    Needless,
    /// With a sentence on what it has covered.
    Complete(String),
    Cut(Cut),
}

/// The caveat of every check.
pub(crate) fn digest_caveat(space: &Space) -> Option<Caveat> {
    let caveat = "the verdict rests on the digest: nodes with equal digests are assumed to behave alike, which an audit \
                  tests but cannot prove";
    space.settings.digests.as_ref().map(|_| Caveat::new(CaveatKind::Digest, caveat))
}

pub(crate) fn incomplete_audit(cut: Cut) -> Caveat {
    Caveat::new(CaveatKind::Incomplete, format!("the audit of the digests is incomplete ({cut})"))
}

/// Gives the audit the threads that the search will not use.
///
/// # Errors
/// A flaw if there are foreign nodes that nobody would audit, because their configurations come from another cluster.
pub(crate) fn prepare_audit(space: &Space, limits: &Limits) -> Result<(), Flaw> {
    if let Some(digests) = &space.settings.digests {
        digests.set_threads(limits.threads());
        return Ok(());
    }
    let is_foreign = |cell: &u32| catch(|| space.behaviour.debug(*cell)).is_ok_and(|it| it.contains(SETUP));
    if space.cells(&space.initial())[..space.settings.nodes].iter().any(is_foreign) {
        let cause = "the digests of these nodes would not be audited: declare them with Cluster::foreign()";
        return Err(Flaw::of_declaration(cause.into()));
    }
    Ok(())
}

/// The complete audit. `progress` is what the search has done.
pub(crate) fn audit_digests(space: &Space, watcher: &Watcher, progress: &Progress) -> Result<Audited, Flaw> {
    let Some(digests) = &space.settings.digests else { return Ok(Audited::Needless) };
    let look = || {
        let elapsed = watcher.elapsed().max(progress.elapsed);
        watcher.limits.look(&Progress { elapsed, memory: memory_held(), ..*progress })
    };
    let ended = digests.audit(&Effort { look: &look, is_complete: true });
    digests.undisputed()?;
    Ok(ended.map_or_else(Audited::Cut, |()| Audited::Complete(digests.summary())))
}

/// The part of the audit that a walk can afford after each step.
pub(crate) fn audit_new_digests(space: &Space) -> Result<(), Flaw> {
    let Some(digests) = &space.settings.digests else { return Ok(()) };
    // Without limits it is never cut.
    _ = digests.audit(&Effort { look: &|| None, is_complete: false });
    digests.undisputed()
}

/// After the audit has failed, looks for what the digest has hidden.
pub(super) fn add_hidden_violations(space: &Space, findings: &mut Findings, limits: &Limits) {
    let Findings { report, caveats, .. } = findings;
    let mut violated = report.properties.iter().filter(|it| it.status == Status::Violated).map(|it| it.name);
    let Some(digests) = space.settings.digests.as_ref().filter(|_| violated.next() == Some(DIGEST)) else {
        return;
    };
    let traces =
        digests.search_by_pasts(space, report.progress.states, &limits.after(report.progress.elapsed));
    let mut caveat = "a short search without the digest found nothing; hunt() looks for longer";
    for trace in traces {
        if let Some(property) = report.properties.iter_mut().find(|it| it.name == trace.property) {
            property.status = Status::Violated;
            property.trace = Some(trace);
            caveat = "the counterexample was run without the digest, so it is a real run";
        }
    }
    caveats.push(Caveat::new(CaveatKind::Digest, caveat));
}
