//! Reads a specification.
//!
//! # The language
//!
//! Formulas are those of SMT-LIB. `me` is the node, `(majority q)` and `(member v q)` are built in, and `(every v q F)`
//! says that F is true of each member of a set. Within an action, all formulas speak of the state before it.
//!
//! - `(sorts S…)`, `(order less S)`: These declare sorts of any size, and a strict total order. For the code, a value has
//!   128 bits, and an order is `<`.
//! - `(constant c S n)`, `(field f S T low width)`: For the code, these are a number, and some bits of a value.
//! - `(axiom name F)`: The induction may assume F. The solver first proves it of those numbers.
//! - `(relation r ((x Time)…) F)`, `(lemma name F)`, `(remark name F)`: A relation is defined in real arithmetic. The
//!   solver proves lemmas and remarks from that, and the induction knows only the lemmas. A specification cannot have both
//!   lemmas and axioms.
//! - `(local x S)`, `(initially F)`: Each node has an x, and F is true of it at first.
//! - `(fact f ((a S)…) F)`: At first f is true where F is, which calls the arguments `_a` and so on. Without F, it is
//!   false.
//! - `(define p ((a S)…) F)`: p is short for F.
//! - `(action name ((a S)…) clause…)`: The code may do this. The host may do a `fault`.
//! - `(guard name F)`, `(set x value)`, `(add f value…)`, `(extend f F)`: These are the clauses. `extend` makes a fact true
//!   wherever F is.
//! - `(invariant name F)`, `(safety name F)`: Both are proved by induction, and the second is reported.
//! - `(theorem name F)`: It follows from the invariants.
//! - `(run F (n0 action…) (n1 action…)…)`: These actions are possible, and can make F true.
//!
//! # If a proof fails
//!
//! If an induction fails, the prover prints a small state and the action that breaks the invariant. Either a guard is too
//! weak, or that state is unreachable and another invariant must exclude it. If a tie fails, it prints the records up to
//! the one that is not allowed, and the inputs or the run.

use std::collections::BTreeSet;

use anyhow::{Context, Result, bail, ensure};

/// Names with their sorts.
pub(crate) type Parameters = Vec<(String, String)>;

/// What one node may do, and what follows from that.
#[derive(Default)]
pub struct Spec {
    pub(crate) sorts: Vec<String>,
    /// Strict total orders. For the code, each means `<` on numbers.
    pub(crate) orders: Parameters,
    /// Each with its sort, and its number in the code.
    pub(crate) constants: Vec<(String, String, u64)>,
    pub(crate) fields: Vec<Field>,
    pub(crate) axioms: Vec<Named>,
    /// Arithmetic on the sort `Time`, whose values are real numbers.
    pub(crate) relations: Vec<Predicate>,
    /// All that the induction knows about the relations.
    pub(crate) lemmas: Vec<Named>,
    /// They are proved like lemmas, but the induction does not see them.
    pub(crate) remarks: Vec<Named>,
    pub(crate) locals: Parameters,
    /// Relations that only grow. The body says what is true at first.
    pub(crate) facts: Vec<Predicate>,
    pub(crate) definitions: Vec<Predicate>,
    pub(crate) initially: Vec<Formula>,
    pub(crate) actions: Vec<Action>,
    pub(crate) invariants: Vec<Named>,
    pub(crate) theorems: Vec<Named>,
    /// The names of the theorems, and of the invariants that users care about.
    pub(crate) guarantees: Vec<String>,
    /// A goal, and the nodes and actions that lead to it.
    pub(crate) run: Option<(Formula, Vec<(String, String)>)>,
}

pub(crate) type Named = (String, Formula);

/// A function. For the code, it means some bits of its argument.
pub(crate) struct Field {
    pub(crate) name: String,
    pub(crate) from: String,
    pub(crate) to: String,
    pub(crate) low: u32,
    pub(crate) width: u32,
}

pub(crate) struct Predicate {
    pub(crate) name: String,
    pub(crate) parameters: Parameters,
    pub(crate) body: Formula,
}

/// All its formulas speak of the state before it.
#[derive(Default)]
pub(crate) struct Action {
    pub(crate) name: String,
    /// Whether the host takes it, and not the code.
    pub(crate) is_fault: bool,
    pub(crate) parameters: Parameters,
    pub(crate) guards: Vec<Named>,
    /// New values, by the index of their local.
    pub(crate) assignments: Vec<(usize, Formula)>,
    /// What else becomes true, by the index of the fact.
    pub(crate) extensions: Vec<(usize, Formula)>,
}

pub(crate) enum Formula {
    Name(String),
    Apply(String, Vec<Formula>),
    Forall(Parameters, Box<Formula>),
    Exists(Parameters, Box<Formula>),
    /// A variable, a set of nodes, and what is true of each member.
    Every(String, Box<Formula>, Box<Formula>),
}

type Form = lexpr::Value;

impl Spec {
    /// Reads the text of a specification.
    pub fn parse(text: &str) -> Result<Self> {
        let mut spec = Self::default();
        for form in lexpr::Parser::from_str(text).value_iter() {
            let form = form?;
            spec.declare(&form).with_context(|| format!("in {form}"))?;
        }
        ensure!(!spec.guarantees.is_empty(), "the specification has no `theorem` and no `safety`");
        let mut names = BTreeSet::new();
        for name in spec.globals() {
            ensure!(names.insert(name), "`{name}` is declared twice");
        }
        Ok(spec)
    }

    /// The actions that the code can take.
    pub fn actions(&self) -> impl Iterator<Item = &str> {
        self.actions.iter().filter(|action| !action.is_fault).map(|action| action.name.as_str())
    }

    pub(crate) fn action(&self, name: &str) -> Result<&Action> {
        self.actions.iter().find(|it| it.name == name).with_context(|| format!("there is no action `{name}`"))
    }

    pub(crate) fn fact(&self, name: &str) -> Result<usize> {
        self.facts.iter().position(|it| it.name == name).with_context(|| format!("there is no fact `{name}`"))
    }

    fn globals(&self) -> impl Iterator<Item = &str> {
        let simple = self.orders.iter().chain(&self.locals).map(|it| &it.0);
        let predicates = self.facts.iter().chain(&self.definitions).chain(&self.relations).map(|it| &it.name);
        let numeric = self.constants.iter().map(|it| &it.0).chain(self.fields.iter().map(|it| &it.name));
        simple.chain(predicates).chain(numeric).map(String::as_str).chain(["me"])
    }

    fn declare(&mut self, form: &Form) -> Result<()> {
        let (keyword, rest) = split(form)?;
        match (keyword.as_str(), &rest[..]) {
            ("sorts", sorts) => {
                self.sorts.extend(sorts.iter().map(|it| symbol(it)).collect::<Result<Vec<_>>>()?)
            }
            ("order", [name, sort]) => self.orders.push((symbol(name)?, symbol(sort)?)),
            ("local", [name, sort]) => self.locals.push((symbol(name)?, symbol(sort)?)),
            ("constant", [name, sort, value]) => {
                self.constants.push((symbol(name)?, symbol(sort)?, number(value)?))
            }
            ("field", [name, from, to, low, width]) => {
                let low = u32::from(u8::try_from(number(low)?)?);
                let width = u32::from(u8::try_from(number(width)?)?);
                ensure!(width > 0 && low + width <= u128::BITS, "a value has 128 bits");
                self.fields.push(Field {
                    name: symbol(name)?,
                    from: symbol(from)?,
                    to: symbol(to)?,
                    low,
                    width,
                });
            }
            ("fact", [name, list, first @ ..]) if first.len() <= 1 => {
                let parameters =
                    self.parameters(list)?.into_iter().map(|(it, sort)| (format!("_{it}"), sort));
                let body = first.first().map_or(Ok(Formula::Name("false".into())), |it| self.formula(it))?;
                self.facts.push(Predicate { name: symbol(name)?, parameters: parameters.collect(), body });
            }
            ("define" | "relation", [name, list, body]) => {
                let parameters = self.parameters(list)?;
                let it = Predicate { name: symbol(name)?, parameters, body: self.formula(body)? };
                if keyword == "define" { self.definitions.push(it) } else { self.relations.push(it) }
            }
            ("initially", [body]) => self.initially.push(self.formula(body)?),
            ("axiom", [name, body]) => self.axioms.push((symbol(name)?, self.formula(body)?)),
            ("lemma", [name, body]) => self.lemmas.push((symbol(name)?, self.formula(body)?)),
            ("remark", [name, body]) => self.remarks.push((symbol(name)?, self.formula(body)?)),
            ("invariant" | "safety" | "theorem", [name, body]) => {
                let claim = (symbol(name)?, self.formula(body)?);
                self.guarantees.extend((keyword != "invariant").then(|| claim.0.clone()));
                if keyword == "theorem" { self.theorems.push(claim) } else { self.invariants.push(claim) }
            }
            ("action" | "fault", [name, list, clauses @ ..]) => {
                let mut action =
                    Action { name: symbol(name)?, is_fault: keyword == "fault", ..Action::default() };
                action.parameters = self.parameters(list)?;
                clauses.iter().try_for_each(|clause| self.clause(&mut action, clause))?;
                self.actions.push(action);
            }
            ("run", [goal, turns @ ..]) if self.run.is_none() => {
                let mut steps = Vec::new();
                for turn in turns {
                    let (node, actions) = split(turn)?;
                    for action in actions {
                        steps.push((node.clone(), symbol(action)?));
                    }
                }
                self.run = Some((self.formula(goal)?, steps));
            }
            _ => bail!("this is no declaration"),
        }
        Ok(())
    }

    fn clause(&self, action: &mut Action, clause: &Form) -> Result<()> {
        let (keyword, rest) = split(clause)?;
        let (name, rest) = rest.split_first().context("a clause needs a name")?;
        let name = symbol(name)?;
        let mut formulas = rest.iter().map(|it| self.formula(it)).collect::<Result<Vec<_>>>()?;
        match (keyword.as_str(), formulas.len()) {
            ("guard", 1) => action.guards.push((name, formulas.remove(0))),
            ("set", 1) => {
                let local = self.locals.iter().position(|it| it.0 == name);
                action.assignments.push((local.context("only a local can be set")?, formulas.remove(0)));
            }
            ("extend", 1) => action.extensions.push((self.fact(&name)?, formulas.remove(0))),
            ("add", count) => {
                let fact = self.fact(&name)?;
                let parameters = &self.facts[fact].parameters;
                ensure!(count == parameters.len(), "`{name}` has {} arguments", parameters.len());
                let equalities = parameters.iter().zip(formulas).map(|((name, _), value)| {
                    Formula::Apply("=".into(), vec![Formula::Name(name.clone()), value])
                });
                action.extensions.push((fact, Formula::Apply("and".into(), equalities.collect())));
            }
            _ => bail!("{clause} is no clause of an action"),
        }
        Ok(())
    }

    fn formula(&self, form: &Form) -> Result<Formula> {
        if let Some(name) = form.as_symbol() {
            return Ok(Formula::Name(name.into()));
        }
        if let Some(number) = form.as_u64() {
            return Ok(Formula::Name(format!("{number}.0")));
        }
        let (head, rest) = split(form)?;
        let boxed = |form| self.formula(form).map(Box::new);
        Ok(match (head.as_str(), &rest[..]) {
            ("forall", [list, body]) => Formula::Forall(self.parameters(list)?, boxed(body)?),
            ("exists", [list, body]) => Formula::Exists(self.parameters(list)?, boxed(body)?),
            ("every", [name, set, body]) => Formula::Every(self.variable(name)?, boxed(set)?, boxed(body)?),
            _ => Formula::Apply(head, rest.iter().map(|it| self.formula(it)).collect::<Result<_>>()?),
        })
    }

    fn parameters(&self, list: &Form) -> Result<Parameters> {
        let parameter = |pair| match items(pair)?[..] {
            [name, sort] => Ok((self.variable(name)?, symbol(sort)?)),
            _ => bail!("{pair} is not a name and a sort"),
        };
        items(list)?.into_iter().map(parameter).collect()
    }

    /// The solver and the judge could disagree about a name that hides another one.
    fn variable(&self, form: &Form) -> Result<String> {
        let name = symbol(form)?;
        ensure!(!name.starts_with('_') && self.globals().all(|it| it != name), "the name `{name}` is taken");
        Ok(name)
    }
}

fn items(form: &Form) -> Result<Vec<&Form>> {
    form.to_ref_vec().with_context(|| format!("{form} is not a list"))
}

fn split(form: &Form) -> Result<(String, Vec<&Form>)> {
    let items = items(form)?;
    let (head, rest) = items.split_first().context("the list is empty")?;
    Ok((symbol(head)?, rest.to_vec()))
}

fn symbol(form: &Form) -> Result<String> {
    form.as_symbol().map(String::from).with_context(|| format!("{form} is not a name"))
}

fn number(form: &Form) -> Result<u64> {
    form.as_u64().with_context(|| format!("{form} is not a number"))
}
