//! Writes states and actions of a specification in SMT-LIB. Its sorts are uninterpreted, so they have any size.

use std::collections::BTreeMap;

use crate::spec::{Action, Formula, Parameters, Predicate, Spec};

/// Maps each name of the specification to its SMT-LIB symbol in one state.
pub(super) type Names = BTreeMap<String, String>;

const MAJORITIES: &str = "(declare-fun member (Node Set) Bool)\n(declare-fun majority (Set) Bool)\n\
    (assert (forall ((p Set) (q Set)) (=> (and (majority p) (majority q)) (exists ((v Node)) (and (member v p) (member v q))))))\n";

/// Two of the nodes, and the facts, in one state after another.
pub(super) struct Script<'a> {
    pub(super) spec: &'a Spec,
    pub(super) text: String,
    /// The current state, as each node sees it.
    pub(super) nodes: [Names; 2],
    symbols: usize,
}

impl<'a> Script<'a> {
    /// Begins in any state.
    pub(super) fn new(spec: &'a Spec) -> Self {
        let mut script = Self { spec, text: String::new(), nodes: Default::default(), symbols: 0 };
        script.declare_vocabulary();
        for Predicate { name, parameters, .. } in &spec.facts {
            let symbol = script.declare(name, parameters, "Bool");
            script.share(name, &symbol);
        }
        for node in 0..2 {
            script.nodes[node].insert("me".into(), format!("n{node}"));
            for (name, sort) in &spec.locals {
                let symbol = script.declare(name, &Vec::new(), sort);
                script.nodes[node].insert(name.clone(), symbol);
            }
        }
        script
    }

    /// Begins in an initial state.
    pub(super) fn initial(spec: &'a Spec) -> Self {
        let mut script = Self::new(spec);
        for fact in &spec.facts {
            script.define(fact, &script.print(&fact.body, &Names::new()));
        }
        spec.initially.iter().for_each(|formula| script.assert(&script.of_both(formula)));
        script
    }

    fn declare_vocabulary(&mut self) {
        let spec = self.spec;
        self.text.extend(spec.sorts.iter().map(|sort| format!("(declare-sort {sort} 0)\n")));
        self.text
            .extend(spec.constants.iter().map(|(name, sort, _)| format!("(declare-const {name} {sort})\n")));
        self.text.extend(
            spec.fields.iter().map(|it| format!("(declare-fun {} ({}) {})\n", it.name, it.from, it.to)),
        );
        self.text += MAJORITIES;
        self.text += "(declare-const n0 Node)\n(declare-const n1 Node)\n(assert (distinct n0 n1 nobody))\n";
        for (less, sort) in &spec.orders {
            self.text += &format!("(declare-fun {less} ({sort} {sort}) Bool)\n");
            self.assert(&format!("(forall ((x {sort})) (not ({less} x x)))"));
            self.assert(&format!("(forall ((x {sort}) (y {sort})) (or ({less} x y) (= x y) ({less} y x)))"));
            self.assert(&format!(
                "(forall ((x {sort}) (y {sort}) (z {sort})) (=> (and ({less} x y) ({less} y z)) ({less} x z)))"
            ));
        }
        for Predicate { name, parameters, .. } in &spec.relations {
            let sorts = spaced(parameters.iter().map(|it| it.1.clone()));
            self.text += &format!("(declare-fun {name} ({sorts}) Bool)\n");
        }
        for (_, claim) in spec.axioms.iter().chain(&spec.lemmas) {
            self.assert(&self.print(claim, &Names::new()));
        }
    }

    /// Lets a node take an action, perhaps without one guard. Returns the names before it, with those of its arguments.
    pub(super) fn act(&mut self, node: usize, action: &Action, without: Option<usize>) -> Names {
        let mut before = self.nodes[node].clone();
        for (name, sort) in &action.parameters {
            before.insert(name.clone(), self.declare(name, &Vec::new(), sort));
        }
        for (_, (_, guard)) in action.guards.iter().enumerate().filter(|(index, _)| Some(*index) != without) {
            self.assert(&self.print(guard, &before));
        }
        for (local, value) in &action.assignments {
            let value = self.print(value, &before);
            self.nodes[node].insert(self.spec.locals[*local].0.clone(), value);
        }
        for (fact, more) in &action.extensions {
            let fact = &self.spec.facts[*fact];
            let arguments = spaced(fact.parameters.iter().map(|it| it.0.clone()));
            self.define(
                fact,
                &format!("(or ({} {arguments}) {})", self.nodes[node][&fact.name], self.print(more, &before)),
            );
        }
        before
    }

    /// A formula for both nodes in the current state.
    pub(super) fn of_both(&self, formula: &Formula) -> String {
        let [own, other] = self.nodes.each_ref().map(|names| self.print(formula, names));
        if own == other { own } else { format!("(and {own} {other})") }
    }

    pub(super) fn assert(&mut self, formula: &str) {
        self.text += &format!("(assert {formula})\n");
    }

    pub(super) fn print(&self, formula: &Formula, names: &Names) -> String {
        let within = |bound: &Parameters, body| {
            let mut names = names.clone();
            names.retain(|name, _| bound.iter().all(|it| it.0 != *name));
            self.print(body, &names)
        };
        match formula {
            Formula::Name(name) => names.get(name).unwrap_or(name).clone(),
            Formula::Forall(bound, body) => format!("(forall ({}) {})", declared(bound), within(bound, body)),
            Formula::Exists(bound, body) => format!("(exists ({}) {})", declared(bound), within(bound, body)),
            Formula::Every(node, set, body) => {
                let body = within(&vec![(node.clone(), "Node".into())], body);
                format!("(forall (({node} Node)) (=> (member {node} {}) {body}))", self.print(set, names))
            }
            Formula::Apply(head, arguments) => {
                let arguments = arguments.iter().map(|it| self.print(it, names));
                let is_it = |it: &&Predicate| it.name == *head && it.parameters.len() == arguments.len();
                let Some(Predicate { parameters, body, .. }) = self.spec.definitions.iter().find(is_it)
                else {
                    return format!("({} {})", names.get(head).unwrap_or(head), spaced(arguments));
                };
                let bindings =
                    parameters.iter().zip(arguments).map(|((name, _), value)| format!("({name} {value})"));
                format!("(let ({}) {})", spaced(bindings), within(parameters, body))
            }
        }
    }

    fn declare(&mut self, name: &str, parameters: &Parameters, sort: &str) -> String {
        let symbol = self.symbol(name);
        self.text += &format!(
            "(declare-fun {symbol} ({}) {sort})\n",
            spaced(parameters.iter().map(|it| it.1.clone()))
        );
        symbol
    }

    fn define(&mut self, fact: &Predicate, body: &str) {
        let symbol = self.symbol(&fact.name);
        self.text += &format!("(define-fun {symbol} ({}) Bool {body})\n", declared(&fact.parameters));
        self.share(&fact.name, &symbol);
    }

    fn share(&mut self, name: &str, symbol: &str) {
        for names in &mut self.nodes {
            names.insert(name.into(), symbol.into());
        }
    }

    fn symbol(&mut self, name: &str) -> String {
        self.symbols += 1;
        format!("{name}.{}", self.symbols)
    }
}

pub(super) fn declared(parameters: &Parameters) -> String {
    spaced(parameters.iter().map(|(name, sort)| format!("({name} {sort})")))
}

pub(crate) fn spaced(words: impl Iterator<Item = String>) -> String {
    words.collect::<Vec<_>>().join(" ")
}
