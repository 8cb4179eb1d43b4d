//! A crashed node is down for any time, or for good, before it restarts.

use althing::observe::{Cause, History, Step};
use althing::{NodeSet, Op};
use althing_check::time::Window;
use althing_check::{Liveness, Network};
use proptest::test_runner::{Config, RngSeed, TestRunner};

use super::*;

/// n0 holds a lease for three ticks, which it counts on its disk. n1 takes over after six. `x` is 1 while a node holds it.
/// With `RESUMES`, n0 goes on after a restart, as if it had not been down.
fn lease<const RESUMES: bool, H: History<Toy>>() -> Cluster<Toy, H> {
    let rule: Rule = |toy, event, out| {
        if event == Some(Event::Input(())) {
            return;
        }
        if toy.id == n(1) {
            return if event.is_none() { out.arm(()) } else { toy.x = 1 };
        }
        let is_restart = event.is_none() && toy.disk.0 > 0;
        if !is_restart {
            toy.disk.record(toy.disk.0 + 1, out);
        }
        toy.x = u32::from(toy.disk.0 <= 3 && (RESUMES || !is_restart));
        if toy.x == 1 {
            out.arm(());
        }
    };
    let ticks = |node| if node == n(0) { 1 } else { 6 };
    Cluster::<Toy, H>::new(configs(2, rule))
        .timed(move |node, ()| Window::between(ticks(node), ticks(node)))
        .crashes(2)
        .always("OneHolder", |view| view.machines().filter(|toy| toy.x == 1).count() <= 1)
}

/// No crash comes before a prologue, so all nodes have their first start in the same tick.
fn on_time<H: History<Toy>>(cluster: Cluster<Toy, H>) -> Cluster<Toy, H> {
    cluster.prologue([(n(0), Event::Input(()))])
}

#[test]
fn a_crash_can_put_off_the_first_start() {
    let findings = verify(lease::<false, ()>());
    assert!(
        violation(&findings, "OneHolder").story().contains("crash during the first start; an outage begins")
    );
}

#[test]
fn time_passes_while_a_node_is_down() {
    for network in [Network::Monotone, Network::InFlight] {
        let space = on_time(lease::<true, ()>()).network(network).traceable().into_space();
        let limits = &quiet();
        for findings in [
            space.verify(limits),
            space.verify_by_stateright(limits),
            space.verify_at_random(2_000, 40, limits),
        ] {
            let trace = violation(&findings, "OneHolder");
            assert!(
                ["an outage begins", "n0: restart"].iter().all(|words| trace.story().contains(words)),
                "{trace}"
            );
            assert_eq!(
                space.actions_of(&trace.lines).map(|actions| actions.len()).ok(),
                Some(trace.lines.len())
            );
        }
        assert!(verify(on_time(lease::<false, ()>()).network(network)).is_ok());
    }
}

/// The nodes whose latest step has left `x` at 1, and whether there were ever two. With `COUNTS`, also the restarts.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct Holders<const COUNTS: bool> {
    nodes: NodeSet,
    had_two: bool,
    restarts: u8,
}

impl<const COUNTS: bool> History<Toy> for Holders<COUNTS> {
    fn observe(&mut self, step: &Step<'_, Toy>) {
        self.nodes =
            if step.after.x == 1 { self.nodes.with(step.node) } else { self.nodes.without(step.node) };
        self.had_two |= self.nodes.len() > 1;
        self.restarts += u8::from(COUNTS && matches!(step.cause, Cause::Restart));
    }
}

#[test]
fn a_history_learns_of_a_crash_when_the_outage_begins() {
    // n0 holds from its first start until its deadline. A restart ends that, but arms the timer too.
    let rule: Rule = |toy, event, out| {
        if event == Some(Event::Input(())) {
            return;
        }
        toy.x = u32::from(if toy.id == n(0) { toy.disk.0 == 0 } else { event.is_some() });
        if event.is_none() {
            toy.disk.record(1, out);
            out.arm(());
        }
    };
    let findings = on_time(Cluster::<Toy, Holders<false>>::new(configs(2, rule)))
        .timed(|node, ()| if node == n(0) { Window::between(1, 1) } else { Window::from(2) })
        .crashes(1)
        .always("NeverTwo", |view| !view.history().had_two)
        .sometimes("n0 holds", |view| view.history().nodes.contains(n(0)))
        .verify(&quiet());
    assert!(findings.is_ok() && !notes(&findings, "restarted at once"), "{findings}");
}

#[test]
fn a_history_that_counts_restarts_fails_for_lack_of_outages() {
    let cluster = lease::<true, Holders<true>>().always("TwoRestarts", |view| view.history().restarts <= 2);
    let findings = cluster.verify(&quiet());
    fails(&findings, "Declaration", &["some nodes restarted at once"]);
}

#[test]
fn a_history_of_states_sees_the_first_state() {
    fn leaders<const COUNTS: bool>() -> Findings {
        let rule: Rule = |toy, event, _| toy.x = u32::from(toy.id == n(0) || event.is_some());
        let cluster = Cluster::<Toy, Holders<COUNTS>>::new(configs(2, rule)).inputs([()]);
        cluster.always("NeverTwo", |view| !view.history().had_two).verify(&quiet())
    }
    assert_eq!(fails(&leaders::<false>(), "NeverTwo", &[]), 1);
    assert!(notes(&leaders::<true>(), "the history has not seen the first start"));
}

/// Whether n0 has been seen to lead after n1: by an output, by its state, or by a change of its state.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct Order<const STYLE: usize> {
    has_successor: bool,
    is_stale: bool,
}

impl<const STYLE: usize> History<Toy> for Order<STYLE> {
    fn observe(&mut self, step: &Step<'_, Toy>) {
        if [step.performed.contains(&Op::Output(())), step.after.x == 1, step.before.x < step.after.x][STYLE]
        {
            self.is_stale |= self.has_successor && step.node == n(0);
            self.has_successor |= step.node == n(1);
        }
    }
}

/// n0 leads after each start, until it has recorded that it has handed over to n1. It must do that before it tells n1.
fn hand_over<const STYLE: usize, const WRITES_FIRST: bool>() -> Findings {
    let rule: Rule = |toy, event, out| {
        let leads = match event {
            None => toy.id == n(0) && toy.disk.0 == 0,
            Some(Event::Input(())) => {
                WRITES_FIRST.then(|| toy.disk.record(1, out));
                out.send(n(1), 0);
                toy.disk.record(2, out);
                false
            }
            Some(_) => true,
        };
        toy.x = leads.into();
        (leads && STYLE == 0).then(|| out.output(()));
    };
    Cluster::<Toy, Order<STYLE>>::new(configs(2, rule))
        .inputs([()])
        .environment(|toy, _| toy.id == n(0))
        .crashes(1)
        .always("Fresh", |view| !view.history().is_stale)
        .verify(&quiet())
}

#[test]
fn a_history_can_see_a_restart_after_the_steps_of_others() {
    for findings in [hand_over::<0, false>(), hand_over::<1, false>(), hand_over::<2, false>()] {
        assert_eq!(fails(&findings, "Fresh", &[]), 3);
    }
    for findings in [hand_over::<0, true>(), hand_over::<1, true>(), hand_over::<2, true>()] {
        assert!(findings.is_ok(), "{findings}");
    }
}

#[test]
fn a_late_restart_without_an_output_can_go_unseen() {
    // n0 resigns in two writes, long before n1 takes over. After a crash between them, it leads again.
    fn check<const STYLE: usize>() -> Findings {
        let rule: Rule = |toy, event, out| match event {
            Some(Event::Input(())) => {}
            None if toy.disk.0 == 0 => out.arm(()),
            None if toy.disk.0 == 2 => {}
            Some(_) if toy.id == n(0) => (1..=2).for_each(|it| toy.disk.record(it, out)),
            None | Some(_) => {
                toy.x = 1;
                (STYLE == 0).then(|| out.output(()));
            }
        };
        on_time(Cluster::<Toy, Order<STYLE>>::new(configs(2, rule)))
            .timed(|node, ()| if node == n(0) { Window::between(1, 1) } else { Window::from(3) })
            .crashes(1)
            .always("Fresh", |view| !view.history().is_stale)
            .verify(&quiet())
    }
    let findings = check::<1>();
    assert!(findings.is_ok() && assumes(&findings, "when a restart without outputs happens"), "{findings}");
    violation(&check::<0>(), "Fresh");
}

/// n0 records a decision, and tells the two others. It does so again after a restart. With `RELAYS`, they tell each other.
fn broadcast<const RELAYS: bool>(may_be_down: fn(NodeId) -> bool) -> Cluster<Toy> {
    let cluster = toys(3, |toy, event, out| {
        let is_news = event.is_some() && toy.disk.0 == 0;
        if is_news {
            toy.disk.record(1, out);
        }
        if toy.disk.0 == 1 && (toy.id == n(0) || RELAYS && is_news) {
            [n(1), n(2)].into_iter().filter(|to| *to != toy.id).for_each(|to| out.send(to, 1));
        }
    });
    let within = Box::new(|_: &Toy| true);
    cluster
        .inputs([()])
        .environment(|toy, _| toy.id == n(0) && toy.disk.0 == 0)
        .live(Liveness {
            expires: |(), _| 1,
            may_be_first: |_, _| true,
            may_be_down,
            within,
            goals: Vec::new(),
        })
        .eventually_always("all or none", |toys| toys.iter().all(|toy| toy.disk == toys[0].disk))
}

#[test]
fn a_node_can_stay_down_without_a_restart() {
    let networks: [fn(Cluster<Toy>) -> Cluster<Toy>; 2] =
        [|it| it.ordered_links(2), |it| it.network(Network::InFlight)];
    for network in networks {
        let live =
            |cluster| network(cluster).can_crash(|toy| toy.id == n(0)).into_space().verify_liveness(&quiet());
        let findings = live(broadcast::<false>(|node| node == n(0)).crashes(1));
        let story = findings.to_string();
        assert!(
            !findings.is_ok()
                && story.contains("an outage begins")
                && story.contains("n0 is down from then on"),
            "{story}"
        );
        assert!(live(broadcast::<false>(|_| false).crashes(1)).is_ok());
        assert!(live(broadcast::<true>(|node| node == n(0)).crashes(1)).is_ok());
        assert!(notes(&live(broadcast::<false>(|node| node == n(0))), "goes down only between two steps"));
    }
}

#[test]
fn a_node_of_may_be_down_that_cannot_crash_goes_down_only_between_steps() {
    let live = |can_crash: fn(&Toy) -> bool| {
        let cluster = broadcast::<false>(|node| node == n(0)).network(Network::InFlight);
        cluster.crashes(1).can_crash(can_crash).into_space().verify_liveness(&quiet())
    };
    let findings = live(|toy| toy.id == n(0) && toy.disk.0 == 1);
    assert!(findings.is_ok() && notes(&findings, "may_stay_down() lifts this"), "{findings}");
    assert!(notes(&live(|toy| toy.id == n(1)), "may_stay_down() lifts this"));
    assert!(!notes(&live(|toy| toy.id == n(0)), "only between two steps"));
}

/// An outbox. n0 stores an order, sends it, and marks it as sent. A restart resends an order that is not marked. n1 is the
/// bank, and `x` counts its charges. Unless it `DEDUPLICATES`, it charges each copy.
fn outbox<const DEDUPLICATES: bool>() -> Cluster<Toy> {
    const STORED: u32 = 1;
    const SENT: u32 = 2;
    let rule: Rule = |toy, event, out| {
        match event {
            Some(Event::Message { .. }) if DEDUPLICATES => toy.x = 1,
            Some(Event::Message { .. }) => toy.x += 1,
            Some(Event::Input(())) if toy.id == n(0) && toy.disk.0 == 0 => toy.disk.record(STORED, out),
            Some(_) | None => {}
        }
        if toy.disk.0 == STORED {
            out.send(n(1), 0);
            toy.disk.record(SENT, out);
        }
    };
    below(2, toys(2, rule)).inputs([()]).network(Network::InFlight).crashes(1)
}

/// The resent order would merge with the original, unless that arrives during the outage.
#[test]
fn a_resent_message_can_arrive_after_its_original() {
    violation(&verify(outbox::<false>()), "Small");
    let correct = verify(outbox::<true>());
    assert!(correct.is_ok(), "{correct}");

    let hunt = outbox::<false>().hunt(&quiet());
    violation(hunt.counterexample().expect("a double charge"), "Small");

    let config = Config { failure_persistence: None, rng_seed: RngSeed::Fixed(1), ..Config::default() };
    let runs = TestRunner::new(config).run(&outbox::<false>().runs(50), |run| run.check());
    assert!(runs.is_err_and(|error| error.to_string().contains("Small is violated")));
}
