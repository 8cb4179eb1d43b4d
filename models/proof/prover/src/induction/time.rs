//! Proves a specification's lemmas about time, which is a real number here.
//!
//! Quantifiers over both arithmetic and facts are undecidable. So the induction sees a `relation` without its definition, and
//! knows only the lemmas about it.

use anyhow::{Context, Result, ensure};

use super::script::{Names, Script, declared};
use crate::solver::{Backend, Logic};
use crate::spec::{Predicate, Spec};

pub(super) fn prove_lemmas(spec: &Spec, backend: &Backend) -> Result<()> {
    ensure!(
        spec.lemmas.is_empty() || spec.axioms.is_empty(),
        "an `axiom` about bits and a `lemma` about real numbers could contradict each other"
    );
    let script = Script::new(spec);
    let print = |formula| script.print(formula, &Names::new());
    // The solver refuses a lemma that names any other sort, or any state.
    let mut definitions = String::from("(define-sort Time () Real)\n");
    for (less, _) in spec.orders.iter().filter(|(_, sort)| sort == "Time") {
        definitions += &format!("(define-fun {less} ((x Time) (y Time)) Bool (< x y))\n");
    }
    for Predicate { name, parameters, body } in &spec.relations {
        definitions += &format!("(define-fun {name} ({}) Bool {})\n", declared(parameters), print(body));
    }
    for (name, claim) in spec.lemmas.iter().chain(&spec.remarks) {
        let mut solver = backend.start(Logic::Reals)?;
        solver.run(&format!("{definitions}(assert (not {}))", print(claim)))?;
        let fails = solver.is_satisfiable().with_context(|| format!("`{name}`"))?;
        ensure!(!fails, "`{name}` is false of real numbers");
    }
    Ok(())
}
