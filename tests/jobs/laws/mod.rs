//! The laws of the scheduler, on generated workloads under simulated time.

mod bad_runs;
mod failures;
mod judge;
mod large_teams;
mod naive;
mod run;
mod workload;

use std::collections::BTreeMap;

use althing_test_support::sized;

use crate::net::Seen;
use failures::judge_failures;
use judge::{Breaches, judge};
use run::{Event, Record, run};
use workload::{Contractor, Failures, Job, LARGE_BYTES, Pricing, Workload};

#[test]
fn generated_workloads_keep_all_laws() {
    assert_laws(0..sized(40, 1_200), Workload::generate, judge);
}

#[test]
fn workloads_with_failures_keep_their_laws() {
    assert_laws(0..sized(80, 3_000), Workload::generate_failures, judge_failures);
}

fn assert_laws(
    seeds: impl IntoIterator<Item = u64>,
    generate: impl Fn(u64) -> Workload,
    judge: fn(&Workload, &Record) -> Breaches,
) {
    let mut breaches = BTreeMap::<_, Vec<_>>::new();
    for seed in seeds {
        let workload = generate(seed);
        for (law, text) in judge(&workload, &run(&workload)) {
            breaches.entry(law).or_default().push(format!("seed {seed}: {text}"));
        }
    }
    for (law, texts) in &breaches {
        println!(
            "{law:?} is broken in {} workloads, first with {:#?}",
            texts.len(),
            &texts[..texts.len().min(3)]
        );
    }
    assert!(breaches.is_empty());
}

/// Earlier short jobs must not matter. The later ones outlast all auctions, so the loads leave no doubt about who should win.
#[test]
fn a_small_team_has_the_winners_of_the_naive_scheduler() {
    for seed in 0..sized(30, 2_000) {
        let mut workload = steady(seed);
        workload.contractors.truncate(16);
        workload.jobs.truncate(100);
        workload.jobs.iter_mut().for_each(|job| *job = Job { millis: job.millis.min(1), kind: 0, ..*job });
        let Some(&last) = workload.jobs.last() else { continue };
        let earlier = workload.jobs.len();
        let room = |contractor: &Contractor| {
            (0..contractor.capacity as usize).filter(|load| contractor.bid(&last, *load).is_some()).count()
        };
        let later = 1 + seed as usize % workload.contractors.iter().map(room).sum::<usize>();
        workload
            .jobs
            .extend(vec![Job { submitted_at: last.submitted_at + 5_000, millis: 5_000, ..last }; later]);
        let mut expected = naive::schedule(&workload).winners.split_off(earlier);
        let mut winners: Vec<_> =
            starts(&run(&workload)).filter(|(_, job)| *job >= earlier).map(|(node, _)| node).collect();
        expected.sort_unstable();
        winners.sort_unstable();
        assert_eq!(winners, expected, "seed {seed}");
    }
}

#[test]
fn a_backlog_takes_little_longer_than_with_the_naive_scheduler() {
    for seed in 0..sized(8, 300) {
        let mut workload = steady(seed);
        let slots: u32 = workload.contractors.iter().map(|contractor| contractor.capacity).sum();
        workload.contractors.iter_mut().for_each(|contractor| contractor.kind = 0);
        let job = Job { submitted_at: 100, millis: 40 * workload.delay, kind: 0, ..workload.jobs[0] };
        workload.jobs = vec![job; 8 * slots as usize];
        let (end, naive_end) = (end(&run(&workload)), naive::schedule(&workload).end);
        assert!(end <= naive_end * 4 / 3, "seed {seed}: {end} ms instead of {naive_end}");
    }
}

#[test]
fn bids_by_load_cost_about_twice_as_much_as_fixed_ones() {
    for capacity in [1, 4] {
        let [fixed, by_load] =
            [Pricing::Fixed, Pricing::ByLoad].map(|pricing| run(&backlog(12, capacity, pricing, 10)));
        assert_eq!(bids(&fixed) / 1_200, 12);
        assert!(bids(&by_load) / 1_200 < 30, "{} bids with a capacity of {capacity}", bids(&by_load));
        assert!(
            end(&by_load) - 100 <= 9 * (end(&fixed) - 100) / 4,
            "{} ms, not {}",
            end(&by_load),
            end(&fixed)
        );
    }
}

#[test]
fn in_a_backlog_a_large_task_crosses_a_slow_network_about_once() {
    for (capacity, millis) in [(1, 10), (1, 1_000), (4, 10), (4, 1_000)] {
        let mut workload = backlog(6, capacity, Pricing::Fixed, millis);
        workload.jobs.truncate(120);
        workload.jobs.iter_mut().for_each(|job| job.bytes = LARGE_BYTES);
        let transfers = bids(&run(&workload));
        assert!(
            transfers <= 240,
            "{transfers} transfers with a capacity of {capacity}, and jobs of {millis} ms"
        );
    }
}

/// A generated workload with small tasks, whose contractors are all there from the start and stay.
fn steady(seed: u64) -> Workload {
    let mut workload = Workload::generate(seed);
    for contractor in &mut workload.contractors {
        *contractor = Contractor { joins_at: 0, departure: None, ..*contractor };
    }
    workload.jobs.iter_mut().for_each(|job| *job = Job { bytes: 10, is_poison: false, ..*job });
    workload
}

/// 1,200 equal jobs for equal contractors.
fn backlog(contractors: u64, capacity: u32, pricing: Pricing, millis: u64) -> Workload {
    let contractor = |number| Contractor {
        capacity,
        pricing,
        price: 1_000 + number,
        kind: 0,
        penalty: None,
        joins_at: 0,
        departure: None,
    };
    let job = Job { submitted_at: 100, millis, kind: 0, bytes: 10, limit: None, is_poison: false };
    Workload {
        delay: 1,
        prefetches: false,
        contractors: (0..contractors).map(contractor).collect(),
        jobs: vec![job; 1_200],
        failures: Failures::default(),
        broadcast_limit: None,
    }
}

/// The contractor and the job of each start.
fn starts(record: &Record) -> impl Iterator<Item = (usize, usize)> {
    record.events.iter().filter_map(|(_, event)| match *event {
        Event::Seen { node, job, what: Seen::Start } => Some((node, job)),
        _ => None,
    })
}

fn bids(record: &Record) -> usize {
    record.events.iter().filter(|(_, event)| matches!(event, Event::Seen { what: Seen::Bid, .. })).count()
}

fn end(record: &Record) -> u64 {
    record.events.last().map_or(0, |(time, _)| *time)
}
