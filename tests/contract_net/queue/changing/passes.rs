//! A pass is not for ever.

use std::collections::{BTreeMap, BTreeSet};

use althing::contract_net::{AgentId, Phase, Published, Rules};

use super::{SETTLED, changing};
use crate::mutants::Mutant;
use crate::queue::generated::{FEW_ROUND_TRIPS, TIME_FOR_BIDS, seeds};
use crate::queue::host::{Host, Request};
use crate::queue::workload::{Agent, Span, Task, Workload};

const SHORTEST_WAIT: u64 = 250;
const LONGEST_WAIT: u64 = 8_000;

#[test]
fn a_contractor_that_has_passed_gets_work_again() {
    no_task_waits_long_beside_a_willing_contractor(Published);
}

#[test]
#[should_panic(expected = "waits beside")]
fn without_recalls_a_task_waits_beside_a_willing_contractor() {
    no_task_waits_long_beside_a_willing_contractor(Mutant::PassIsFinal);
}

/// Once the team has settled, a contractor may still be in its longest wait. After its next award, it no longer is.
fn no_task_waits_long_beside_a_willing_contractor(rules: impl Rules) {
    for seed in seeds().step_by(2) {
        let (mut workload, _) = changing(seed);
        for task in &mut workload.tasks {
            task.millis *= 10;
        }

        let mut host = Host::with(rules, &workload);
        let mut since = BTreeMap::new();
        for now in (SETTLED..40_000).step_by(50) {
            host.run_until(now);
            let waits = waits_beside_room(&workload, &host).into_iter();
            since = waits.map(|wait| (wait, since.get(&wait).copied().unwrap_or(now))).collect();

            for (&(task, agent, awards), start) in &since {
                let limit = FEW_ROUND_TRIPS + if awards == 0 { LONGEST_WAIT } else { SHORTEST_WAIT };
                assert!(
                    now - start <= limit,
                    "seed {seed}: at {now} ms, task {task} waits beside agent {agent}"
                );
            }
        }
    }
}

/// Each open task with each agent that has room for it, and how often that agent has begun work in the settled team.
fn waits_beside_room(workload: &Workload, host: &Host<'_, impl Rules>) -> Vec<(usize, usize, usize)> {
    let mut waits = Vec::new();
    for agent in 0..workload.agents.len() {
        if !host.ledger().agent(AgentId::new(agent as u32 + 1)).is_some_and(|known| known.has_room()) {
            continue;
        }

        let shifts = host.shifts.iter().filter(|shift| shift.agent == agent);
        let awards = shifts.filter(|shift| shift.start > SETTLED + TIME_FOR_BIDS).count();
        for task in (0..workload.tasks.len()).filter(|task| workload.would_bid(agent, *task)) {
            if host.phase(task) == Some(Phase::Bidding) {
                waits.push((task, agent, awards));
            }
        }
    }
    waits
}

#[test]
fn the_wait_doubles_from_a_quarter_of_a_lease_to_eight_leases_and_a_bid_ends_it() {
    the_waits_double_until_a_bid(Published);
}

#[test]
#[should_panic(expected = "is not asked again")]
fn without_recalls_a_contractor_is_never_asked_again() {
    the_waits_double_until_a_bid(Mutant::PassIsFinal);
}

/// Agent 0 is full throughout, so no round ends. Agent 1 passes, works for a while, and then passes for ever.
fn the_waits_double_until_a_bid(rules: impl Rules) {
    for seed in seeds() {
        let mut rng = fastrand::Rng::with_seed(seed);
        let first_end = rng.u64(1_000..30_000);
        let second_start = first_end + LONGEST_WAIT + rng.u64(2_000..4_000);
        let passer = Agent {
            joins_at: rng.u64(100..500),
            passes_during: [Span(0, first_end), Span(second_start, u64::MAX)],
            ..Agent::at(1)
        };
        let mut tasks = vec![Task::of(1_000_000)];
        tasks.extend((0..rng.usize(30..60)).map(|_| Task::of(rng.u64(500..1_500))));
        let workload = Workload { seed, ..Workload::new(vec![Agent::at(1), passer], tasks) };
        let host = Host::run_with(rules, &workload, second_start + 5 * LONGEST_WAIT);

        // The last fresh announcement begins the first wait.
        let requests = Vec::from_iter(host.asked.iter().copied().filter(|request| request.agent == 1));
        let requests = &requests[workload.tasks.len() - 2..];
        let first_bid = requests.iter().position(|request| !request.is_unwilling);
        let first_bid = first_bid.unwrap_or_else(|| panic!("seed {seed}: the agent is not asked again"));
        assert_doubles(seed, &requests[..=first_bid]);

        let last_bid = requests.iter().rposition(|request| !request.is_unwilling).unwrap_or(first_bid);
        let shifts = host.shifts.iter().filter(|shift| shift.agent == 1);
        assert_eq!(shifts.clone().count(), last_bid + 1 - first_bid);
        for (shift, next) in shifts.zip(&requests[first_bid + 1..]) {
            assert!(next.time - shift.end <= FEW_ROUND_TRIPS, "seed {seed}: {next:?} after {shift:?}");
        }

        assert!(requests.len() - last_bid > 8, "seed {seed}: the wait has reached its limit");
        assert_doubles(seed, &requests[last_bid + 1..]);
    }
}

fn assert_doubles(seed: u64, requests: &[Request]) {
    let mut wait = SHORTEST_WAIT;
    for [earlier, later] in requests.array_windows() {
        let gap = later.time - earlier.time;
        assert!(
            gap.abs_diff(wait) <= FEW_ROUND_TRIPS / 4,
            "seed {seed}: {later:?} comes after {gap} ms, not {wait}"
        );
        wait = LONGEST_WAIT.min(2 * wait);
    }
}

/// These agents never change their minds about a task, so a manager without recalls must do the same at the same times.
#[test]
fn recalls_delay_no_fresh_task_and_no_end_of_a_round() {
    let mut recalls = 0;
    let mut ended_rounds = 0;

    for seed in seeds() {
        let (mut workload, mut rng) = changing(seed);
        workload.has_fixed_delay = true;
        for agent in &mut workload.agents {
            agent.passes_during = Default::default();
            // A newcomer would get the answer to an earlier recall sooner than a fresh one.
            agent.rejoins_at = None;
        }
        for task in &mut workload.tasks {
            task.passers = rng.u64(..);
            task.rounds = 4;
        }

        let host = Host::run(&workload, 60_000);
        assert_eq!(host.events, Host::run_with(Mutant::PassIsFinal, &workload, 60_000).events, "seed {seed}");

        let passes = Vec::from_iter(host.asked.iter().filter(|request| request.is_unwilling));
        let distinct = BTreeSet::from_iter(passes.iter().map(|pass| (pass.agent, pass.task, pass.round)));
        recalls += passes.len() - distinct.len();
        ended_rounds += host.count_unwanted_rounds();
    }

    assert!(recalls > 100, "{recalls}");
    assert!(ended_rounds > 100, "{ended_rounds}");
}
