//! What formulas mean for the numbers of the code.

use std::mem::replace;

use anyhow::{Context, Result, bail, ensure};
use rustc_hash::{FxHashMap, FxHashSet};

use crate::spec::{Formula, Parameters, Spec};
use crate::term::{Op, Term};

/// Later names hide earlier ones.
pub(super) type Scope<'a> = Vec<(&'a str, Term)>;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Polarity {
    /// The formula is not negated, so it is safe to call it false when in doubt.
    Positive,
    Any,
}

/// The facts that a step has grounds for.
pub(super) struct Knowledge<'a> {
    spec: &'a Spec,
    voters: Term,
    /// By the index of the fact.
    facts: Vec<Grounds<'a>>,
    /// The number of actions so far. While an extension is evaluated, it is the number before that action.
    time: usize,
    /// How many quantified variables there have been.
    variables: usize,
}

#[derive(Default)]
struct Grounds<'a> {
    /// The known tuples without symbolic terms.
    constants: FxHashSet<Vec<Term>>,
    /// The other known tuples, and whether their first value is a set that stands for each of its members.
    patterns: Vec<(Vec<Term>, bool)>,
    /// What actions have added, and when. It is evaluated only for the tuples that are asked for.
    extensions: Vec<(usize, &'a Formula, Scope<'a>)>,
    /// Answers, by the number of extensions that they have used.
    cache: FxHashMap<(usize, Vec<Term>), Term>,
}

impl<'a> Knowledge<'a> {
    pub(super) fn new(spec: &'a Spec, voters: Term, constants: Scope<'a>) -> Self {
        let first = spec
            .facts
            .iter()
            .map(|it| Grounds { extensions: vec![(0, &it.body, constants.clone())], ..Grounds::default() });
        Self { spec, voters, facts: first.collect(), time: 1, variables: 0 }
    }

    pub(super) fn assume(&mut self, fact: usize, values: &[Term], is_of_set: bool) {
        let grounds = &mut self.facts[fact];
        if is_of_set || !are_constant(values) {
            grounds.patterns.push((values.to_vec(), is_of_set));
        } else {
            grounds.constants.insert(values.to_vec());
        }
    }

    pub(super) fn extend(&mut self, extensions: &'a [(usize, Formula)], scope: &Scope<'a>) {
        for (fact, formula) in extensions {
            self.facts[*fact].extensions.push((self.time, formula, scope.clone()));
        }
        self.time += 1;
    }

    pub(super) fn holds(&mut self, fact: usize, values: &[Term]) -> Result<Term> {
        let grounds = &self.facts[fact];
        if grounds.constants.contains(values) {
            return Ok(Term::TRUE);
        }
        let key = (grounds.extensions.partition_point(|it| it.0 < self.time), values.to_vec());
        if let Some(known) = grounds.cache.get(&key) {
            return Ok(*known);
        }
        let mut holds = Term::FALSE;
        let constants = grounds.constants.iter().take_while(|_| !are_constant(values)).map(|it| (it, false));
        for (tuple, is_of_set) in grounds.patterns.iter().map(|it| (&it.0, it.1)).chain(constants) {
            let fits = |i: usize| {
                if i == 0 && is_of_set { member(values[i], tuple[i]) } else { values[i].equals(tuple[i]) }
            };
            holds = holds | (0..values.len()).fold(Term::TRUE, |all, i| all & fits(i));
        }
        for index in 0..key.0 {
            if holds == Term::TRUE {
                break;
            }
            let (time, formula, mut scope) = self.facts[fact].extensions[index].clone();
            let now = replace(&mut self.time, time);
            holds = holds
                | self.with(
                    &self.spec.facts[fact].parameters,
                    values,
                    formula,
                    &mut scope,
                    Polarity::Positive,
                )?;
            self.time = now;
        }
        self.facts[fact].cache.insert(key, holds);
        Ok(holds)
    }

    /// For a symbolic set, the member is a new variable. A demand must hold for all values of its variables.
    pub(super) fn every(
        &mut self,
        set: Term,
        mut body: impl FnMut(&mut Self, Term) -> Result<Term>,
    ) -> Result<Term> {
        let Some(bits) = set.value() else {
            let node = self.variable(u128::BITS.ilog2());
            return Ok(!member(node, set) | body(self, node)?);
        };
        let mut members =
            (0..u128::from(u128::BITS - bits.leading_zeros())).filter(|node| bits >> node & 1 == 1);
        members.try_fold(Term::TRUE, |all, node| Ok(all & body(self, set.like(node))?))
    }

    pub(super) fn evaluate(
        &mut self,
        formula: &'a Formula,
        scope: &mut Scope<'a>,
        polarity: Polarity,
    ) -> Result<Term> {
        match formula {
            Formula::Name(name) => {
                Ok(scope.iter().rfind(|it| it.0 == name).with_context(|| format!("`{name}` is unknown"))?.1)
            }
            Formula::Apply(head, arguments) => self.apply(head, arguments, scope, polarity),
            Formula::Every(name, set, body) if polarity == Polarity::Positive => {
                let set = self.evaluate(set, scope, Polarity::Any)?;
                self.every(set, |it, node| {
                    it.evaluate(body, &mut [&scope[..], &[(name.as_str(), node)]].concat(), polarity)
                })
            }
            Formula::Forall(bound, body) if polarity == Polarity::Positive => {
                let values: Vec<_> = bound.iter().map(|_| self.variable(u128::BITS)).collect();
                self.with(bound, &values, body, scope, polarity)
            }
            Formula::Every(..) | Formula::Forall(..) | Formula::Exists(..) => {
                bail!("a step cannot decide `exists`, or a quantifier that is negated")
            }
        }
    }

    fn apply(
        &mut self,
        head: &str,
        arguments: &'a [Formula],
        scope: &mut Scope<'a>,
        polarity: Polarity,
    ) -> Result<Term> {
        if let "and" | "or" = head {
            let (op, decisive) = if head == "and" { (Op::And, Term::FALSE) } else { (Op::Or, Term::TRUE) };
            return arguments.iter().try_fold(!decisive, |result, argument| {
                Ok(if result == decisive {
                    result
                } else {
                    result.apply(op, self.evaluate(argument, scope, polarity)?)
                })
            });
        }
        if let ("=>", [premise, conclusion]) = (head, arguments) {
            return Ok(!self.evaluate(premise, scope, Polarity::Any)?
                | self.evaluate(conclusion, scope, polarity)?);
        }
        let values =
            arguments.iter().map(|it| self.evaluate(it, scope, Polarity::Any)).collect::<Result<Vec<_>>>()?;
        let spec = self.spec;
        Ok(match (head, &values[..]) {
            ("not", &[it]) => !it,
            ("=", &[left, right]) => left.equals(right),
            ("distinct", &[left, right]) => !left.equals(right),
            ("ite", &[condition, then, otherwise]) => condition.select(then, otherwise),
            ("member", &[node, set]) => member(node, set),
            ("majority", &[set]) => {
                let [some, all] = [set & self.voters, self.voters].map(|it| it.count_ones().resize(9));
                all.less(some.apply(Op::Add, some))
            }
            (_, &[left, right]) if spec.orders.iter().any(|it| it.0 == head) => left.less(right),
            (_, &[value]) if let Some(field) = spec.fields.iter().find(|it| it.name == head) => {
                value.extract(field.low, field.width).resize(u128::BITS)
            }
            _ if let Some(it) = spec.definitions.iter().find(|it| it.name == head) => {
                self.with(&it.parameters, &values, &it.body, scope, polarity)?
            }
            _ => {
                ensure!(polarity == Polarity::Positive, "a node cannot know that `{head}` is false");
                self.holds(spec.fact(head)?, &values)?
            }
        })
    }

    fn with(
        &mut self,
        names: &'a Parameters,
        values: &[Term],
        body: &'a Formula,
        scope: &mut Scope<'a>,
        polarity: Polarity,
    ) -> Result<Term> {
        let outer = scope.len();
        scope.extend(names.iter().zip(values).map(|((name, _), value)| (name.as_str(), *value)));
        let result = self.evaluate(body, scope, polarity);
        scope.truncate(outer);
        result
    }

    fn variable(&mut self, width: u32) -> Term {
        self.variables += 1;
        Term::variable(width, &format!("?{}", self.variables)).resize(u128::BITS)
    }
}

fn member(node: Term, set: Term) -> Term {
    set.apply(Op::Shr, node).resize(1)
}

fn are_constant(values: &[Term]) -> bool {
    values.iter().all(|value| value.value().is_some())
}
