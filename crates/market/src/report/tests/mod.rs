mod own_run;
mod retries;

use std::collections::BTreeSet;

use althing::coordination::dag::project::WrittenProject;
use althing::task_market::server::{Outcome, Status};
use althing::task_market::touches::overlap;
use althing_test_support::sized;
use fastrand::Rng;

use super::record::Attempt;
use super::timeline::Activity;
use super::*;
use crate::wire::report::Parts;

/// When the runs of these tests begin. Other times count from here.
const START: u64 = 1_000_000;

const NAMES: [&str; 23] = [
    "src",
    "src/",
    "src/a.rs",
    "./SRC/a.rs",
    "src/b.rs",
    "src/b.rs, README.md",
    "src/a.rs:12",
    "@src/b.rs",
    "src/*.rs",
    "*.rs",
    "src/{a,c}.rs",
    "src\\a.rs",
    "docs/x.md",
    "docs/../src",
    "/home/ada/src/a.rs",
    "/home/ada",
    "/home/bob/x.md",
    "../src",
    ".",
    "next.js",
    "next.js/a",
    " src",
    "c:/src",
];

fn settings(now: u64) -> Settings {
    let deadline = Deadline(Instant::now() + Duration::from_secs(86_400));
    Settings {
        now: START + now,
        lease: Duration::from_secs(1),
        retry_delay: Duration::from_millis(10),
        with_plan: true,
        deadline,
    }
}

fn attempt(agent: &str, started: u64, ended: u64, outcome: Outcome) -> Attempt {
    let (started, ended) = (START + started, START + ended);
    Attempt { agent: agent.into(), started, ended, outcome: Some(outcome), ..Attempt::default() }
}

/// A task that was posted at the start, and done in one attempt.
fn done(number: u64, agent: &str, started: u64, ended: u64) -> Task {
    let attempts = vec![attempt(agent, started, ended, Outcome::Done)];
    Task { number, status: Status::Done, posted: START, ended: START + ended, attempts, ..Task::default() }
}

fn touching(name: &str, task: Task) -> Task {
    Task { touches: [name.into()].into(), ..task }
}

fn select(mut selection: Selection, tasks: impl IntoIterator<Item = Task>) -> Result<Report, TooLarge> {
    tasks.into_iter().try_for_each(|task| selection.add(task))?;
    measure(selection, settings(1_000))
}

fn report(tasks: impl IntoIterator<Item = Task>) -> Report {
    select(Selection::default(), tasks).expect("it is small")
}

fn forecast(report: &Report) -> Vec<u64> {
    report.forecast.iter().map(|row| row.elapsed_ms).collect()
}

fn project(report: &Report) -> WrittenProject {
    assert!(report.plan.as_deref().is_some_and(is_export));
    serde_json::from_str(report.plan.as_deref().expect("it was asked for")).expect("it is a plan")
}

fn time_for_files(run: &Run) -> u64 {
    let mut timelines: Vec<_> = run.tasks.iter().map(|task| timeline::of(task, run)).collect();
    files::attribute(run, &Names::new(&run.tasks), &mut timelines, settings(0)).expect("it has time");
    timeline::total(&timelines).files_ms
}

fn sum(parts: Parts) -> u64 {
    let Parts {
        work_ms,
        failed_ms,
        dependencies_ms,
        subtasks_ms,
        files_ms,
        agents_ms,
        queue_ms,
        delays_ms,
        other_ms,
    } = parts;
    work_ms
        + failed_ms
        + dependencies_ms
        + subtasks_ms
        + files_ms
        + agents_ms
        + queue_ms
        + delays_ms
        + other_ms
}

#[test]
fn the_merge_queue_is_not_work_and_limits_the_forecast() {
    // Four agents work for 10 ms each. Their checks take 50 ms, and wait for a first one that ends at 50 ms.
    let task = |number: u64| {
        let mut task = done(number, &number.to_string(), 0, 50 + 50 * number);
        task.attempts[0].queued = 50 * number - 10;
        task.attempts[0].merging = 50;
        task
    };
    let shared = report((1..=4).map(task));
    assert_eq!(shared.task_time, Parts { work_ms: 240, queue_ms: 460, ..Parts::default() });
    assert_eq!(forecast(&shared), [280, 250, 250, 250, 250, 250, 250, 250]);
    assert_eq!(shared.critical_path.length_ms, 60);

    // Each has a queue of its own, and claims more time than it had.
    let apart = report((1..=4).map(|number| {
        let mut task = done(number, "ada", 60 * (number - 1), 60 * number);
        task.attempts[0].queue = number.to_string().into();
        task.attempts[0].merging = u64::MAX;
        task
    }));
    assert_eq!(forecast(&apart)[..4], [240, 120, 120, 60]);
}

#[test]
fn each_kind_of_time_goes_into_its_part() {
    let mut goal = done(1, "ada", 200, 230);
    goal.attempts.insert(0, Attempt { subtasks: vec![2, 3, 4], ..attempt("ada", 5, 20, Outcome::Split) });
    let mut flaky = Task { after: vec![3], ..done(4, "ada", 175, 200) };
    flaky.attempts.insert(0, attempt("bob", 150, 162, Outcome::Failed));
    let subtasks =
        [touching("src/", done(2, "ada", 20, 100)), touching("src/a.rs", done(3, "bob", 100, 150)), flaky];
    let subtasks = subtasks.map(|task| Task { posted: START + 20, parent: Some(1), ..task });
    let report = report([goal].into_iter().chain(subtasks));

    let elapsed =
        Parts { work_ms: 120, failed_ms: 12, files_ms: 80, agents_ms: 8, delays_ms: 10, ..Parts::default() };
    assert_eq!(report.elapsed, elapsed);
    assert_eq!(report.task_time, Parts { work_ms: 200, dependencies_ms: 130, subtasks_ms: 180, ..elapsed });
    assert_eq!((report.run.agents, report.speedup, report.efficiency), (2, 200.0 / 230.0, 100.0 / 230.0));
    let files: Vec<_> = report.files.iter().map(|file| (&*file.name, file.waited_ms, file.tasks)).collect();
    assert_eq!(files, [("src/a.rs", 80, 1)]);
    let path: Vec<_> = report.critical_path.steps.iter().map(|step| (step.task, step.length_ms)).collect();
    assert_eq!(path, [(1, 15), (3, 50), (4, 37), (1, 30)]);
    assert_eq!(forecast(&report), [222; 8]);
    assert_eq!(project(&report).check().expect("it is valid").graph.span(), 212);
    assert_eq!(report.notes, [""; 0]);
}

#[test]
fn a_file_costs_nothing_while_all_agents_are_busy() {
    let report = report([touching("a", done(1, "ada", 0, 10)), touching("a", done(2, "ada", 10, 20))]);
    assert_eq!((report.task_time.files_ms, report.task_time.agents_ms), (0, 10));
    assert_eq!(forecast(&report), [20; 8]);
}

#[test]
fn a_cancelled_task_keeps_its_files_for_up_to_a_lease() {
    let attempts = vec![attempt("ada", 0, 10, Outcome::Cancelled)];
    let cancelled = touching("src", Task { status: Status::Cancelled, attempts, ..done(1, "", 0, 10) });
    let waits = |next| {
        let parts = report([cancelled.clone(), touching("src/a.rs", next)]).task_time;
        (parts.files_ms, parts.agents_ms)
    };
    assert_eq!(waits(done(2, "bob", 900, 910)), (900, 0));
    assert_eq!(waits(done(2, "bob", 5_000, 5_010)), (2_113, 2_887));
    assert_eq!(waits(Task { status: Status::Open, attempts: Vec::new(), ..done(2, "", 0, 0) }), (990, 10));
}

#[test]
fn the_forecast_follows_priorities_postings_and_handoffs() {
    let tasks = || [done(1, "ada", 0, 10), done(2, "ada", 10, 20), done(3, "ada", 20, 50)];
    assert_eq!(forecast(&report(tasks()))[..3], [50, 40, 30]);
    let [first, second, third] = tasks();
    assert_eq!(forecast(&report([first, second, Task { priority: 1, ..third }]))[..3], [50, 30, 30]);
    let [first, second, third] = tasks();
    let late = report([first, second, Task { posted: START + 15, ..third }]);
    assert_eq!(forecast(&late)[..3], [50, 45, 45]);
    assert_eq!(late.elapsed.other_ms, 15);
    let slow = (0..4).map(|index| done(index + 1, "ada", index * 13, index * 13 + 10));
    let unstarted = Task { status: Status::Open, attempts: Vec::new(), ..done(5, "", 0, 0) };
    let slow = report(slow.chain([unstarted]));
    assert_eq!(forecast(&slow)[..4], [49, 23, 23, 10]);
}

#[test]
fn an_agent_counts_as_often_as_it_holds_tasks_at_once() {
    let report = report((1..=10).map(|number| done(number, "ada", 0, 10)).chain([done(11, "bob", 0, 0)]));
    assert_eq!(report.run.agents, 11);
    assert_eq!(Vec::from_iter(report.forecast.iter().map(|row| row.agents)), [1, 2, 4, 5, 8, 11, 16, 22]);
}

#[test]
fn everything_that_is_missing_or_estimated_is_named() {
    let mut retried = Task { used_before_retry: 1, ..done(4, "ada", 500, 510) };
    retried.attempts.insert(0, attempt("ada", 0, 10, Outcome::Failed));
    let report = report([
        Task { posted: 0, ..done(1, "ada", 0, 1) },
        Task { dropped_attempts: 3, ..done(2, "ada", 70, 80) },
        Task { status: Status::Waiting, after: vec![1], attempts: Vec::new(), ..done(3, "", 0, 0) },
        retried,
        Task { status: Status::Cancelled, attempts: Vec::new(), ..done(5, "", 0, 0) },
    ]);
    let Parts { other_ms, dependencies_ms, delays_ms, .. } = report.task_time;
    assert_eq!((other_ms, dependencies_ms, delays_ms), (70, 1_000, 490));
    let expected = [
        ("no times", 1),
        ("Unfinished", 3),
        ("cancelled", 5),
        ("dropped", 2),
        ("Retried", 4),
        ("outside", 3),
    ];
    assert_eq!(report.notes[expected.len()..], *report.forecast_warning.as_slice());
    for (note, (words, task)) in report.notes.iter().zip(expected) {
        assert!(note.contains(words) && note.ends_with(&format!("task {task}.")), "{note}");
    }
}

#[test]
fn the_latest_run_begins_after_the_list_was_idle() {
    let at = |number, time| Task { posted: START + time, ..done(number, "ada", time, time + 5_000) };
    let first = |tasks: Vec<Task>| select(Selection::latest_run(1), tasks).map(|it| (it.run.first, it.notes));
    assert_eq!(first(vec![at(1, 0), at(2, 15_000)]).map(|it| it.0), Ok(1));
    let (number, notes) = first(vec![at(1, 0), at(2, 15_001)]).expect("it is small");
    assert!(number == 2 && notes[0].contains("--from 1"), "{notes:?}");
    let open = Task { status: Status::Open, ..at(1, 0) };
    assert_eq!(first(vec![open.clone(), at(2, 600_000)]).map(|it| it.0), Ok(1));
    assert_eq!(first(vec![open, at(2, 86_400_000)]).map(|it| it.0), Ok(2));

    let many = || (1..=MAX_TASKS as u64 + 1).map(|number| at(number, 0));
    assert_eq!(first(many().collect()), Err(TooLarge::Tasks));
    assert_eq!(first(many().chain([at(30_000, 60_000)]).collect()).map(|it| it.0), Ok(30_000));
}

#[test]
fn memory_and_time_are_limited() {
    let name = "n".repeat(1 << 20);
    let large = (1..=32).map(|number| touching(&name, done(number, "ada", 0, 1)));
    assert_eq!(select(Selection::default(), large).err(), Some(TooLarge::Bytes));
    let late = |task| {
        let mut selection = Selection::default();
        selection.add(task)?;
        measure(selection, Settings { deadline: Deadline(Instant::now()), ..settings(0) })
    };
    assert_eq!(late(touching("a", done(1, "ada", 0, 1))).err(), Some(TooLarge::Time));
    assert!(
        late(done(1, "ada", 0, 1)).is_ok_and(|report| report.notes[0].contains("forecast is incomplete"))
    );
}

#[test]
fn many_tasks_with_a_contested_file() {
    let count = sized(1_000, 10_000);
    let task = |index: u64| {
        let mut task = done(index + 1, ["ada", "bob"][index as usize % 2], index * 10, index * 10 + 10);
        task.touches = ["Cargo.toml".into(), format!("src/{index}.rs").into()].into();
        task
    };
    let run = Run::new((0..count).map(task).collect(), settings(0));
    assert_eq!(time_for_files(&run), 10 * (count - 1) * count / 2);
    assert_eq!(replay::elapsed(&Stages::new(&run), 4, 0, settings(0).deadline), Some(10 * count));
}

#[test]
fn the_index_of_names_misses_no_overlap() {
    let tasks = NAMES.map(|name| touching(name, Task::default()));
    let names = Names::new(&tasks);
    for name in NAMES {
        let naive: BTreeSet<_> = NAMES.into_iter().filter(|other| overlap(name, other)).collect();
        assert_eq!(names.overlapping(name).collect::<BTreeSet<_>>(), naive, "{name}");
    }
}

/// Any records at all, including times that are out of order, cycles, and references to missing tasks.
fn arbitrary(rng: &mut Rng) -> Vec<Task> {
    use Outcome::{Cancelled, Declined, Done, Expired, Failed, Postponed, Split, Withdrawn};
    let count = rng.u64(1..8);
    let numbers = |rng: &mut Rng| (0..rng.u8(..3)).map(|_| rng.u64(1..count + 2)).collect::<Vec<_>>();
    let task = |number| {
        let mut attempts = Vec::new();
        for index in 0..rng.u64(..4) {
            let started = index * 20 + rng.u64(..30);
            let outcome =
                rng.choice([Done, Failed, Expired, Declined, Postponed, Withdrawn, Cancelled, Split, Split]);
            let subtasks = if outcome == Some(Split) { numbers(rng) } else { Vec::new() };
            let agent = ["ada", "bob", "cy"][rng.usize(..3)];
            attempts.push(Attempt {
                outcome,
                subtasks,
                ..attempt(agent, started, started + rng.u64(..20), Done)
            });
        }
        let status =
            [Status::Waiting, Status::Open, Status::InProgress, Status::Done, Status::Failed][rng.usize(..5)];
        attempts
            .last_mut()
            .filter(|_| status == Status::InProgress)
            .into_iter()
            .for_each(|it| it.outcome = None);
        Task {
            number,
            status,
            posted: START + rng.u64(..30),
            priority: [0, 1, i32::MAX][rng.usize(..3)],
            after: if rng.bool() { numbers(rng) } else { Vec::new() },
            touches: (0..rng.u8(..3)).map(|_| NAMES[rng.usize(..NAMES.len())].into()).collect(),
            parent: numbers(rng).pop(),
            attempts,
            dropped_attempts: rng.u32(..6) / 5,
            used_before_retry: rng.u32(..3),
            attempts_per_retry: number as u32 % 3,
            delayed_until: rng.bool().then(|| START + rng.u64(..200)),
            ..Task::default()
        }
    };
    (1..=count).map(task).collect()
}

#[test]
fn the_parts_add_up_for_any_records() {
    for seed in 0..sized(60, 500) {
        let report = report(arbitrary(&mut Rng::with_seed(seed)));
        assert_eq!(sum(report.task_time), report.task_time_ms, "seed {seed}");
        assert_eq!(sum(report.elapsed), report.run.elapsed_ms, "seed {seed}");
        assert!(report.efficiency <= 1.0, "seed {seed}");
        if report.files.len() < 10 {
            assert_eq!(
                report.files.iter().map(|file| file.waited_ms).sum::<u64>(),
                report.task_time.files_ms
            );
        }
        // The work and span laws hold for every forecast.
        let work = project(&report).check().expect("it is valid").graph.work();
        assert_eq!(work, report.task_time.work_ms + report.task_time.failed_ms, "seed {seed}");
        assert!(report.forecast.len() >= 6 || report.run.agents == 0, "seed {seed}: {:?}", report.notes);
        for row in &report.forecast {
            assert!(row.elapsed_ms >= report.critical_path.length_ms.max(work / row.agents), "seed {seed}");
        }
    }
}

#[test]
fn the_time_for_files_is_that_of_a_count_by_milliseconds() {
    let mut runs_with_contention = 0;
    for seed in 0..300 {
        let run = Run::new(arbitrary(&mut Rng::with_seed(seed)), settings(1_000));
        let share = |one: &Task, other: &Task| {
            one.touches.iter().any(|a| other.touches.iter().any(|b| overlap(a, b)))
        };
        let is_stopping = |task: &Task, attempt: &Attempt, time| {
            let follows =
                |it: &Attempt| !std::ptr::eq(it, attempt) && (attempt.ended..=time).contains(&it.started);
            attempt.outcome == Some(Outcome::Cancelled)
                && attempt.ended <= time
                && !run.tasks.iter().any(|other| other.attempts.iter().any(follows) && share(task, other))
        };
        let is_blocked = |task: &Task, time| {
            let runs = |other: &&Task| other.attempts.iter().any(|it| (it.started..it.ended).contains(&time));
            let running: Vec<_> = run.tasks.iter().filter(runs).collect();
            let locks =
                |other: &&Task| runs(other) || other.attempts.iter().any(|it| is_stopping(other, it, time));
            (running.len() as u64) < run.agents
                && run.tasks.iter().filter(locks).any(|other| share(task, other))
        };
        let mut naive = 0;
        for task in &run.tasks {
            let ready = timeline::of(task, &run)
                .into_iter()
                .filter(|it| matches!(it.activity, Activity::Ready { .. }));
            naive +=
                ready.flat_map(|it| it.start..it.end).filter(|time| is_blocked(task, *time)).count() as u64;
        }
        assert_eq!(time_for_files(&run), naive, "seed {seed}");
        runs_with_contention += u32::from(naive > 0);
    }
    assert!(runs_with_contention > 30);
}
