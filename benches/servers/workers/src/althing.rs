//! A manager and its contractors, with the default timing.

use std::io::stdin;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use althing_host::jobs::{Contractor, Manager, State};
use althing_host::{Setup, Timing};
use anyhow::{Result, ensure};
use tokio::runtime::Builder;
use tokio::task::JoinSet;

use crate::work::{Tally, Workload, paced_task};
use crate::{Run, Team, report};

const GROUP: &str = "bench";
/// The producers of all three systems have this many submissions under way.
pub(crate) const PIPELINE: u64 = 100;

/// One address starts a single manager. Several managers wait here until the first one leads, which they prefer.
async fn start(id: u8, folder: &Path, addresses: &str) -> Result<Manager<u64, u64>> {
    let mut setup = Setup::new(GROUP, id, folder);
    if !addresses.contains(',') {
        return Ok(Manager::start(setup, addresses, Timing::default()).await?);
    }

    setup.priority = (id == 0).into();
    let manager = Manager::join(setup, addresses.split(','), Timing::default()).await?;
    while manager.leader().await? != Some(0) {
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    manager.counts().await?;
    Ok(manager)
}

pub(crate) fn manage(id: u8, folder: &Path, run: Run, stream: Option<u64>) -> Result<()> {
    let runtime = Builder::new_current_thread().enable_time().build()?;
    let manager = runtime.block_on(start(id, folder, &run.address))?;
    if stream.is_some() || run.paced {
        stdin().read_line(&mut String::new())?;
    }
    if run.paced {
        loop {
            let task = paced_task();
            runtime.block_on(manager.submit(&task.to_string(), &task))?;
        }
    }
    let begin = Instant::now();
    let next = Arc::new(AtomicU64::new(0));
    let jobs = runtime.block_on(async {
        let produce = |_| produce(manager.clone(), run.clone(), begin, next.clone(), stream.is_some());
        let producers: JoinSet<_> = (0..stream.unwrap_or(PIPELINE)).map(produce).collect();
        producers.join_all().await.into_iter().sum::<Result<u64>>()
    })?;
    report(jobs, begin.elapsed());
    for _ in stdin().lines() {
        report(runtime.block_on(count_results(&manager, jobs))?, Duration::ZERO);
    }
    Ok(())
}

async fn produce(
    manager: Manager<u64, u64>,
    run: Run,
    begin: Instant,
    next: Arc<AtomicU64>,
    awaits: bool,
) -> Result<u64> {
    let mut jobs = 0;
    while begin.elapsed() < run.duration() {
        let task = next.fetch_add(1, Ordering::Relaxed);
        if task >= run.jobs {
            break;
        }
        let key = task.to_string();
        manager.submit(&key, &task).await?;
        if awaits {
            ensure!(manager.result(&key).await? == task, "job {key} has a wrong result");
            manager.remove(&key).await?;
        }
        jobs += 1;
    }
    Ok(jobs)
}

async fn count_results(manager: &Manager<u64, u64>, jobs: u64) -> Result<u64> {
    let count = |first| {
        let manager = manager.clone();
        async move {
            let mut done = 0;
            for task in (first..jobs).step_by(PIPELINE as usize) {
                let key = task.to_string();
                done += u64::from(
                    manager.state(&key).await? == State::Done && manager.result(&key).await? == task,
                );
            }
            Ok(done)
        }
    };
    (0..PIPELINE).map(count).collect::<JoinSet<_>>().join_all().await.into_iter().sum()
}

pub(crate) fn contract(team: &Team) -> Result<()> {
    let tally = Tally::default();
    let mut threads = Vec::new();
    for worker in 0..team.workers {
        let contractor = Contractor::join_any(GROUP, team.run.address.split(',')).capacity(team.capacity);
        let workload = team.workload;
        let tally = tally.clone();
        threads.push(thread::spawn(move || serve(contractor, worker, workload, &tally)));
    }
    tally.conclude(&team.run, team.workload, threads)
}

fn serve(contractor: Contractor, worker: u8, workload: Workload, tally: &Tally) -> Result<()> {
    let bid = |task: &u64| {
        thread::sleep(workload.stall(worker));
        Some(if workload == Workload::Skilled {
            workload.work_time(worker, *task).as_millis() as u64
        } else {
            1
        })
    };
    let work = |task: u64, _| {
        let tally = tally.clone();
        async move {
            tally.start(workload, task);
            match workload.work_time(worker, task) {
                Duration::MAX => std::future::pending().await,
                // As exact as the sleep of the other systems' workers, which tokio's is not.
                time => thread::sleep(time),
            }
            tally.finish();
            task
        }
    };
    let Err(error) = Builder::new_current_thread().enable_time().build()?.block_on(contractor.run(bid, work));
    Err(error.into())
}
