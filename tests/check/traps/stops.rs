//! Crash-stop faults: a node of `may_stay_down` stops at any point of a step, and never returns.

use althing::observe::{History, Step};
use althing::{NodeSet, Op};
use althing_check::time::Window;
use althing_check::trace::Happening;
use althing_check::walk::Walk;
use althing_check::{Network, Recovery, Space};

use super::*;

const ALL: NodeSet = NodeSet::first(3);

/// Reliable broadcast without a disk. It is only reliable if each receiver `relays` the message.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Member {
    id: NodeId,
    relays: bool,
    has_delivered: bool,
}

impl Machine for Member {
    type Config = (NodeId, bool);
    type Durable = ();
    type Input = ();
    type Message = ();
    type Timer = ();
    type Output = ();

    fn restart((id, relays): Self::Config, (): (), _: &mut Outbox<Self>) -> Self {
        Self { id, relays, has_delivered: false }
    }

    fn durable(&self) {}

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        if std::mem::replace(&mut self.has_delivered, true) {
            return;
        }

        if self.relays || event == Event::Input(()) {
            for peer in ALL.without(self.id) {
                out.send(peer, ());
            }
        }
        out.output(());
    }
}

/// The nodes that have told their application, and whether a node was ever seen to forget its delivery.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct Told {
    nodes: NodeSet,
    has_forgotten: bool,
}

impl History<Member> for Told {
    fn observe(&mut self, step: &Step<'_, Member>) {
        if step.performed.contains(&Op::Output(())) {
            self.nodes = self.nodes.with(step.node);
        }
        self.has_forgotten |= step.before.has_delivered && !step.after.has_delivered;
    }
}

fn broadcast(relays: bool) -> Cluster<Member, Told> {
    Cluster::<Member, Told>::new(ALL.iter().map(|id| (id, relays)))
        .network(Network::InFlight)
        .inputs([()])
        .environment(|member, _| member.id == n(0))
}

fn all_or_none(running: &[&Member]) -> bool {
    running.iter().all(|member| member.has_delivered == running[0].has_delivered)
}

fn missed_by_a_walk(space: &Space) -> Option<&'static str> {
    (0..300).find_map(|seed| Some(Walk::new(space).wander(seed, 10, || false).err()?.property))
}

#[test]
fn a_node_without_a_disk_stops_in_the_middle_of_a_broadcast() {
    let space = |relays| {
        broadcast(relays).may_stay_down(1, ALL).eventually_always("Agreement", all_or_none).into_space()
    };

    let findings = space(false).verify(&quiet());
    let story = violation(&findings, "Agreement").story();
    assert!(story.contains("n0: input (), crash; it stays down for good"), "{story}");
    assert!(story.contains("the crash prevents: send () to n2"), "{story}");
    assert_eq!(missed_by_a_walk(&space(false)), Some("Agreement"));

    let findings = space(true).verify(&quiet());
    assert!(findings.is_ok() && findings.caveats().is_empty(), "{findings}");
    assert!(findings.to_string().contains("crashes without a restart: 1 of {n0, n1, n2}"), "{findings}");
    assert_eq!(missed_by_a_walk(&space(true)), None);
}

#[test]
fn a_node_stops_within_a_first_input_and_gets_no_further_one() {
    let cluster = |relays| {
        let cluster = Cluster::<Member>::new(ALL.iter().map(|id| (id, relays))).network(Network::InFlight);
        cluster
            .first([(n(0), ()), (n(0), ())])
            .may_stay_down(1, ALL)
            .eventually_always("Agreement", all_or_none)
    };

    let findings = cluster(false).verify(&quiet());
    let lines = &violation(&findings, "Agreement").lines;
    let inputs = lines.iter().filter(|line| line.node == n(0) && line.input != Happening::Restart);
    assert_eq!(inputs.count(), 1, "{findings}");
    assert!(cluster(true).verify(&quiet()).is_ok());
}

#[test]
fn invariants_see_the_runs_with_a_stop() {
    let cluster = |count| {
        broadcast(true)
            .may_stay_down(count, ALL)
            .always("SenderTells", |view| {
                let has_delivered = view.running().any(|member| member.has_delivered);
                !has_delivered || view.history().nodes.contains(n(0))
            })
            .each_step("Uninterrupted", |step| !step.crashed)
            .into_space()
    };

    assert!(cluster(0).verify(&quiet()).is_ok());
    for name in ["SenderTells", "Uninterrupted"] {
        violation(&cluster(1).only(name).verify(&quiet()), name);
        violation(&cluster(1).only(name).verify_at_random(1000, 10, &quiet()), name);
    }
}

#[test]
fn a_node_that_stops_within_a_step_makes_no_true_invariant_false() {
    let space = broadcast(true)
        .may_stay_down(2, ALL)
        // Only true without a node that has stopped before its output.
        .always("DeliveredIsTold", |view| {
            view.machines().filter(|member| member.has_delivered).count()
                == usize::from(view.history().nodes.len())
        })
        // Only true with a sender that has stopped.
        .always("NoCreation", |view| {
            let members: Vec<_> = view.machines().collect();
            members[0].has_delivered || !members[1].has_delivered && !members[2].has_delivered
        })
        .always("NoAmnesia", |view| !view.history().has_forgotten)
        .sometimes("two have stopped", |view| view.running().count() == 1)
        .into_space();

    let findings = space.verify(&quiet());
    assert!(findings.is_ok(), "{findings}");
    assert!(assumes(&findings, "need not include a node that stops within a step"), "{findings}");
    assert_eq!(missed_by_a_walk(&space), None);
}

#[test]
fn only_some_networks_lose_the_last_messages_of_a_stopped_node() {
    // A node relays before it tells its application, so all others learn what it has told, unless those messages are lost.
    let uniform = || {
        broadcast(true).may_stay_down(1, ALL).deadlock_free(|view| {
            view.history().nodes.is_empty() || view.machines().all(|member| member.has_delivered)
        })
    };

    let findings = uniform().verify(&quiet());
    assert!(findings.is_ok() && assumes(&findings, "before it crashes or stops still arrive"), "{findings}");
    violation(&uniform().ordered_links(1).verify(&quiet()), "NoDeadlock");
}

/// n0 leads from its start until its lease ends after two ticks, and n1 takes over after `TAKES_OVER`. `x` is 1 at a leader.
fn lease<const TAKES_OVER: u16>() -> Cluster<Toy> {
    let cluster = toys(2, |toy, event, out| {
        toy.x = u32::from((toy.id == n(0)) == event.is_none());
        if event.is_none() {
            out.arm(());
        }
    });
    let ticks = |node| if node == n(0) { 2 } else { TAKES_OVER };

    cluster
        .timed(move |node, ()| Window::between(ticks(node), ticks(node)))
        .may_stay_down(1, NodeSet::first(2))
        .always("OneLeader", |view| view.running().filter(|toy| toy.x == 1).count() <= 1)
}

#[test]
fn an_invariant_includes_a_stopped_node_unless_it_asks_for_the_running_ones() {
    let findings = verify(lease::<3>());
    assert!(findings.is_ok(), "{findings}");
    violation(&verify(lease::<1>()), "OneLeader");

    let uniform =
        lease::<3>().always("OneEver", |view| view.machines().filter(|toy| toy.x == 1).count() <= 1);
    fails(&verify(uniform), "OneEver", &["last state of {n0}", "use view.running()"]);
}

/// At its input, n0 asks n1 and n2, and waits for `NEEDS` answers. `x` is 1 plus the number of answers.
fn coordinator<const NEEDS: u32>() -> Cluster<Toy> {
    let cluster = toys(3, |toy, event, out| match event {
        Some(Event::Input(())) => {
            toy.x = 1;
            [n(1), n(2)].into_iter().for_each(|peer| out.send(peer, 0));
        }
        Some(Event::Message { .. }) if toy.id == n(0) => toy.x += 1,
        Some(Event::Message { from, .. }) => out.send(from, 1),
        Some(Event::Timer(())) | None => {}
    });
    cluster
        .inputs([()])
        .environment(|toy, _| toy.id == n(0) && toy.x == 0)
        .deadlock_free(|view| view.machines().all(|toy| toy.x == 0 || toy.x > NEEDS))
}

#[test]
fn waiting_for_a_node_that_has_stopped_is_a_deadlock() {
    let networks: [fn(Cluster<Toy>) -> Cluster<Toy>; 2] =
        [|cluster| cluster.network(Network::InFlight), |cluster| cluster.ordered_links(1)];

    for network in networks {
        assert!(verify(network(coordinator::<2>())).is_ok());

        let space = network(coordinator::<2>()).may_stay_down(1, ALL).into_space();
        violation(&space.verify(&quiet()), "NoDeadlock");
        assert_eq!(missed_by_a_walk(&space), Some("NoDeadlock"));

        let space = network(coordinator::<1>()).may_stay_down(1, ALL).into_space();
        let findings = space.verify(&quiet());
        assert!(findings.is_ok(), "{findings}");
        assert_eq!(missed_by_a_walk(&space), None);
    }
}

#[test]
fn each_call_counts() {
    let deadlocks = |calls: &[(u8, u128)]| {
        let mut cluster = coordinator::<1>().network(Network::InFlight);
        for (count, bits) in calls {
            cluster = cluster.may_stay_down(*count, NodeSet::from_bits(*bits));
        }
        !verify(cluster).is_ok()
    };

    // Neither a later call nor a count of 0 drops an earlier one.
    assert!(deadlocks(&[(2, 0b110), (1, 0b001)]));
    assert!(deadlocks(&[(2, 0b110), (1, 0b111), (0, 0b111)]));
    // Calls without a common node add up, and the others are alternatives.
    assert!(deadlocks(&[(1, 0b010), (1, 0b100)]));
    assert!(!deadlocks(&[(1, 0b110), (1, 0b001)]));
    assert!(!deadlocks(&[(1, 0b110), (1, 0b111)]));

    fails(&verify(coordinator::<1>().may_stay_down(1, NodeSet::EMPTY)), "Declaration", &["names no node"]);
}

#[test]
fn a_node_that_has_stopped_takes_no_part_in_a_recovery() {
    // At each timeout, n0 asks n1 for help.
    let cluster = || {
        let cluster = toys(2, |toy, event, out| match event {
            None => out.arm(()),
            Some(Event::Timer(())) if toy.id == n(0) => {
                out.send(n(1), 0);
                out.arm(());
            }
            Some(Event::Message { from, .. }) if toy.id == n(1) => out.send(from, 1),
            Some(Event::Message { .. }) => toy.x = 1,
            Some(_) => {}
        });
        let goal = |running: &[&Toy]| running.iter().all(|toy| toy.id != n(0) || toy.x == 1);
        cluster.recoverable(
            "Helped",
            Recovery { rounds: 1, schedule: |_, nodes| vec![((), nodes)], answers: |_| None, goal },
        )
    };

    assert!(verify(cluster().may_stay_down(1, NodeSet::only(n(0)))).is_ok());
    violation(&verify(cluster().may_stay_down(1, NodeSet::only(n(1)))), "Helped");
}

#[test]
fn the_peers_of_a_node_that_stops_learn_that_their_connections_have_broken() {
    let cluster = || {
        let cluster = toys(2, |toy, event, _| toy.x |= u32::from(event.is_some()))
            .ordered_links(1)
            .breaks(0, |_, _| ());
        cluster
            .may_stay_down(1, NodeSet::first(2))
            .eventually("Noticed", |running| running.len() == 2 || running[0].x == 1)
    };
    let findings = verify(cluster());
    assert!(findings.is_ok(), "{findings}");
}

#[test]
fn a_node_that_is_down_sends_no_heartbeats() {
    let cluster = toys(2, |toy, event, out| {
        if event == Some(Event::Timer(())) && toy.id == n(1) {
            out.send(n(0), 7);
        }
        out.arm(());
    });
    let cluster = cluster.timed(|_, ()| Window::between(1, 1)).may_stay_down(1, NodeSet::only(n(1)));

    let findings = verify(cluster.eventually("AllRun", |running| running.len() == 2));
    let trace = violation(&findings, "AllRun");
    assert!(trace.cycle.is_some(), "{trace}");
    let of_down_node: Vec<_> = trace.lines.iter().filter(|line| line.node == n(1)).collect();
    assert!(matches!(of_down_node[..], [stop] if stop.input == Happening::Restart), "{trace}");
}

#[test]
fn a_symmetric_cluster_lets_any_node_stop() {
    let cluster = |nodes| {
        verify(
            below(3, toys(3, COUNT))
                .inputs([()])
                .environment(|toy, _| toy.x < 2)
                .symmetric()
                .may_stay_down(1, nodes),
        )
    };
    assert!(cluster(ALL).is_ok());
    fails(&cluster(NodeSet::first(2)), "Symmetry", &["may_stay_down()"]);
}
