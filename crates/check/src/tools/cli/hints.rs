//! Ways to get a verdict sooner. A [session](super::session::Session::hint) shows them once a command proves slow.

use super::Program;
use super::output::word;
use super::selection::{Selected, value_of};

/// The hints for any command that searches. `named` are the models that the user has named.
pub(super) fn for_command(program: &Program, command: &str, named: &[String]) -> Vec<String> {
    let mut hints = Vec::new();
    if let [first, _, ..] = &program.models[..]
        && named.is_empty()
    {
        let example = format!("{} {command} {}", program.name, word(first.name));
        hints.push(format!("name a model to check only that one, as in `{example}`"));
    }
    hints.extend(release());
    hints
}

/// Suggests an optimised build. Cargo's profile `dev` has debug assertions, and `release` has none.
pub(super) fn release() -> Option<String> {
    cfg!(debug_assertions).then(|| "this is a debug build; `cargo run --release` searches faster".into())
}

/// Suggests the bound `symmetry=1` if the model has it, and allows it within these bounds.
pub(super) fn symmetry(Selected { model, bounds, .. }: &Selected) -> Option<String> {
    let is_off = value_of("symmetry", bounds) == Some(0);
    let is_allowed =
        || model.space(&format!("{bounds},symmetry=1")).is_ok_and(|space| space.scope().symmetry);
    (is_off && is_allowed())
        .then(|| "add symmetry=1 to the bounds for the same verdict, often much sooner".into())
}
