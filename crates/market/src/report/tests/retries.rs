//! The time for which a failed task waits for its retry is a delay, however often the task is retried.

use super::*;

/// A task with a failure of 1 ms before each pause, and then a result.
fn retried(pauses: &[u64], used_before_retry: u32, attempts_per_retry: u32) -> Task {
    let mut attempts = Vec::new();
    let mut time = 0;
    for pause in pauses {
        attempts.push(attempt("ada", time, time + 1, Outcome::Failed));
        time += 1 + pause;
    }

    let mut task = Task { used_before_retry, attempts_per_retry, ..done(1, "ada", time, time + 1) };
    task.attempts.splice(..0, attempts);
    task
}

/// The time for delays, and the time for which the task waited for an agent.
fn waits(task: Task) -> (u64, u64) {
    let run = Run::new(vec![task], settings(0));
    let parts = timeline::total(&[timeline::of(&run.tasks[0], &run)]);
    (parts.delays_ms, parts.agents_ms)
}

#[test]
fn a_second_retry_leaves_the_first_pause_a_delay() {
    assert_eq!(waits(retried(&[500], 1, 1)), (500, 0));
    assert_eq!(waits(retried(&[500, 300], 2, 1)), (800, 0));
    assert_eq!(waits(retried(&[25, 500, 17, 300], 4, 2)), (10 + 500 + 10 + 300, 15 + 7));
}

#[test]
fn after_an_edit_of_the_attempts_no_pause_before_a_retry_waits_for_an_agent() {
    // One attempt, an edit and a retry, three attempts, and another retry.
    assert_eq!(waits(retried(&[500, 10, 20, 300, 14], 4, 3)), (500 + 10 + 20 + 300 + 10, 4));
}

#[test]
fn each_pause_is_divided_as_it_happened() {
    for seed in 0..300 {
        let mut rng = Rng::with_seed(seed);
        let attempts = rng.u32(1..5);
        let used = attempts * rng.u32(..5);
        let failures = used + rng.u32(..attempts);

        // Each pause is a backoff and a wait for an agent, or else a wait for a retry.
        let pause = |failure: u32| match failure % attempts {
            0 => (rng.u64(..1_000), 0),
            step => (10 << (step - 1), rng.u64(..50)),
        };
        let pauses: Vec<(u64, u64)> = (1..=failures).map(pause).collect();
        let lengths: Vec<_> = pauses.iter().map(|(delay, wait)| delay + wait).collect();

        let dropped = if rng.bool() { rng.u32(..=failures) } else { 0 };
        let kept = dropped as usize..;
        let task = Task { dropped_failures: dropped, ..retried(&lengths[kept.clone()], used, attempts) };
        let expected = pauses[kept].iter().fold((0, 0), |sum, pause| (sum.0 + pause.0, sum.1 + pause.1));
        assert_eq!(waits(task), expected, "seed {seed}");
    }
}
