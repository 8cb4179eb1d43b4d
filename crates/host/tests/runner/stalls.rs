//! A manager that is down, paused or busy with its disk costs no job that has done nothing wrong.

use std::num::NonZeroU64;
use std::time::Duration;

use althing::NodeId;
use althing_host::jobs::{Contractor, Manager};
use althing_host::network::simulated::Wires;
use althing_host::{Error, Lease, Setup, Timing};
use althing_test_support::sized;
use fastrand::Rng;
use tokio::task::JoinSet;
use tokio::time::sleep;

use super::address;
use super::computers::Computer;

async fn manage(computer: &Computer, lease: Duration) -> Result<Manager<String, String>, Error> {
    let setup = Setup::new("test", 0, "").simulated(computer.clone());
    Manager::start(setup, address(NodeId::default()), Timing::new(lease).expect("it is in range")).await
}

fn contractor(wires: &Wires, seed: u64) -> Contractor {
    let mut computer = Computer::new(wires, 1);
    computer.seed = seed;
    Contractor::join("test", address(NodeId::default())).simulated(computer)
}

#[tokio::test(start_paused = true)]
async fn a_result_that_is_finished_during_an_outage_of_the_manager_counts() -> Result<(), Error> {
    for seed in 0..sized(24, 1_000) {
        let mut random = Rng::with_seed(seed);
        let lease = Duration::from_millis([100, 300, 1_000][seed as usize % 3]);
        let is_restart = seed % 2 == 0;
        let wires = Wires::new(seed);
        let computer = Computer::new(&wires, 0);
        let mut manager = manage(&computer, lease).await?;
        let (started, mut starts) = tokio::sync::mpsc::unbounded_channel();
        let work = move |_: String, held: Lease| {
            let _ = started.send(());
            async move { (sleep(lease / 4).await, held.token().to_string()).1 }
        };
        let running = tokio::spawn(contractor(&wires, seed).run(|_| Some(1), work));
        manager.submit("job", &String::new()).await?;
        starts.recv().await;
        let outage = sleep(Duration::from_millis(random.u64(4_000..6_000)));
        if is_restart {
            manager.shutdown().await?;
            outage.await;
            manager = manage(&computer, lease).await?;
        } else {
            // A paused process reads no socket.
            let [near, far] = [0, 1].map(|number| address(NodeId::outside(number)).ip());
            computer.is_paused.send_replace(true);
            wires.cut(far, near);
            outage.await;
            wires.mend(far, near);
            computer.is_paused.send_replace(false);
        }
        assert_eq!(manager.result("job").await?, "1", "seed {seed}");
        running.abort();
    }
    Ok(())
}

/// The simulated disk takes no time, so this counts its operations. A sync needs at most three.
#[tokio::test(start_paused = true)]
async fn a_burst_of_large_tasks_or_results_is_spread_over_many_syncs() -> Result<(), Error> {
    const JOBS: u64 = 24;
    let wires = Wires::new(1);
    let computer = Computer::new(&wires, 0);
    let manager = manage(&computer, Duration::from_secs(1)).await?;
    let large = "x".repeat(300_000);
    let before = computer.disk.operations();
    let mut submissions = JoinSet::new();
    for key in 0..JOBS {
        let (manager, task) = (manager.clone(), large.clone());
        submissions.spawn(async move { manager.submit(&key.to_string(), &task).await });
    }
    submissions.join_all().await.into_iter().collect::<Result<(), _>>()?;
    assert!(computer.disk.operations() - before >= 2 * JOBS, "{}", computer.disk.operations() - before);

    let [near, far] = [0, 1].map(|number| address(NodeId::outside(number)).ip());
    wires.shape(far, near, Duration::ZERO, NonZeroU64::MAX);
    let (finish, told) = tokio::sync::watch::channel(false);
    for seed in 0..JOBS {
        let told = told.clone();
        let work = move |task: String, _| {
            let mut told = told.clone();
            async move { (drop(told.wait_for(|is_told| *is_told).await), task).1 }
        };
        tokio::spawn(contractor(&wires, seed).run(|_| Some(1), work));
    }
    while manager.counts().await?.waiting > 0 {
        sleep(Duration::from_millis(100)).await;
    }
    sleep(Duration::from_millis(100)).await;
    let before = computer.disk.operations();
    finish.send_replace(true);
    for key in 0..JOBS {
        assert_eq!(manager.result(&key.to_string()).await?.len(), large.len());
    }
    assert!(computer.disk.operations() - before >= 2 * JOBS, "{}", computer.disk.operations() - before);
    Ok(())
}
