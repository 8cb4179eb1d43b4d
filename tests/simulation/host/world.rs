//! The computers of a run, and what their applications share.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use althing_host::journal::simulated::Disk;
use althing_host::network::simulated::Wires;
use althing_simulation::{Process, address, lock, socket};
use anyhow::Result;
use fastrand::Rng;
use tempfile::TempDir;
use tokio::sync::Notify;
use tokio::time::{Instant, sleep};

use crate::certificates;
use crate::judge::Judge;
use crate::manager::Expected;
use crate::program::Program;
use crate::scenario::Scenario;

/// The members come first. Then follow a member of an earlier group, and a computer for other strangers.
pub(crate) const COMPUTERS: usize = 7;
/// Nothing ever reaches this computer.
const SILENT: usize = 99;

/// What an operator has put on a computer.
#[derive(Clone)]
pub(crate) struct Installation {
    pub(crate) group: &'static str,
    pub(crate) id: usize,
    pub(crate) voters: usize,
    pub(crate) disk: Disk,
    pub(crate) generation: u32,
    pub(crate) role: Role,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Role {
    Member,
    /// It runs a member's application, but may be refused.
    Stranger,
    /// A stranger that neither campaigns nor submits.
    Idle,
}

pub(crate) struct World {
    pub(crate) scenario: Scenario,
    pub(crate) wires: Wires,
    pub(crate) certificates: Option<TempDir>,
    pub(crate) begin: Instant,
    random: Mutex<Rng>,
    judge: Mutex<Judge>,
    state: Mutex<State>,
    changed: Notify,
}

#[derive(Default)]
pub(crate) struct State {
    pub(crate) installations: BTreeMap<usize, Installation>,
    pub(crate) processes: BTreeMap<usize, Process>,
    /// How long all computers were suspended. tokio's time stands still then, like the system's monotonic clock.
    pub(crate) suspended: Duration,
    /// The number of pauses and suspends, which keep work from stopping in time.
    pub(crate) stalls: u64,
    pub(crate) latest_holder: usize,
    /// The voters or managers that have heard of a leader with their current folders, and so take part.
    pub(crate) participants: BTreeSet<usize>,
    /// The latest replacement's.
    pub(crate) generation: u32,
    pub(crate) retired: Vec<Installation>,
    pub(crate) jobs: BTreeMap<String, Expected>,
    /// The keys whose jobs have got a result after the last fault.
    pub(crate) finished: BTreeSet<&'static str>,
    pub(crate) phase: Phase,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default)]
pub(crate) enum Phase {
    /// The applications only wait, so that the processes can meet.
    #[default]
    Opening,
    Faults,
    /// The faults are over, and the applications behave well. Strangers keep running.
    Calm,
    /// An application has seen the promised progress.
    Done,
}

impl World {
    pub(crate) fn new(scenario: Scenario) -> Result<Arc<Self>> {
        let wires = Wires::new(scenario.seed);
        for computer in 0..COMPUTERS {
            for other in 0..COMPUTERS {
                wires.shape(address(computer), address(other), scenario.delay, scenario.bytes_per_second);
            }
            wires.cut(address(computer), address(SILENT));
            let addresses = [socket(SILENT), socket(computer)];
            wires.name(
                &name(computer),
                &addresses[usize::from(!scenario.has_silent_address)..],
                scenario.lookup,
            );
        }
        Ok(Arc::new(Self {
            wires,
            certificates: scenario.has_tls.then(certificates::create).transpose()?,
            begin: Instant::now(),
            random: Mutex::new(Rng::with_seed(!scenario.seed)),
            judge: Mutex::default(),
            state: Mutex::default(),
            changed: Notify::new(),
            scenario,
        }))
    }

    pub(crate) fn random(&self) -> Rng {
        lock(&self.random).fork()
    }

    pub(crate) fn one_in(&self, cases: u8) -> bool {
        self.random().u8(..cases) == 0
    }

    /// Up to this many times the scenario's pace.
    pub(crate) fn duration(&self, max: u32) -> Duration {
        Duration::from_millis(self.random().u64(1..=(self.scenario.pace() * max).as_millis() as u64))
    }

    pub(crate) fn judge(&self) -> MutexGuard<'_, Judge> {
        lock(&self.judge)
    }

    pub(crate) fn state(&self) -> MutexGuard<'_, State> {
        lock(&self.state)
    }

    pub(crate) fn is_calm(&self) -> bool {
        self.state().phase >= Phase::Calm
    }

    pub(crate) fn enter(&self, phase: Phase) {
        self.state().phase = phase;
        self.changed.notify_waiters();
    }

    pub(crate) async fn until(&self, phase: Phase) {
        while self.state().phase < phase {
            self.changed.notified().await;
        }
    }

    /// An installation for this group, with an empty disk.
    pub(crate) fn fresh(&self, id: usize, role: Role) -> Installation {
        Installation {
            group: "ours",
            id,
            voters: self.scenario.members,
            disk: Disk::default(),
            generation: 0,
            role,
        }
    }

    pub(crate) fn installation(&self, computer: usize) -> Installation {
        self.state().installations[&computer].clone()
    }

    /// Replaces whatever runs on a computer.
    pub(crate) async fn install(self: &Arc<Self>, computer: usize, installation: Installation) {
        self.kill(computer).await;
        self.state().installations.insert(computer, installation);
        self.start(computer);
    }

    pub(crate) fn start(self: &Arc<Self>, computer: usize) {
        let process = Process::default();
        process.spawn(Program::new(self.clone(), computer, process.clone()).main());
        self.state().processes.insert(computer, process);
    }

    pub(crate) async fn kill(&self, computer: usize) {
        let Some(process) = self.state().processes.remove(&computer) else { return };
        process.kill().await;
        self.installation(computer).disk.kill();
        sleep(Duration::from_millis(1)).await; // The network's tasks close their sockets.
    }
}

/// Where others reach a computer.
pub(crate) fn name(computer: usize) -> String {
    format!("computer-{computer}:7400")
}
