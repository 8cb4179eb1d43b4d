//! Generated contractors and jobs.

use std::num::NonZeroU32;

use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

/// A task of this size takes longer to transfer than a tenth of a lease.
pub(super) const LARGE_BYTES: usize = 100_000;
pub(super) const BYTES_PER_MILLI: u64 = 800;
pub(super) const DEFAULT_BROADCAST_LIMIT: usize = 16;

#[derive(Clone, Debug)]
pub(super) struct Workload {
    /// The time of a message, in milliseconds like all times.
    pub(super) delay: u64,
    pub(super) prefetches: bool,
    pub(super) contractors: Vec<Contractor>,
    /// In the order of submission.
    pub(super) jobs: Vec<Job>,
    pub(super) failures: Failures,
    /// Replaces the manager's default.
    pub(super) broadcast_limit: Option<usize>,
}

#[derive(Clone, Debug)]
pub(super) struct Failures {
    /// A supervisor needs this long to replace a contractor that a job has killed.
    pub(super) replacement_millis: u64,
    /// The delay that each retry asks for.
    pub(super) retry_millis: u64,
    /// This many of the first jobs ask for a retry in each attempt.
    pub(super) failing_jobs: usize,
    /// This many of the first contractors ask for a retry of each job.
    pub(super) broken_contractors: usize,
    pub(super) manager_restarts: Vec<u64>,
    /// A job may fail for ever, so the run ends at this time.
    pub(super) deadline: u64,
}

impl Default for Failures {
    fn default() -> Self {
        Self {
            replacement_millis: 100,
            retry_millis: 0,
            failing_jobs: 0,
            broken_contractors: 0,
            manager_restarts: Vec::new(),
            deadline: u64::MAX,
        }
    }
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Contractor {
    pub(super) capacity: u32,
    pub(super) pricing: Pricing,
    /// Its bid for a job of its own kind, while it is idle. It differs from that of all others.
    pub(super) price: u64,
    pub(super) kind: u8,
    /// How many times as long it needs for another kind of job, and as much it bids. With `None`, it passes on those.
    pub(super) penalty: Option<u64>,
    pub(super) joins_at: u64,
    pub(super) departure: Option<(u64, Departure)>,
}

#[derive(Clone, Copy, PartialEq, Debug)]
pub(super) enum Pricing {
    Fixed,
    /// Each running job adds its price once more.
    ByLoad,
    /// It passes once it has this many jobs.
    PassesAt(usize),
}

#[derive(Clone, Copy, PartialEq, Debug)]
pub(super) enum Departure {
    Leaves,
    /// Its connection closes.
    Dies,
    /// The manager hears nothing.
    Vanishes,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Job {
    pub(super) submitted_at: u64,
    pub(super) millis: u64,
    pub(super) kind: u8,
    pub(super) bytes: usize,
    pub(super) limit: Option<NonZeroU32>,
    /// It kills its contractor, which a supervisor then replaces.
    pub(super) is_poison: bool,
}

impl Contractor {
    pub(super) fn factor(&self, job: &Job) -> Option<u64> {
        if job.kind == self.kind { Some(1) } else { self.penalty }
    }

    pub(super) fn bid(&self, job: &Job, load: usize) -> Option<u64> {
        let price = self.price * self.factor(job)?;
        match self.pricing {
            Pricing::Fixed => Some(price),
            Pricing::ByLoad => Some(price * (load as u64 + 1)),
            Pricing::PassesAt(limit) => (load < limit).then_some(price),
        }
    }
}

impl Workload {
    /// Each feature is in only some workloads, because one that has all of them hides most faults.
    pub(super) fn generate(seed: u64) -> Self {
        let random = &mut ChaCha8Rng::seed_from_u64(seed);
        let kinds = one_of(random, [1, 1, 3]);
        let mut contractors = contractors(random, kinds);
        let mut jobs = jobs(random, kinds);
        let end = jobs.last().map_or(0, |job| job.submitted_at) + 1_000;
        match random.random_range(0..6) {
            // The first few stay, so that each kind of job keeps a contractor.
            0 | 1 => contractors.iter_mut().skip(kinds.into()).for_each(|contractor| {
                contractor.joins_at = one_of(random, [0, 1]) * random.random_range(0..end);
                let how = one_of(random, [Departure::Leaves, Departure::Dies, Departure::Vanishes]);
                let when = contractor.joins_at + random.random_range(100..1_000);
                contractor.departure = random.random_bool(0.3).then_some((when, how));
            }),
            2 => {
                jobs.iter_mut().for_each(|job| job.limit = NonZeroU32::new(3));
                let poisoned = random.random_range(0..jobs.len());
                jobs[poisoned].is_poison = true;
            }
            _ => {}
        }
        Self {
            delay: one_of(random, [1, 1, 5]),
            prefetches: random.random(),
            contractors,
            jobs,
            failures: Failures::default(),
            broadcast_limit: None,
        }
    }

    /// A workload with a poison job, with jobs that always ask for a retry, or with a broken contractor that bids lowest.
    pub(super) fn generate_failures(seed: u64) -> Self {
        let random = &mut ChaCha8Rng::seed_from_u64(seed);
        let mut contractors = contractors(random, 1);
        contractors.truncate(one_of(random, [1, 1, 2, 4, 20]));
        for contractor in &mut contractors {
            contractor.pricing = one_of(random, [Pricing::Fixed, Pricing::ByLoad]);
        }
        let (count, millis) = one_of(random, [(30, 2), (20, 200), (6, 2_000)]);
        let limit = NonZeroU32::new(one_of(random, [0, 0, 2, 5]));
        let mut jobs =
            vec![Job { submitted_at: 100, millis, kind: 0, bytes: 10, limit, is_poison: false }; count];
        let restarts = 0..random.random_range(0..=2);
        let mut failures = Failures {
            replacement_millis: one_of(random, [100, 3_000]),
            retry_millis: one_of(random, [0, 1_000, 5_000]),
            manager_restarts: restarts
                .map(|number| 3_000 * number + random.random_range(200..2_000))
                .collect(),
            deadline: 30_000,
            ..Failures::default()
        };
        match seed % 3 {
            0 => jobs[0].is_poison = true,
            1 => failures.failing_jobs = count * 2 / 5,
            _ => {
                failures.broken_contractors = 1;
                contractors[0].price = 1;
            }
        }
        Self {
            delay: one_of(random, [1, 5]),
            prefetches: random.random(),
            contractors,
            jobs,
            failures,
            broadcast_limit: None,
        }
    }

    /// The size of the largest team in which all contractors with room must be asked.
    pub(super) fn largest_small_team(&self) -> usize {
        self.broadcast_limit.unwrap_or(DEFAULT_BROADCAST_LIMIT)
    }

    pub(super) fn has_large_tasks(&self) -> bool {
        self.jobs.iter().any(|job| job.bytes >= LARGE_BYTES)
    }
}

fn contractors(random: &mut ChaCha8Rng, kinds: u8) -> Vec<Contractor> {
    let count = one_of(random, [1, 2, 3, 5, 6, 12, 16, 40]).max(kinds);
    let capacities = one_of(random, [[1, 1], [1, 1], [4, 4], [1, 8]]);
    let pricings =
        [Pricing::Fixed, Pricing::Fixed, Pricing::ByLoad, Pricing::PassesAt(1), Pricing::PassesAt(2)];
    let pricings = [one_of(random, pricings), one_of(random, pricings)];
    let penalty = one_of(random, [None, Some(5)]);
    let contractor = |number: u8| Contractor {
        capacity: one_of(random, capacities),
        pricing: one_of(random, pricings),
        price: 100_003 * random.random_range(1..=10) + u64::from(number),
        kind: number % kinds,
        penalty,
        joins_at: 0,
        departure: None,
    };
    (0..count).map(contractor).collect()
}

/// A few waves of jobs, each with its own duration and pace.
fn jobs(random: &mut ChaCha8Rng, kinds: u8) -> Vec<Job> {
    let has_large_tasks = random.random_ratio(1, 8);
    let mut jobs = Vec::new();
    let mut now = 100;
    for _ in 0..random.random_range(1..=3) {
        let durations = one_of(random, [[0, 1], [0, 1], [50, 80], [50, 80], [1, 300], [3_000, 5_000]]);
        let count =
            if durations[0] > 100 { one_of(random, [5, 20]) } else { one_of(random, [5, 20, 100, 300]) };
        let count = if count == 300 && !has_large_tasks && random.random_ratio(1, 8) { 3_000 } else { count };
        let gap = one_of(random, [0, 0, 0, 3, 40]);
        let limit = NonZeroU32::new(one_of(random, [0, 3]));
        for _ in 0..count {
            now += gap;
            jobs.push(Job {
                submitted_at: now,
                millis: one_of(random, durations),
                kind: random.random_range(0..kinds),
                bytes: if has_large_tasks { LARGE_BYTES } else { 10 },
                limit,
                is_poison: false,
            });
        }
        now += one_of(random, [0, 500, 5_000]);
    }
    jobs
}

fn one_of<T: Copy, const N: usize>(random: &mut ChaCha8Rng, values: [T; N]) -> T {
    *values.choose(random).expect("there are values")
}
