use althing::coordination::laws::{amdahl, greedy_ratio, harmonic};
use althing::coordination::regimes::Sandwich;
use althing::coordination::simulator::*;
use althing::coordination::sync_cost::{Shape, equal_tasks};
use althing::coordination::{Count, NonNegative};
use althing_test_support::sized;
use proptest::prelude::*;
use rand::TryRng;

use crate::support::*;

pub(crate) fn task(time: f64, after: &[usize]) -> Task {
    Task { time: positive(time), after: after.to_vec() }
}

fn syncs(every: u32, pause: f64, rework: f64) -> Syncs {
    Syncs { every: count(every), pause: magnitude(pause), rework: magnitude(rework), running: Running::Held }
}

fn once(n: usize, pause: f64) -> Syncs {
    syncs(n as u32, pause, 0.0)
}

/// Random graphs in which each task depends only on tasks before it in the list.
pub(crate) fn graph() -> impl Strategy<Value = Vec<Task>> {
    let one = (0.1..10.0_f64, prop::collection::vec(any::<prop::sample::Index>(), 0..3));
    prop::collection::vec(one, 1..40).prop_map(|tasks| {
        let of = |(place, (time, after)): (usize, (f64, Vec<prop::sample::Index>))| {
            let mut after: Vec<_> =
                if place == 0 { Vec::new() } else { after.iter().map(|it| it.index(place)).collect() };
            after.sort_unstable();
            after.dedup();
            task(time, &after)
        };
        tasks.into_iter().enumerate().map(of).collect()
    })
}

pub(crate) fn span(tasks: &[Task]) -> f64 {
    let mut ends: Vec<f64> = Vec::new();
    for task in tasks {
        let ready = task.after.iter().map(|after| ends[*after]).fold(0.0, f64::max);
        ends.push(ready + task.time.get());
    }
    ends.into_iter().fold(0.0, f64::max)
}

proptest! {
    #![proptest_config(config(1_000))]

    #[test]
    fn a_greedy_run_lies_between_the_bounds(tasks in graph(), k in 1..12_u32, pause in 0.0..2.0_f64) {
        let work: f64 = tasks.iter().map(|task| task.time.get()).sum();
        let load = load(work, span(&tasks));
        let free = run(&tasks, count(k), once(tasks.len(), 0.0)).expect("there is no cycle");
        let cost = sync(pause, Shape::Linear);
        let sandwich = Sandwich::new(&load, count(k), positive(free.makespan), &cost);
        prop_assert!(sandwich.is_ordered(1e-12), "{sandwich:?}");
        let paid = run(&tasks, count(k), once(tasks.len(), cost.at(count(k))));
        prop_assert!(paid.is_ok_and(|paid| near(paid.makespan, sandwich.simulated, 1e-12)));
        let longest = tasks.iter().map(|task| task.time.get()).fold(0.0, f64::max);
        prop_assert!(free.makespan >= longest);
        // Graham's bound for any list schedule, which is looser.
        prop_assert!(free.makespan <= greedy_ratio(agents(f64::from(k))) * load.at_least(count(k).into()) * (1.0 + 1e-12));
    }

    /// All other tasks wait for one serial task, so it is Amdahl's serial part.
    #[test]
    fn a_run_never_beats_amdahl_and_equal_shares_reach_it(
        serial in 0.1..50.0_f64, times in prop::collection::vec(0.1..10.0_f64, 1..40), k in 1..12_u32,
    ) {
        let parallel: f64 = times.iter().sum();
        let work = serial + parallel;
        let speedup = |times: &[f64]| {
            let mut tasks = vec![task(serial, &[])];
            tasks.extend(times.iter().map(|time| task(*time, &[0])));
            work / run(&tasks, count(k), once(tasks.len(), 0.0)).expect("there is no cycle").makespan
        };
        let bound = amdahl(fraction(parallel / work), count(k).into());
        prop_assert!(speedup(&times) <= bound * (1.0 + 1e-12));
        let equal_shares = vec![parallel / f64::from(k); k as usize];
        prop_assert!(near(speedup(&equal_shares), bound, 1e-12));
    }

    #[test]
    fn a_run_keeps_the_order_and_the_number_of_agents(tasks in graph(), k in 1..6_u32) {
        let run = run(&tasks, count(k), once(1, 0.0)).expect("there is no cycle");
        let end = |task: usize| run.begun[task] + tasks[task].time.get();
        for (place, task) in tasks.iter().enumerate() {
            prop_assert!(task.after.iter().all(|after| end(*after) <= run.begun[place]));
            let at = run.begun[place];
            let busy = (0..tasks.len()).filter(|other| run.begun[*other] <= at && at < end(*other)).count();
            prop_assert!(busy <= k as usize);
            // No agent is idle without reason: a task waits for another task or for an agent.
            let ready = task.after.iter().map(|after| end(*after)).fold(0.0, f64::max);
            prop_assert!(at == ready || (0..tasks.len()).any(|other| end(other) == at));
        }
        prop_assert_eq!(run.makespan, (0..tasks.len()).map(end).fold(0.0, f64::max));
    }

    /// If tasks pause during syncs, a run takes exactly as long as one without syncs plus the syncs. If
    /// tasks continue, it can be shorter. It never exceeds Graham's bound plus the syncs, because the team
    /// works greedily whenever it does not sync.
    #[test]
    fn tasks_pause_or_continue_during_syncs(
        tasks in graph(), k in 1..6_u32, every in 1..45_u32, pause in 0.0..3.0_f64, rework in 0.0..1.0_f64,
    ) {
        let runs = [Running::Held, Running::RunsOn].map(|running| {
            run(&tasks, count(k), Syncs { running, ..syncs(every, pause, rework) }).expect("there is no cycle")
        });
        let (mut lasted, mut left) = (0.0, tasks.len() as u32);
        while left > 0 {
            let batch = left.min(every);
            lasted += pause + (0..batch).map(|before| f64::from(before) * rework).sum::<f64>();
            left -= batch;
        }
        prop_assert!(runs.iter().all(|run| near(run.paused, lasted, 1e-12)));
        let [held, beside] = runs.map(|run| run.makespan);
        let free = run(&tasks, count(k), once(1, 0.0)).expect("there is no cycle").makespan;
        prop_assert!(near(held, free + lasted, 1e-12), "{held} {free} {lasted}");
        let work: f64 = tasks.iter().map(|task| task.time.get()).sum();
        let load = load(work, span(&tasks));
        prop_assert!(beside >= load.at_least(count(k).into()) * (1.0 - 1e-12));
        prop_assert!(beside >= lasted * (1.0 - 1e-12));
        prop_assert!(beside <= (load.at_most(count(k).into()) + lasted) * (1.0 + 1e-12));
    }

    #[test]
    fn equal_tasks_run_in_rounds(n in 1..100_u32, k in 1..120_u32) {
        let tasks: Vec<_> = (0..n).map(|_| task(2.0, &[])).collect();
        let run = run(&tasks, count(k), once(n as usize, 0.0)).expect("there is no cycle");
        prop_assert_eq!(run.makespan, equal_tasks(count(n), positive(2.0), count(k)));
    }

    #[test]
    fn events_are_ordered_by_time_then_by_insertion(times in prop::collection::vec(0..5_u8, 0..40)) {
        let mut queue = Queue::default();
        for (number, time) in times.iter().enumerate() {
            queue.set(magnitude(f64::from(*time)), (*time, number));
        }
        let mut expected: Vec<_> = times.iter().copied().enumerate().map(|(number, time)| (time, number)).collect();
        expected.sort_unstable();
        for event in expected {
            prop_assert_eq!(queue.upcoming(), Some(f64::from(event.0)));
            prop_assert_eq!(queue.pop(), Some(event));
            prop_assert_eq!(queue.now(), f64::from(event.0));
        }
        prop_assert_eq!((queue.pop(), queue.upcoming()), (None, None));
    }
}

#[test]
fn events_are_scheduled_relative_to_now() {
    let mut queue = Queue::default();
    assert_eq!(queue.now(), 0.0);
    queue.set(magnitude(2.0), "first");
    assert_eq!(queue.pop(), Some("first"));
    queue.set(magnitude(1.5), "third");
    queue.set(NonNegative::ZERO, "second");
    assert_eq!((queue.pop(), queue.now()), (Some("second"), 2.0));
    assert_eq!((queue.pop(), queue.now()), (Some("third"), 3.5));
}

/// Graham's anomalies (1969): more agents, shorter tasks or fewer constraints can all make a schedule
/// longer.
#[test]
fn grahams_anomaly() {
    let times = [3.0, 2.0, 2.0, 2.0, 4.0, 4.0, 4.0, 4.0, 9.0];
    let graph = |less: f64, fourth_before: std::ops::RangeInclusive<usize>| -> Vec<Task> {
        let after = |number: usize| match number {
            9 => vec![0],
            number if fourth_before.contains(&number) => vec![3],
            _ => vec![],
        };
        let each = times.iter().enumerate();
        each.map(|(place, time)| Task { time: positive(time - less), after: after(place + 1) }).collect()
    };
    let makespan =
        |tasks: &[Task], k| run(tasks, count(k), once(9, 0.0)).expect("there is no cycle").makespan;
    assert_eq!(makespan(&graph(0.0, 5..=8), 3), 12.0);
    assert_eq!(makespan(&graph(0.0, 5..=8), 4), 15.0);
    assert_eq!(makespan(&graph(1.0, 5..=8), 3), 13.0);
    assert_eq!(makespan(&graph(0.0, 7..=8), 3), 16.0);
}

#[test]
fn a_team_pauses_after_each_batch_and_after_the_last() {
    let tasks: Vec<_> = (0..12).map(|_| task(1.0, &[])).collect();
    let paused = |every, pause, rework| {
        let run = run(&tasks, count(5), syncs(every, pause, rework)).expect("there is no cycle");
        (run.paused, run.makespan)
    };
    assert_eq!(paused(12, 0.5, 0.0), (0.5, 3.5));
    assert_eq!(paused(5, 0.5, 0.0), (1.5, 4.5));
    assert_eq!(paused(1, 0.25, 1.0), (3.0, 6.0));
    assert_eq!(paused(100, 0.25, 0.0), (0.25, 3.25));
    // The batches have 5, 5 and 2 tasks, and so 10, 10 and 1 pairs.
    assert_eq!(paused(5, 0.5, 0.25), (1.5 + 5.25, 4.5 + 5.25));
    let nothing = run(&[], Count::ONE, once(1, 0.5)).expect("there is no cycle");
    assert_eq!((nothing.makespan, nothing.paused, nothing.begun), (0.0, 0.0, vec![]));
}

/// Two agents sync for 2 after each task. The first task ends at 1.
#[test]
fn no_task_starts_during_a_sync() {
    let begun = |times: &[f64], running| {
        let tasks: Vec<_> = times.iter().map(|time| task(*time, &[])).collect();
        let run = run(&tasks, count(2), Syncs { running, ..syncs(1, 2.0, 0.0) }).expect("there is no cycle");
        (run.begun, run.makespan)
    };
    // The second task pauses during syncs and ends at 7. Syncs: 1 to 3, 4 to 6, 7 to 9.
    assert_eq!(begun(&[1.0, 3.0, 1.0], Running::Held), (vec![0.0, 0.0, 3.0], 9.0));
    // The second task continues and ends at 3. Syncs: 1 to 3, 3 to 5, 6 to 8.
    assert_eq!(begun(&[1.0, 3.0, 1.0], Running::RunsOn), (vec![0.0, 0.0, 5.0], 8.0));
    // The second task ends at 1.5, during the first sync. Syncs: 1 to 3, 3 to 5, 6 to 8.
    assert_eq!(begun(&[1.0, 1.5, 1.0], Running::RunsOn), (vec![0.0, 0.0, 5.0], 8.0));
    assert_eq!(begun(&[1.0, 1.5, 1.0], Running::Held), (vec![0.0, 0.0, 3.0], 8.0));
    // The first sync is hidden behind the long task.
    assert_eq!(begun(&[1.0, 9.0], Running::RunsOn), (vec![0.0, 0.0], 11.0));
    assert_eq!(begun(&[1.0, 9.0], Running::Held), (vec![0.0, 0.0], 13.0));
    // Both tasks end at the same time.
    for running in [Running::Held, Running::RunsOn] {
        assert_eq!(begun(&[1.0, 1.0, 1.0], running), (vec![0.0, 0.0, 5.0], 8.0));
    }
}

#[test]
fn delayed_events_keep_their_order() {
    let mut queue = Queue::default();
    queue.set(magnitude(2.0), "second");
    queue.set(magnitude(2.0), "third");
    queue.set(magnitude(1.0), "first");
    queue.put_off(magnitude(1.5));
    queue.set(magnitude(3.5), "fourth");
    let all = std::iter::from_fn(|| queue.pop().map(|event| (event, queue.now())));
    let all: Vec<_> = all.collect();
    assert_eq!(all, [("first", 2.5), ("second", 3.5), ("third", 3.5), ("fourth", 3.5)]);
}

#[test]
fn tasks_that_cannot_be_done_are_refused() {
    let stuck = |tasks: &[Task]| run(tasks, count(2), once(1, 0.0)).expect_err("some tasks can never start");
    assert_eq!(stuck(&[task(1.0, &[]), task(1.0, &[2])]), Stuck::Unknown { task: 1, after: 2 });
    let cycle = [task(1.0, &[]), task(1.0, &[2]), task(1.0, &[1]), task(1.0, &[0])];
    assert_eq!(stuck(&cycle), Stuck::Cycle(2));
    assert_eq!(
        stuck(&[task(1.0, &[0])]).to_string(),
        "the dependencies form a cycle, so 1 of the tasks can never start"
    );
    // Listing a dependency twice has no effect.
    let run = run(&[task(1.0, &[]), task(1.0, &[0, 0])], count(2), once(2, 0.0));
    assert_eq!(run.map(|run| run.makespan), Ok(2.0));
}

/// Each of `k` agents takes an exponentially distributed time, and all wait for the last one.
#[test]
fn a_barrier_waits_for_its_straggler() {
    let mut random = random(11);
    for k in [1, 2, 5, 20] {
        let rounds = sized(200_000 / 9, 200_000);
        let mut sum = 0.0;
        for _ in 0..rounds {
            let steps = (0..k).map(|_| exponential(positive(0.5), &mut random).get());
            sum += steps.fold(0.0, f64::max);
        }
        assert_near(sum / f64::from(rounds), 2.0 * harmonic(count(k)), sized(0.03, 0.01));
    }
}

/// A random number generator that always returns the same number.
struct Always(u64);

impl TryRng for Always {
    type Error = !;

    fn try_next_u32(&mut self) -> Result<u32, !> {
        Ok(self.0 as u32)
    }

    fn try_next_u64(&mut self) -> Result<u64, !> {
        Ok(self.0)
    }

    fn try_fill_bytes(&mut self, bytes: &mut [u8]) -> Result<(), !> {
        bytes.fill(self.0 as u8);
        Ok(())
    }
}

#[test]
fn random_numbers_map_to_exponential_times() {
    let time = |rate, bits| exponential(positive(rate), &mut Always(bits));
    assert_eq!(time(2.0, 0), NonNegative::ZERO);
    // The longest time possible is 53 ln 2 times the mean.
    assert_near(time(2.0, u64::MAX).get(), 53.0 * 2.0_f64.ln() / 2.0, 1e-15);
    assert_near(time(2.0, 1 << 63).get(), 2.0_f64.ln() / 2.0, 1e-15);
    assert_eq!(time(1e60, 1 << 11), NonNegative::ZERO);
    assert_eq!(time(1e-60, u64::MAX).get(), 1e60);
}
