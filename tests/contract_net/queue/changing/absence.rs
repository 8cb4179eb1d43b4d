//! Absence is free.

use std::collections::BTreeSet;

use althing::contract_net::ledger::Event;
use althing::contract_net::{Phase, Published, Round, Rules};

use super::{END, add_outages, changing};
use crate::mutants::Mutant;
use crate::queue::generated::{assert_all_done, kill_some_agents, seeds};
use crate::queue::host::Host;
use crate::queue::workload::{RESERVE, Workload};

#[test]
fn an_absent_contractor_costs_no_round() {
    a_round_ends_only_if_all_able_members_are_unwilling(Published);
}

#[test]
#[should_panic(expected = "has ended, although")]
fn without_waiting_for_the_absent_a_round_ends_unanswered() {
    a_round_ends_only_if_all_able_members_are_unwilling(Mutant::AbsenceIsAPass);
}

fn a_round_ends_only_if_all_able_members_are_unwilling(rules: impl Rules) {
    let mut ended_rounds = 0;
    let mut unstaffed_tasks = 0;

    for seed in seeds() {
        let (mut workload, mut rng) = changing(seed);
        add_outages(&mut workload, &mut rng);
        let host = Host::run_with(rules, &workload, END);

        let mut members = BTreeSet::new();
        for &(time, event) in &host.events {
            match event {
                Event::Joined { agent } => {
                    members.insert(agent.get() as usize - 1);
                }
                Event::Left { agent } => {
                    members.remove(&(agent.get() as usize - 1));
                }
                Event::Reannounced { task, round: next, .. } => {
                    let task = task.get() as usize;
                    let round = Round::new(next.get() - 1);
                    let able =
                        Vec::from_iter(members.iter().filter(|agent| workload.would_bid(**agent, task)));
                    let is_unwanted =
                        !able.is_empty() && able.iter().all(|agent| has_passed(&host, **agent, task, round));
                    assert!(
                        is_unwanted,
                        "seed {seed}: at {time} ms, a round of task {task} has ended, although it may be wanted"
                    );
                }
                _ => {}
            }
        }

        assert_all_done(&workload, &host);
        let open = (0..workload.tasks.len()).filter(|task| host.phase(*task) == Some(Phase::Bidding));
        assert_eq!(Vec::from_iter(open), host.unstaffed_tasks(), "seed {seed}");

        ended_rounds += host.count_unwanted_rounds();
        unstaffed_tasks += host.unstaffed_tasks().len();
    }

    assert!(ended_rounds > 0);
    assert!(unstaffed_tasks > 0);
}

fn has_passed(host: &Host<'_, impl Rules>, agent: usize, task: usize, round: Round) -> bool {
    let mut passes = host.asked.iter().filter(|request| request.is_unwilling);
    passes.any(|pass| (pass.agent, pass.task, pass.round) == (agent, task, round))
}

#[test]
fn dead_members_freeze_no_rising_reserve() {
    the_reserve_rises_until_a_living_member_takes_the_task(Published);
}

#[test]
#[should_panic(expected = "is frozen")]
fn always_waiting_for_the_absent_freezes_a_rising_reserve() {
    the_reserve_rises_until_a_living_member_takes_the_task(Mutant::AbsenceHoldsReserve);
}

fn the_reserve_rises_until_a_living_member_takes_the_task(rules: impl Rules) {
    for seed in seeds() {
        let (mut workload, mut rng) = changing(seed);
        kill_some_agents(&mut workload, &mut rng);
        for task in &mut workload.tasks {
            task.is_rising = true;
        }

        let mut expensive = workload.clone();
        for agent in &mut expensive.agents {
            agent.cost += rng.u64(0..3) * 2 * RESERVE;
        }
        let host = Host::run_with(rules, &expensive, END);

        for task in can_be_done(&workload) {
            assert_eq!(host.phase(task), Some(Phase::Done), "seed {seed}: task {task} is frozen");
        }
    }
}

fn can_be_done(workload: &Workload) -> impl Iterator<Item = usize> {
    (0..workload.tasks.len()).filter(|task| workload.finishers(*task).next().is_some())
}
