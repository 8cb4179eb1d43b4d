//! What an audit shows the invariants of a server that stops, restarts or starts late.

use althing_test_support::sized;
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::Index;

use super::*;
use crate::quiet;

/// One invariant that needs the disk to have no less than the restart has read, and one that needs it to have no more.
fn with_invariants(cluster: Cluster<Adder>) -> Cluster<Adder> {
    let is_restart = |step: &Step<'_, Adder>| matches!(step.cause, Cause::Restart);
    cluster
        .each_step("Remembers", move |step| !is_restart(step) || step.after.sum.0 >= step.disk.0)
        .each_step("ResendsItsDisk", move |step| {
            !is_restart(step) || step.sends().all(|(disk, _, sum)| *sum == disk.0)
        })
}

fn violation(audited: Result<Audited, AuditError>) -> Violation {
    match audited {
        Err(AuditError::Violated(violation)) => violation,
        other => panic!("there is no violation: {other:?}"),
    }
}

impl Run {
    /// The sender is not recorded, so the audit does not wait for it, and goes by the clocks alone.
    fn add(&mut self, node: usize, at: u64, synced: bool, number: u64) {
        let from = NodeId::new(2).expect("it is small");
        self.step(node, at, synced, Event::Message { from, message: number });
    }
}

#[test]
fn a_restart_that_resends_its_disk_passes_a_search_and_an_audit() {
    let [first, second] = nodes();
    let cluster = Cluster::new([second, first]).first([(first, 1)]).crashes(1);
    let cluster = cluster.bound_states("sum", |adder: &Adder| adder.sum.0 < 3);
    let findings = with_invariants(cluster).into_space().verify(&quiet());
    assert!(findings.is_ok(), "{findings}");

    let mut run = Run::new();
    run.send(1, 10, 11);
    run.start(1, 20, 1);
    run.audit_by(&with_invariants(Cluster::recorded())).expect("the last write has reached the disk");
}

/// The writes of a server between two starts, and how many of them the second start reads.
#[derive(Clone, Debug)]
struct Life {
    /// Each number, and whether the earlier writes were durable before it arrived.
    writes: Vec<(u64, bool)>,
    kept: Index,
    /// Whether the crash may also take writes that were durable.
    is_lossy: bool,
}

fn life() -> impl Strategy<Value = Life> {
    let write = || (0..3_u64, prop::bool::weighted(0.3));
    // After 1,000 writes, the audit copies the disk instead of keeping them.
    let writes = prop_oneof![20 => vec(write(), 0..8), 1 => vec(write(), 1_000..1_010)];
    (writes, any::<Index>(), prop::bool::weighted(0.3)).prop_map(|(writes, kept, is_lossy)| Life {
        writes,
        kept,
        is_lossy,
    })
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::with_cases(cases()) })]

    #[test]
    fn a_restart_is_accused_exactly_if_it_has_lost_a_synced_write(lives in vec(life(), 1..4)) {
        let mut run = Run::new();
        let mut lossy_line = None;
        for Life { writes, kept, is_lossy } in lives {
            // The disk before the first write, and after each.
            let mut sums = vec![run.machines[1].sum.0];
            let mut durable = 0;
            for (earlier, (number, synced)) in writes.into_iter().enumerate() {
                run.add(1, 1, synced, number);
                sums.push(run.machines[1].sum.0);
                if synced {
                    durable = earlier;
                }
            }

            let read = *kept.get(&sums[if is_lossy { 0 } else { durable }..]);
            run.start(1, 1, read);
            if read < sums[durable] {
                lossy_line = Some(run.texts[1].lines().count() as u64);
                break;
            }
        }

        let audited = run.audit_by(&with_invariants(Cluster::recorded()));
        if let Some(line) = lossy_line {
            let violation = violation(audited);
            prop_assert_eq!((violation.line, violation.rule), (line, "Remembers"));
            prop_assert!(violation.what.contains("it has lost synced writes"), "{violation}");
        } else {
            prop_assert!(audited.is_ok(), "{audited:?}");
        }
    }

    /// Server 0 has a line at every even time, and server 1 violates an invariant at an odd one.
    #[test]
    fn a_violation_names_the_other_server_exactly_if_it_may_not_run(
        first_start in 0..3_u64,
        are_starts in vec(prop::bool::weighted(0.3), 0..5),
        moment in 0..8_u64,
    ) {
        let mut run = Run::new();
        run.texts[0].clear();
        let lines: Vec<_> = (first_start..).zip([true].into_iter().chain(are_starts)).collect();
        for (time, is_start) in &lines {
            if *is_start {
                run.start(0, 2 * time, 0);
            } else {
                run.step(0, 2 * time, false, Event::Timer(()));
            }
        }
        run.add(1, 2 * moment + 1, false, 1);

        let next_line = lines.iter().find(|(time, _)| *time > moment);
        let expected = match next_line {
            _ if first_start > moment => Some("server 0 starts later"),
            None | Some((_, true)) => Some("server 0 may have stopped"),
            Some((_, false)) => None,
        };
        let of_all = Cluster::<Adder>::recorded().always("Zero", |view| view.machines().all(|adder| adder.sum.0 == 0));
        let what = violation(run.audit_by(&of_all)).what;
        let remarks: Vec<_> = what.lines().skip(1).filter_map(|line| line.split([',', ':']).next()).collect();
        prop_assert_eq!(remarks, Vec::from_iter(expected));

        // The other servers don't matter to an invariant of one node.
        let of_one = Cluster::<Adder>::recorded().each_node("Zero", |node| node.disk.0 == 0);
        prop_assert_eq!(violation(run.audit_by(&of_one)).what.lines().count(), 1);
    }
}

fn cases() -> u32 {
    std::env::var("PROPTEST_CASES").map_or(sized(64, 1_000), |cases| cases.parse().expect("a number"))
}

/// A positive sum stands for a lease, which ends with its holder's process.
#[test]
fn the_successor_of_a_killed_lease_holder_is_blamed_and_the_holder_is_named() {
    let mut run = Run::new();
    run.add(0, 10, false, 1);
    run.add(1, 5_000_000, false, 1);

    let cluster = Cluster::<Adder>::recorded()
        .always("OneHolder", |view| view.machines().filter(|adder| adder.sum.0 > 0).count() <= 1);
    let violation = violation(run.audit_by(&cluster));
    assert_eq!(violation.node, nodes()[1]);
    assert!(violation.to_string().contains("\nserver 0 may have stopped"), "{violation}");
}

#[test]
fn a_violation_says_if_the_recording_does_not_explain_the_disk() {
    let mut run = Run::new();
    run.send(1, 10, 11);
    run.start(1, 20, 5);

    let violation = violation(run.audit_by(&with_invariants(Cluster::recorded())));
    assert!(violation.what.contains("a part of the recording is missing"), "{violation}");
}
