//! A test to copy: a leader crashes and returns, in simulated time. It needs tokio's feature `test-util`.

use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use althing_host::election::Election;
use althing_host::journal::simulated::Disk;
use althing_host::network::simulated::{Sockets, Wires};
use althing_host::{Error, Setup, Simulation, Timing};
use tokio::task::AbortHandle;
use tokio::time::{Instant, sleep};

/// A simulated computer. Its disk survives a crash, and its tasks do not.
#[derive(Clone)]
struct Computer {
    id: u8,
    wires: Wires,
    disk: Disk,
    booted: Instant,
    tasks: Arc<Mutex<Vec<AbortHandle>>>,
}

impl Simulation for Computer {
    fn disk(&self) -> Disk {
        self.disk.clone()
    }

    fn sockets(&self) -> Sockets {
        self.wires.machine(address(self.id).ip())
    }

    fn seed(&self) -> u64 {
        self.id.into()
    }

    fn spawn(&self, task: Pin<Box<dyn Future<Output = ()> + Send>>) {
        self.tasks.lock().expect("no task has panicked").push(tokio::spawn(task).abort_handle());
    }

    fn now(&self) -> Duration {
        self.booted.elapsed()
    }

    fn instant_of(&self, time: Duration) -> Instant {
        self.booted + time
    }
}

fn address(id: u8) -> SocketAddr {
    ([127, 0, 0, 1 + id], 7400).into()
}

async fn join(computer: &Computer) -> Result<Election, Error> {
    let setup = Setup::new("test", computer.id, "").simulated(computer.clone());
    Election::join(setup, [0, 1, 2].map(address), Timing::default()).await
}

#[tokio::test(start_paused = true)]
async fn the_old_leader_returns_as_a_follower() -> Result<(), Error> {
    let wires = Wires::new(7); // Another seed gives other delays.
    let computers = [0, 1, 2].map(|id| Computer {
        id,
        wires: wires.clone(),
        disk: Disk::default(),
        booted: Instant::now(),
        tasks: Arc::default(),
    });
    let mut voters = [join(&computers[0]).await?, join(&computers[1]).await?, join(&computers[2]).await?];

    // A voter stands for election only when you ask it to, so voter 0 wins.
    let first = voters[0].elected().await?;

    // It crashes, and voter 1 takes over.
    for task in computers[0].tasks.lock().expect("no task has panicked").drain(..) {
        task.abort();
    }
    let second = voters[1].elected().await?;
    assert!(!first.is_valid());
    assert!(second.token() > first.token());

    // It restarts with only what it had synced.
    computers[0].disk.cut_power(|| false);
    voters[0] = join(&computers[0]).await?;
    sleep(Duration::from_secs(5)).await;
    assert_eq!(voters[0].leader().await?, Some(1));
    Ok(())
}
