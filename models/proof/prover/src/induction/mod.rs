//! Proves a specification by induction, and shows that the proof is not vacuous.
//!
//! An action reads and sets only the locals of its own node. So it is enough to look at the node that acts and at any other
//! one, however many there are.

mod counterexample;
mod script;
mod time;

use anyhow::{Context, Result, bail, ensure};

use crate::judge::meaning;
use crate::paths::Oracle;
use crate::solver::{Backend, Logic, Solver};
use crate::spec::{Action, Spec};
use script::{Names, Script, spaced};

/// What must be shown of the initial states, of an action, or of a theorem.
struct Obligation<'a> {
    script: Script<'a>,
    action: Option<&'a Action>,
    /// The state before the action.
    before: [Names; 2],
    /// Each with its name.
    goals: Vec<(&'a str, String)>,
}

/// Proves the invariants and the theorems, and says what they are.
pub fn prove(spec: &Spec, backend: &Backend) -> Result<String> {
    prove_axioms(spec, backend)?;
    time::prove_lemmas(spec, backend)?;
    let steps = spec.actions.iter().map(|action| Obligation::step(spec, action, None));
    let theorems = (0..spec.theorems.len()).map(|index| Obligation::theorem(spec, index));
    let mut count = 0;
    for obligation in [Obligation::base(spec)].into_iter().chain(steps).chain(theorems) {
        let place = obligation.action.map_or_else(String::new, |action| format!(" after `{}`", action.name));
        for (name, goal) in &obligation.goals {
            let fails = obligation.against(goal, backend)?.is_satisfiable();
            if fails.with_context(|| format!("`{name}`{place}"))? {
                bail!("`{name}` can be false{place}:\n{}", counterexample::find(&obligation, goal, backend)?);
            }
            count += 1;
        }
    }
    let about_time = spec.lemmas.iter().chain(&spec.remarks).map(|it| &it.0);
    let names: Vec<_> = spec.guarantees.iter().chain(about_time).map(String::as_str).collect();
    Ok(format!("{} ({count} goals)", names.join(", ")))
}

/// Shows that the induction has a counterexample without any one guard. Returns the number of guards.
pub fn check_guards(spec: &Spec, backend: &Backend) -> Result<usize> {
    for action in &spec.actions {
        for (index, (guard, _)) in action.guards.iter().enumerate() {
            let step = Obligation::step(spec, action, Some(index));
            let all = format!("(and true {})", spaced(step.goals.iter().map(|it| it.1.clone())));
            counterexample::small_model(&step, &all, backend)
                .with_context(|| format!("without {}/{guard}", action.name))?;
        }
    }
    Ok(spec.actions.iter().map(|action| action.guards.len()).sum())
}

/// Shows that the specification's run is possible and has every action. Returns its length.
pub fn find_run(spec: &Spec, backend: &Backend) -> Result<usize> {
    let (goal, steps) = spec.run.as_ref().context("the specification has no `run`")?;
    for action in &spec.actions {
        ensure!(steps.iter().any(|(_, name)| *name == action.name), "the run lacks `{}`", action.name);
    }
    let mut script = Script::initial(spec);
    for (node, action) in steps {
        let node = ["n0", "n1"].iter().position(|it| it == node).context("a run's nodes are n0 and n1")?;
        script.act(node, spec.action(action)?, None);
    }
    let unreached = format!("(not {})", script.of_both(goal));
    counterexample::small_model(&Obligation::of_state(script, Vec::new()), &unreached, backend)
        .context("the run")?;
    Ok(steps.len())
}

/// The numbers of the code satisfy what the induction assumes.
fn prove_axioms(spec: &Spec, backend: &Backend) -> Result<()> {
    for (name, axiom) in &spec.axioms {
        let holds = Oracle::new(backend)?.is_valid(meaning(spec, axiom)?)?;
        ensure!(holds, "the axiom `{name}` is false of numbers");
    }
    // Bit i of the voters, and of two disjoint sets of them.
    let mut solver = backend.start(Logic::Integers)?;
    for i in 0..u128::BITS {
        solver.run(&["v", "p", "q"].map(|set| format!("(declare-const {set}{i} Int)\n")).concat())?;
        solver.run(&format!("(assert (and (<= 0 p{i}) (<= 0 q{i}) (<= (+ p{i} q{i}) v{i} 1)))"))?;
    }
    let [v, p, q] = ["v", "p", "q"].map(|set| spaced((0..u128::BITS).map(|i| format!("{set}{i}"))));
    solver.run(&format!("(assert (and (> (* 2 (+ {p})) (+ {v})) (> (* 2 (+ {q})) (+ {v}))))"))?;
    ensure!(!solver.is_satisfiable()?, "two majorities can be disjoint");
    Ok(())
}

impl<'a> Obligation<'a> {
    fn base(spec: &'a Spec) -> Self {
        let script = Script::initial(spec);
        let goals = invariants(&script);
        Self::of_state(script, goals)
    }

    fn step(spec: &'a Spec, action: &'a Action, without: Option<usize>) -> Self {
        let mut script = assuming(spec, spec.theorems.len());
        let assumed = invariants(&script);
        let mut before = script.nodes.clone();
        before[0] = script.act(0, action, without);
        let mut goals = invariants(&script);
        goals.retain(|goal| !assumed.contains(goal));
        Self { script, action: Some(action), before, goals }
    }

    fn theorem(spec: &'a Spec, index: usize) -> Self {
        let script = assuming(spec, index);
        let (name, theorem) = &spec.theorems[index];
        let goals = vec![(name.as_str(), script.of_both(theorem))];
        Self::of_state(script, goals)
    }

    fn of_state(script: Script<'a>, goals: Vec<(&'a str, String)>) -> Self {
        Self { before: script.nodes.clone(), script, action: None, goals }
    }

    /// A solver that looks for a case in which the goal is false.
    fn against(&self, goal: &str, backend: &Backend) -> Result<Solver> {
        let mut solver = backend.start(Logic::Quantifiers)?;
        solver.run(&format!("{}(assert (not {goal}))", self.script.text))?;
        Ok(solver)
    }
}

/// Any state in which the invariants and the first theorems hold.
fn assuming(spec: &Spec, theorems: usize) -> Script<'_> {
    let mut script = Script::new(spec);
    for (_, claim) in spec.invariants.iter().chain(&spec.theorems[..theorems]) {
        script.assert(&script.of_both(claim));
    }
    script
}

fn invariants<'a>(script: &Script<'a>) -> Vec<(&'a str, String)> {
    script.spec.invariants.iter().map(|(name, claim)| (name.as_str(), script.of_both(claim))).collect()
}
