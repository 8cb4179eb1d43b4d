//! Violations and missed goals that a random run must not step over.

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, LazyLock};

use althing_check::Network;
use althing_check::time::Window;
use althing_check::walk::Walk;
use proptest::test_runner::{TestError, TestRunner};

use super::*;

#[test]
fn a_walk_tries_the_restart_as_soon_as_an_outage_begins() {
    // Every restart violates the invariant. It also arms a deadline, so an outage can come before it.
    let cluster = toys(1, |toy, event, out| match event {
        None => {
            toy.x = toy.disk.0;
            out.arm(());
        }
        Some(_) => toy.disk.record(1, out),
    });
    let cluster = below(1, cluster).prologue([(n(0), Event::Input(()))]).timed(|_, ()| Window::between(2, 2));
    let space = cluster.crashes(1).into_space();
    let first_steps = (0..1000_u32).map(|it| Walk::new(&space).step(it.wrapping_mul(0x9e37_79b9)));
    let longest = first_steps.filter_map(Result::err).map(|it| (it.actions.len(), it.property)).max();
    assert_eq!(longest, Some((2, "Small")), "one step yields both the crash and the end of its outage");
}

/// A toy with a timer that counts to `PERIOD` and begins again, or counts for ever. Its goal needs an input.
fn waiter<const PERIOD: u32>() -> Cluster<Toy> {
    waiter_without_input::<PERIOD>().inputs([()])
}

fn waiter_without_input<const PERIOD: u32>() -> Cluster<Toy> {
    let cluster = toys(1, |toy, event, out| {
        match event {
            Some(Event::Input(())) => toy.disk.record(1, out),
            _ => toy.x = (toy.x + 1) % PERIOD,
        }
        out.arm(());
    });
    cluster.budget("events", 2, |_| true).eventually("Stored", |toys| toys[0].disk.0 == 1)
}

#[test]
fn every_kind_of_random_run_fails_at_a_cycle_without_the_goal() {
    let space = waiter::<3>().into_space();
    let walked = (0..50).find_map(|seed| Walk::new(&space).wander(seed, 10, || false).err());
    let hunt = space.hunt(&quiet());
    let fuzzed = (0..=u8::MAX).find_map(|byte| space.try_fuzz(&[byte]).err());
    let drawn = TestRunner::deterministic().run(&space.runs(10), |run| run.check());
    let Err(TestError::Fail(_, drawn)) = drawn else { panic!("proptest misses the cycle") };
    let traces = [
        walked.expect("a walk without the input").trace(&space),
        violation(hunt.counterexample().expect("the hunt finds it"), "Stored").clone(),
        fuzzed.and_then(|failure| failure.trace().cloned()).expect("an input that is followed by a fair run"),
        drawn.trace(),
    ];
    for trace in traces {
        assert!(trace.property == "Stored" && trace.cycle.is_some(), "{trace}");
        assert!(trace.cause().is_some_and(|it| it.contains("faults end before the first step")), "{trace}");
    }
}

#[test]
fn a_goal_whose_schedules_are_stopped_is_told_but_fails_nothing() {
    let space = waiter_without_input::<{ u32::MAX }>().into_space();
    let mut walk = Walk::new(&space);
    // The first fair run asks some 3,000 times whether it should stop.
    let calls = AtomicUsize::new(0);
    let stop = || calls.fetch_add(1, Ordering::Relaxed) > 5000;
    assert_eq!((walk.wander(0, 10, stop), walk.unreached()), (Ok(()), Some("Stored")));
    let trace = walk.unreached_trace().expect("it has a story");
    assert!(trace.cycle.is_none() && trace.cause().is_some_and(|it| it.contains("no state has repeated")));

    // This goal interrupts the hunt in its longest schedule.
    static INTERRUPT: LazyLock<Arc<AtomicBool>> = LazyLock::new(Arc::default);
    let interrupts =
        |toys: &[&Toy]| INTERRUPT.fetch_or(toys[0].x > 5000, Ordering::Relaxed) && toys[0].x == 0;
    let counter = toys(1, |toy, _, out| {
        toy.x += 1;
        out.arm(());
    });
    let hunt = counter
        .eventually("Zero", interrupts)
        .hunt(&Limits { interrupt: Some(INTERRUPT.clone()), ..quiet() });
    assert!(hunt.counterexample().is_none() && hunt.unreached().len() == 1, "{hunt}");
    assert!(
        hunt.to_string().contains("Zero was not reached in time") && !hunt.to_string().contains("violated")
    );
}

#[test]
fn a_hunt_for_one_property_ignores_the_goals_and_one_for_a_goal_the_invariants() {
    let found = |name| {
        let hunt = below(2, waiter::<3>()).sometimes("Any", |_| true).into_space().only(name).hunt(&quiet());
        let violated = hunt.counterexample().into_iter().flat_map(|it| &it.properties);
        violated.filter(|it| it.status == Status::Violated).map(|it| it.name).collect::<Vec<_>>()
    };
    assert_eq!([found("Small"), found("Stored"), found("Any")], [vec!["Small"], vec!["Stored"], vec![]]);
}

#[test]
fn a_hunt_names_the_inputs_and_timers_that_never_occurred() {
    let unused = |allows: fn(&Toy, &Event<Toy>) -> bool| {
        let hunt = waiter::<3>()
            .environment(allows)
            .sometimes("Any", |_| true)
            .into_space()
            .only("Any")
            .hunt(&quiet());
        assert!(hunt.unused_events().iter().all(|it| hunt.to_string().contains(it)), "{hunt}");
        hunt.unused_events().to_vec()
    };
    assert_eq!(unused(|_, event| matches!(event, Event::Timer(()))), ["input ()"]);
    assert_eq!(unused(|_, event| matches!(event, Event::Input(()))), ["timer ()"]);
    assert!(unused(|_, _| true).is_empty());
}

#[test]
fn an_alarm_that_the_replay_does_not_confirm_is_no_success() {
    static CALLS: AtomicUsize = AtomicUsize::new(0);
    let space =
        counters().always("Flaky", |_| CALLS.fetch_add(1, Ordering::Relaxed) != 3).into_space().only("Flaky");
    let violation = Walk::new(&space).wander(0, 10, || false).expect_err("the invariant was false once");
    let trace = violation.trace(&space);
    assert!(
        trace.cause().is_some_and(|it| it.contains("did something else when it was repeated")),
        "{trace}"
    );
}

#[test]
fn a_walk_can_go_on_after_a_violation() {
    let space = toys(1, COUNT).inputs([()]).each_step("NotTwo", |step| step.after.x != 2).world();
    let mut walk = Walk::new(&space);
    let results: Vec<_> = (0..4).map(|_| walk.step(0).is_ok()).collect();
    assert_eq!(results, [true, false, true, true]);
    assert_eq!(space.view(walk.state()).machines().map(|toy| toy.x).sum::<u32>(), 4);
}

#[test]
fn a_witness_that_panics_ends_a_hunt_with_a_story() {
    for from in [0, 2] {
        let picky = move |view: &althing_check::Scene<'_, Toy, ()>| {
            view.machines().any(|toy| toy.x == from) && panic!("picky")
        };
        let hunt = toys(1, COUNT)
            .inputs([()])
            .budget("inputs", 2, |_| true)
            .sometimes("Picky", picky)
            .hunt(&quiet());
        assert_eq!(fails(hunt.counterexample().expect("it panics"), "Picky", &["picky"]), from as usize);
    }
}

#[test]
fn a_fair_run_whose_messages_multiply_ends() {
    let storm = toys(2, |toy, event, out| {
        let peer = n(1 - toy.id.get() as u8);
        match event {
            Some(Event::Message { message, .. }) => {
                [0, 1].into_iter().for_each(|bit| out.send(peer, message.wrapping_mul(2) + bit));
            }
            _ => out.send(peer, 1),
        }
    });
    let space = storm.network(Network::InFlight).eventually("Never", |_| false).fair_steps(0).into_space();
    assert_eq!(Walk::new(&space).wander(0, 10, || false).map_err(|missed| missed.property), Err("Never"));
}

#[test]
fn a_hunt_that_has_searched_everything_searches_the_goals_too() {
    // The goal is lost again after 200 ticks, long after a fair run has settled.
    let late = toys(1, |toy, _, out| {
        toy.x = (toy.x + 1).min(200);
        out.arm(());
    });
    let space =
        late.budget("timers", 1, |_| true).eventually_always("Early", |all| all[0].x < 200).into_space();
    assert!((0..20).all(|seed| Walk::new(&space).wander(seed, 5, || false).is_ok()));
    let hunt = space.hunt(&quiet());
    assert!(
        violation(hunt.counterexample().expect("the search finds it"), "Early").cycle.is_some(),
        "{hunt}"
    );
}
