//! With default settings, a check passes only if it has checked all that the cluster declares.

use althing::observe::{History, Step};
use althing::{NodeSet, Op};
use althing_check::{CaveatKind, Faults, Goal, How, Liveness, Model, Space, Spill, Tamper};

use super::*;

/// n0 grants its vote to whoever asks first, and remembers that on its disk. `x` is 1 at a node that has got the vote.
fn ballot<const SENDS_FIRST: bool>() -> Cluster<Toy> {
    let rule: Rule = |toy, event, out| match event {
        Some(Event::Input(())) if toy.id != n(0) => out.send(n(0), 0),
        Some(Event::Message { from, .. }) if toy.id == n(0) && toy.disk.0 == 0 => {
            if SENDS_FIRST {
                out.send(from, 1);
            }
            toy.disk.record(1, out);
            if !SENDS_FIRST {
                out.send(from, 1);
            }
        }
        Some(Event::Message { message: 1, .. }) => toy.x = 1,
        _ => {}
    };
    Cluster::<Toy>::new(configs(3, rule))
        .inputs([()])
        .always("OneVote", |view| view.machines().filter(|toy| toy.x == 1).count() <= 1)
}

#[test]
fn a_node_with_a_disk_crashes_by_default() {
    assert!(verify(ballot::<false>()).is_ok());
    violation(&verify(ballot::<true>()), "OneVote");

    let other_faults = Faults { late_timers: 1, ..Faults::default() };
    violation(&verify(ballot::<true>().faults(other_faults)), "OneVote");
    assert!(verify(ballot::<true>().crashes(0)).is_ok());
}

/// A machine without a disk, which remembers whether it has had an input.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Volatile(bool);

impl Machine for Volatile {
    type Config = ();
    type Durable = ();
    type Input = ();
    type Message = u32;
    type Timer = ();
    type Output = ();

    fn restart((): (), (): (), _: &mut Outbox<Self>) -> Self {
        Self(false)
    }

    fn durable(&self) {}

    fn step(&mut self, _: Event<Self>, _: &mut Outbox<Self>) {
        self.0 = true;
    }
}

#[althing::roles]
enum Node {
    Server(Toy),
    Client(Volatile),
}

#[test]
fn a_node_without_a_disk_crashes_only_on_request() {
    let cluster = |servers| {
        let nodes = configs(servers, |_, _, _| {}).map(Node::Server).chain([Node::Client(())]);
        Cluster::<Node>::new(nodes).inputs([Node::Client(())]).each_step("Remembers", |step| {
            step.before.as_client().is_none_or(|client| !client.0 || step.before == step.after)
        })
    };

    for servers in [0, 1] {
        let findings = cluster(servers).verify(&quiet());
        assert!(findings.is_ok(), "{findings}");
        assert_eq!(findings.scope().faults.crashes, servers);
        violation(&cluster(servers).crashes(1).verify(&quiet()), "Remembers");
    }
}

#[test]
fn the_nodes_that_can_crash_names_do_crash() {
    let cluster = || {
        Cluster::<Volatile>::new([()])
            .inputs([()])
            .each_step("Remembers", |step| !step.before.0 || step.after.0)
    };
    assert!(cluster().verify(&quiet()).is_ok());
    assert!(cluster().can_crash(|_| true).crashes(0).verify(&quiet()).is_ok());

    violation(&cluster().can_crash(|_| true).verify(&quiet()), "Remembers");
    violation(&cluster().can_crash(|_| true).can_crash(|_| false).verify(&quiet()), "Remembers");
}

#[test]
fn a_declared_fault_that_cannot_happen_is_refused() {
    let cluster = || Cluster::<Volatile>::new([()]).inputs([()]);
    let refusals = [
        (cluster().can_crash(|_| false), "can_crash() forbids it"),
        (cluster().budgets([1], |_| None).crashes_spend(|_| Some(0)), "crashes_spend() needs crashes()"),
        (cluster().tamper(Tamper::default()).tamper(Tamper::default()), "tamper() was called twice"),
    ];
    for (cluster, cause) in refusals {
        fails(&cluster.verify(&quiet()), "Declaration", &[cause]);
    }
}

#[test]
fn a_node_that_sends_to_itself_is_told_what_to_do() {
    let cluster = toys(1, |toy, event, out| event.into_iter().for_each(|_| out.send(toy.id, 7)));
    fails(&verify(cluster.inputs([()])), "Contract", &["n0 sends 7 to itself", "handle it in the same step"]);
}

/// A toy whose timer sets `x` to 1, if it has started.
fn sleeper(goal: fn(&[&Toy]) -> bool) -> Cluster<Toy> {
    let rule: Rule = |toy, event, out| match event {
        None => out.arm(()),
        Some(_) => toy.x = 1,
    };
    below(2, toys(1, rule)).eventually("Wakes", goal)
}

#[test]
fn every_search_checks_the_goals() {
    let searches: [fn(&Space) -> Findings; 4] = [
        |space| space.verify(&quiet()),
        |space| space.verify_in_full(&quiet()),
        |space| space.verify_by_stateright(&quiet()),
        |space| {
            let folder = tempfile::tempdir().expect("a folder");
            let spill = Spill { folder: folder.path().into(), name: "goals".into(), buffer: Some(1 << 20) };
            space.verify_on_disk(&quiet(), &spill).expect("the folder can be used")
        },
    ];

    for search in searches {
        let reached = search(&sleeper(|toys| toys[0].x == 1).into_space());
        assert!(reached.is_ok(), "{reached}");
        assert_eq!(reached.properties.last().map(|goal| goal.name), Some("Wakes"));
        assert!(reached.caveats().is_empty(), "{reached}");

        violation(&search(&sleeper(|toys| toys[0].x == 2).into_space()), "Wakes");
        fails(&search(&sleeper(|_| true).into_space()), "Declaration", &["Wakes shows nothing"]);
    }
}

#[test]
fn a_model_can_acknowledge_what_it_omits() {
    let passes_only_with = |kind, model: Model| {
        assert!(!model.space("").expect("it has no bounds").verify(&quiet()).is_ok());

        let model = model.omits(kind, "another check covers it");
        let findings = model.space("").expect("it has no bounds").verify(&quiet());
        assert!(findings.is_ok(), "{findings}");
        assert!(findings.caveats().iter().any(|caveat| caveat.kind() == kind), "{findings}");
    };

    passes_only_with(CaveatKind::GoalsUnchecked, Model::of("sleeper", || sleeper(|_| false)));

    let chatty = || {
        let rule: Rule = |_, event, out| (0..300).filter(|_| event.is_some()).for_each(|_| out.output(()));
        toys(1, rule).inputs([()]).crashes(1).each_step("Not299", |step| step.performed.len() != 299)
    };
    passes_only_with(CaveatKind::TooManyCrashPoints, Model::of("chatty", chatty));
}

#[test]
fn a_second_call_keeps_the_list_of_the_first() {
    let counter = || below(2, toys(1, COUNT));
    let input = || (n(0), Event::Input(()));

    let after_twice = [
        counter().inputs([()]).inputs([]),
        counter().choices(|_| vec![()]).choices(|_| Vec::new()),
        counter().first([(n(0), ())]).first([(n(0), ())]),
        counter().prologue([input()]).prologue([input()]),
    ];
    for cluster in after_twice {
        violation(&verify(cluster), "Small");
    }
}

#[test]
fn the_budgets_of_each_call_keep_their_indices() {
    let rule: Rule = |toy, event, out| {
        match event {
            Some(Event::Input(())) => toy.x += 1,
            Some(_) => toy.x += 10,
            None => {}
        }
        out.arm(());
    };
    let of_inputs = |event: &Event<Toy>| (*event == Event::Input(())).then_some(0);
    let of_timers = |event: &Event<Toy>| (*event == Event::Timer(())).then_some(0);

    for (inputs, timers) in [(1, 2), (3, 1), (0, 2)] {
        let highest = u32::from(inputs + 10 * timers);
        let cluster = || toys(1, rule).inputs([()]).budgets([inputs], of_inputs).budgets([timers], of_timers);
        assert!(verify(below(highest + 1, cluster())).is_ok());
        violation(&verify(below(highest, cluster())), "Small");
    }

    let spends_the_next = toys(1, rule).budgets([1], |_| Some(1)).budgets([1], of_timers);
    fails(&verify(spends_the_next), "Declaration", &["budget"]);
}

#[test]
fn the_transitions_and_goals_of_each_call_count() {
    let cluster = || sleeper(|toys| toys[0].x == 1);
    let findings = verify(cluster().transitions(vec!["a", "never"], |_| "a").transitions(vec!["b"], |_| "b"));
    assert_eq!(findings.transitions_uncovered, ["never"]);

    let goal = |name, reached| Liveness {
        expires: |(), _| 1,
        may_be_first: |_, _| true,
        may_be_down: |_| false,
        within: Box::new(|_: &Toy| true),
        goals: vec![Goal { name, how: How::Eventually, reached }],
    };
    let findings =
        verify(cluster().live(goal("Missed", |_| false)).live(goal("Reached", |toys| toys[0].x == 1)));
    let violated = findings.properties.iter().filter(|property| property.status == Status::Violated);
    assert_eq!(Vec::from_iter(violated.map(|property| property.name)), ["Missed"]);
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct Speakers {
    nodes: NodeSet,
    outputs: usize,
}

impl History<Toy> for Speakers {
    fn observe(&mut self, step: &Step<'_, Toy>) {
        if step.performed.contains(&Op::Output(())) {
            self.nodes = self.nodes.with(step.node);
            self.outputs += 1;
        }
    }
}

#[test]
fn a_counterexample_shows_how_each_step_changes_the_history() {
    let rule: Rule = |toy, event, out| {
        toy.x += u32::from(event.is_some());
        if toy.x >= 2 {
            out.output(());
        }
    };
    let cluster = Cluster::<Toy, Speakers>::new(configs(1, rule)).crashes(0).inputs([()]);
    let findings = cluster.always("Once", |view| view.history().outputs < 2).verify(&quiet());

    let story = "  1. n0: input ()
       does: nothing
       now:  x: 0 -> 1
  2. n0: input ()
       does: say ()
       now:  x: 1 -> 2
       history: nodes: {} -> {n0}
                outputs: 0 -> 1
  3. n0: input ()
       does: say ()
       now:  x: 2 -> 3
       history: outputs: 1 -> 2
";
    assert_eq!(violation(&findings, "Once").story(), story);
}
