//! Bids must count in a team that has more contractors than the default broadcast limit.

use althing_test_support::sized;
use rand::seq::SliceRandom;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::failures::judge_failures;
use super::judge::{Breaches, Law, judge};
use super::run::{Event, Record, run};
use super::workload::{Contractor, DEFAULT_BROADCAST_LIMIT, Failures, Job, Pricing, Workload};
use super::{assert_laws, backlog, end, starts};
use crate::net::Seen;

#[test]
fn while_few_jobs_wait_the_cheapest_of_a_large_team_wins_them_all() {
    for seed in 0..sized(4, 200) {
        let passing = [Passing::Nobody, Passing::Half][seed as usize % 2];
        let mut workload = Workload { broadcast_limit: None, ..idle_team(seed, passing, Joining::AtRandom) };
        // Up to four jobs arrive together, and the cheapest contractor has room for them.
        let together = 1 + seed as usize / 2 % 4;
        workload.contractors.iter_mut().for_each(|contractor| contractor.capacity = 4);
        for (number, job) in workload.jobs.iter_mut().enumerate() {
            job.submitted_at = 100 + 50 * (number / together) as u64;
        }

        let record = run(&workload);
        assert_eq!(judge(&workload, &record), Breaches::new(), "seed {seed}");
        assert_eq!(wins_of_cheapest(&workload, &record), workload.jobs.len(), "seed {seed}");
    }
}

#[test]
fn the_cheapest_of_17_or_of_100_idle_contractors_wins_all_of_100_jobs() {
    for team in [17, 100] {
        let mut workload = backlog(team, 1, Pricing::Fixed, 5);
        workload.jobs.truncate(100);
        for (number, job) in (0..).zip(&mut workload.jobs) {
            job.submitted_at += 20 * number;
        }

        assert_eq!(wins_of_cheapest(&workload, &run(&workload)), 100, "a team of {team}");
    }
}

/// Only the first four jobs of a burst go to the whole team.
#[test]
fn a_burst_costs_about_as_much_as_in_a_team_that_always_takes_turns() {
    for (team, capacity, millis) in [(17, 1, 5), (17, 4, 100), (40, 1, 0), (100, 1, 5)] {
        let [default, in_turns] = [None, Some(0)].map(|broadcast_limit| {
            let workload = Workload { broadcast_limit, ..backlog(team, capacity, Pricing::Fixed, millis) };
            let record = run(&workload);
            (offers_by_contractor(&workload, &record).iter().sum::<usize>(), end(&record))
        });

        assert!(default.0 <= in_turns.0 + 4 * team as usize, "{team}: {default:?} against {in_turns:?}");
        assert!(default.1 <= in_turns.1 + 5, "{team}: {default:?} against {in_turns:?}");
    }
}

#[test]
fn in_an_idle_large_team_bids_count_and_offers_are_few() {
    let generate = |seed: u64| {
        let passing = [Passing::Nobody, Passing::Half][seed as usize % 2];
        let joining = [Joining::AtRandom, Joining::AlikeTogether][seed as usize / 2 % 2];
        idle_team(seed, passing, joining)
    };
    assert_laws(0..sized(8, 600), generate, judge_idle_team);
}

/// One team can be lucky or unlucky with its groups of four, so these closer bounds are for the mean of several.
#[test]
fn a_job_goes_to_the_best_of_four_and_takes_at_most_seven_offers_if_half_pass() {
    let mut price_ratios = Vec::new();
    let mut offers_per_job = Vec::new();
    for seed in 0..sized(5, 200) {
        let workload = idle_team(seed, Passing::Nobody, Joining::AtRandom);
        price_ratios
            .push(mean(winning_bids(&workload, &run(&workload))) / expected_lowest_of_four(&workload));

        let workload = idle_team(seed, Passing::Half, Joining::AtRandom);
        let offers: usize = offers_by_contractor(&workload, &run(&workload)).iter().sum();
        offers_per_job.push(offers as f64 / workload.jobs.len() as f64);
    }

    assert!((0.9..1.1).contains(&mean(price_ratios.clone())), "{price_ratios:?}");
    assert!(mean(offers_per_job.clone()) <= 7.0, "{offers_per_job:?}");
}

#[test]
fn the_cheapest_wins_every_job_of_a_burst_up_to_exactly_the_broadcast_limit() {
    for seed in 0..sized(2, 100) {
        let mut workload = idle_team(seed, Passing::Nobody, Joining::AtRandom);
        workload.jobs = vec![workload.jobs[0]; 30];
        workload.contractors.iter_mut().for_each(|contractor| contractor.capacity = 30);
        let team = workload.contractors.len();

        for (limit, is_within_limit) in [(team - 1, false), (team, true), (usize::MAX, true)] {
            workload.broadcast_limit = Some(limit);
            let record = run(&workload);

            assert_eq!(starts(&record).count(), 30);
            let lowest_always_wins = wins_of_cheapest(&workload, &record) == 30;
            assert_eq!(lowest_always_wins, is_within_limit, "seed {seed}, a limit of {limit}");
        }
    }
}

#[test]
fn all_laws_hold_with_a_raised_broadcast_limit() {
    assert_laws_with_limit(200, sized(3, 150), Workload::generate, judge);
    assert_laws_with_limit(200, sized(3, 150), Workload::generate_failures, judge_failures);
}

#[test]
fn all_laws_hold_with_a_lowered_broadcast_limit() {
    assert_laws_with_limit(0, sized(6, 600), Workload::generate, judge);
    assert_laws_with_limit(0, sized(6, 600), Workload::generate_failures, judge_failures);
}

/// Judges the first workloads whose teams lie between this limit and the default. For the others, the limit changes nothing.
fn assert_laws_with_limit(
    limit: usize,
    workloads: usize,
    generate: fn(u64) -> Workload,
    judge: fn(&Workload, &Record) -> Breaches,
) {
    let is_affected = |seed: &u64| {
        let team = generate(*seed).contractors.len();
        (team > limit) != (team > DEFAULT_BROADCAST_LIMIT)
    };
    let with_limit = |seed| Workload { broadcast_limit: Some(limit), ..generate(seed) };

    assert_laws((0..).filter(is_affected).take(workloads), with_limit, judge);
}

#[derive(Clone, Copy, PartialEq)]
enum Passing {
    Nobody,
    Half,
}

#[derive(Clone, Copy, PartialEq)]
enum Joining {
    AtRandom,
    /// The contractors join in the order of their prices, and those that pass come last.
    AlikeTogether,
}

/// A large team with random prices, and jobs that each end before the next one comes. Its broadcast limit of 0
/// makes it take turns all the same, as it does by default when more jobs wait.
fn idle_team(seed: u64, passing: Passing, joining: Joining) -> Workload {
    let mut random = ChaCha8Rng::seed_from_u64(seed);
    let team = random.random_range(DEFAULT_BROADCAST_LIMIT + 1..=sized(40, 120));

    let mut contractors: Vec<_> = (0..team)
        .map(|_| Contractor {
            capacity: random.random_range(1..=4),
            pricing: Pricing::Fixed,
            price: random.random_range(100..=1_000),
            kind: 0,
            penalty: None,
            joins_at: 0,
            departure: None,
        })
        .collect();
    if passing == Passing::Half {
        for contractor in &mut contractors[..team / 2] {
            contractor.kind = 1;
        }
        contractors.shuffle(&mut random);
    }
    if joining == Joining::AlikeTogether {
        contractors.sort_by_key(|contractor| (contractor.kind, contractor.price));
    }

    let job = |number: usize| Job {
        submitted_at: 100 + 50 * number as u64,
        millis: 5,
        kind: 0,
        bytes: 10,
        limit: None,
        is_poison: false,
    };
    Workload {
        delay: 1,
        prefetches: false,
        contractors,
        jobs: (0..2 * team).map(job).collect(),
        failures: Failures::default(),
        broadcast_limit: Some(0),
    }
}

pub(super) fn judge_idle_team(workload: &Workload, record: &Record) -> Breaches {
    let mut breaches = judge(workload, record);
    let jobs = workload.jobs.len();

    let offers = offers_by_contractor(workload, record);
    let all_offers: usize = offers.iter().sum();
    if all_offers > 12 * jobs {
        breaches.insert(Law::OffersAreFew, format!("{jobs} jobs have taken {all_offers} offers"));
    }

    let fewest = offers.iter().min().expect("there are contractors");
    let most = offers.iter().max().expect("there are contractors");
    if most - fewest > 1 {
        breaches.insert(Law::AllTakeTurns, format!("the contractors got {fewest} to {most} offers"));
    }

    let lottery = mean(bids(workload).map(|bid| bid as f64).collect());
    let bound = (expected_lowest_of_four(workload) + lottery) / 2.0;
    let mean_winning_bid = mean(winning_bids(workload, record));
    let nobody_passes = bids(workload).count() == workload.contractors.len();
    if nobody_passes && mean_winning_bid > bound {
        breaches.insert(Law::BidsCount, format!("the mean winning bid is {mean_winning_bid}, above {bound}"));
    }
    breaches
}

/// The bids of the contractors that do not pass. All jobs are alike.
fn bids(workload: &Workload) -> impl Iterator<Item = u64> {
    workload.contractors.iter().filter_map(|contractor| contractor.bid(&workload.jobs[0], 0))
}

fn winning_bids(workload: &Workload, record: &Record) -> Vec<f64> {
    starts(record).map(|(node, _)| workload.contractors[node - 1].price as f64).collect()
}

fn wins_of_cheapest(workload: &Workload, record: &Record) -> usize {
    let lowest_bid = bids(workload).min();
    starts(record).filter(|(node, _)| Some(workload.contractors[node - 1].price) == lowest_bid).count()
}

fn offers_by_contractor(workload: &Workload, record: &Record) -> Vec<usize> {
    let mut offers = vec![0; workload.contractors.len()];
    for (_, event) in &record.events {
        if let Event::Seen { node, what: Seen::Bid | Seen::Pass, .. } = event {
            offers[node - 1] += 1;
        }
    }
    offers
}

/// The mean of the lowest bid over all groups of four.
fn expected_lowest_of_four(workload: &Workload) -> f64 {
    let mut descending: Vec<_> = bids(workload).collect();
    descending.sort_unstable_by(|left, right| right.cmp(left));

    let mut groups = 0;
    let mut sum = 0;
    for (higher_bids, bid) in (0_u64..).zip(descending).skip(3) {
        // A bid is the lowest in each group that it forms with three higher ones.
        let wins = higher_bids * (higher_bids - 1) * (higher_bids - 2) / 6;
        groups += wins;
        sum += wins * bid;
    }
    sum as f64 / groups as f64
}

fn mean(values: Vec<f64>) -> f64 {
    values.iter().sum::<f64>() / values.len() as f64
}
