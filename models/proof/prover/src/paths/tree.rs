//! Follows every path of a module.
//!
//! Each decision splits the inputs in two: those that meet a condition, and those that don't. So every input arrives at one
//! leaf of the tree of decisions. If each leaf is a finished path or was refuted by the solver, the paths cover all inputs.

use std::collections::BTreeMap;

use anyhow::{Context, Result, ensure};
use rustc_hash::FxHashMap;

use super::oracle::{Answer, Conditions, Oracle};
use crate::llvm::{Machine, Stop};
use crate::term::{Evaluator, Model, Term};

/// How often one instruction may split a path. A loop over the nodes has 128 turns.
const MAX_TURNS: usize = 130;
/// The conditions of later turns count as [late](Conditions::late).
const EARLY_TURNS: usize = 2;

pub(crate) struct Tree<'a> {
    nodes: Vec<Branch>,
    /// Paths with few turns come first, so that counterexamples are small and are found soon.
    pending: BTreeMap<(bool, usize, usize), Path<'a>>,
    finished: usize,
}

#[derive(Clone, Copy, PartialEq)]
enum Branch {
    Open,
    Refuted,
    /// The number of the path, in the order in which they have finished.
    Finished(usize),
    /// A condition, and the index of the branch where it is true. The other one follows that.
    Decision(Term, usize),
}

#[derive(Clone)]
pub(crate) struct Path<'a> {
    pub(crate) machine: Machine<'a>,
    pub(super) conditions: Conditions,
    /// Its last condition, and whether that is late, while it is unknown whether any inputs meet it.
    unwitnessed: Option<(Term, bool)>,
    node: usize,
    turns: FxHashMap<(&'a str, &'a str), usize>,
}

impl<'a> Tree<'a> {
    pub(crate) fn new(machine: Machine<'a>) -> Self {
        let path = Path {
            machine,
            conditions: Conditions::default(),
            unwitnessed: None,
            node: 0,
            turns: FxHashMap::default(),
        };
        Self { nodes: vec![Branch::Open], pending: [((false, 0, 0), path)].into(), finished: 0 }
    }

    /// The next finished path. `None` once the paths cover all inputs.
    pub(crate) fn next(&mut self, oracle: &mut Oracle) -> Result<Option<Path<'a>>> {
        while let Some((_, mut path)) = self.pending.pop_first() {
            self.advance(&mut path, oracle).map_err(|error| {
                let (function, instruction) = path.machine.place();
                anyhow::anyhow!(
                    "{error:#}\nat {instruction}\nin {function}\nwith {}",
                    describe(&path.machine.witness)
                )
            })?;
            match self.nodes[path.node] {
                Branch::Finished(_) => return Ok(Some(path)),
                Branch::Refuted => {}
                Branch::Open | Branch::Decision(..) => self.queue(path),
            }
        }
        ensure!(!self.nodes.contains(&Branch::Open), "a path was lost");
        Ok(None)
    }

    /// The number of the path that these inputs take.
    pub(crate) fn path_of(&self, inputs: &Model) -> Result<usize> {
        let mut evaluator = Evaluator::new(inputs);
        let mut branch = self.nodes[0];
        while let Branch::Decision(condition, first) = branch {
            branch = self.nodes[first + usize::from(evaluator.value(condition) == 0)];
        }
        let number = if let Branch::Finished(number) = branch { Some(number) } else { None };
        number.with_context(|| format!("no path covers {}", describe(inputs)))
    }

    /// Takes a path through its next decision, or to its end.
    fn advance(&mut self, path: &mut Path<'a>, oracle: &mut Oracle) -> Result<()> {
        if let Some((condition, is_late)) = path.unwitnessed.take() {
            let Some(inputs) = oracle.find(&path.conditions, &path.machine.witness, condition)? else {
                self.nodes[path.node] = Branch::Refuted;
                return Ok(());
            };
            path.machine.witness = inputs;
            path.restrict(condition, is_late);
        }
        match path.machine.run() {
            Stop::Returned => {
                self.nodes[path.node] = Branch::Finished(self.finished);
                self.finished += 1;
                Ok(())
            }
            Stop::Undecided(condition) => self.decide(path, condition, oracle),
            Stop::Failed(error) => Err(error),
        }
    }

    /// The path follows its witness. A copy goes the other way, if any inputs do.
    fn decide(&mut self, path: &mut Path<'a>, condition: Term, oracle: &mut Oracle) -> Result<()> {
        let witness = &path.machine.witness;
        let taken = if Evaluator::new(witness).value(condition) == 1 { condition } else { !condition };
        let place = path.machine.place();
        let turns = path.turns.entry(place).or_default();
        ensure!(*turns < MAX_TURNS, "a loop has no bound: it has taken {MAX_TURNS} turns");
        let is_late = *turns >= EARLY_TURNS && place.1.starts_with("br ");
        let first = self.nodes.len();
        self.nodes[path.node] = Branch::Decision(taken, first);
        self.nodes.extend([Branch::Open; 2]);
        path.node = first;
        let answer = oracle.try_find(&path.conditions, witness, !taken, is_late)?;
        if let Answer::Impossible = answer {
            self.nodes[first + 1] = Branch::Refuted;
            path.machine.assume(taken);
            return Ok(());
        }
        *turns += 1;
        let mut other = Path { node: first + 1, ..path.clone() };
        if let Answer::Possible(inputs) = answer {
            other.machine.witness = inputs;
            other.restrict(!taken, is_late);
        } else {
            other.unwitnessed = Some((!taken, is_late));
        }
        self.queue(other);
        path.restrict(taken, is_late);
        Ok(())
    }

    fn queue(&mut self, path: Path<'a>) {
        self.pending
            .insert((path.unwitnessed.is_some(), path.conditions.late.len(), usize::MAX - path.node), path);
    }
}

impl Path<'_> {
    fn restrict(&mut self, condition: Term, is_late: bool) {
        self.machine.assume(condition);
        if is_late { self.conditions.late.push(condition) } else { self.conditions.early.push(condition) }
    }
}

/// The inputs by name, without the variables of quantifiers.
pub(super) fn describe(inputs: &Model) -> String {
    let named =
        inputs.iter().filter_map(|(variable, value)| Some(format!("{}={value:#x}", variable.name()?)));
    named.filter(|it| !it.starts_with('?')).collect::<Vec<_>>().join(" ")
}
