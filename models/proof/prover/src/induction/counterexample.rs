//! Finds a small counterexample, and prints it in the words of the specification.

use std::collections::BTreeMap;

use anyhow::{Result, bail};

use super::Obligation;
use super::script::{Names, spaced};
use crate::solver::{Backend, Solver};
use crate::spec::{Parameters, Spec};

/// How many values each sort may have. Three nodes are always needed: n0, n1 and nobody.
const SIZES: std::ops::RangeInclusive<usize> = 3..=5;

/// A model of the solver, with a name for each value.
struct Model {
    solver: Solver,
    /// The names of each sort's values.
    sorts: BTreeMap<String, Vec<String>>,
    /// Those names, by the solver's own.
    names: BTreeMap<String, String>,
}

/// Describes a state, and the action from it, that makes the goal false.
pub(super) fn find(obligation: &Obligation<'_>, goal: &str, backend: &Backend) -> Result<String> {
    let Obligation { script, action, before, .. } = obligation;
    let (solver, size) = small_model(obligation, goal, backend)?;
    let mut model = Model::new(solver, script.spec, size)?;
    let mut lines = Vec::new();
    for (order, sort) in &script.spec.orders {
        lines.push(format!("{order}: {}", model.sorts[sort].join(" < ")));
    }
    for field in &script.spec.fields {
        let terms =
            model.sorts[&field.from].iter().map(|it| (format!("({} {it})", field.name), String::new()));
        lines.push(model.assignments(&terms.collect(), &Names::new())?);
    }
    lines.extend(model.relation("member", "member", &["Node", "Set"])?);
    lines.extend(model.relation("majority", "majority", &["Set"])?);
    for fact in script.spec.facts.iter().chain(&script.spec.relations) {
        let sorts: Vec<_> = fact.parameters.iter().map(|it| it.1.as_str()).collect();
        lines.extend(model.relation(&fact.name, before[0].get(&fact.name).unwrap_or(&fact.name), &sorts)?);
    }
    for names in before {
        lines.push(format!("{} has {}", names["me"], model.assignments(&script.spec.locals, names)?));
    }
    if let Some(action) = action {
        lines.push(format!(
            "then n0 does {}({})",
            action.name,
            model.assignments(&action.parameters, &before[0])?
        ));
    }
    Ok(lines.join("\n"))
}

/// A solver that has found a model in which the goal is false, and the largest size of its sorts.
pub(super) fn small_model(
    obligation: &Obligation<'_>,
    goal: &str,
    backend: &Backend,
) -> Result<(Solver, usize)> {
    let spec = obligation.script.spec;
    for size in SIZES {
        let mut solver = obligation.against(goal, backend)?;
        for sort in &spec.sorts {
            (0..size).try_for_each(|i| solver.run(&format!("(declare-const {sort}{i} {sort})")))?;
            let cases = spaced((0..size).map(|i| format!("(= x {sort}{i})")));
            solver.run(&format!("(assert (forall ((x {sort})) (or {cases})))"))?;
        }
        for (less, sort) in &spec.orders {
            (1..size).try_for_each(|i| {
                solver.run(&format!("(assert (not ({less} {sort}{i} {sort}{})))", i - 1))
            })?;
        }
        if solver.is_satisfiable()? {
            return Ok((solver, size));
        }
    }
    bail!("there is no example with up to {} values of each sort", SIZES.end())
}

impl Model {
    fn new(mut solver: Solver, spec: &Spec, size: usize) -> Result<Self> {
        let constants = spec.constants.iter().map(|it| it.0.clone());
        let constants: Vec<_> = constants.chain(["n0".into(), "n1".into()]).collect();
        let mut names: BTreeMap<_, _> = solver.values(&constants)?.into_iter().zip(constants).collect();
        let mut sorts = BTreeMap::<_, Vec<String>>::new();
        for sort in &spec.sorts {
            let numbered: Vec<_> = (0..size).map(|i| format!("{sort}{i}")).collect();
            let distinct = sorts.entry(sort.clone()).or_default();
            for (value, name) in solver.values(&numbered)?.into_iter().zip(numbered) {
                let name = names.entry(value).or_insert(name);
                if !distinct.contains(name) {
                    distinct.push(name.clone());
                }
            }
        }
        sorts.insert("Bool".into(), vec!["false".into(), "true".into()]);
        Ok(Self { solver, sorts, names })
    }

    fn assignments(&mut self, variables: &Parameters, symbols: &Names) -> Result<String> {
        let terms: Vec<_> =
            variables.iter().map(|(name, _)| symbols.get(name).unwrap_or(name).clone()).collect();
        let values = self.solver.values(&terms)?;
        let pairs = variables.iter().zip(&values);
        let pairs =
            pairs.map(|((name, _), value)| format!("{name} = {}", self.names.get(value).unwrap_or(value)));
        Ok(pairs.collect::<Vec<_>>().join(", "))
    }

    /// A line with all that a relation is true of, unless it is empty.
    fn relation(&mut self, name: &str, symbol: &str, sorts: &[&str]) -> Result<Option<String>> {
        let mut tuples = vec![String::new()];
        for sort in sorts {
            let values = &self.sorts[*sort];
            tuples = tuples
                .iter()
                .flat_map(|tuple| values.iter().map(move |it| format!("{tuple} {it}")))
                .collect();
        }
        let terms: Vec<_> = tuples.iter().map(|tuple| format!("({symbol}{tuple})")).collect();
        let holding = tuples.iter().zip(self.solver.values(&terms)?).filter(|(_, value)| value == "true");
        Ok(Some(spaced(holding.map(|(tuple, _)| format!("({name}{tuple})")))).filter(|line| !line.is_empty()))
    }
}
