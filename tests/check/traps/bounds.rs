//! Bounds on states and messages.

use super::*;

/// Node 1 counts a request that can arrive for ever.
fn counter(limit: u32) -> Cluster<Toy> {
    below(
        limit,
        toys(2, |toy, event, out| match event {
            None if toy.id == n(0) => out.send(n(1), 0),
            _ => COUNT(toy, event, out),
        }),
    )
}

#[test]
fn a_bound_ends_a_run_after_judging_the_step_that_exceeds_it() {
    let bounded = |limit| counter(limit).crashes(1).bound_states("x < 3", |toy| toy.x < 3);
    let findings = verify(bounded(4));
    assert!(findings.is_ok() && notes(&findings, "not followed beyond these bounds: x < 3"), "{findings}");
    assert!(findings.scope().bounds == ["x < 3"] && findings.to_string().contains("bounds      x < 3"));
    assert_eq!(fails(&verify(bounded(3)), "Small", &[]), 3);
    let space = bounded(4).into_space();
    crate::check_by_both(&space);
    assert!(!space.verify_at_random(20, 100, &quiet()).is_violated() && space.try_fuzz(b"any bytes").is_ok());
}

#[test]
fn a_bound_on_messages_ends_an_exchange_between_nodes_without_state() {
    let rally = |limit| {
        let cluster = toys(2, |toy, event, out| match event {
            None if toy.id == n(0) => out.send(n(1), 0),
            Some(Event::Message { from, message }) => out.send(from, message + 1),
            _ => {}
        });
        let cluster =
            cluster.bound_messages("short", |count| *count < 5).bound_states("unreached", |toy| toy.x == 0);
        verify(cluster.each_step("Small", move |step| step.sends().all(|(.., count)| *count < limit)))
    };
    assert!(
        rally(6).is_ok() && notes(&rally(6), "bounds: short") && !notes(&rally(6), "unreached"),
        "{}",
        rally(6)
    );
    violation(&rally(5), "Small");
}

#[test]
fn a_bound_that_excludes_the_initial_state_or_panics_fails() {
    fails(&verify(counter(1).bound_states("backwards", |toy| toy.x > 3)), "Declaration", &["`backwards`"]);
    let findings = verify(counter(9).bound_states("fragile", |toy| [true][toy.x as usize]));
    assert!(!findings.is_ok() && findings.to_string().contains("out of bounds"), "{findings}");
}

#[test]
fn no_crash_interrupts_the_step_that_exceeds_a_bound() {
    let check = |limit| {
        let cluster = toys(1, |toy, event, out| {
            (1..=2).filter(|_| event.is_some()).for_each(|it| toy.disk.record(it, out))
        });
        let cluster = cluster.inputs([()]).crashes(1).bound_states("disk", move |toy| toy.disk.0 <= limit);
        verify(cluster.each_node("Whole", |cell| cell.disk.0 != 1))
    };
    assert!(check(1).is_ok() && notes(&check(1), "beyond these bounds"));
    assert!(assumes(&check(1), "no crash interrupts a step that exceeds a bound"));
    violation(&check(2), "Whole");
}

#[test]
fn a_bound_that_names_a_node_is_not_symmetric() {
    let cluster = toys(2, COUNT).inputs([()]).bound_states("lopsided", |toy| toy.x < 2 + toy.id.get());
    fails(&verify(cluster.symmetric()), "Symmetry", &["the bound `lopsided`"]);
}
