//! On random machines, a node that may stay down stops at every point at which the naive explorer stops it, and at no other.

use super::fault_model::{compare_reached, naively_reached, reached_by};
use super::*;

/// A small case with stops. It keeps at most one of its crashes.
fn stopping(case: &Case) -> Case {
    let mut case = case.clone().with_two_nodes_at_most();
    case.events.stops = 1 + case.phases[0] / 3;
    case.events.budgets = Some([1, 1]);
    case.faults.crashes = case.faults.crashes.min(1);
    case.search.symmetry = false;
    case.search.is_exhaustive = true;
    case
}

#[test]
fn the_kit_reaches_what_a_stop_between_any_two_operations_does() {
    let kinds = ["stopped", "ordered", "in flight", "with a crash", "first inputs"];
    for_random_cases(25, &kinds, |case, count| {
        let case = &stopping(case);
        let found = compare_reached(case)?;

        let kinds = [
            (found.iter().any(|(running, _)| running.len() < case.table.nodes.into()), "stopped"),
            (case.links.is_some(), "ordered"),
            (case.links.is_none() && case.faults.copies.is_some(), "in flight"),
            (case.faults.crashes > 0, "with a crash"),
            (!case.events.first.is_empty(), "first inputs"),
        ];
        kinds.into_iter().filter(|(applies, _)| *applies).for_each(|(_, kind)| count(kind));
        Ok(())
    });
}

#[test]
fn random_runs_stop_nodes_and_make_nothing_up() {
    for_random_cases(12, &["stopped"], |case, count| {
        let case = &stopping(case);
        let expected = naively_reached(case)?;
        let found = reached_by(case, |space| drop(space.verify_at_random(40, 25, &quiet())));
        prop_assert_eq!(found.difference(&expected).next(), None, "random runs make this up");

        if found.iter().any(|(running, _)| running.len() < case.table.nodes.into()) {
            count("stopped");
        }
        Ok(())
    });
}
