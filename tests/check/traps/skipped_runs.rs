//! These declarations make the checker skip runs. Every kind of check must notice that, fail, and name the cause.

use std::time::Duration;

use althing::observe::{Cause, History, Step};
use althing::{NodeSet, Op};
use althing_check::time::Window;
use althing_check::walk::{Walk, choices};
use althing_check::{CaveatKind, Model, Space};
use proptest::strategy::{Strategy, ValueTree};
use proptest::test_runner::TestRunner;

use super::*;

const RUNS: u8 = 64;
const STEPS: usize = 30;

/// A way to check a space. It returns what the user reads if the check fails.
type Check = fn(&Space) -> Option<String>;

const CHECKS: [(&str, Check); 7] = [
    ("verify", |space| failure(&space.verify(&quiet()))),
    ("verify_at_random", |space| failure(&space.verify_at_random(RUNS.into(), STEPS, &quiet()))),
    ("hunt", hunt),
    ("wander", wander),
    ("step", step),
    ("proptest", run_cases),
    ("fuzz", fuzz),
];

#[test]
fn a_wrong_dead_fails() {
    /// n0 sends one message. n1 ignores it before its input, and with `IS_WRONG` violates `Small` if it arrives later.
    fn cluster<const IS_WRONG: bool>() -> Cluster<Toy> {
        let rule: Rule = |toy, event, out| match event {
            Some(Event::Input(())) if toy.id == n(0) => out.send(n(1), 7),
            Some(Event::Input(())) if toy.x == 0 => toy.x = 1,
            Some(Event::Message { .. }) if IS_WRONG && toy.x == 1 => toy.x = 2,
            _ => {}
        };
        below(2, toys(2, rule))
            .first([(n(0), ())])
            .inputs([()])
            .environment(|toy, _| toy.id == n(1))
            .dead(|_, _, toy| toy.x == 0)
    }

    fails_unless_acknowledged(cluster::<true>, CaveatKind::WrongDead, "dead() may hide runs");
    fails_unless_acknowledged(
        || cluster::<true>().ordered_links(2),
        CaveatKind::WrongDead,
        "dead() may hide runs",
    );
    passes(&Model::of("twin", cluster::<false>));
}

#[test]
fn a_property_that_can_tell_an_interrupted_broadcast_fails_with_symmetry() {
    fn cluster<const COUNTS_SENDS: bool>() -> Cluster<Toy> {
        let rule: Rule = |toy, event, out| {
            if event == Some(Event::Input(())) && toy.x == 0 {
                toy.x = 1;
                for to in NodeSet::first(3).without(toy.id) {
                    out.send(to, 0);
                }
            }
        };
        let cluster = toys(3, rule).inputs([()]).crashes(1).symmetric();
        cluster.each_step("AllOrNone", |step| !COUNTS_SENDS || step.sends().count() != 1)
    }

    fails_unless_acknowledged(
        cluster::<true>,
        CaveatKind::UninterruptedBroadcasts,
        "no crash interrupts a broadcast",
    );
    passes(&Model::of("twin", cluster::<false>));
}

/// The values that have been proposed, as bits. An input proposes 1, and a message its content.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct Proposals(u32);

impl History<Toy> for Proposals {
    fn observe(&mut self, step: &Step<'_, Toy>) {
        match step.cause {
            Cause::Event(Event::Input(())) => self.0 |= 1 << 1,
            Cause::Event(Event::Message { message, .. }) => self.0 |= 1 << message,
            Cause::Event(Event::Timer(())) | Cause::Restart => {}
        }
    }
}

/// n0 proposes 2 and 3. n1 decides the first proposal that it gets, and ignores the later ones.
fn decider() -> Cluster<Toy, Proposals> {
    let rule: Rule = |toy, event, out| match event {
        None if toy.id == n(0) => [2, 3].into_iter().for_each(|value| out.send(n(1), value)),
        Some(Event::Input(())) if toy.x == 0 => toy.x = 1,
        Some(Event::Message { message, .. }) if toy.x == 0 => toy.x = message,
        _ => {}
    };
    Cluster::<Toy, Proposals>::new(configs(2, rule))
        .crashes(0)
        .inputs([()])
        .environment(|toy, _| toy.id == n(1))
        .always("Validity", |view| {
            view.machines().all(|toy| toy.x == 0 || view.history().0 >> toy.x & 1 == 1)
        })
}

#[test]
fn a_history_sees_the_events_that_a_node_ignores() {
    passes(&Model::of("decider", decider));

    // At most one of the three proposals changes the node.
    for (name, check) in CHECKS {
        let space = decider().always("NotAll", |view| view.history().0 != 0b1110).into_space();
        assert!(check(&space).is_some_and(|failure| failure.contains("NotAll")), "{name}");
    }
}

#[test]
fn a_dead_message_that_the_history_would_notice_fails() {
    let cluster = || decider().dead(|_, _, toy| toy.x > 0);
    fails_unless_acknowledged(cluster, CaveatKind::WrongDead, "the history would notice");
}

/// Whether a message has arrived that nobody has sent.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct Forgery {
    is_sent: bool,
    has_happened: bool,
}

impl History<Toy> for Forgery {
    fn observe(&mut self, step: &Step<'_, Toy>) {
        self.is_sent |= step.performed.iter().any(|op| matches!(op, Op::Send { .. }));
        self.has_happened |= !self.is_sent && matches!(step.cause, Cause::Event(Event::Message { .. }));
    }
}

#[test]
fn a_dead_message_is_not_shown_to_the_history_of_a_run_that_never_sent_it() {
    let rule: Rule = |toy, event, out| {
        if matches!(event, Some(Event::Input(()))) && toy.id == n(0) && toy.x == 0 {
            toy.x = 1;
            out.send(n(1), 1);
        }
    };
    let cluster = move || {
        Cluster::<Toy, Forgery>::new(configs(2, rule))
            .crashes(0)
            .inputs([()])
            .dead(|_, _, _| true)
            .always("NoForgery", |view| !view.history().has_happened)
    };
    passes(&Model::of("sender", cluster));
}

#[test]
fn a_write_behind_that_nobody_acknowledges_fails() {
    fn cluster() -> Cluster<Toy> {
        let rule: Rule = |toy, event, out| match event {
            Some(_) if toy.disk.0 == 0 => toy.disk.record_behind(1, out),
            Some(_) => toy.x = 1,
            None => {}
        };
        toys(1, rule).inputs([()]).environment(|toy, _| toy.disk.0 == 0)
    }

    fails_unless_acknowledged(
        cluster,
        CaveatKind::UnacknowledgedWrites,
        "declare that input with acknowledges()",
    );
    passes(&Model::of("acknowledged", || cluster().acknowledges(|_| Some(()))));
    passes(&Model::of("never reported", || cluster().acknowledges(|_| None)));

    // The node waits for the acknowledgement, but that is no fault of its own.
    let waiting = cluster().deadlock_free(|view| view.machines().all(|toy| toy.x == toy.disk.0));
    violation(&verify(waiting), "Declaration");
}

#[test]
fn a_history_that_counts_an_outage_twice_fails() {
    #[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
    struct Restarts<const COUNTS_CRASHED: bool>(u8);

    impl<const COUNTS_CRASHED: bool> History<Toy> for Restarts<COUNTS_CRASHED> {
        fn observe(&mut self, step: &Step<'_, Toy>) {
            let begins_outage = step.crashed && step.performed.is_empty();
            if matches!(step.cause, Cause::Restart) && (COUNTS_CRASHED || !begins_outage) {
                self.0 += 1;
            }
        }
    }

    /// The moment of a restart matters, because it arms a timer with a deadline.
    fn cluster<const COUNTS_CRASHED: bool>() -> Cluster<Toy, Restarts<COUNTS_CRASHED>> {
        let rule: Rule = |toy, event, out| match event {
            None => out.arm(()),
            Some(_) => toy.x = 1,
        };
        Cluster::new(configs(1, rule)).crashes(1).timed(|_, ()| Window::between(2, 2))
    }

    fails_unless_acknowledged(cluster::<true>, CaveatKind::SkippedOutages, "some nodes restarted at once");
    passes(&Model::of("twin", cluster::<false>));
}

#[test]
fn a_step_with_too_many_crash_points_fails() {
    fn cluster<const OUTPUTS: usize>() -> Cluster<Toy> {
        let rule: Rule = |toy, event, out| {
            if event.is_some() && toy.x == 0 {
                toy.x = 1;
                for _ in 0..OUTPUTS {
                    out.output(());
                }
            }
        };
        toys(1, rule).inputs([()]).crashes(1).each_step("Not299", |step| step.performed.len() != 299)
    }

    fails_unless_acknowledged(cluster::<300>, CaveatKind::TooManyCrashPoints, "some crashes were left out");
    passes(&Model::of("twin", cluster::<3>));
}

#[track_caller]
fn fails_unless_acknowledged<H: History<Toy>>(
    cluster: fn() -> Cluster<Toy, H>,
    kind: CaveatKind,
    cause: &str,
) {
    for (name, check) in CHECKS {
        let failure = check(&cluster().into_space()).unwrap_or_else(|| panic!("{name} passes"));
        assert!(failure.contains("Declaration"), "{name}: {failure}");
        assert!(failure.contains(cause), "{name}: {failure}");
        assert!(failure.contains(&format!("omits(CaveatKind::{kind:?}")), "{name}: {failure}");
    }

    // Neither another kind nor a word of the message excuses it.
    let others = Model::of("others", cluster)
        .omits(CaveatKind::Bounds, "a reason")
        .omits_named(kind, "the", "a reason");
    assert!(failure(&others.space("").expect("it has no bounds").verify(&quiet())).is_some());

    passes(&Model::of("acknowledged", cluster).omits(kind, "another check covers it"));
}

#[track_caller]
fn passes(model: &Model) {
    for (name, check) in CHECKS {
        assert_eq!(check(&model.space("").expect("it has no bounds")), None, "{name}");
    }
}

fn failure(findings: &Findings) -> Option<String> {
    findings.is_violated().then(|| findings.to_string())
}

fn hunt(space: &Space) -> Option<String> {
    let hunt = space.hunt(&Limits { time: Some(Duration::from_secs(60)), ..quiet() });
    hunt.counterexample().map(|findings| findings.to_string())
}

fn wander(space: &Space) -> Option<String> {
    let violation = (0..RUNS).find_map(|seed| Walk::new(space).wander(seed.into(), STEPS, || false).err())?;
    Some(violation.story(space))
}

fn step(space: &Space) -> Option<String> {
    let walk = |seed: u8| {
        let mut walk = Walk::new(space);
        for choice in choices(seed.into()).take(STEPS) {
            walk.step(choice)?;
        }
        walk.end()
    };
    Some((0..RUNS).find_map(|seed| walk(seed).err())?.story(space))
}

fn run_cases(space: &Space) -> Option<String> {
    let strategy = space.runs(STEPS);
    let mut runner = TestRunner::deterministic();

    let mut runs = (0..RUNS).map(|_| strategy.new_tree(&mut runner).expect("a run").current());
    runs.find(|run| run.check().is_err()).map(|run| format!("{run:?}"))
}

fn fuzz(space: &Space) -> Option<String> {
    (0..RUNS).find_map(|byte| space.try_fuzz(&[byte]).err()).map(|failure| failure.to_string())
}
