//! Typical workloads of a service that runs for ever, each with its right result.

use althing::contract_net::ledger::Event;
use althing::contract_net::manager::Input;
use althing::contract_net::{Published, Rules, TaskId};
use althing_test_support::sized;

use super::host::Host;
use super::workload::{Agent, Task, Workload};
use super::workloads::{HOUR, SECOND, team};
use crate::mutants::Mutant;

fn count_forgotten(host: &Host<'_, impl Rules>) -> usize {
    host.events.iter().filter(|(_, event)| matches!(event, Event::Forgotten { .. })).count()
}

/// Lets the host forget tasks 1 to 1,000 while task 0 is at work. Returns the syncs that this costs, and how often that work stops.
fn forget_a_thousand(forget: impl FnOnce(&mut Host<'_>)) -> (u64, usize) {
    let mut tasks = vec![Task::of(HOUR)];
    tasks.extend(vec![Task::of(1); 1_000]);
    let workload = Workload { millis_to_sync: 5, ..Workload::new(team(2), tasks) };
    let mut host = Host::run(&workload, 60 * SECOND);
    assert_eq!(host.count_done(), 1_000);

    let syncs_before = host.manager_syncs;
    forget(&mut host);
    assert_eq!(count_forgotten(&host), 1_000);
    let syncs = host.manager_syncs - syncs_before;

    host.run_until(80 * SECOND);
    let stopped = host.shifts.iter().filter(|shift| shift.task == 0 && shift.end < HOUR);
    (syncs, stopped.count())
}

#[test]
fn forgetting_a_thousand_tasks_costs_one_sync_and_stops_no_work() {
    assert_eq!(forget_a_thousand(|host| host.sweep_at(host.now)), (1, 0));
}

#[test]
fn forgetting_a_thousand_tasks_one_by_one_stops_the_running_work() {
    let one_by_one = |host: &mut Host<'_>| {
        for task in (1..=1_000).map(TaskId::new) {
            host.ask_manager(Input::Forget(task));
        }
    };
    assert_eq!(forget_a_thousand(one_by_one), (1_000, 1));
}

/// The largest disk of a contractor in JSON, after this many tasks were forgotten beside one that always fails.
fn bytes_of_promises(rules: impl Rules, count: u64) -> usize {
    let mut tasks = vec![Task { always_fails: true, ..Task::of(1) }];
    tasks.extend((1..=count).map(|index| Task { created_at: 50 * index, ..Task::of(10) }));
    let workload = Workload { forgets: true, ..Workload::new(team(2), tasks) };
    let host = Host::run_with(rules, &workload, 50 * count + SECOND);

    assert_eq!(count_forgotten(&host) as u64, count);
    assert_eq!(host.ledger().tasks().count(), 1);
    let sizes = host.promises().map(|disk| serde_json::to_string(disk).expect("it serialises").len());
    sizes.max().expect("there are agents")
}

#[test]
fn a_task_that_always_fails_does_not_fill_the_contractors_disks() {
    let bytes = bytes_of_promises(Published, sized(500, 100_000));
    println!("The promises take {bytes} bytes.");
    assert!(bytes <= 500, "{bytes}");
}

#[test]
fn without_gaps_a_task_that_always_fails_fills_the_disks() {
    let bytes = bytes_of_promises(Mutant::GapsUntold, 100);
    assert!(bytes > 5_000, "{bytes}");
}

/// The most tasks that the ledger has after a sweep. Each task is created before the previous one ends.
fn longest_chain(rules: impl Rules, count: u64) -> usize {
    let link = |index: u64| Task { created_at: 100 * index, after: index.checked_sub(1), ..Task::of(70) };
    let mut tasks = Vec::from_iter((0..count).map(link));
    tasks[0].millis = 300;
    let workload = Workload::new(team(2), tasks);

    let mut host = Host::with(rules, &workload);
    let mut longest = 0;
    for second in 1..=count / 10 + 1 {
        host.sweep_at(second * SECOND);
        longest = longest.max(host.ledger().tasks().count());
    }
    assert_eq!(host.count_done() as u64, count);
    longest
}

#[test]
fn an_endless_chain_does_not_fill_the_ledger() {
    let longest = longest_chain(Published, sized(300, 30_000));
    assert!(longest <= 5, "{longest}");
}

#[test]
fn without_detaching_an_endless_chain_fills_the_ledger() {
    let longest = longest_chain(Mutant::ChainsStay, 100);
    assert!(longest > 90, "{longest}");
}

/// The manager's size after this many agents have come, failed at one task, done another and left.
fn size_after_visitors(rules: impl Rules, count: u64) -> usize {
    // A visit outlasts the longest backoff.
    const VISIT: u64 = 10 * SECOND;
    let visitor =
        |index| Agent { joins_at: index * VISIT, leaves_at: Some((index + 1) * VISIT - 1), ..Agent::at(1) };
    let mut tasks = vec![Task { always_fails: true, ..Task::of(1) }];
    tasks.extend((0..count).map(|index| Task { created_at: index * VISIT, ..Task::of(1) }));
    let agents = (0..count).map(visitor).collect();
    let workload = Workload::new(agents, tasks);

    let mut host = Host::with(rules, &workload);
    for visit in 1..=count + 2 {
        host.sweep_at(visit * VISIT);
    }

    assert_eq!(host.count_done() as u64, count);
    for visitor in 0..count as usize {
        assert!(host.shifts.iter().any(|shift| (shift.agent, shift.task) == (visitor, 0)), "agent {visitor}");
    }
    host.manager_size()
}

#[test]
fn contractors_that_have_left_do_not_fill_the_manager() {
    assert_eq!(size_after_visitors(Published, sized(40, 2_000)), size_after_visitors(Published, 5));
}

#[test]
fn accounts_that_stay_fill_the_manager() {
    let [few, many] = [5, 10].map(|count| size_after_visitors(Mutant::AccountsStay, count));
    assert!(many > few + 5 * 100, "{few} and {many}");
}
