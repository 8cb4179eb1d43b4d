//! Late expiries, time that stops, and the time of liveness.

use althing_check::liveness::LivenessReport;
use althing_check::time::Window;
use althing_check::trace::{Header, VERSION};
use althing_check::{Faults, Liveness};

use super::*;

/// Node 0 renews a lease at an input, and `x` is then 1. `x` is 2 if it expires while the renewed timer still runs.
fn renewal<const DISARMS: bool>(late_timers: u8) -> Findings {
    let cluster = toys(1, |toy, event, out| match event {
        None => out.arm(()),
        Some(Event::Input(())) => {
            DISARMS.then(|| out.disarm(()));
            out.arm(());
            toy.x = 1;
        }
        Some(_) => toy.x = 2,
    });
    let cluster = cluster
        .inputs([()])
        .timed(|_, ()| Window::between(3, 4))
        .faults(Faults { late_timers, ..Faults::default() });
    verify(cluster.each_node("FullTerm", |cell| cell.machine.x != 2 || cell.timers.is_empty()))
}

#[test]
fn the_old_expiry_of_a_renewed_timer_can_still_come() {
    assert!(renewal::<true>(0).is_ok() && renewal::<false>(0).is_ok());
    violation(&renewal::<false>(1), "FullTerm");
    let expected = "  1. n0: input ()
       does: disarm (); arm ()
       note: timer () of n0 runs for 3 to 4 ticks
       now:  x: 0 -> 1
  2. n0: timer () expires
       does: nothing
       note: this is a late expiry, from before the timer was stopped or restarted
       now:  x: 1 -> 2
";
    assert_eq!(violation(&renewal::<true>(1), "FullTerm").story(), expected);
}

#[test]
fn a_timer_that_stops_time_fails() {
    // An input starts the timer of node 0. That of node 1 would violate the invariant a tick after a message.
    let cluster = |rule| {
        let cluster = below(1, toys(2, rule)).inputs([()]).environment(|toy, _| toy.id == n(0));
        cluster.timed(|node, ()| Window::between(node.get() as u16, node.get() as u16)).into_space()
    };
    fn rule<const REPEATS: bool>(toy: &mut Toy, event: Option<Event<Toy>>, out: &mut Outbox<Toy>) {
        match event {
            Some(Event::Timer(())) if toy.id == n(1) => toy.x = 1,
            Some(Event::Timer(())) if !REPEATS => out.send(n(1), 0),
            Some(_) => out.arm(()),
            None => {}
        }
    }
    let words = ["time stops here", "n0: timer () expires", "at least one tick"];
    assert_eq!(fails(&cluster(rule::<true>).verify(&quiet()), "Declaration", &words), 1);
    fails(&cluster(rule::<true>).verify_at_random(5, 20, &quiet()), "Declaration", &words);
    violation(&cluster(rule::<false>).verify(&quiet()), "Small");

    // Beyond its bound, this machine would let time pass.
    let counting = toys(1, |toy, _, out| {
        toy.x += 1;
        (toy.x < 9).then(|| out.arm(()));
    });
    let counting = counting.timed(|_, ()| Window::between(0, 0)).bound_states("few", |toy| toy.x < 5);
    fails(&verify(counting), "Declaration", &words);
}

/// Node 0 sends heartbeats. Node 1 trusts it (`x` is 1) until its timeout.
fn untimed_detector() -> Cluster<Toy> {
    toys(2, |toy, event, out| {
        match event {
            Some(Event::Timer(())) if toy.id == n(0) => out.send(n(1), 0),
            _ => toy.x = u32::from(matches!(event, Some(Event::Message { .. }))),
        }
        out.arm(());
    })
}

fn detector(heartbeat: Window, timeout: Window) -> Cluster<Toy> {
    untimed_detector().timed(move |node, ()| if node == n(0) { heartbeat } else { timeout }).traceable()
}

fn trusts(toys: &[&Toy]) -> bool {
    toys.iter().any(|toy| toy.x == 1)
}

fn live(cluster: Cluster<Toy>) -> Findings<LivenessReport> {
    let space = cluster.into_space();
    let findings = space.verify_liveness(&quiet());
    for trace in findings.goals.iter().filter_map(|goal| goal.trace.as_ref()) {
        assert!(space.actions_of(&trace.lines).is_ok(), "{trace}");
    }
    findings
}

#[test]
fn a_full_link_that_holds_back_time_is_pointed_out() {
    let check = |capacity| {
        let cluster = detector(Window::between(1, 1), Window::between(5, 5)).ordered_links(capacity);
        verify(cluster.each_step("KeepsTrust", |step| step.after.x >= step.before.x))
    };
    assert!(check(2).is_ok() && notes(&check(2), "held back time"), "{}", check(2));
    violation(&check(5), "KeepsTrust");
    let cluster = detector(Window::between(1, 1), Window::between(3, 3)).ordered_links(2);
    assert!(live(cluster.eventually_always("trusts", trusts)).is_ok());
}

#[test]
fn liveness_uses_every_moment_of_the_windows() {
    let windows = || (1..=3).flat_map(|earliest| (earliest..=3).map(move |latest| (earliest, latest)));
    for (heartbeat, timeout) in
        windows().flat_map(|heartbeat| windows().map(move |timeout| (heartbeat, timeout)))
    {
        let [beat, wait] = [heartbeat, timeout].map(|(earliest, latest)| Window::between(earliest, latest));
        let findings = live(detector(beat, wait).eventually_always("trusts", trusts));
        assert_eq!(findings.is_ok(), heartbeat.1 < timeout.0, "{heartbeat:?} {timeout:?}: {findings}");
        assert!(
            findings.is_ok() || findings.goals[0].trace.as_ref().is_some_and(|it| it.cycle.is_some()),
            "{findings}"
        );
    }
}

#[test]
fn a_timer_without_a_deadline_expires_some_time() {
    for heartbeat in [Window::ANY, Window::from(1)] {
        let cluster = || detector(heartbeat, Window::between(3, 3));
        assert!(live(cluster().eventually("trusts", trusts)).is_ok());
        assert_eq!(live(cluster().eventually_always("trusts", trusts)).goals[0].status, Status::Violated);
    }
}

fn liveness(may_be_down: fn(NodeId) -> bool) -> Liveness<Toy> {
    Liveness {
        expires: |(), _| 1,
        may_be_first: |_, _| true,
        may_be_down,
        within: Box::new(|_| true),
        goals: Vec::new(),
    }
}

#[test]
fn expires_only_adds_what_a_window_leaves_open() {
    let check = |heartbeat| {
        live(
            detector(heartbeat, Window::between(3, 3))
                .live(liveness(|_| false))
                .eventually_always("trusts", trusts),
        )
    };
    assert!(check(Window::ANY).is_ok() && notes(&check(Window::ANY), "other moments were not explored"));
    assert_eq!(check(Window::between(1, 3)).goals[0].status, Status::Violated);
}

#[test]
fn a_timeout_without_room_for_latency_reaches_its_goal() {
    let cluster = || detector(Window::between(1, 1), Window::between(2, 2));
    let findings = live(cluster().eventually_always("trusts", trusts));
    assert!(findings.is_ok() && assumes(&findings, "messages are faster than timers"), "{findings}");
    violation(&verify(cluster().each_step("KeepsTrust", |step| step.after.x >= step.before.x)), "KeepsTrust");
}

#[test]
fn a_timeout_without_room_for_jitter_reaches_its_goal_unless_it_is_timed() {
    let fixed = Liveness {
        expires: |(), is_first| if is_first { 1 } else { 2 },
        may_be_first: |_, node| node == n(0),
        ..liveness(|_| false)
    };
    let findings = live(untimed_detector().live(fixed).eventually_always("trusts", trusts));
    assert!(
        findings.is_ok() && assumes(&findings, "timers start afresh and have fixed durations"),
        "{findings}"
    );
    let timed =
        live(detector(Window::between(1, 2), Window::between(2, 2)).eventually_always("trusts", trusts));
    assert!(timed.goals[0].status == Status::Violated && !assumes(&timed, "start afresh"), "{timed}");
}

#[test]
fn no_node_stays_down_unless_it_is_named() {
    let cluster =
        |may_be_down| detector(Window::between(1, 1), Window::between(2, 2)).live(liveness(may_be_down));
    let findings = live(cluster(|node| node == n(7)).eventually("trusts", trusts));
    assert!(findings.is_ok() && assumes(&findings, "no node stays down"), "{findings}");
    let findings = live(cluster(|node| node == n(0)).eventually("trusts", trusts));
    assert!(findings.to_string().contains("n0 is down from then on"), "{findings}");
}

#[test]
fn at_most_one_node_stays_down() {
    let three = toys(3, COUNT).live(liveness(|_| true)).eventually("two run", |toys| toys.len() >= 2);
    assert_eq!(live(three).goals[0].status, Status::Holds);
    let two_have_counted = |toys: &[&Toy]| toys.len() >= 2 && toys.iter().all(|toy| toy.x == 1);
    let counters = toys(3, |toy, event, out| if event.is_none() { out.arm(()) } else { toy.x = 1 });
    let findings = live(counters.live(liveness(|_| true)).eventually("two count", two_have_counted));
    assert!(findings.is_ok() && assumes(&findings, "at most one node stays down"), "{findings}");
}

/// Each input restarts the timer, so under load it would never expire.
fn debouncer() -> Cluster<Toy> {
    let cluster = toys(1, |toy, event, out| {
        toy.x = u32::from(event == Some(Event::Timer(())));
        (toy.x == 0).then(|| out.arm(()));
    });
    cluster.inputs([()]).eventually("flushed", trusts)
}

#[test]
fn inputs_end_with_the_faults_so_starvation_goes_unseen() {
    let findings = live(debouncer());
    assert!(findings.is_ok() && assumes(&findings, "inputs end when faults end"), "{findings}");
}

#[test]
fn states_in_which_no_node_may_be_first_are_pointed_out() {
    let check = |may_be_first| live(debouncer().live(Liveness { may_be_first, ..liveness(|_| false) }));
    assert!(notes(&check(|toys, _| toys[0].x == 0), "may_be_first allows no node"));
    assert!(!notes(&check(|_, _| true), "may_be_first"));
}

#[test]
fn a_cycle_closes_although_it_leaves_a_late_expiry_behind() {
    let space = |late_timers| {
        // The second `arm` restarts the timer.
        let cluster = toys(1, |_, event, out| (0..=u8::from(event.is_some())).for_each(|_| out.arm(())));
        cluster
            .traceable()
            .faults(Faults { late_timers, ..Faults::default() })
            .eventually("never", |_| false)
            .into_space()
    };
    let trace = space(0).verify_liveness(&quiet()).goals[0].trace.clone().expect("the goal is missed");
    let header = Header {
        althing_trace: VERSION,
        model: String::new(),
        bounds: String::new(),
        mutant: None,
        property: Some(trace.property),
        steps: None,
        cycle: trace.cycle,
    };
    assert!(space(1).replay(&header, &trace.lines).expect("the trace conforms").misses_goal);
}
