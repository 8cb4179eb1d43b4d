//! What a task of a contract net costs in a short backlog and in a long one, with three contractors.
//!
//! Writes and messages are counted under simulated time, with 50 ms of work for each task. The time is that of the real host,
//! with journals in the temporary folder, loopback sockets, and work that takes no time.

#[path = "../tests/contract_net/jobs/net.rs"]
mod net;

use std::error::Error;
use std::time::{Duration, Instant};

use althing_host::jobs::{Contractor, Manager};
use althing_host::{Setup, Timing};
use tokio::task::JoinSet;

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn Error>> {
    println!("  tasks  writes/task  messages/task  time/task, best to worst of 3");
    for tasks in [100, 10_000] {
        let mut net = net::Net::new(3, |_, _| Some(50));
        net.submit(tasks);
        net.run(tasks * 25);
        assert!((0..tasks).all(|task| net.result(task).is_some()));
        let [writes, messages] = [net.writes, net.messages].map(|count| count as f64 / tasks as f64);
        let mut times = [time(tasks).await?, time(tasks).await?, time(tasks).await?];
        times.sort();
        println!("{tasks:7}  {writes:11.2}  {messages:13.2}  {:.2?} to {:.2?}", times[0], times[2]);
    }
    Ok(())
}

/// The time for each task, from the first result on. All tasks are submitted before any contractor starts.
async fn time(tasks: u64) -> Result<Duration, Box<dyn Error>> {
    let folder = tempfile::tempdir()?;
    let setup = |id: u8| Setup::new("bench", id, folder.path().join(id.to_string()));
    let manager = Manager::<u64, u64>::start(setup(0), "127.0.0.1:0", Timing::default()).await?;
    for task in 0..tasks {
        manager.submit(&task.to_string(), &task).await?;
    }
    let contractor = |id| {
        Contractor::new(setup(id), manager.address()).run(|_| Some(1), |task: u64, _| async move { task * 2 })
    };
    let _contractors: JoinSet<_> = (1..=3).map(contractor).collect();
    manager.result("0").await?;
    let start = Instant::now();
    for task in 1..tasks {
        assert_eq!(manager.result(&task.to_string()).await?, task * 2);
    }
    Ok(start.elapsed().div_f64((tasks - 1) as f64))
}
