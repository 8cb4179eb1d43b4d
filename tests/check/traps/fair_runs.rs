//! Random runs must fail for a cluster that is stuck, and pass for one that is only slow, through every entry point.

use std::time::Duration;

use althing::NodeSet;
use althing::raft::election::{Config, Election};
use althing_check::time::Window;
use althing_check::walk::Walk;
use althing_check::{Network, Space};
use proptest::test_runner::{Config as Cases, RngSeed, TestError, TestRunner};

use super::*;

/// The stories with which walks, the fuzzer and proptest fail, in this order.
fn failures(space: &Space) -> [Option<Trace>; 3] {
    let walked = (0..64).find_map(|seed| Walk::new(space).wander(seed, 100, || false).err());
    let fuzzed = (0..=u8::MAX).find_map(|byte| space.try_fuzz(&[byte]).err());
    let cases =
        Cases { cases: 64, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..Cases::default() };
    let drawn = match TestRunner::new(cases).run(&space.runs(100), |run| run.check()) {
        Ok(()) => None,
        Err(TestError::Fail(_, run)) => Some(run.trace()),
        Err(abort) => panic!("{abort}"),
    };
    [
        walked.map(|violation| violation.trace(space)),
        fuzzed.and_then(|failure| failure.trace().cloned()),
        drawn,
    ]
}

/// What walks, the fuzzer, proptest and a hunt print. Each must find that this property is violated.
#[track_caller]
fn all_fail(space: &Space, property: &str) -> Vec<String> {
    let mut stories = Vec::new();
    for (entry, trace) in ["a walk", "the fuzzer", "proptest"].into_iter().zip(failures(space)) {
        let trace = trace.unwrap_or_else(|| panic!("{entry} passes"));
        assert_eq!(trace.property, property, "{entry}: {trace}");
        stories.push(trace.to_string());
    }
    let hunt = space.hunt(&quiet());
    violation(hunt.counterexample().unwrap_or_else(|| panic!("{hunt}")), property);
    stories.push(hunt.to_string());
    stories
}

#[track_caller]
fn all_pass(space: &Space) {
    if let Some(trace) = failures(space).into_iter().flatten().next() {
        panic!("{trace}");
    }
    let hunt = space.hunt(&Limits { time: Some(Duration::from_millis(200)), ..quiet() });
    assert!(hunt.counterexample().is_none(), "{hunt}");
}

/// Counts the expiries of a timer that it arms again each time.
const HEARTBEAT: Rule = |toy, event, out| {
    toy.x += u32::from(event.is_some());
    out.arm(());
};

fn peer(toy: &Toy) -> NodeId {
    n(1 - toy.id.get() as u8)
}

#[test]
fn a_goal_that_is_never_true_beside_a_growing_counter_fails_with_its_effort() {
    let space = toys(1, HEARTBEAT).eventually("Never", |_| false).fair_steps(2000).into_space();
    for story in all_fail(&space, "Never") {
        for words in ["73 schedules", "up to 2000 steps", "evidence, and no proof", "Cluster::fair_steps"] {
            assert!(story.contains(words), "{story}");
        }
    }
}

#[test]
fn a_goal_that_needs_thousands_of_steps_is_reached_and_the_limit_can_be_raised() {
    let slow = || toys(1, HEARTBEAT).eventually("Large", |toys| toys[0].x >= 20_000);
    let walk = |cluster: Cluster<Toy>| Walk::new(&cluster.into_space()).wander(0, 10, || false).is_ok();
    assert_eq!([slow(), slow().fair_steps(19_000), slow().fair_steps(21_000)].map(walk), [true, false, true]);
}

#[test]
fn a_goal_that_is_lost_for_good_does_not_count() {
    let space = toys(1, HEARTBEAT).eventually("Early", |toys| toys[0].x < 3).fair_steps(0).into_space();
    assert!((0..64).any(|seed| Walk::new(&space).wander(seed, 1, || false).is_err()));
}

#[test]
fn a_panic_beyond_the_budget_violates_the_contract() {
    let cluster = toys(1, |toy, event, out| {
        HEARTBEAT(toy, event, out);
        assert!(toy.x < 5, "the fifth heartbeat");
    });
    let space =
        cluster.budget("timeouts", 2, |_| true).eventually("Beats", |toys| toys[0].x > 0).into_space();
    let tested = space.try_test(&quiet()).expect_err("the search finds it").to_string();
    for story in all_fail(&space, "Contract").into_iter().chain([tested]) {
        assert!(story.contains("the fifth heartbeat") && !story.contains("does: nothing\ncause"), "{story}");
    }
}

#[test]
fn a_panic_that_only_a_long_schedule_reaches_violates_the_contract() {
    let cluster = toys(1, |toy, event, out| {
        HEARTBEAT(toy, event, out);
        assert!(toy.x < 5000, "a late heartbeat");
    });
    let space = cluster.eventually("Never", |_| false).into_space();
    let trace = Walk::new(&space).wander(0, 10, || false).expect_err("it panics").trace(&space);
    assert_eq!((&*trace.property, trace.lines.len()), ("Contract", 5000));
    assert!(trace.cause().is_some_and(|cause| cause.contains("a late heartbeat")));
}

/// Toy 0 holds a lease from its start, and toy 1 takes over when its own timer expires.
fn lease(ticks: u16) -> Space {
    let cluster = toys(2, |toy, event, out| {
        toy.x = u32::from(event.is_none() == (toy.id == n(0)));
        if event.is_none() {
            out.arm(());
        }
    });
    let window = move |node, (): &()| match node == n(0) {
        true => Window::between(2 * ticks, 4 * ticks),
        false => Window::from(3 * ticks),
    };
    cluster.timed(window).always("OneHolder", |view| view.machines().any(|toy| toy.x == 0)).into_space()
}

#[test]
fn long_timeouts_do_not_use_up_a_run() {
    all_fail(&lease(50), "OneHolder");
    let space = lease(2000);
    assert!((0..64).any(|seed| Walk::new(&space).wander(seed, 20, || false).is_err()));
}

#[test]
fn runs_deliver_all_parts_of_a_large_snapshot() {
    // The receiver counts the parts that arrive in order, and acknowledges each.
    let cluster = toys(2, |toy, event, out| match event {
        Some(Event::Input(())) if toy.id == n(0) => (0..60).for_each(|part| out.send(n(1), part)),
        Some(Event::Message { from, message }) if toy.id == n(1) && message == toy.x => {
            toy.x += 1;
            out.send(from, message);
        }
        _ => {}
    });
    all_fail(&below(60, cluster).inputs([()]).budget("snapshots", 1, |_| true).into_space(), "Small");
}

/// Toy 0 asks until toy 1 says yes, which that does once its timer has expired. `x` is 1 from then on.
fn retries<const IS_ELECTED: bool>() -> Cluster<Toy> {
    let cluster = toys(2, |toy, event, out| match (toy.id == n(0), event) {
        (true, None | Some(Event::Message { message: 0, .. })) => out.send(n(1), 0),
        (true, Some(_)) => toy.x = 1,
        (false, None) => out.arm(()),
        (false, Some(Event::Timer(()))) if IS_ELECTED => toy.x = 1,
        (false, Some(Event::Timer(()))) => out.arm(()),
        (false, Some(_)) => out.send(n(0), toy.x),
    });
    cluster.network(Network::InFlight).eventually("Served", |toys| toys[0].x == 1).fair_steps(0)
}

#[test]
fn time_passes_while_a_client_retries_at_once() {
    for cluster in [retries::<true>(), retries::<true>().timed(|_, ()| Window::between(100, 200))] {
        let space = cluster.into_space();
        space.try_test(&quiet()).expect("the timer expires");
        all_pass(&space);
    }
    let space = retries::<false>().into_space();
    assert_eq!(space.verify_liveness(&quiet()).goals[0].status, Status::Violated);
    all_fail(&space, "Served");
}

/// Toy 0 sends three equal credits, at its start or when its timer expires.
fn credits<const IS_AT_START: bool>() -> Cluster<Toy> {
    let cluster = toys(2, |toy, event, out| match (toy.id == n(0), event) {
        (true, None) if !IS_AT_START => out.arm(()),
        (true, _) => (0..3).for_each(|_| out.send(peer(toy), 0)),
        (false, event) => toy.x += u32::from(event.is_some()),
    });
    let cluster = cluster.network(Network::InFlight).budget("timeouts", 0, |_| true);
    cluster.inputs([()]).environment(|_, _| false).eventually("Paid", |toys| toys[1].x == 3)
}

#[test]
fn a_goal_that_needs_a_message_that_was_left_out_says_so() {
    for story in all_fail(&credits::<true>().copies(2).into_space(), "Paid") {
        assert!(story.contains("more equal messages were sent than can be in flight"), "{story}");
    }
    all_pass(&credits::<true>().into_space());
}

#[test]
fn the_limit_on_equal_messages_does_not_end_a_fair_run() {
    let space = credits::<false>().copies(2).into_space();
    let mut walk = Walk::new(&space);
    assert_eq!(walk.wander(0, 10, || false), Ok(()));
    assert!(walk.caveats().iter().any(|caveat| caveat.contains("more equal messages")));
}

#[test]
fn a_search_tells_a_story_even_if_the_shortest_would_take_too_long() {
    // Toy 0 is stuck after ten of thirty messages, in the right order. Its answers make the full search explode.
    let cluster = toys(2, |toy, event, out| match (toy.id == n(0), event) {
        (false, None) => (0..30).for_each(|message| out.send(n(0), message)),
        (true, Some(Event::Message { message, .. })) => {
            out.send(n(1), 100 * toy.x + message);
            toy.x += u32::from(toy.x < 10 && message == 3 * toy.x);
        }
        _ => {}
    });
    let space = cluster.eventually("Free", |toys| toys[0].x < 10).into_space();
    let report = space.verify_liveness(&Limits { time: Some(Duration::from_secs(2)), ..quiet() });
    assert_eq!(report.goals[0].trace.as_ref().map(|trace| trace.lines.len()), Some(10), "{report}");
}

/// Two toys offer themselves when their timers expire, and withdraw if the other's offer crosses theirs. `x` is 1 while a toy
/// offers itself, 2 once it has won, and 3 once it has lost.
fn rivals<const GIVES_UP: bool>() -> Cluster<Toy> {
    let cluster = toys(2, |toy, event, out| match (toy.x, event) {
        (_, None) => out.arm(()),
        (0 | 1, Some(Event::Timer(()))) => {
            toy.x = 1;
            out.send(peer(toy), 0);
            out.arm(());
        }
        (0, Some(Event::Message { message: 0, .. })) => {
            toy.x = 3;
            out.send(peer(toy), 1);
        }
        (1, Some(Event::Message { message: 0, .. })) => toy.x = if GIVES_UP { 3 } else { 0 },
        (1, Some(Event::Message { .. })) => toy.x = 2,
        (_, Some(Event::Timer(()))) => out.arm(()),
        _ => {}
    });
    let cluster = cluster.network(Network::InFlight).budget("timeouts", 1, |_| true);
    cluster.eventually("Won", |toys| toys.iter().any(|toy| toy.x == 2)).fair_steps(0)
}

#[test]
fn random_timeouts_end_a_tie_but_do_not_hide_what_a_tie_has_broken_for_good() {
    let ties = rivals::<false>().into_space();
    assert_eq!(ties.verify_liveness(&quiet()).goals[0].status, Status::Violated);
    all_pass(&ties);
    let hunt = ties.hunt(&quiet());
    assert!(hunt.counterexample().is_none() && hunt.to_string().contains("run equally long"), "{hunt}");
    all_fail(&rivals::<true>().into_space(), "Won");
}

/// Raft's election as it ships, without a word on its timeouts.
fn election(servers: u8, down: u8) -> Space {
    let servers = NodeSet::first(servers);
    let is_led = |running: &[&Election]| {
        let leader = running.iter().find(|server| server.is_leader()).map(|server| server.id());
        leader.is_some() && running.iter().all(|server| server.leader() == leader)
    };
    let configs = servers.iter().map(|id| Config::new(id, servers).expect("it is a voter"));
    let cluster = Cluster::<Election>::new(configs).crashes(1).eventually_always("Led", is_led);
    cluster.may_stay_down(down, servers).fair_steps(0).into_space()
}

#[test]
fn an_election_needs_no_tuning_while_a_minority_is_down() {
    for (servers, down) in [(3, 1), (5, 2)] {
        let space = election(servers, down);
        for seed in 0..althing_test_support::sized(16, 2000) {
            let walked = Walk::new(&space).wander(seed, 50, || false);
            walked.unwrap_or_else(|violation| panic!("seed {seed}: {}", violation.story(&space)));
        }
        let caveats = Walk::new(&space).caveats();
        assert!(
            caveats.iter().any(|caveat| caveat.contains("if all timers run equally long")),
            "{caveats:?}"
        );
    }
}

#[test]
fn the_story_of_a_goal_begins_with_who_is_down_and_ends_with_each_node() {
    let hunt = election(3, 2).hunt(&quiet());
    let findings = hunt.counterexample().expect("one server cannot elect itself");
    assert!(findings.to_string().contains("\n  goal       Led "), "{findings}");
    let trace = violation(findings, "Led");
    assert!(trace.to_string().starts_with("the goal Led is violated"), "{trace}");
    let story = trace.story();
    let down = story.lines().next().and_then(|line| line.strip_prefix("down once faults have ended: "));
    let (_, nodes) = story.split_once("after the last step:\n").expect("it ends with the nodes");
    let marked: Vec<_> = nodes
        .lines()
        .map(str::trim)
        .filter_map(|line| line.strip_suffix(": down").or(line.split_once(" (down): ").map(|(node, _)| node)))
        .collect();
    assert_eq!((down, marked.len(), nodes.lines().count()), (Some(&*marked.join(", ")), 2, 3), "{story}");
}

#[test]
fn a_search_lets_as_many_nodes_stay_down_as_are_declared() {
    let holds = |count, nodes| {
        let cluster = toys(4, COUNT).inputs([()]).budget("inputs", 1, |_| true).may_stay_down(count, nodes);
        let report =
            cluster.eventually("Three", |toys| toys.len() >= 3).into_space().verify_liveness(&quiet());
        report.goals[0].status == Status::Holds
    };
    let all = NodeSet::first(4);
    assert_eq!([holds(1, all), holds(2, all), holds(2, NodeSet::first(1))], [true, false, true]);
    let stranger = toys(2, COUNT).inputs([()]).may_stay_down(1, all).eventually("Any", |_| true);
    fails(&verify(stranger), "Declaration", &["may_stay_down() names a node"]);
}
