//! Decides whether a step of the code is a sequence of actions of a specification. Both ties use this.
//!
//! A step sees only some of the facts: those that its node's state and its message stand for, and those that it adds. That
//! is sound, because facts only grow, no guard may negate one, and an earlier step had to claim each fact that is known.

mod formula;

use std::fmt;

use anyhow::{Result, bail, ensure};

use crate::spec::{Formula, Spec};
use crate::term::Term;
use formula::{Knowledge, Polarity, Scope};

/// One statement about a step. `models/proof/src/ties/mod.rs` explains the verbs.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Record<S, V> {
    /// What is said.
    pub verb: S,
    /// The action or the fact.
    pub name: S,
    /// Its arguments, of 128 bits each.
    pub values: Vec<V>,
}

/// A condition that the step must meet.
pub(crate) struct Demand<'a> {
    pub(crate) condition: Term,
    /// The index of the record that makes it.
    record: usize,
    /// The guard or the local that it is about.
    subject: &'a str,
}

struct Judge<'a> {
    spec: &'a Spec,
    knowledge: Knowledge<'a>,
    /// The locals, then `me` and the constants.
    state: Scope<'a>,
    identity: [Term; 2],
}

/// Why the specification does not allow this step. `None` if it does.
pub fn violation<S: AsRef<str>>(spec: &Spec, records: &[Record<S, u128>]) -> Result<Option<String>> {
    let constants = records.iter().map(|it| Record {
        verb: it.verb.as_ref(),
        name: it.name.as_ref(),
        values: it.values.iter().map(|value| Term::constant(u128::BITS, *value)).collect(),
    });
    let demands = demands(spec, &constants.collect::<Vec<_>>())?;
    let Some(Demand { record, subject, .. }) = demands.first() else { return Ok(None) };
    let Record { verb, name, .. } = &records[*record];
    let headline = match (verb.as_ref(), name.as_ref()) {
        ("act", name) => format!("the guard {name}/{subject} is false"),
        ("claim" | "claim-all", name) => format!("nothing justifies `{name}`"),
        _ => format!("the code and the specification differ in {subject}"),
    };
    Ok(Some(records[..=*record].iter().fold(headline, |text, record| format!("{text}\n  {record}"))))
}

/// What must be true of a step, except what is plainly true.
pub(crate) fn demands<'a>(
    spec: &'a Spec,
    records: &[Record<impl AsRef<str>, Term>],
) -> Result<Vec<Demand<'a>>> {
    let Some([me, voters, locals @ ..]) =
        records.first().filter(|it| it.verb.as_ref() == "begin").map(|it| &it.values[..])
    else {
        bail!("a step must begin with its node's state");
    };
    let mut state = bind(&spec.locals, locals)?;
    state.push(("me", *me));
    state.extend(constants(spec));
    let mut judge = Judge {
        spec,
        knowledge: Knowledge::new(spec, *voters, constants(spec)),
        state,
        identity: [*me, *voters],
    };
    let mut demands = Vec::new();
    for (record, Record { verb, name, values }) in records.iter().enumerate().skip(1) {
        let conditions = judge.read(verb.as_ref(), name.as_ref(), values)?.into_iter();
        let open = conditions.filter(|(_, condition)| *condition != Term::TRUE);
        demands.extend(open.map(|(subject, condition)| Demand { condition, record, subject }));
    }
    Ok(demands)
}

/// What a formula without state means for numbers.
pub(crate) fn meaning(spec: &Spec, formula: &Formula) -> Result<Term> {
    let mut knowledge = Knowledge::new(spec, Term::variable(u128::BITS, "voters"), constants(spec));
    knowledge.evaluate(formula, &mut constants(spec), Polarity::Positive)
}

impl<'a> Judge<'a> {
    fn read(&mut self, verb: &str, name: &str, values: &[Term]) -> Result<Vec<(&'a str, Term)>> {
        let spec = self.spec;
        Ok(match (verb, values) {
            ("act", _) => self.act(name, values)?,
            ("know" | "know-all", _) => {
                self.knowledge.assume(self.fact(name, values)?, values, verb == "know-all");
                Vec::new()
            }
            ("claim", _) => vec![("", self.knowledge.holds(self.fact(name, values)?, values)?)],
            ("claim-all", [set, rest @ ..]) => {
                let fact = self.fact(name, values)?;
                vec![("", self.knowledge.every(*set, |it, node| it.holds(fact, &[&[node], rest].concat()))?)]
            }
            ("state", [me, voters, locals @ ..]) => {
                let same =
                    ("the node or its voters", me.equals(self.identity[0]) & voters.equals(self.identity[1]));
                let pairs = bind(&spec.locals, locals)?.into_iter().zip(&self.state);
                pairs
                    .map(|((name, found), (_, expected))| (name, found.equals(*expected)))
                    .chain([same])
                    .collect()
            }
            ("initial", []) => {
                let holds = |it| {
                    Ok((
                        "the initial state",
                        self.knowledge.evaluate(it, &mut self.state, Polarity::Positive)?,
                    ))
                };
                spec.initially.iter().map(holds).collect::<Result<_>>()?
            }
            _ => bail!("`{verb} {name}` with {} values is no record", values.len()),
        })
    }

    fn fact(&self, name: &str, values: &[Term]) -> Result<usize> {
        let fact = self.spec.fact(name)?;
        ensure!(
            self.spec.facts[fact].parameters.len() == values.len(),
            "`{name}` gets {} arguments",
            values.len()
        );
        Ok(fact)
    }

    fn act(&mut self, name: &str, values: &[Term]) -> Result<Vec<(&'a str, Term)>> {
        let action = self.spec.action(name)?;
        let mut scope = [self.state.clone(), bind(&action.parameters, values)?].concat();
        let mut guards = Vec::new();
        for (name, guard) in &action.guards {
            guards.push((name.as_str(), self.knowledge.evaluate(guard, &mut scope, Polarity::Positive)?));
        }
        for (local, value) in &action.assignments {
            self.state[*local].1 = self.knowledge.evaluate(value, &mut scope, Polarity::Any)?;
        }
        self.knowledge.extend(&action.extensions, &scope);
        Ok(guards)
    }
}

fn bind<'a>(parameters: &'a [(String, String)], values: &[Term]) -> Result<Scope<'a>> {
    ensure!(parameters.len() == values.len(), "there are {} values for {parameters:?}", values.len());
    let typed = |sort: &str, value: Term| if sort == "Bool" { !value.equals(value.like(0)) } else { value };
    Ok(parameters
        .iter()
        .zip(values)
        .map(|((name, sort), value)| (name.as_str(), typed(sort, *value)))
        .collect())
}

fn constants(spec: &Spec) -> Scope<'_> {
    let declared = spec
        .constants
        .iter()
        .map(|(name, _, value)| (name.as_str(), Term::constant(u128::BITS, (*value).into())));
    declared.chain([("true", Term::TRUE), ("false", Term::FALSE)]).collect()
}

impl<S: AsRef<str>> fmt::Display for Record<S, u128> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.verb.as_ref(), self.name.as_ref())?;
        self.values.iter().try_for_each(|value| write!(f, " {value:#x}"))
    }
}
