//! Three voters on simulated computers.

use std::pin::Pin;
use std::time::Duration;

use althing::NodeId;
use althing_host::election::Election;
use althing_host::journal::simulated::Disk;
use althing_host::network::simulated::{Sockets, Wires};
use althing_host::{Error, Lease, Setup, Simulation, Timing};
use tokio::sync::watch;
use tokio::time::{Instant, timeout};

use super::address;

pub(super) const NAMES: [&str; 3] = ["voter-0:7400", "voter-1:7400", "voter-2:7400"];
pub(super) const A_WHILE: Duration = Duration::from_secs(12);

#[derive(Clone)]
pub(super) struct Computer {
    pub(super) wires: Wires,
    pub(super) number: NodeId,
    pub(super) disk: Disk,
    pub(super) seed: u64,
    /// Stops the machine's loop, though not the tasks of its network.
    pub(super) is_paused: watch::Sender<bool>,
    booted: Instant,
}

impl Computer {
    pub(super) fn new(wires: &Wires, number: u32) -> Self {
        Self {
            wires: wires.clone(),
            number: NodeId::outside(number),
            disk: Disk::default(),
            seed: number.into(),
            is_paused: watch::Sender::new(false),
            booted: Instant::now(),
        }
    }

    pub(super) fn setup(&self, id: u8, generation: u32) -> Setup {
        let mut setup = Setup::new("orchestrator", id, "").simulated(self.clone());
        setup.generation = generation;
        setup
    }

    pub(super) fn take_name(&self, id: u8) {
        self.wires.name(NAMES[usize::from(id)], &[address(self.number)], Duration::ZERO);
    }

    pub(super) async fn join(&self, id: u8, generation: u32) -> Result<Election, Error> {
        self.take_name(id);
        Election::join(self.setup(id, generation), NAMES, Timing::default()).await
    }
}

impl Simulation for Computer {
    fn disk(&self) -> Disk {
        self.disk.clone()
    }

    fn sockets(&self) -> Sockets {
        self.wires.machine(address(self.number).ip())
    }

    fn seed(&self) -> u64 {
        self.seed
    }

    fn spawn(&self, mut task: Pin<Box<dyn Future<Output = ()> + Send>>) {
        let pauses = self.is_paused.clone();
        tokio::spawn(async move {
            let mut is_paused = pauses.subscribe();
            loop {
                tokio::select! {
                    biased;
                    _ = is_paused.wait_for(|is_paused| *is_paused) => {}
                    () = &mut task => return,
                }
                drop(is_paused.wait_for(|is_paused| !is_paused).await);
            }
        });
    }

    fn now(&self) -> Duration {
        self.booted.elapsed()
    }

    fn instant_of(&self, time: Duration) -> Instant {
        self.booted + time
    }
}

/// Six computers. The first three run the voters, and voter 0 has the lease.
pub(super) async fn group() -> Result<([Computer; 6], [Election; 3], Lease), Error> {
    let wires = Wires::new(1);
    let computers = [0, 1, 2, 3, 4, 5].map(|number| Computer::new(&wires, number));
    let mut voters =
        [computers[0].join(0, 0).await?, computers[1].join(1, 0).await?, computers[2].join(2, 0).await?];
    let lease = elected(&mut voters[0]).await?;
    Ok((computers, voters, lease))
}

pub(super) async fn elected(voter: &mut Election) -> Result<Lease, Error> {
    timeout(A_WHILE, voter.elected()).await.expect("it wins or stops")
}
