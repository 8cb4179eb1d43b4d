//! Changes `examples/contract_net/` as a new user would, and judges the log of its workers.
//!
//! No test asserts on speed. Where a run must not waste time, its test counts the manager's writes, each of which costs
//! a sync.

use std::fs::{self, File};
use std::io;
use std::num::NonZeroU32;
use std::sync::mpsc::channel;
use std::sync::{Mutex, OnceLock};
use std::thread;
use std::time::{Duration, Instant};

use althing::NodeId;
use althing::clock::Timing;
use althing::contract_net::TaskId;
use althing_test_support::{is_large, sized};
use anyhow::{Result, bail, ensure};
use tempfile::TempDir;

use crate::hosted::example::demo::{Cluster, describe};
use crate::hosted::example::host::{MANAGER, Report, SyncFn};
use crate::hosted::example::{Agent, Plan, Task};
use crate::hosted::{TIMEOUT, judge, run_with_faults, steps, winners};

const COMMON_SKILL: u64 = 1 << 0;
/// Only the agent E has this.
const RARE_SKILL: u64 = 1 << 1;
const UNKNOWN_SKILL: u64 = 1 << 2;

const CHEAPEST: NodeId = NodeId::outside(0);
const SPECIALIST: NodeId = NodeId::outside(4);

/// Even the cheapest agent asks more than the reserve of 200 for this many steps.
const TOO_MANY_STEPS: u64 = 201;

/// With this lease, the time for bids does not expire, even on a busy computer.
const ENDLESS_LEASE: Duration = Duration::from_secs(120);

/// A task needs three writes: its creation, its award and its result. A busy computer adds a few rounds.
const MAX_WRITES_PER_TASK: usize = 10;

#[test]
fn the_cost_of_a_task_does_not_grow_with_their_number() -> Result<()> {
    assert_cost_is_proportional(plan(ordinary_tasks(sized(100, 1_000))), File::sync_data)
}

#[test]
fn many_tasks_get_done_on_a_slow_disk() -> Result<()> {
    assert_cost_is_proportional(plan(ordinary_tasks(sized(30, 100))), slow_sync)
}

#[test]
fn many_tasks_may_depend_on_the_same_one() -> Result<()> {
    let mut tasks = vec![Task::new("root", COMMON_SKILL).steps(10)];
    tasks.extend(ordinary_tasks(sized(30, 100)).into_iter().map(|task| task.after("root")));
    assert_cost_is_proportional(plan(tasks), slow_sync)
}

fn assert_cost_is_proportional(plan: Plan, sync: SyncFn) -> Result<()> {
    let limit = MAX_WRITES_PER_TASK * plan.tasks.len();
    let mut run = Run::start(plan, sync)?;
    run.finish(&[])?;

    let Run { cluster, folder: _folder, .. } = run;
    let path = cluster.journal_path(MANAGER);
    drop(cluster);

    // The first line of a journal is the empty ledger.
    let writes = fs::read_to_string(path)?.lines().skip(1).count();
    assert!(writes <= limit, "the manager made {writes} writes, and the limit is {limit}");
    Ok(())
}

/// If expired rounds came before waiting bids and claims, no task would ever start.
#[test]
fn agents_with_many_slots_get_their_tasks_on_a_slow_disk() -> Result<()> {
    if !is_large() {
        return Ok(()); // This takes more than ten seconds.
    }

    let mut plan = plan(ordinary_tasks(100));
    plan.capacity = NonZeroU32::try_from(20)?;
    Run::start(plan, slow_sync)?.finish(&[])
}

#[test]
fn tasks_that_nobody_can_do_are_given_up_and_do_not_block_the_others() -> Result<()> {
    // There are more tasks of each kind than agents, and they come first.
    let mut tasks = Vec::new();
    let mut causes = Vec::new();
    for _ in 0..6 {
        tasks.push(Task::new("exotic", UNKNOWN_SKILL));
        causes.push("no agent has the skills that it needs");
        tasks.push(Task::new("huge", COMMON_SKILL).steps(TOO_MANY_STEPS));
        causes.push("the lowest bid, 201, was above the reserve");
        tasks.push(Task::new("broken", COMMON_SKILL));
        causes.push("won its last round, and brought no result");
    }
    let impossible: Vec<TaskId> = (0..).map(TaskId::new).take(tasks.len()).collect();
    tasks.extend(ordinary_tasks(10));

    let mut plan = impatient(plan(tasks))?;
    plan.work = Box::new(|_, task, _, _| if task.name == "broken" { bail!("no such file") } else { Ok(()) });
    let mut run = Run::start(plan, File::sync_data)?;
    run.finish(&impossible)?;

    for (task, cause) in impossible.into_iter().zip(causes) {
        run.assert_given_up(task, cause);
    }
    assert!(run.story().contains("A fails at \"broken\": no such file"), "{}", run.story());
    assert!(run.story().contains("\"huge\" has no bid within the reserve"), "{}", run.story());
    Ok(())
}

#[test]
fn a_task_that_can_never_start_is_reported_with_the_cause() -> Result<()> {
    let tasks = vec![
        Task::new("early", COMMON_SKILL).after("late"),
        Task::new("circular", COMMON_SKILL).after("circular"),
        Task::new("huge", COMMON_SKILL).steps(TOO_MANY_STEPS),
        Task::new("child", COMMON_SKILL).after("huge"),
        Task::new("grandchild", COMMON_SKILL).after("child"),
        Task::new("orphan", COMMON_SKILL).after("early"),
        Task::new("late", COMMON_SKILL),
    ];
    let causes = [
        "it depends on \"late\", which is not listed before it",
        "it depends on \"circular\", which is not listed before it",
        "the lowest bid, 201, was above the reserve",
        "it depends on \"huge\", which was given up",
        // This names "huge" or "child", depending on whether the task was in the ledger by then.
        "which was given up",
        "it depends on \"early\", which was given up",
    ];
    let impossible: Vec<TaskId> = (0..).map(TaskId::new).take(causes.len()).collect();

    let mut run = Run::start(impatient(plan(tasks))?, File::sync_data)?;
    run.finish(&impossible)?;

    for (task, cause) in impossible.into_iter().zip(causes) {
        run.assert_given_up(task, cause);
        assert!(steps(&run.log, task).is_empty(), "{}", run.story());
    }
    Ok(())
}

#[test]
fn another_agent_does_the_task_if_the_cheapest_one_panics() -> Result<()> {
    let mut plan = plan(ordinary_tasks(1));
    plan.work = Box::new(|agent, _, _, _| if agent.name == "A" { panic!("a bug in A") } else { Ok(()) });
    plan.timing = Timing::new(ENDLESS_LEASE)?;

    let mut run = Run::start(plan, File::sync_data)?;
    run.finish(&[])?;

    let workers: Vec<NodeId> =
        steps(&run.log, TaskId::new(0)).iter().map(|step| step.attempt.agent).collect();
    assert_eq!(workers, [CHEAPEST, NodeId::outside(1)], "{}", run.story());
    assert!(run.story().contains("A fails at \"task 0\": the work panicked"), "{}", run.story());
    Ok(())
}

#[test]
fn all_tasks_get_done_if_the_work_fails_during_its_first_second() -> Result<()> {
    let first_call = OnceLock::new();
    let mut plan = Plan::new();
    plan.work = Box::new(move |_, _, _, _| {
        let now = Instant::now();
        ensure!(now - *first_call.get_or_init(|| now) >= Duration::from_secs(1), "rate limit");
        Ok(())
    });

    let mut run = Run::start(plan, File::sync_data)?;
    run.finish(&[])?;
    assert!(run.story().contains("rate limit"), "{}", run.story());
    Ok(())
}

#[test]
fn a_task_whose_last_round_fails_is_given_up_with_its_dependents() -> Result<()> {
    for (rounds, last_winner) in [(1, "A"), (2, "B"), (3, "C")] {
        let mut plan =
            plan(vec![Task::new("root", COMMON_SKILL), Task::new("child", COMMON_SKILL).after("root")]);
        plan.work = Box::new(|_, _, _, _| bail!("no such file"));
        plan.max_rounds = NonZeroU32::try_from(rounds)?;
        plan.timing = Timing::new(ENDLESS_LEASE)?;

        let [root, child] = [0, 1].map(TaskId::new);
        let mut run = Run::start(plan, File::sync_data)?;
        run.finish(&[root, child])?;
        run.assert_given_up(root, &format!("{last_winner} won its last round, and brought no result"));
        run.assert_given_up(child, "it depends on \"root\", which was given up");
    }
    Ok(())
}

#[test]
fn a_task_waits_for_its_only_working_agent_while_that_is_busy() -> Result<()> {
    let mut plan = plan(vec![Task::new("long", RARE_SKILL).steps(10), Task::new("tricky", COMMON_SKILL)]);
    plan.work = Box::new(|agent, _, _, _| {
        ensure!(agent.name == "E", "only E's work succeeds");
        thread::sleep(Duration::from_millis(100));
        Ok(())
    });

    let mut run = Run::start(plan, File::sync_data)?;
    run.finish(&[])?;
    assert_eq!(winners(&run.log, TaskId::new(1))[0].agent, SPECIALIST);
    Ok(())
}

#[test]
fn a_step_that_is_too_long_is_reported_before_it_returns() -> Result<()> {
    let (release, released) = channel::<()>();
    let released = Mutex::new(released);
    let mut plan = plan(ordinary_tasks(1));
    plan.work = Box::new(move |_, _, _, _| {
        let _ = released.lock().expect("no call panics").recv();
        Ok(())
    });

    let warning = "step of \"task 0\" exceeds a quarter of LEASE (250ms)";
    let mut run = Run::start(plan, File::sync_data)?;
    let outcome = run.until(|run| run.story().contains(warning));

    // Even after a failure the call must return, because the cluster waits for its workers.
    drop(release);
    outcome?;
    run.finish(&[])
}

#[test]
fn a_step_within_the_setting_is_not_reported() -> Result<()> {
    let mut plan = plan(ordinary_tasks(1));
    plan.timing = Timing::new(ENDLESS_LEASE)?;
    plan.work = Box::new(|_, _, _, _| {
        thread::sleep(Duration::from_millis(300));
        Ok(())
    });

    let mut run = Run::start(plan, File::sync_data)?;
    run.finish(&[])?;
    assert!(!run.story().contains("exceeds"), "{}", run.story());
    Ok(())
}

/// The first worker is cut off during its step. It could begin further steps for a lease, and each may take a quarter of one.
#[test]
fn a_successor_waits_for_the_longest_step_that_the_setting_allows() -> Result<()> {
    let (release, released) = channel::<()>();
    let released = Mutex::new(released);
    let mut plan = plan(ordinary_tasks(1));
    plan.timing = Timing::new(Duration::from_secs(2))?;
    plan.work = Box::new(move |_, _, _, _| {
        let _ = released.lock().expect("no call panics").recv();
        Ok(())
    });

    let task = TaskId::new(0);
    let before_first_claim = Instant::now();
    let mut run = Run::start(plan, File::sync_data)?;
    let outcome = run.until(|run| !steps(&run.log, task).is_empty());
    run.cluster.cut_off = steps(&run.log, task).first().map(|step| step.attempt.agent);

    drop(release);
    outcome?;
    run.finish(&[])?;

    let [_, successor, ..] = steps(&run.log, task)[..] else { bail!("one worker:\n{}", run.story()) };
    let waited = successor.began - before_first_claim;
    assert!(waited >= Duration::from_millis(2_500), "the successor began after {waited:?}");
    Ok(())
}

#[test]
fn a_silent_agent_is_named_and_its_tasks_do_not_block_the_others() -> Result<()> {
    // Only the cheapest agent can afford the first six tasks, and it is cut off from the start.
    let mut tasks: Vec<Task> = (0..6).map(|_| Task::new("large", COMMON_SKILL).steps(101)).collect();
    tasks.extend(ordinary_tasks(1));
    let ordinary = TaskId::new(6);
    let mut plan = plan(tasks);
    plan.work = Box::new(|_, _, _, _| Ok(()));

    let mut run = Run::start(plan, File::sync_data)?;
    run.cluster.cut_off = Some(CHEAPEST);
    run.until(|run| !winners(&run.log, ordinary).is_empty())?;
    run.until(|run| run.story().contains("warning: A does not answer"))?;

    run.cluster.cut_off = None;
    run.finish(&[])
}

/// The staged outage lasts until another agent takes over, which cannot happen here.
#[test]
fn the_staged_faults_end_even_if_only_one_agent_can_do_their_task() -> Result<()> {
    if !is_large() {
        return Ok(()); // The outage takes more than ten seconds.
    }

    let plan = || plan(vec![Task::new("code the storage", RARE_SKILL).steps(20)]);
    let (log, story) = run_with_faults(plan())?;
    assert_eq!(judge(&plan(), &log, &[]), Ok(()), "{story}");
    assert!(story.contains("the network heals"), "{story}");
    Ok(())
}

/// The example's settings, with five agents that can all do ordinary tasks. A is the cheapest.
fn plan(tasks: Vec<Task>) -> Plan {
    let agents = vec![
        Agent { name: "A", skills: COMMON_SKILL, price_per_step: 1 },
        Agent { name: "B", skills: COMMON_SKILL, price_per_step: 2 },
        Agent { name: "C", skills: COMMON_SKILL, price_per_step: 3 },
        Agent { name: "D", skills: COMMON_SKILL, price_per_step: 4 },
        Agent { name: "E", skills: COMMON_SKILL | RARE_SKILL, price_per_step: 5 },
    ];
    Plan { agents, tasks, ..Plan::new() }
}

/// Gives tasks up after two rounds. A round that nobody wins takes 1.5 s, in which even a busy computer delivers all bids.
fn impatient(plan: Plan) -> Result<Plan> {
    Ok(Plan { timing: Timing::new(Duration::from_secs(6))?, max_rounds: NonZeroU32::try_from(2)?, ..plan })
}

/// Tasks of one step, which takes 0.1 s.
fn ordinary_tasks(count: usize) -> Vec<Task> {
    (0..count).map(|number| Task::new(&format!("task {number}"), COMMON_SKILL)).collect()
}

fn slow_sync(file: &File) -> io::Result<()> {
    thread::sleep(Duration::from_millis(20));
    file.sync_data()
}

/// A cluster without the staged faults, and its log so far.
struct Run {
    cluster: Cluster,
    log: Vec<Report>,
    began: Instant,
    folder: TempDir,
}

impl Run {
    fn start(plan: Plan, sync: SyncFn) -> Result<Self> {
        let folder = tempfile::tempdir()?;
        let cluster = Cluster::start(plan, folder.path(), sync)?;
        Ok(Self { cluster, log: Vec::new(), began: Instant::now(), folder })
    }

    fn until(&mut self, is_reached: impl Fn(&Self) -> bool) -> Result<()> {
        while !is_reached(self) {
            ensure!(self.began.elapsed() < TIMEOUT, "the run is stuck:\n{}", self.story());
            self.log.extend(self.cluster.poll()?);
        }
        Ok(())
    }

    /// Runs until every task has ended, and judges the log.
    fn finish(&mut self, impossible: &[TaskId]) -> Result<()> {
        self.until(|run| run.cluster.is_finished())?;
        assert_eq!(judge(&self.cluster.plan, &self.log, impossible), Ok(()), "{}", self.story());
        Ok(())
    }

    /// What the example would have printed.
    fn story(&self) -> String {
        let lines = self.log.iter().filter_map(|report| describe(&self.cluster.plan, report));
        lines.collect::<Vec<_>>().join("\n")
    }

    fn assert_given_up(&self, task: TaskId, cause: &str) {
        let opening = format!("the manager gives up \"{}\": ", self.cluster.plan.task(task).name);
        let mut lines = self.log.iter().filter_map(|report| match report {
            Report::GivenUp { task: given_up, .. } if *given_up == task => {
                describe(&self.cluster.plan, report)
            }
            _ => None,
        });

        let is_told = lines.any(|line| line.starts_with(&opening) && line.ends_with(cause));
        assert!(is_told, "no line says: {opening}{cause}\n{}", self.story());
    }
}
