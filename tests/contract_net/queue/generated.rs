//! Each law on generated workloads.

use std::collections::BTreeMap;

use althing::contract_net::ledger::Event;
use althing::contract_net::{AgentId, Phase, Rules};
use althing_test_support::sized;

use super::host::{Host, MAX_DELAY};
use super::workload::{Agent, RESERVE, Task, Workload};

/// Every generated workload is over by then.
const END: u64 = 600_000;
pub(super) const TIME_FOR_BIDS: u64 = 250;
pub(super) const FEW_ROUND_TRIPS: u64 = 10 * 2 * MAX_DELAY;

pub(super) fn seeds() -> std::ops::Range<u64> {
    0..sized(40, 1_000)
}

/// Healthy agents with skills, prices and passes. The tasks come in a burst or in a stream.
pub(super) fn healthy(seed: u64) -> (Workload, fastrand::Rng) {
    let mut rng = fastrand::Rng::with_seed(seed);
    let agents = (0..rng.usize(1..=6))
        .map(|_| Agent {
            skills: rng.u64(0..4),
            capacity: rng.u32(1..=3),
            ..Agent::at(rng.u64(1..=RESERVE + 10))
        })
        .collect();

    let gap = rng.u64(0..3) * 100;
    let task = |index| Task {
        created_at: index * gap,
        needs: rng.u64(0..4) & rng.u64(0..4),
        passers: rng.u64(..) & rng.u64(..),
        ..Task::of(rng.u64(1..1_500))
    };
    let tasks = (0..30).map(task).collect();
    (Workload { seed, ..Workload::new(agents, tasks) }, rng)
}

fn add_touches(workload: &mut Workload, rng: &mut fastrand::Rng) {
    for task in &mut workload.tasks {
        task.touches = (0..rng.usize(0..=2)).map(|_| rng.u8(0..4)).collect();
    }
}

pub(super) fn break_some_agents(workload: &mut Workload, rng: &mut fastrand::Rng) {
    for agent in &mut workload.agents {
        agent.is_broken = rng.u8(0..3) == 0;
    }
}

pub(super) fn kill_some_agents(workload: &mut Workload, rng: &mut fastrand::Rng) {
    for agent in &mut workload.agents {
        agent.dies_at = (rng.u8(0..4) == 0).then(|| rng.u64(0..5_000));
    }
}

/// Everything goes wrong.
pub(super) fn stormy(seed: u64) -> Workload {
    let (mut workload, mut rng) = healthy(seed);
    add_touches(&mut workload, &mut rng);
    break_some_agents(&mut workload, &mut rng);
    kill_some_agents(&mut workload, &mut rng);

    for task in &mut workload.tasks {
        task.cancelled_at = (rng.u8(0..5) == 0).then(|| task.created_at + rng.u64(0..8_000));
    }
    for agent in &mut workload.agents {
        agent.leaves_at = (rng.u8(0..8) == 0).then(|| rng.u64(0..5_000));
    }
    let nodes = workload.agents.len() as u32;
    workload.restarts =
        (0..6).map(|_| (rng.u64(0..10_000), if rng.bool() { 0 } else { rng.u32(1..=nodes) })).collect();
    workload.percent_lost = rng.u32(0..=15);
    workload.windows = rng.u8(0..5) == 0;
    workload
}

/// Each task that some agent can be relied on to finish must be done, unless it was cancelled.
pub(super) fn assert_all_done(workload: &Workload, host: &Host<'_, impl Rules>) {
    for task in (0..workload.tasks.len()).filter(|task| workload.finishers(*task).next().is_some()) {
        let phase = host.phase(task);
        assert!(
            matches!(phase, Some(Phase::Done | Phase::Cancelled)),
            "seed {}: task {task} is {phase:?}",
            workload.seed
        );
    }
}

#[test]
fn waiting_for_room_uses_no_round_write_or_timer() {
    for seed in seeds() {
        let (mut workload, mut rng) = healthy(seed);
        add_touches(&mut workload, &mut rng);
        workload.restarts = (0..3).map(|_| (rng.u64(0..10_000), 0)).collect();
        let wanted = (0..workload.tasks.len()).filter(|task| workload.finishers(*task).next().is_some());
        workload.tasks = wanted.map(|task| Task { rounds: 1, ..workload.tasks[task].clone() }).collect();

        let host = Host::run(&workload, END);
        assert_all_done(&workload, &host);
        assert_eq!(
            host.manager_writes as usize,
            workload.agents.len() + 3 * workload.tasks.len(),
            "seed {seed}"
        );
    }

    let few = Workload::new(vec![Agent::at(1); 3], vec![Task::of(100); 10]);
    let many = Workload::new(vec![Agent::at(1); 3], vec![Task::of(100); 500]);
    assert_eq!(Host::run(&many, END).most_timers, Host::run(&few, END).most_timers);
}

/// The worker of a cancelled task still fills its slot for a while, and a contractor may be asked late in the time for bids.
#[test]
fn one_round_is_enough_beside_cancelled_tasks_and_slow_bidders() {
    for seed in 0..sized(300, 3_000) {
        let (mut workload, mut rng) = healthy(seed);
        for agent in &mut workload.agents {
            agent.millis_to_bid = rng.u64(0..TIME_FOR_BIDS - 3 * MAX_DELAY);
        }
        for task in &mut workload.tasks {
            task.rounds = 1;
            task.cancelled_at = (rng.u8(0..4) == 0).then(|| task.created_at + rng.u64(0..8_000));
        }

        assert_all_done(&workload, &Host::run(&workload, END));
    }
}

/// The longest time for which a task is open, while an agent that would finish it has room. A backoff that the whole team shares
/// does not count.
fn longest_wait_beside_room(workload: &Workload) -> u64 {
    let mut host = Host::new(workload);
    let mut since = BTreeMap::new();
    let mut longest = 0;

    for now in (0..30_000).step_by(10) {
        host.run_until(now);
        let has_room = |agent: &usize| {
            host.ledger().agent(AgentId::new(*agent as u32 + 1)).is_some_and(|it| it.has_room())
        };
        let open = (0..workload.tasks.len()).filter(|task| host.phase(*task) == Some(Phase::Bidding));
        let open = open.filter(|task| !host.is_in_shared_backoff(*task));
        let pairs =
            open.flat_map(|task| workload.finishers(task).filter(has_room).map(move |agent| (task, agent)));

        // An agent that has just won another task begins a new wait.
        let awards = |agent: usize| host.shifts.iter().filter(|shift| shift.agent == agent).count();
        let keys = pairs.map(|(task, agent)| (task, agent, awards(agent)));
        since = keys.map(|key| (key, since.get(&key).copied().unwrap_or(now))).collect();
        longest = longest.max(since.values().min().map_or(0, |first| now - first));
    }
    longest
}

#[test]
fn no_task_waits_beside_a_contractor_with_room() {
    for seed in seeds().step_by(2) {
        let (mut workload, mut rng) = healthy(seed);
        break_some_agents(&mut workload, &mut rng);
        let wait = longest_wait_beside_room(&workload);
        assert!(wait <= FEW_ROUND_TRIPS, "seed {seed}: {wait} ms");

        kill_some_agents(&mut workload, &mut rng);
        let wait = longest_wait_beside_room(&workload);
        assert!(wait <= TIME_FOR_BIDS + FEW_ROUND_TRIPS, "seed {seed}, with dead agents: {wait} ms");
    }
}

#[test]
fn the_oldest_task_gets_the_next_room() {
    for seed in seeds() {
        let (mut workload, _) = healthy(seed);
        for task in &mut workload.tasks {
            task.passers = 0;
        }
        for agent in &mut workload.agents {
            agent.cost = agent.cost.min(RESERVE);
        }
        let host = Host::run(&workload, END);

        // Tasks that are up for auction at the same time may start in any order.
        for shift in &host.shifts {
            let is_up_for_auction = |task| {
                host.asked.iter().any(|request| {
                    request.task == task
                        && (request.time..=request.time + 8 * MAX_DELAY).contains(&shift.start)
                })
            };
            for older in (0..shift.task).filter(|older| workload.would_bid(shift.agent, *older)) {
                let has_started = host.start_of(older).expect("it is done") <= shift.start;
                assert!(
                    has_started || is_up_for_auction(older),
                    "seed {seed}: {shift:?} overtakes task {older}"
                );
            }
        }
    }
}

#[test]
fn a_contractor_that_has_failed_loses_to_any_that_has_failed_less() {
    for seed in seeds() {
        let (mut workload, mut rng) = healthy(seed);
        add_touches(&mut workload, &mut rng);
        break_some_agents(&mut workload, &mut rng);
        let broken = workload.agents.iter().filter(|agent| agent.is_broken).count() as u32;
        for task in &mut workload.tasks {
            task.rounds = broken + 1;
        }

        let host = Host::run(&workload, END);
        assert_all_done(&workload, &host);
        let open = (0..workload.tasks.len()).filter(|task| host.phase(*task) == Some(Phase::Bidding));
        assert_eq!(Vec::from_iter(open), host.unstaffed_tasks(), "seed {seed}");

        let mut failures = vec![vec![0; workload.agents.len()]; workload.tasks.len()];
        for shift in &host.shifts {
            let counts = &mut failures[shift.task];
            let rivals = (0..counts.len()).filter(|rival| workload.would_bid(*rival, shift.task));
            assert_eq!(
                rivals.map(|rival| counts[rival]).min(),
                Some(counts[shift.agent]),
                "seed {seed}: {shift:?}"
            );
            counts[shift.agent] += 1;
        }
    }
}

#[test]
fn in_a_storm_no_task_starves_and_no_thing_has_two_workers() {
    let mut cancelled_at_work = 0;
    for seed in seeds() {
        let workload = stormy(seed);
        let host = Host::run(&workload, END);
        assert_all_done(&workload, &host);

        for (index, earlier) in host.shifts.iter().enumerate() {
            let things = &workload.tasks[earlier.task].touches;
            for later in host.shifts[index + 1..].iter().take_while(|later| later.start < earlier.end) {
                let shares_a_thing =
                    workload.tasks[later.task].touches.iter().any(|thing| things.contains(thing));
                assert!(
                    later.task != earlier.task && !shares_a_thing,
                    "seed {seed}: {earlier:?} and {later:?}"
                );
            }
        }
        cancelled_at_work += host
            .events
            .iter()
            .filter(|(_, event)| matches!(event, Event::Cancelled { tenure: Some(_), .. }))
            .count();
    }
    assert!(cancelled_at_work > 0);
}

#[test]
fn forgetting_in_a_storm_never_lets_finished_work_start_again() {
    for seed in seeds() {
        let workload = Workload { forgets: true, ..stormy(seed) };
        let host = Host::run(&workload, END);

        for (time, event) in &host.events {
            if let Event::Accepted { task, .. } = event {
                let late =
                    host.shifts.iter().find(|shift| shift.task as u64 == task.get() && shift.start > *time);
                assert!(late.is_none(), "seed {seed}: {late:?}");
            }
        }
        assert!(host.ledger().tasks().all(|(_, task)| task.phase != Phase::Done), "seed {seed}");
    }
}
