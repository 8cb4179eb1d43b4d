//! The report of a check of liveness.

use std::fmt;
use std::time::Duration;

use crate::base::limits::{Cut, Progress};
use crate::space::digests::DIGEST;
use crate::space::flaw::{DECLARATION, SYMMETRY};
use crate::trace::Trace;
use crate::verify::copies::Verdict;
use crate::verify::report::{Status, collision_caveat, completeness};

/// The result of checking liveness.
#[derive(Clone, Debug)]
pub struct LivenessReport {
    /// How far the exploration with faults got.
    pub explored: Progress,
    /// In how many combinations of node states faults ended.
    pub ends: usize,
    /// How many states were explored after faults had ended.
    pub states: usize,
    /// How many steps there are between those states.
    pub steps: usize,
    /// Why it ended early. `None` if everything was explored.
    pub cut: Option<Cut>,
    /// The time that it took.
    pub elapsed: Duration,
    /// The results for the goals, in the order in which they were declared. `Contract`, `Declaration` or `Symmetry`
    /// follows if it is [violated](crate::Space::verify); then no goal counts as reached.
    pub goals: Vec<GoalReport>,
}

/// The result for one goal.
#[derive(Clone, Debug)]
pub struct GoalReport {
    /// The name of the goal.
    pub name: &'static str,
    /// [`Status::Holds`] if every fair run reaches it.
    pub status: Status,
    /// In how many states the goal is not reached yet. If there are none, the result shows nothing.
    pub missing: usize,
    /// A run that misses the goal, if there is one. It ends in a cycle, or in a state where nothing can
    /// happen. `None` also if a limit was reached before the run was reconstructed.
    pub trace: Option<Trace>,
}

impl LivenessReport {
    /// Whether everything was explored and every goal is reached. A goal that was true in all states
    /// from the beginning does not count, because that shows nothing. Nor does a check without goals.
    pub fn is_ok(&self) -> bool {
        let good = |goal: &GoalReport| goal.status == Status::Holds && goal.missing > 0;
        self.cut.is_none() && !self.goals.is_empty() && self.goals.iter().all(good)
    }

    /// See [`Report::may_have_collided`](crate::Report::may_have_collided).
    pub fn may_have_collided(&self) -> bool {
        collision_caveat(&self.explored).is_some()
    }

    /// Reports a flaw as a violated goal. Only the goals that have a counterexample keep their verdict.
    pub(super) fn blame(&mut self, name: &'static str, trace: Trace) {
        for goal in self.goals.iter_mut().filter(|goal| goal.trace.is_none()) {
            goal.status = Status::Unknown;
        }
        self.goals.push(GoalReport { name, status: Status::Violated, missing: 0, trace: Some(trace) });
        self.cut = Some(Cut::Found);
    }
}

impl Verdict for LivenessReport {
    /// A dropped message can be the one that a goal needs, or the one that would undo it.
    fn needs_all_messages(&self) -> bool {
        let is_flaw = |goal: &GoalReport| ["Contract", DECLARATION, SYMMETRY, DIGEST].contains(&goal.name);
        matches!(self.cut, None | Some(Cut::Found)) && !self.goals.iter().any(is_flaw)
    }

    fn cut(&self) -> Option<Cut> {
        self.cut
    }

    fn elapsed(&mut self) -> &mut Duration {
        &mut self.elapsed
    }
}

impl fmt::Display for LivenessReport {
    /// The size of the search, the result for each goal, and a story for each that is missed. There is no newline at the end.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { explored, ends, states, elapsed, .. } = self;
        let (explored, seconds) = (explored.unique_states, elapsed.as_secs_f64());
        write!(
            f,
            "{explored} distinct states with faults, {ends} where they end, {states} after that, {seconds:.2} s: "
        )?;
        match self.cut {
            None if self.goals.is_empty() => {
                write!(f, "nothing was checked, because live() declares no goals")?
            }
            None => f.write_str(completeness(&self.explored))?,
            Some(Cut::Found) => write!(f, "violated")?,
            Some(cut) => write!(f, "incomplete ({cut})")?,
        }
        let width = self.goals.iter().map(|goal| goal.name.len()).max().unwrap_or(0);
        for GoalReport { name, status, missing, .. } in &self.goals {
            write!(f, "\n  {name:<width$}  {}", status.name())?;
            if *status == Status::Holds && *missing == 0 {
                write!(f, ", but that shows nothing: it is never false, or no node may be first")?;
            }
        }
        self.goals
            .iter()
            .filter_map(|goal| goal.trace.as_ref())
            .try_for_each(|trace| write!(f, "\n\n{trace}"))
    }
}
