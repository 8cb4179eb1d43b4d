//! Decides whether a condition is possible on a path.
//!
//! "Impossible" always comes from the solver. "Possible" always comes with inputs, which are evaluated. So the shortcuts
//! here affect only the speed.

use anyhow::{Context, Result, ensure};
use fastrand::Rng;
use rustc_hash::FxHashMap;

use super::smt::{Counts, counted, script};
use crate::solver::{Backend, Logic, Solver};
use crate::term::{Evaluator, Model, Node, Term, subterms};

/// How many variations of a witness are tried before a large question goes to the solver.
const GUESSES: usize = 300;
/// Counting is easy in sets of this many nodes.
const SMALL_SET: usize = 10;
/// cvc5 uses more memory and slows down with each query, despite `pop`, so we restart it at this interval.
const QUESTIONS_PER_PROCESS: usize = 50;

pub(crate) struct Oracle {
    backend: Backend,
    solver: Solver,
    answers: FxHashMap<(Vec<Term>, Counts), Option<Model>>,
    variables: FxHashMap<Term, Vec<Term>>,
    random: Rng,
}

/// The conditions of a path.
#[derive(Clone, Default)]
pub(super) struct Conditions {
    pub(super) early: Vec<Term>,
    /// Those of the later turns of loops. Most questions don't need them, and paths share the answers to those.
    pub(super) late: Vec<Term>,
}

pub(super) enum Answer {
    Possible(Model),
    Impossible,
    /// It may take the solver long. Such questions come last, so that they don't delay a counterexample.
    Hard,
}

impl Conditions {
    fn with(&self, goal: Term) -> Vec<Term> {
        [&self.early[..], &self.late, &[goal]].concat()
    }
}

impl Oracle {
    pub(crate) fn new(backend: &Backend) -> Result<Self> {
        let solver = backend.start(Logic::BitVectors)?;
        Ok(Self {
            backend: backend.clone(),
            solver,
            answers: FxHashMap::default(),
            variables: FxHashMap::default(),
            random: Rng::with_seed(0),
        })
    }

    /// Whether a condition holds for all inputs.
    pub(crate) fn is_valid(&mut self, condition: Term) -> Result<bool> {
        Ok(self.ask(&[!condition], Counts::Exact)?.is_none())
    }

    /// Whether the solver computes this value for a term.
    pub(crate) fn computes(&mut self, term: Term, inputs: &Model, value: u128) -> Result<bool> {
        let mut script = script(&[!term.equals(term.like(value))], Counts::Exact, &self.backend);
        for (variable, value) in inputs {
            let sort = format!("(_ BitVec {})", variable.width());
            let definition = format!("define-fun {variable} () {sort} {}", variable.like(*value));
            script = script.replace(&format!("declare-const {variable} {sort}"), &definition);
        }
        self.solver.run(&format!("(push 1)\n{script}"))?;
        let differs = self.solver.is_satisfiable()?;
        self.solver.run("(pop 1)")?;
        Ok(!differs)
    }

    /// Tries the quick ways to find inputs that take a path and make `goal` true. `witness` takes that path.
    pub(super) fn try_find(
        &mut self,
        path: &Conditions,
        witness: &Model,
        goal: Term,
        is_late: bool,
    ) -> Result<Answer> {
        let all = path.with(goal);
        let fits = |model: &Model| Evaluator::new(model).satisfies(&all);
        let mut hint = witness.clone();
        if !is_late {
            // Far more paths share the question on the goal's own variables, and it is often enough.
            let local: Vec<_> = path.early.iter().copied().filter(|it| self.is_within(*it, goal)).collect();
            for conditions in [&local, &path.early] {
                let question = self.relevant(conditions, goal);
                let Some(found) = self.ask(&question, Counts::Abstract)? else {
                    return Ok(Answer::Impossible);
                };
                hint.extend(found);
                if fits(&hint) {
                    break;
                }
            }
        }
        let guesses = (0..GUESSES).map(|_| vary(witness, &hint, &mut self.random));
        let mut found = [hint.clone()].into_iter().chain(guesses).find(fits);
        // A wrong quorum shows when the votes are as few as the path allows.
        if found.is_none() && !is_late {
            found = Some(shrunk(witness.clone(), &path.with(Term::TRUE))).filter(fits);
        }
        if found.is_none() && path.late.len() < SMALL_SET {
            let mut small = self.relevant(&all, goal);
            let sets = variables(&small).into_iter().filter(|it| it.width() == u128::BITS);
            small.extend(sets.map(|set| set.less(set.like(1 << SMALL_SET))));
            found = self.ask(&small, Counts::Exact)?.map(|it| merged(witness, it)).filter(fits);
        }
        Ok(found.map_or(Answer::Hard, |it| {
            Answer::Possible(if path.late.is_empty() { shrunk(it, &all) } else { it })
        }))
    }

    /// Decides a question that is [hard](Answer::Hard).
    pub(super) fn find(&mut self, path: &Conditions, witness: &Model, goal: Term) -> Result<Option<Model>> {
        // The last turn of a loop is usually impossible for a reason that has nothing to do with counts.
        let simple =
            path.early.iter().copied().filter(|it| self.is_within(*it, goal) && counted(&[*it]).is_empty());
        let simple: Vec<_> = simple.chain([goal]).collect();
        if self.ask(&simple, Counts::Exact)?.is_none() {
            return Ok(None);
        }
        let all = path.with(goal);
        let relevant = self.relevant(&all, goal);
        let found = self.ask(&relevant, Counts::Exact)?.map(|it| merged(witness, it));
        ensure!(
            found.iter().all(|it| Evaluator::new(it).satisfies(&all)),
            "the solver and the evaluator disagree"
        );
        Ok(found)
    }

    /// The goal, and the conditions that share variables with it, even through others.
    fn relevant(&mut self, conditions: &[Term], goal: Term) -> Vec<Term> {
        let mut rest = conditions.to_vec();
        let mut relevant = vec![goal];
        let mut next = 0;
        while let Some(&term) = relevant.get(next) {
            let variables = self.variables(term).to_vec();
            relevant.extend(
                rest.extract_if(.., |it| self.variables(*it).iter().any(|it| variables.contains(it))),
            );
            next += 1;
        }
        relevant.sort();
        relevant
    }

    fn is_within(&mut self, condition: Term, goal: Term) -> bool {
        let variables = self.variables(goal).to_vec();
        self.variables(condition).iter().all(|it| variables.contains(it))
    }

    fn variables(&mut self, term: Term) -> &[Term] {
        self.variables.entry(term).or_insert_with(|| variables(&[term]))
    }

    fn ask(&mut self, conditions: &[Term], counts: Counts) -> Result<Option<Model>> {
        let key = (conditions.to_vec(), counts);
        if let Some(known) = self.answers.get(&key) {
            return Ok(known.clone());
        }
        if self.backend.is_cvc5() && self.answers.len().is_multiple_of(QUESTIONS_PER_PROCESS) {
            self.solver = self.backend.start(Logic::BitVectors)?;
        }
        let script = script(conditions, counts, &self.backend);
        let answer = if counts == Counts::Exact {
            solve(&mut self.backend.start(Logic::BitVectorsOnce)?, conditions, &script)
        } else {
            self.solver.run("(push 1)")?;
            solve(&mut self.solver, conditions, &script)
                .and_then(|answer| self.solver.run("(pop 1)").map(|()| answer))
        };
        Ok(self.answers.entry(key).or_insert(answer?).clone())
    }
}

fn solve(solver: &mut Solver, conditions: &[Term], script: &str) -> Result<Option<Model>> {
    solver.run(script)?;
    if !solver.is_satisfiable()? {
        return Ok(None);
    }
    let variables = variables(conditions);
    let values = solver.values(&variables.iter().map(Term::to_string).collect::<Vec<_>>())?;
    let number = |text: &str| {
        let radix = if text.starts_with("#x") { 16 } else { 2 };
        text.get(2..)
            .and_then(|it| u128::from_str_radix(it, radix).ok())
            .with_context(|| format!("{text} is no number"))
    };
    variables
        .into_iter()
        .zip(values)
        .map(|(variable, text)| Ok((variable, number(&text)?)))
        .collect::<Result<_>>()
        .map(Some)
}

fn merged(witness: &Model, changes: Model) -> Model {
    witness.clone().into_iter().chain(changes).collect()
}

fn variables(terms: &[Term]) -> Vec<Term> {
    subterms(terms).into_iter().filter(|(_, node)| matches!(node, Node::Variable(_))).map(|it| it.0).collect()
}

/// Makes the sets as small as the conditions allow. Each further turn of a loop then needs only one more member.
fn shrunk(mut model: Model, conditions: &[Term]) -> Model {
    loop {
        let before = model.clone();
        for (set, bits) in before.iter().filter(|(variable, _)| variable.width() == u128::BITS) {
            for bit in (0..u128::BITS).map(|index| 1 << index).filter(|bit| bits & bit != 0) {
                model.insert(*set, model[set] ^ bit);
                if !Evaluator::new(&model).satisfies(conditions) {
                    model.insert(*set, model[set] ^ bit);
                }
            }
        }
        if model == before {
            return model;
        }
    }
}

/// Mixes two models, or adds a member to some of the sets in one, or removes a member.
fn vary(witness: &Model, hint: &Model, random: &mut Rng) -> Model {
    let mut model = if random.bool() { witness.clone() } else { hint.clone() };
    let sets: Vec<_> = model.keys().copied().filter(|it| it.width() == u128::BITS).collect();
    let Some(first) = random.choice(&sets).filter(|_| random.u8(..4) > 0) else {
        model.extend(hint.iter().filter(|(variable, _)| random.bool() || !witness.contains_key(variable)));
        return model;
    };
    let adds = random.bool();
    let candidates = (0..u128::BITS).map(|index| 1 << index).filter(|bit| (model[first] & bit == 0) == adds);
    let bit = random.choice(candidates.collect::<Vec<u128>>()).unwrap_or(0);
    for set in sets.iter().filter(|it| *it == first || random.bool()) {
        model.entry(*set).and_modify(|bits| *bits = if adds { *bits | bit } else { *bits & !bit });
    }
    model
}
