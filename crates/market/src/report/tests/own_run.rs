//! A forecast reproduces its own run within 15 %, or says that it cannot be trusted.

use super::*;

/// Agents begin all tasks at once. The first merge wins, and the others conflict and then run one after another.
fn conflicting(lengths: &[u64]) -> Vec<Task> {
    let mut time = lengths.iter().max().map_or(0, |longest| longest + 1_000);
    let task = |(number, length): (u64, &u64)| {
        let agent = number.to_string();
        if number == 1 {
            return done(number, &agent, 0, *length);
        }
        let mut task = touching("shared.py", done(number, &agent, time, time + length));
        time += length;
        task.attempts
            .insert(0, Attempt { queue: "main".into(), ..attempt(&agent, 0, *length, Outcome::Postponed) });
        task
    };
    (1..).zip(lengths).map(task).collect()
}

fn error(report: &Report) -> Option<f64> {
    let own = report.forecast.iter().find(|row| row.agents == report.run.agents)?;
    Some(own.elapsed_ms.abs_diff(report.run.elapsed_ms) as f64 / report.run.elapsed_ms.max(1) as f64)
}

#[test]
fn attempts_before_a_conflict_do_not_wait_for_its_file() {
    let report = report(conflicting(&[8_000; 8]));
    assert_eq!((report.run.elapsed_ms, forecast(&report)[7]), (65_000, 65_000));
    assert_eq!(report.task_time.delays_ms, 7_000);
    assert_eq!(report.files[0].waited_ms, 8_000 * (1..=6).sum::<u64>());
    assert_eq!(project(&report).check().expect("it is valid").graph.span(), 64_000);
    assert!(report.notes.len() == 1 && report.notes[0].contains("merge conflicts"), "{:?}", report.notes);
}

#[test]
fn runs_with_conflicts_are_reproduced() {
    for seed in 0..sized(30, 500) {
        let mut rng = Rng::with_seed(seed);
        let lengths: Vec<_> = (0..rng.u8(3..9)).map(|_| rng.u64(7_000..9_000)).collect();
        let report = report(conflicting(&lengths));
        assert!(error(&report) < Some(0.15) && report.forecast_warning.is_none(), "{lengths:?}");
    }
}

#[test]
fn any_other_run_is_reproduced_or_gets_a_warning() {
    let mut counts = [0; 2];
    for seed in 0..sized(100, 500) {
        let report = report(arbitrary(&mut Rng::with_seed(seed)));
        let is_wrong = error(&report) > Some(0.15);
        assert_eq!(report.forecast_warning.is_some(), is_wrong, "seed {seed}");
        assert!(report.forecast_warning.iter().all(|warning| report.notes.contains(warning)));
        counts[usize::from(is_wrong)] += 1;
    }
    assert!(counts.iter().all(|count| *count > 3), "{counts:?}");
}
