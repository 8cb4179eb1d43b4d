//! Runs `examples/contract_net/` with its threads, timers and files, and judges the log of its workers.
//!
//! A step counts at the time when its worker checked the lease. So a busy computer can cause more attempts, but
//! cannot change the verdict. Steps that are too long are tested in [`edits`](crate::edits).

#[expect(dead_code, reason = "the tests call `run` instead of `main`")]
#[path = "../../examples/contract_net/main.rs"]
pub(crate) mod example;

use std::fs::{self, File};
use std::sync::mpsc::channel;
use std::thread;
use std::time::{Duration, Instant};

use althing::NodeId;
use althing::contract_net::contractor::Input;
use althing::contract_net::ledger::Command;
use althing::contract_net::{Epoch, Ledger, Money, TaskId, Terms};
use anyhow::Result;

use example::contractor::{Attempt, Progress, Workers};
use example::host::{Journal, Outgoing, Report};
use example::{Plan, demo};

/// The task whose worker is cut off.
const STORAGE: TaskId = TaskId::new(3);

/// Only a run that is stuck takes this long.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(300);

#[derive(Clone, Copy, Debug)]
pub(crate) struct Step {
    pub(crate) attempt: Attempt,
    pub(crate) began: Instant,
}

/// The steps of all workers on a task, in the order of time.
pub(crate) fn steps(log: &[Report], task: TaskId) -> Vec<Step> {
    let mut steps = Vec::new();
    for report in log {
        if let Report::Progress(attempt, Progress::Step { began, .. }) = *report
            && attempt.task == task
        {
            steps.push(Step { attempt, began });
        }
    }
    steps.sort_by_key(|step| step.began);
    steps
}

/// The attempts at a task whose result was accepted.
pub(crate) fn winners(log: &[Report], task: TaskId) -> Vec<Attempt> {
    let winner = |report: &Report| match *report {
        Report::Progress(attempt, Progress::Accepted) if attempt.task == task => Some(attempt),
        _ => None,
    };
    log.iter().filter_map(winner).collect()
}

/// Checks that the `impossible` tasks have no result, and all others have one.
pub(crate) fn judge(plan: &Plan, log: &[Report], impossible: &[TaskId]) -> Result<(), &'static str> {
    for id in plan.task_ids() {
        let task = plan.task(id);
        let own = steps(log, id);
        let is_in_turn = |earlier: &Step, later: &Step| {
            earlier.attempt == later.attempt || earlier.attempt.epoch < later.attempt.epoch
        };
        if !own.is_sorted_by(is_in_turn) {
            return Err("two workers");
        }

        let winner = match (&winners(log, id)[..], impossible.contains(&id)) {
            ([], true) => continue,
            (_, true) => return Err("a result of an impossible task"),
            (&[winner], false) => winner,
            (_, false) => return Err("not one result"),
        };
        if own.iter().filter(|step| step.attempt == winner).count() as u64 != task.steps {
            return Err("a result without its work");
        }

        let dependencies = plan.task_ids().filter(|other| task.after.contains(&plan.task(*other).name));
        if dependencies.flat_map(|other| steps(log, other)).any(|step| step.began > own[0].began) {
            return Err("work before its dependency");
        }
    }
    Ok(())
}

/// Runs the example as `main` does, with its staged faults. Returns the log, and what was printed.
pub(crate) fn run_with_faults(plan: Plan) -> Result<(Vec<Report>, String)> {
    let folder = tempfile::tempdir()?;
    let story_path = folder.path().join("story");
    let mut story = File::create(&story_path)?;

    // The example has no time limit, because a user's tasks may take any time.
    let (sender, outcome) = channel();
    let path = folder.path().to_owned();
    thread::spawn(move || sender.send(demo::run(plan, &path, &mut story)));
    let outcome = outcome.recv_timeout(TIMEOUT).unwrap_or_else(|error| Err(error.into()));

    let story = fs::read_to_string(story_path)?;
    let log = outcome.unwrap_or_else(|error| panic!("{error:#}\n{story}"));
    Ok((log, story))
}

#[test]
fn a_task_has_one_worker_at_a_time_and_one_result() -> Result<()> {
    let (log, story) = run_with_faults(Plan::new())?;
    assert_eq!(judge(&Plan::new(), &log, &[]), Ok(()), "{story}");

    assert!(story.contains("is cut off"), "{story}");
    assert!(story.contains("the manager restarts"), "{story}");
    let storage = steps(&log, STORAGE);
    assert!(storage.iter().any(|step| step.attempt.agent != storage[0].attempt.agent), "{story}");
    Ok(())
}

/// No event loop runs here, as if it were stuck in a sync.
#[test]
fn a_worker_stops_at_its_deadline_without_being_told() {
    let plan = Plan::new();
    let (outgoing, traffic) = channel();
    let workers = Workers::new(&plan, outgoing);
    let deadline = Instant::now() + Duration::from_millis(150);
    workers.deadlines.lock().expect("no worker has run").insert(STORAGE, deadline);

    assert_eq!(workers.work_on(attempt(STORAGE, 1)), Input::Failed { task: STORAGE, epoch: Epoch::new(1) });
    for outgoing in traffic.try_iter() {
        if let Outgoing::Report(Report::Progress(_, Progress::Step { began, .. })) = outgoing {
            assert!(began < deadline);
        }
    }
}

#[test]
fn a_journal_drops_a_torn_write_and_refuses_other_damage() -> Result<()> {
    let folder = tempfile::tempdir()?;
    let path = folder.path().join("journal");
    let open = || Journal::open::<Ledger>(&path, File::sync_data);
    let create = |task| Command::Create { task: TaskId::new(task), terms: Terms::new(Money::new(1)) };
    assert!(open().is_err(), "a missing journal");

    Journal::create(&path, &Ledger::default())?;
    assert!(Journal::create(&path, &Ledger::default()).is_err(), "a second first start");
    let (mut journal, _) = open()?;
    journal.append(&create(1))?;
    journal.append(&create(2))?;
    let intact = fs::read_to_string(&path)?;

    fs::write(&path, &intact[..intact.len() - 5])?;
    let (mut journal, _) = open()?;
    journal.append(&create(3))?;
    let (_, ledger) = open()?;
    assert_eq!(ledger.tasks().map(|(task, _)| task.get()).collect::<Vec<_>>(), [1, 3]);

    fs::write(&path, intact.replacen("create", "crease", 1))?;
    assert!(open().is_err(), "a damaged line");
    fs::write(&path, "")?;
    assert!(open().is_err(), "an empty journal");
    Ok(())
}

#[test]
fn the_judge_notices_each_fault() {
    let plan = Plan::new();
    let start = Instant::now();
    let step = |number, second| Progress::Step { number, began: start + Duration::from_secs(second) };

    // Task 3 runs from second 301 to 320, and depends on task 1.
    let mut good = Vec::new();
    for task in plan.task_ids() {
        let winner = attempt(task, 2);
        for number in 1..=plan.task(task).steps {
            good.push(Report::Progress(winner, step(number, 100 * task.get() + number)));
        }
        good.push(Report::Progress(winner, Progress::Accepted));
    }

    let with =
        |attempt, progress| judge(&plan, &[&good[..], &[Report::Progress(attempt, progress)]].concat(), &[]);
    let earlier = attempt(STORAGE, 1);
    assert_eq!(with(earlier, step(1, 300)), Ok(()));
    assert_eq!(with(earlier, step(1, 305)), Err("two workers"));
    assert_eq!(with(Attempt { epoch: Epoch::new(2), ..earlier }, step(1, 305)), Err("two workers"));
    assert_eq!(with(earlier, step(1, 103)), Err("work before its dependency"));
    assert_eq!(with(earlier, Progress::Accepted), Err("not one result"));
    assert_eq!(judge(&plan, &good[..good.len() - 1], &[]), Err("not one result"));
    assert_eq!(judge(&plan, &good[1..], &[]), Err("a result without its work"));
    assert_eq!(judge(&plan, &good, &[STORAGE]), Err("a result of an impossible task"));
}

/// Each epoch has an agent of its own.
fn attempt(task: TaskId, epoch: u32) -> Attempt {
    Attempt { agent: NodeId::outside(epoch), task, epoch: Epoch::new(epoch.into()) }
}
