//! A service can run for ever: the live tasks and the members bound the size of every machine and disk.

use std::collections::BTreeSet;
use std::ops::Range;

use althing::contract_net::ledger::Event;
use althing::contract_net::{Ledger, Manager, Promises, Published, Rules, manager};
use althing::{Machine, NodeId, Outbox};
use althing_test_support::sized;

use crate::mutants::Mutant;
use crate::queue::host::Host;
use crate::queue::workload::{Agent, Task, Workload};
use crate::queue::workloads::SECOND;

/// The time between two tasks.
const INTERVAL: u64 = 200;
const SWEEP_PERIOD: u64 = SECOND;
/// No workload has more live tasks, however long it runs. So the bounds that depend on them say something.
const MAX_LIVE_TASKS: usize = 40;
/// The most letters that the manager's `Debug` text needs for a task or an account.
const LETTERS_PER_RECORD: usize = 1_000;

#[test]
fn the_live_tasks_bound_all_sizes() {
    sizes_stay_bounded(Published);
}

#[test]
#[should_panic(expected = "the promises have")]
fn without_gaps_the_promises_grow() {
    sizes_stay_bounded(Mutant::GapsUntold);
}

#[test]
#[should_panic(expected = "nothing needs task")]
fn without_detaching_the_ledger_grows() {
    sizes_stay_bounded(Mutant::ChainsStay);
}

#[test]
#[should_panic(expected = "the accounts are not those")]
fn without_forgetting_agents_the_ledger_grows() {
    sizes_stay_bounded(Mutant::AccountsStay);
}

#[test]
#[should_panic(expected = "the ledger does not open")]
fn forgetting_a_winner_damages_the_ledger() {
    sizes_stay_bounded(Mutant::NamedAccountGoes);
}

fn sizes_stay_bounded(rules: impl Rules) {
    for seed in 0..sized(3, 20) {
        let duration = sized(120, 1_200) * SECOND;
        let workload = service(seed, duration);
        let mut host = Host::with(rules, &workload);

        let mut most_tasks = 0;
        for sweep in 1..=duration / SWEEP_PERIOD {
            host.run_until(sweep * SWEEP_PERIOD);
            most_tasks = most_tasks.max(host.ledger().tasks().count());

            host.sweep_at(sweep * SWEEP_PERIOD);
            the_ledger_has_only_what_is_needed(&host, seed);
            if sweep.is_multiple_of(5) {
                the_ledger_bounds_the_machines(&host, most_tasks, seed);
            }
        }

        host.sweep_at(duration + 60 * SECOND);
        nothing_is_left(&host, rules, seed);
        let forgotten = host.events.iter().filter(|(_, event)| matches!(event, Event::AgentForgotten { .. }));
        assert!(forgotten.count() >= workload.agents.len(), "seed {seed}");
        assert!(host.count_done() * 10 > workload.tasks.len() * 9, "seed {seed}: {}", host.count_done());
    }
}

/// A task is live until it has ended and the host has created its dependents.
fn the_ledger_has_only_what_is_needed(host: &Host<'_, impl Rules>, seed: u64) {
    let ledger = host.ledger();
    let live = Vec::from_iter(
        ledger.tasks().filter(|(id, task)| !task.phase.is_terminal() || host.awaits_dependent(*id)),
    );
    assert!(live.len() <= MAX_LIVE_TASKS, "seed {seed}: {} tasks are live", live.len());

    for (task, _) in ledger.tasks() {
        let is_needed = live.iter().any(|(id, known)| *id == task || known.terms.after.contains(&task));
        assert!(is_needed || host.manager().is_stopping(task), "seed {seed}: nothing needs task {task}");
    }

    let stored = serde_json::to_string(ledger).expect("it serialises");
    let read = serde_json::from_str::<Ledger>(&stored);
    assert!(read.is_ok_and(|read| read == *ledger), "seed {seed}: the ledger does not open: {stored}");

    let members = ledger.agents().filter(|(_, agent)| agent.is_member).map(|(id, _)| id);
    let winners = ledger.tasks().filter_map(|(_, task)| Some(task.award?.agent));
    assert_eq!(
        BTreeSet::from_iter(ledger.agents().map(|(id, _)| id)),
        BTreeSet::from_iter(members.chain(winners)),
        "seed {seed}: the accounts are not those of the members and the latest winners"
    );
}

/// For each task in the ledger, a contractor may have a promise, a gap, and a promise that waits for its gap's turn. It hears of gaps
/// only with its awards, so the bound is that of the largest ledger so far.
fn the_ledger_bounds_the_machines(host: &Host<'_, impl Rules>, most_tasks: usize, seed: u64) {
    let records = host.ledger().tasks().count() + host.ledger().agents().count();
    let letters = host.manager_size();
    assert!(letters <= LETTERS_PER_RECORD * records, "seed {seed}: {letters} letters for {records} records");

    let entries = host.promises().map(count_entries).max().expect("there are agents");
    assert!(
        entries <= 3 * most_tasks,
        "seed {seed}: the promises have {entries} entries for {most_tasks} tasks"
    );
}

fn count_entries(promises: &Promises) -> usize {
    let stored = serde_json::to_value(promises).expect("it serialises");
    stored["tasks"].as_object().expect("it is a map").len()
}

/// This finds a leak that is too slow for the bounds.
fn nothing_is_left<R: Rules>(host: &Host<'_, R>, rules: R, seed: u64) {
    assert_eq!(host.ledger().tasks().count(), 0, "seed {seed}");
    assert_eq!(host.ledger().agents().count(), 0, "seed {seed}");

    let config = manager::Config::new(NodeId::outside(0)).with_rules(rules);
    assert_eq!(
        *host.manager(),
        Manager::restart(config, host.ledger().clone(), &mut Outbox::new()),
        "seed {seed}"
    );
}

/// Two agents stay and the others visit. Messages get lost, and nodes restart. In the end, the host cancels the tasks that would never
/// end, and everybody leaves.
fn service(seed: u64, duration: u64) -> Workload {
    let mut rng = fastrand::Rng::with_seed(seed);
    let end = duration + 30 * SECOND;

    let resident = |cost| Agent { capacity: 4, leaves_at: Some(end + SECOND), ..Agent::at(cost) };
    let mut agents = vec![resident(10), resident(20)];
    agents.extend((0..duration).step_by(5_000).map(|time| visitor(time, &mut rng)));

    let mut tasks = stream(0..duration / INTERVAL, &mut rng);
    // Neither task is a link of the chain.
    tasks[1] = Task { always_fails: true, cancelled_at: Some(end), ..tasks[1].clone() };
    tasks[41] = Task { needs: 1, cancelled_at: Some(end), ..tasks[41].clone() };

    let restarts = (0..duration / (10 * SECOND)).map(|_| (rng.u64(0..duration), rng.u32(0..=2))).collect();
    let percent_lost = rng.u32(1..=10);
    Workload { restarts, percent_lost, seed, ..Workload::new(agents, tasks) }
}

/// It may be broken, or die before it leaves.
fn visitor(joins_at: u64, rng: &mut fastrand::Rng) -> Agent {
    let leaves_at = joins_at + rng.u64(SECOND..10 * SECOND);
    Agent {
        joins_at,
        leaves_at: Some(leaves_at),
        is_broken: rng.u8(0..4) == 0,
        dies_at: (rng.u8(0..4) == 0).then(|| rng.u64(joins_at..leaves_at)),
        ..Agent::at(rng.u64(1..30))
    }
}

/// Every tenth task is a link of one chain. Of the others, some take so long that they overlap, and some are cancelled.
fn stream(numbers: Range<u64>, rng: &mut fastrand::Rng) -> Vec<Task> {
    let mut tasks = Vec::new();
    for number in numbers {
        let mut task = Task { created_at: number * INTERVAL, ..Task::of(rng.u64(1..300)) };
        if number.is_multiple_of(10) {
            task.after = number.checked_sub(10);
        } else if number % 30 == 5 {
            task.millis = rng.u64(5..15) * SECOND;
            task.cancelled_at = Some(task.created_at + 25 * SECOND);
        } else if number % 30 == 6 {
            task.touches = vec![0];
            task.cancelled_at = Some(task.created_at + rng.u64(0..200));
        }
        tasks.push(task);
    }
    tasks
}
