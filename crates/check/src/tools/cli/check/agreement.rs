//! Compares the results of the two engines for the same profile.

use std::fmt;

use crate::base::limits::Cut;
use crate::verify::report::{Report, Status};

pub(crate) struct Agreement {
    /// `None` if a limit ended one of the searches and no difference was found.
    pub(crate) agrees: Option<bool>,
    pub(crate) differences: Vec<Difference>,
}

#[derive(PartialEq, Eq, Debug)]
pub(crate) struct Difference {
    pub(crate) figure: String,
    pub(crate) althing: String,
    pub(crate) stateright: String,
}

impl fmt::Display for Difference {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { figure, althing, stateright } = self;
        write!(f, "{figure}: althing {althing}, stateright {stateright}")
    }
}

/// Compares what must be the same:
///
/// | searches | compared |
/// |---|---|
/// | both complete | distinct states, generated states, transitions that never happened, every property |
/// | at least one ended early | the properties that both have decided |
///
/// A search stops at the first violation. So its numbers cannot be compared, and the other search may find a
/// different violation first. But if one search finds a violation of a property, the other must not conclude that
/// the property holds. Depths are never compared: with several threads, stateright reports a depth that is not
/// the depth of the states.
pub(crate) fn compare(althing: &Report, stateright: &Report) -> Agreement {
    let mut differences = Vec::new();
    let mut same = |figure: &str, althing: String, stateright: String| {
        if althing != stateright {
            differences.push(Difference { figure: figure.into(), althing, stateright });
        }
    };
    let reports = [althing, stateright];
    if reports.iter().all(|report| report.cut.is_none()) {
        let [distinct, generated, uncovered] = [
            reports.map(|report| report.progress.unique_states.to_string()),
            reports.map(|report| report.progress.states.to_string()),
            reports.map(|report| format!("{:?}", report.transitions_uncovered)),
        ];
        for (figure, [althing, stateright]) in
            [("unique_states", distinct), ("states", generated), ("transitions_uncovered", uncovered)]
        {
            same(figure, althing, stateright);
        }
    }
    for (ours, theirs) in althing.properties.iter().zip(&stateright.properties) {
        if [ours, theirs].iter().all(|property| property.status != Status::Unknown) {
            same(ours.name, ours.status.name().into(), theirs.status.name().into());
        }
    }
    let is_limited = reports.iter().any(|report| !matches!(report.cut, None | Some(Cut::Found)));
    let agrees = if differences.is_empty() { (!is_limited).then_some(true) } else { Some(false) };
    Agreement { agrees, differences }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use crate::base::limits::Progress;
    use crate::verify::report::PropertyReport;

    use super::*;

    fn report(unique_states: usize, cut: Option<Cut>, status: Status) -> Report {
        Report {
            progress: Progress {
                states: 20,
                unique_states,
                queue: 0,
                depth: 3,
                elapsed: Duration::ZERO,
                memory: None,
                estimate: None,
            },
            cut,
            symmetry: false,
            table_bytes: 0,
            properties: vec![PropertyReport { name: "Safety", is_witness: false, status, trace: None }],
            transitions_uncovered: Vec::new(),
        }
    }

    fn outcome(althing: &Report, stateright: &Report) -> (Option<bool>, Vec<String>) {
        let Agreement { agrees, differences } = compare(althing, stateright);
        (agrees, differences.iter().map(ToString::to_string).collect())
    }

    #[test]
    fn complete_searches_must_agree_on_everything() {
        let nine = report(9, None, Status::Holds);
        assert_eq!(outcome(&nine, &nine), (Some(true), vec![]));
        let mut other = report(8, None, Status::Holds);
        other.progress.states = 19;
        other.transitions_uncovered = vec!["vote", "win"];
        let differences = [
            "unique_states: althing 9, stateright 8",
            "states: althing 20, stateright 19",
            r#"transitions_uncovered: althing [], stateright ["vote", "win"]"#,
        ];
        assert_eq!(outcome(&nine, &other), (Some(false), differences.map(Into::into).to_vec()));
    }

    #[test]
    fn after_a_violation_only_decided_properties_are_compared() {
        let [early, late] = [4, 7].map(|states| report(states, Some(Cut::Found), Status::Violated));
        assert_eq!(outcome(&early, &late), (Some(true), vec![]));
        let other_property = report(5, Some(Cut::Found), Status::Unknown);
        assert_eq!(outcome(&early, &other_property), (Some(true), vec![]));
        let complete = report(9, None, Status::Holds);
        let difference = vec!["Safety: althing violated, stateright holds".to_owned()];
        assert_eq!(outcome(&early, &complete), (Some(false), difference));
    }

    #[test]
    fn nothing_is_concluded_if_a_limit_ended_a_search() {
        let complete = report(9, None, Status::Holds);
        for cut in [Cut::Time, Cut::Memory, Cut::Interrupt] {
            let partial = report(4, Some(cut), Status::Unknown);
            assert_eq!(outcome(&complete, &partial), (None, vec![]));
            assert_eq!(outcome(&partial, &complete), (None, vec![]));
            // But a violation that was found before the limit contradicts a complete search.
            let violated = report(4, Some(cut), Status::Violated);
            assert_eq!(outcome(&complete, &violated).0, Some(false));
        }
    }
}
