//! Runs `examples/contract_net/` with its threads, timers and files, and judges the log of its workers.
//!
//! A step counts at the time when its worker checked the lease. So a busy computer can cause more attempts, but
//! cannot change the verdict. That a step ends within the slack is the example's assumption, and is not tested.

#[expect(dead_code, reason = "the tests call `run` instead of `main`")]
#[path = "../../examples/contract_net/main.rs"]
mod example;

use std::sync::Mutex;
use std::sync::mpsc::channel;
use std::time::{Duration, Instant};

use althing::NodeId;
use althing::contract_net::{Epoch, TaskId};

use example::{Attempt, News, Progress, TASKS};

type Log = Vec<(Attempt, Progress)>;

/// The task whose worker is cut off.
const STORAGE: TaskId = TaskId::new(3);

/// The steps of all workers on a task, in the order of time.
fn steps(log: &Log, task: TaskId) -> Vec<(Instant, Attempt)> {
    let step = |&(attempt, progress): &(Attempt, Progress)| match progress {
        Progress::Step(_, time) if attempt.task == task => Some((time, attempt)),
        _ => None,
    };
    let mut steps: Vec<_> = log.iter().filter_map(step).collect();
    steps.sort_by_key(|(time, _)| *time);
    steps
}

fn judge(log: &Log) -> Result<(), &'static str> {
    for (task, (_, _, length, after)) in (0..).map(TaskId::new).zip(TASKS) {
        let own = steps(log, task);
        if !own.is_sorted_by(|(_, earlier), (_, later)| earlier == later || earlier.epoch < later.epoch) {
            return Err("two workers");
        }
        let results =
            log.iter().filter(|(attempt, progress)| attempt.task == task && *progress == Progress::Accepted);
        let [(winner, _)] = results.collect::<Vec<_>>()[..] else { return Err("not one result") };
        if own.iter().filter(|(_, attempt)| attempt == winner).count() as u64 != length {
            return Err("a result without its work");
        }
        let (began, _) = own[0];
        if after.iter().flat_map(|other| steps(log, TaskId::new(*other))).any(|(time, _)| time > began) {
            return Err("work before its dependency");
        }
    }
    Ok(())
}

#[test]
fn a_task_has_one_worker_at_a_time_and_one_result() -> anyhow::Result<()> {
    let folder = tempfile::tempdir()?;
    let mut story = Vec::new();
    let log = example::run(folder.path(), &mut story);
    let story = String::from_utf8(story)?;
    let log = log.unwrap_or_else(|error| panic!("{error:#}\n{story}"));
    assert_eq!(judge(&log), Ok(()), "{story}");

    assert!(story.contains("is cut off") && story.contains("the manager restarts"), "{story}");
    let storage = steps(&log, STORAGE);
    assert!(storage.iter().any(|(_, attempt)| attempt.agent != storage[0].1.agent), "{story}");
    Ok(())
}

/// No event loop runs here, as if it were stuck in a sync.
#[test]
fn a_worker_stops_at_its_deadline_without_being_told() {
    let deadline = Instant::now() + Duration::from_millis(150);
    let (report, news) = channel();
    assert_eq!(example::work(attempt(STORAGE, 1), &Mutex::new([(STORAGE, deadline)].into()), &report), None);
    let is_late = |news| matches!(news, News::Logged(_, Progress::Step(_, time)) if time >= deadline);
    assert!(!news.try_iter().any(is_late));
}

#[test]
fn the_judge_notices_each_fault() {
    let began = Instant::now();
    let at = |second| began + Duration::from_secs(second);
    // Task 3 runs from second 301 to 320, and depends on task 1.
    let mut good = Log::new();
    for (task, (_, _, length, _)) in (0..).zip(TASKS) {
        let winner = attempt(TaskId::new(task), 2);
        good.extend((1..=length).map(|step| (winner, Progress::Step(step, at(100 * task + step)))));
        good.push((winner, Progress::Accepted));
    }
    let with = |attempt, progress| judge(&[&good[..], &[(attempt, progress)]].concat());
    let earlier = attempt(STORAGE, 1);
    assert_eq!(with(earlier, Progress::Step(1, at(300))), Ok(()));
    assert_eq!(with(earlier, Progress::Step(1, at(305))), Err("two workers"));
    assert_eq!(
        with(Attempt { epoch: Epoch::new(2), ..earlier }, Progress::Step(1, at(305))),
        Err("two workers")
    );
    assert_eq!(with(earlier, Progress::Step(1, at(103))), Err("work before its dependency"));
    assert_eq!(with(earlier, Progress::Accepted), Err("not one result"));
    assert_eq!(judge(&good[..good.len() - 1].to_vec()), Err("not one result"));
    assert_eq!(judge(&good[1..].to_vec()), Err("a result without its work"));
}

/// Each epoch has an agent of its own.
fn attempt(task: TaskId, epoch: u32) -> Attempt {
    Attempt { agent: NodeId::outside(epoch), task, epoch: Epoch::new(epoch.into()) }
}
