//! The report of a check: which properties hold.

use std::fmt;

use crate::base::limits::{Cut, Progress};
use crate::space::caveat::{Caveat, CaveatKind};
use crate::trace::Trace;

/// Above this chance of a fingerprint collision, a search is only probably complete.
const MAX_COLLISION_CHANCE: f64 = 0.001;

/// The result for a property.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Status {
    /// The invariant is true in every reachable state.
    Holds,
    /// The `sometimes` property is true in some reachable state.
    Witnessed,
    /// The invariant is false in some reachable state, or the property panics there.
    Violated,
    /// The `sometimes` property is true in no reachable state.
    Unwitnessed,
    /// The search ended too early to tell, or cannot be trusted because of another violation.
    Unknown,
}

impl Status {
    /// The result as one lowercase word, as in JSON.
    pub fn name(self) -> &'static str {
        match self {
            Self::Holds => "holds",
            Self::Witnessed => "witnessed",
            Self::Violated => "violated",
            Self::Unwitnessed => "unwitnessed",
            Self::Unknown => "unknown",
        }
    }
}

/// The result for one property, with a counterexample if it is violated.
#[derive(Clone, Debug)]
pub struct PropertyReport {
    /// The name that it was declared with.
    pub name: &'static str,
    /// Whether it must be true in some state (`sometimes`), not in all.
    pub is_witness: bool,
    /// The result.
    pub status: Status,
    /// A run that violates it, if there is one.
    pub trace: Option<Trace>,
}

/// The result of an exploration. It prints as a readable summary, with a story for each violation.
#[derive(Clone, Debug)]
pub struct Report {
    /// How many states were explored, and how long it took.
    pub progress: Progress,
    /// Why the search ended early. `None` if every reachable state was explored.
    pub cut: Option<Cut>,
    /// Whether states that differ only in the names of the nodes counted as one.
    pub symmetry: bool,
    /// Bytes used to remember states. 0 if the search does not say, like stateright's.
    pub table_bytes: u64,
    /// The properties, in the order in which they were declared, and then the liveness goals that were checked. `Declaration` or `Symmetry` follows if it is
    /// [violated](crate::Space::verify).
    pub properties: Vec<PropertyReport>,
    /// The [transitions](crate::Cluster::transitions) that no step took.
    pub transitions_uncovered: Vec<&'static str>,
}

impl Report {
    /// Whether no limit or violation ended the search. Every reachable state was then explored, unless
    /// [fingerprints collided](Self::may_have_collided).
    pub fn is_complete(&self) -> bool {
        self.cut.is_none()
    }

    /// Whether an invariant is violated.
    pub fn is_violated(&self) -> bool {
        self.properties.iter().any(|property| property.status == Status::Violated)
    }

    /// Whether this property is violated, and no other one.
    pub(crate) fn violates_only(&self, name: &str) -> bool {
        let mut violated = self.properties.iter().filter(|property| property.status == Status::Violated);
        self.is_violated() && violated.all(|property| property.name == name)
    }

    /// Whether all is well: every reachable state was explored, every invariant holds, everything that
    /// must be possible is, and every transition was taken.
    pub fn is_ok(&self) -> bool {
        let good = |status| matches!(status, Status::Holds | Status::Witnessed);
        self.is_complete()
            && self.properties.iter().all(|property| good(property.status))
            && self.transitions_uncovered.is_empty()
    }

    /// An upper bound on the probability that two different states were mistaken for one. States are
    /// compared by 64-bit fingerprints.
    pub fn collision_bound(&self) -> f64 {
        collision_bound(&self.progress)
    }

    /// Whether the [chance of a collision](Self::collision_bound) is over 0.1 %, which takes 192 million states. Such a
    /// search is only called *probably complete*, and a caveat gives the chance.
    pub fn may_have_collided(&self) -> bool {
        collision_caveat(&self.progress).is_some()
    }
}

fn collision_bound(progress: &Progress) -> f64 {
    let n = progress.unique_states as f64;
    n * n / 2_f64.powi(65)
}

/// The caveat for a search with so many states that a collision of fingerprints must be reckoned with.
pub(crate) fn collision_caveat(progress: &Progress) -> Option<Caveat> {
    let chance = collision_bound(progress);
    (chance > MAX_COLLISION_CHANCE).then(|| {
        let percent = 100.0 * chance.min(1.0);
        let text = format!(
            "with so many states, there is a chance of up to {percent:.1} % that two of them had the same fingerprint, \
             and one was skipped"
        );
        Caveat::new(CaveatKind::Collision, text)
    })
}

/// What to call a search that no limit has ended.
pub(crate) fn completeness(progress: &Progress) -> &'static str {
    if collision_caveat(progress).is_some() { "probably complete" } else { "complete" }
}

impl fmt::Display for Report {
    /// The size of the search, the result for each property, and a story for each violation. There is
    /// no newline at the end.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Progress { states, unique_states, depth, elapsed, .. } = self.progress;
        let seconds = elapsed.as_secs_f64();
        match unique_states {
            0 => write!(f, "stopped after {seconds:.2} s: ")?,
            _ => write!(
                f,
                "{unique_states} distinct states ({states} generated), depth {depth}, {seconds:.2} s: "
            )?,
        }
        match self.cut {
            None => f.write_str(completeness(&self.progress))?,
            Some(_) if self.is_violated() => write!(f, "violated")?,
            Some(cut) => write!(f, "incomplete ({cut})")?,
        }
        let width = self.properties.iter().map(|property| property.name.len()).max().unwrap_or(0);
        for PropertyReport { name, is_witness, status, trace } in &self.properties {
            let is_goal = trace.as_ref().is_some_and(Trace::is_of_goal);
            let kind = if is_goal {
                "goal"
            } else if *is_witness {
                "sometimes"
            } else {
                "always"
            };
            write!(f, "\n  {kind:<9}  {name:<width$}  {}", status.name())?;
        }
        if self.is_complete() && !self.transitions_uncovered.is_empty() {
            write!(f, "\ntransitions that never happened: {}", self.transitions_uncovered.join("; "))?;
        }
        let mut traces = self.properties.iter().filter_map(|property| property.trace.as_ref());
        traces.try_for_each(|trace| write!(f, "\n\n{trace}"))
    }
}
