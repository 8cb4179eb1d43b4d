//! A node can crash between any two operations.

use althing::observe::{Cause, History, Step};
use althing::{NodeSet, Op};
use althing_check::{Faults, Network};

use super::*;

/// How many of each kind all nodes have performed or handled.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Relabel)]
struct Tally {
    inputs: u8,
    writes: u8,
    outputs: u8,
    sends: u8,
}

impl History<Toy> for Tally {
    fn observe(&mut self, step: &Step<'_, Toy>) {
        self.inputs += u8::from(matches!(step.cause, Cause::Event(Event::Input(()))));
        for op in step.performed {
            match op {
                Op::Write(_) => self.writes += 1,
                Op::Output(()) => self.outputs += 1,
                Op::Send { .. } => self.sends += 1,
                _ => {}
            }
        }
    }
}

/// One node gets one input, and then writes, outputs, and sends to the two others.
fn consumer(holds: fn(&Tally) -> bool) -> Cluster<Toy, Tally> {
    let rule: Rule = |toy, event, out| {
        if let Some(Event::Input(())) = event {
            toy.disk.record(1, out);
            out.output(());
            NodeSet::first(3).without(toy.id).iter().for_each(|to| out.send(to, 0));
        }
    };
    let cluster = Cluster::new(configs(3, rule)).inputs([()]).budgets([1], |_| Some(0));
    cluster.always("Atomic", move |view| holds(view.history()))
}

#[test]
fn a_crash_comes_between_a_write_an_output_and_each_send() {
    let laws: [fn(&Tally) -> bool; 3] =
        [|it| it.writes == it.outputs, |it| it.outputs <= it.sends, |it| it.sends != 1];
    for (law, network) in
        laws.into_iter().flat_map(|law| [(law, Network::Monotone), (law, Network::InFlight)])
    {
        assert!(consumer(law).network(network).crashes(0).verify(&quiet()).is_ok());
        assert_eq!(fails(&consumer(law).network(network).crashes(1).verify(&quiet()), "Atomic", &[]), 1);
    }
    let cluster = consumer(|_| true).crashes(1).each_step("NotOne", |step| step.sends().count() != 1);
    violation(&cluster.verify(&quiet()), "NotOne");
}

#[test]
fn a_step_without_a_lasting_effect_has_not_happened() {
    // A real consumer can take an input and crash before it has stored it.
    let findings = consumer(|it| it.inputs == it.writes).crashes(1).verify(&quiet());
    assert!(findings.is_ok() && assumes(&findings, "has not happened"), "{findings}");
}

#[test]
fn a_symmetric_cluster_says_that_it_interrupts_no_broadcast() {
    let findings = consumer(|it| it.sends != 1).crashes(1).symmetric().verify(&quiet());
    fails(&findings, "Declaration", &["no crash interrupts a broadcast", "remove symmetric()"]);
    violation(&consumer(|it| it.outputs <= it.sends).crashes(1).symmetric().verify(&quiet()), "Atomic");
}

/// The disk has 7, or is empty. A restart rewrites it in two writes, and 9 is what the first leaves.
fn compactor(crashes: u8) -> Cluster<Toy> {
    let cluster = toys(1, |toy, event, out| match (event, toy.disk.0) {
        (Some(_), 0) => toy.disk.record(7, out),
        (None, 7) => [9, 7].into_iter().for_each(|it| toy.disk.record(it, out)),
        _ => {}
    });
    cluster.inputs([()]).crashes(crashes).always("Kept", |view| view.cells().all(|it| it.disk.0 != 9))
}

#[test]
fn a_second_crash_interrupts_the_restart() {
    assert!(verify(compactor(1)).is_ok());
    for crashes in [2, Faults::ENDLESS] {
        let space = compactor(crashes).into_space();
        for findings in [
            space.verify(&quiet()),
            space.verify_by_stateright(&quiet()),
            space.verify_at_random(50, 200, &quiet()),
        ] {
            let story = violation(&findings, "Kept").story();
            assert!(story.contains("3. n0: crash during the restart\n       does: write 9\n       note: the crash prevents: write 7\n"), "{story}");
        }
    }
}

#[test]
fn a_node_restarts_before_an_invariant_sees_it() {
    let cluster = compactor(3).always("InStep", |view| view.cells().all(|it| it.disk == *it.machine.disk));
    assert!(cluster.into_space().only("InStep").verify(&quiet()).is_ok());
}

/// Writes 1 and then 2, at its first start or at an input.
fn formatter<const AT_START: bool>() -> Cluster<Toy> {
    let cluster = toys(2, |toy, event, out| {
        if toy.disk.0 == 0 && event.is_none() == AT_START {
            [1, 2].into_iter().for_each(|it| toy.disk.record(it, out));
        }
    });
    cluster.crashes(1).always("Whole", |view| view.cells().all(|it| it.disk.0 != 1)).traceable()
}

#[test]
fn a_crash_interrupts_the_first_start_and_the_first_inputs() {
    let first = || formatter::<false>().first([(n(1), ())]);
    for (cluster, words) in [
        (formatter::<true>(), "crash during the first start"),
        (formatter::<true>().symmetric(), "crash during the first start"),
        (first(), "n1: input (), crash"),
        (first().symmetric(), "n1: input (), crash"),
    ] {
        let space = cluster.into_space();
        for findings in [space.verify(&quiet()), space.verify_at_random(200, 50, &quiet())] {
            let trace = violation(&findings, "Whole");
            assert!(trace.story().contains(words) && space.actions_of(&trace.lines).is_ok(), "{trace}");
        }
        assert!((0..=u8::MAX).any(|byte| space.try_fuzz(&[byte; 2]).is_err()));
    }
}

#[test]
fn a_first_input_that_has_left_no_trace_is_given_again() {
    let cluster = toys(1, |toy, event, out| {
        if event == Some(Event::Input(())) {
            out.arm(());
            toy.disk.record(1, out);
        }
    });
    let cluster = cluster.first([(n(0), ())]).crashes(1);
    let findings = verify(cluster.always("Given", |view| view.cells().all(|it| it.disk.0 == 1)));
    assert!(findings.is_ok() && assumes(&findings, "a first input is given again"), "{findings}");
}

#[test]
fn no_crash_interrupts_a_prologue() {
    let findings = verify(formatter::<false>().prologue([(n(1), Event::Input(()))]));
    assert!(findings.is_ok() && notes(&findings, "no crash interrupts the prologue"), "{findings}");
    violation(&verify(formatter::<false>().first([(n(1), ())])), "Whole");
}

#[test]
fn a_message_can_come_again_after_a_crash_has_interrupted_it() {
    let cluster = |duplicates| {
        let cluster = toys(2, |toy, event, out| match (event, toy.disk.0) {
            (None, _) if toy.id == n(0) => out.send(n(1), 0),
            (Some(_), 0) => [1, 2].into_iter().for_each(|it| toy.disk.record(it, out)),
            (Some(_), 1) => toy.x = 1,
            _ => {}
        });
        below(1, cluster).network(Network::InFlight).faults(Faults {
            crashes: 1,
            duplicates,
            ..Faults::default()
        })
    };
    assert!(verify(cluster(0)).is_ok());
    violation(&verify(cluster(1)), "Small");
    violation(&verify(cluster(1).ordered_links(2)), "Small");
}

#[test]
fn a_step_with_too_many_crashes_to_name_says_so() {
    let chatty = toys(1, |_, event, out| (0..300).filter(|_| event.is_some()).for_each(|_| out.output(())));
    let findings =
        verify(chatty.inputs([()]).crashes(1).each_step("Not299", |step| step.performed.len() != 299));
    fails(&findings, "Declaration", &["some crashes were left out"]);

    let busy =
        toys(1, |toy, event, out| (0..300).filter(|_| event.is_some()).for_each(|_| toy.disk.record(1, out)));
    let space = busy.inputs([()]).crashes(1).into_space();
    fails(&space.verify(&quiet()), "Declaration", &["299 points where it can crash"]);
    let walked = althing_check::walk::Walk::new(&space).wander(0, 100, || false);
    assert_eq!(walked.map_err(|violation| violation.property), Err("Declaration"));
}

#[test]
fn a_walk_ends_if_nothing_can_happen_after_the_first_inputs() {
    let space = toys(1, COUNT).first([(n(0), ())]).crashes(1).can_crash(|_| false).into_space();
    let tries = std::cell::Cell::new(0);
    let walked =
        althing_check::walk::Walk::new(&space).wander(0, 20, || tries.replace(tries.get() + 1) > 1_000);
    assert!(walked.is_ok() && tries.get() < 1_000);
}
