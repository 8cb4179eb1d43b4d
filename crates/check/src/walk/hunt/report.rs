//! What a hunt has found, and what it has left out.

use std::fmt;

use crate::base::limits::Progress;
use crate::space::caveat::Caveat;
use crate::trace::{Trace, shortened};
use crate::verify::findings::Findings;
use crate::verify::scope::Scope;

/// How many of the completed bounds are printed.
const SHOWN: usize = 5;
/// How many of the inputs and timers that never occurred are printed.
const SHOWN_EVENTS: usize = 20;

/// The result of a [hunt](crate::Space::hunt). It prints as a report.
#[derive(Clone, Debug)]
#[must_use = "a hunt that finds a bug does not panic"]
pub struct Hunt {
    pub(super) counterexample: Option<Findings>,
    pub(super) completed: Vec<Scope>,
    pub(super) declared: Scope,
    pub(super) invariants: Vec<&'static str>,
    pub(super) goals: Vec<&'static str>,
    /// Whether the goals were checked in every run, and not only after walks.
    pub(super) has_searched_goals: bool,
    pub(super) unreached: Vec<Trace>,
    pub(super) unwitnessed: Vec<&'static str>,
    pub(super) unused_events: Vec<String>,
    pub(super) caveats: Vec<Caveat>,
    pub(super) walks: u64,
    pub(super) progress: Progress,
}

impl Hunt {
    /// The check that has found a violation, or a flaw of the declaration.
    pub fn counterexample(&self) -> Option<&Findings> {
        self.counterexample.as_ref()
    }

    /// The largest budgets and faults within which every run was searched. None of them includes another.
    pub fn completed(&self) -> &[Scope] {
        &self.completed
    }

    /// The `sometimes` properties that no run has made true. A hunt that misses one has examined too little.
    pub fn unwitnessed(&self) -> &[&'static str] {
        &self.unwitnessed
    }

    /// The inputs that never had an effect, and the timers that were armed but never expired, such as `timer Retry`. Empty if the hunt
    /// has ended at a counterexample.
    pub fn unused_events(&self) -> &[String] {
        &self.unused_events
    }

    /// For each goal on which the hunt has no verdict, the beginning of a run that has not reached it. Its `property` is the goal.
    ///
    /// That happens only if the hunt was interrupted, or ran far over its time, while it tried
    /// [random schedules](crate::walk#the-goals). If none of those reaches a goal, that is a [counterexample](Self::counterexample).
    pub fn unreached(&self) -> &[Trace] {
        &self.unreached
    }
}

impl fmt::Display for Hunt {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Progress { elapsed, states, .. } = self.progress;
        if let Some(findings) = &self.counterexample {
            return write!(f, "The hunt has ended after {elapsed:.1?}.\n{findings}");
        }
        writeln!(
            f,
            "The hunt has found no counterexample in {elapsed:.1?}, with {states} steps in searches and {} walks.",
            self.walks
        )?;
        match &self.completed[..] {
            [] if self.has_searched_goals => {}
            [] => writeln!(
                f,
                "No search was completed. Does every timer and input have a budget, and is every step fast?"
            )?,
            [all] if *all == self.declared => {
                writeln!(f, "Every run within the declared bounds was searched; verify() gives a verdict.")?
            }
            completed => {
                writeln!(f, "Every run was searched only within these bounds:")?;
                completed.iter().take(SHOWN).try_for_each(|scope| writeln!(f, "  {}", sizes(scope)))?;
                if completed.len() > SHOWN {
                    writeln!(f, "  and {} others", completed.len() - SHOWN)?;
                }
            }
        }
        write!(f, "\nDeclared:\n{}\n  invariants  {}", self.declared, self.invariants.join(", "))?;
        if !self.goals.is_empty() {
            let how = if self.has_searched_goals { "searched" } else { "checked only after walks" };
            write!(
                f,
                "\n  goals       {} ({how}; verify_liveness() gives a verdict)",
                self.goals.join(", ")
            )?;
        }
        self.unwitnessed.iter().try_for_each(|name| write!(f, "\nnote: no run has reached `{name}`"))?;
        for event in self.unused_events.iter().take(SHOWN_EVENTS) {
            write!(f, "\nnote: this never occurred: {}", shortened(event.clone()))?;
        }
        if let more @ 1.. = self.unused_events.len().saturating_sub(SHOWN_EVENTS) {
            write!(f, "\nnote: nor did {more} other inputs and timers; Hunt::unused_events() has them all")?;
        }
        self.caveats.iter().try_for_each(|caveat| write!(f, "\nnote: {caveat}"))?;
        self.unreached.iter().try_for_each(|trace| write!(f, "\n\n{}", tell_unreached(trace)))
    }
}

/// A trace would print as a violation.
fn tell_unreached(trace: &Trace) -> String {
    format!(
        "{} was not reached in time, which proves nothing:\n\n{}",
        trace.property,
        trace.story().trim_end()
    )
}

/// The budgets and faults that are not 0.
fn sizes(scope: &Scope) -> String {
    let name = |index| scope.budget_name(index).map_or_else(|| format!("budget {index}"), String::from);
    let budgets = scope.budgets.iter().enumerate().map(|(index, size)| (name(index), *size));
    let mut faults = scope.faults;
    let faults = faults
        .named()
        .map(|(name, count)| (if scope.breaks && name == "losses" { "breaks" } else { name }.into(), *count));
    let sizes: Vec<_> =
        budgets.chain(faults).filter(|it| it.1 > 0).map(|(name, size)| format!("{name}: {size}")).collect();
    if sizes.is_empty() { "no budget and no fault".into() } else { sizes.join(", ") }
}
