//! Completes a check of safety with the liveness goals.

use crate::base::limits::Limits;
use crate::record;
use crate::space::Space;
use crate::space::caveat::CaveatKind;
use crate::space::flaw::Flaw;
use crate::verify::blame;
use crate::verify::findings::Findings;
use crate::verify::liveness::GoalReport;
use crate::verify::report::{PropertyReport, Report, Status};

/// Checks the goals, unless the findings have already failed or the model acknowledges that it omits them.
pub(crate) fn add_goals(space: &Space, mut findings: Findings, limits: &Limits) -> Findings {
    let is_omitted = space.settings.omitted.contains(&CaveatKind::GoalsUnchecked);
    if !findings.is_ok() || !findings.has_caveat(CaveatKind::GoalsUnchecked) || is_omitted {
        return findings;
    }

    let liveness = space.verify_liveness(&limits.after(findings.progress.elapsed));
    findings.report.progress.elapsed += liveness.elapsed;
    findings.report.cut = liveness.cut;
    findings.has_goals = true;

    findings.drop_caveats(CaveatKind::GoalsUnchecked);
    for caveat in liveness.caveats {
        if caveat.kind() != CaveatKind::InvariantsUnchecked && !findings.caveats.contains(&caveat) {
            findings.caveats.push(caveat);
        }
    }
    for assumption in liveness.scope.assumes {
        if !findings.scope.assumes.contains(&assumption) {
            findings.scope.assumes.push(assumption);
        }
    }

    for goal in liveness.report.goals {
        add_goal(space, &mut findings.report, goal);
    }
    findings
}

fn add_goal(space: &Space, report: &mut Report, GoalReport { name, status, missing, trace }: GoalReport) {
    match (status, trace) {
        // The liveness check has found a flaw in the cluster, which also invalidates the verdicts on the invariants.
        (_, Some(trace)) if !space.is_goal(name) => blame(report, name, trace),
        (Status::Holds, _) if missing == 0 => {
            let cause =
                format!("the liveness goal {name} shows nothing: it is never false, or no node may be first");
            let flaw = Flaw::of_declaration(cause);
            blame(report, flaw.property, record::flaw(space, &flaw));
        }
        (status, trace) => report.properties.push(PropertyReport { name, is_witness: false, status, trace }),
    }
}
