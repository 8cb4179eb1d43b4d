//! Textbook protocols, each with its known bug, checked with the checker's defaults.

mod chandy_lamport;
mod dijkstra_scholten;
mod hierarchical_consensus;
mod ricart_agrawala;
mod uniform_broadcast;

use althing_check::{Findings, Status};

/// The names of the violated properties, in the order of their declaration.
fn violated(findings: &Findings) -> Vec<&'static str> {
    let violations = findings.properties.iter().filter(|property| property.status == Status::Violated);
    violations.map(|property| property.name).collect()
}
