//! What all generated applications have in common: their process, their setup and their impatience.

use std::future::poll_fn;
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::task::Poll;
use std::time::Duration;

use althing::NodeId;
use althing_host::journal::simulated::Disk;
use althing_host::network::Tls;
use althing_host::network::simulated::Sockets;
use althing_host::{Error, Setup, Simulation};
use althing_simulation::{Process, address, socket};
use tokio::time::{Instant, sleep, timeout};

use crate::judge::Law;
use crate::scenario::{Mutant, Protocol};
use crate::world::{Installation, Phase, Role, World, name};
use crate::{contractor, manager, voter};

/// What the simulated disk says when it fails as planned.
const DISK_FAULTS: [&str; 2] = ["no storage space", "the simulated machine has stopped"];

/// One process on a computer.
#[derive(Clone)]
pub(crate) struct Program {
    pub(crate) world: Arc<World>,
    pub(crate) computer: usize,
    pub(crate) process: Process,
    pub(crate) installation: Installation,
    /// The threads of its work that still act.
    pub(crate) threads: Arc<AtomicUsize>,
    clock_rate: f64,
}

impl Program {
    pub(crate) fn new(world: Arc<World>, computer: usize, process: Process) -> Self {
        let clock_rate = [0.91, 1.0, 1.09][world.random().usize(..3)];
        Self {
            installation: world.installation(computer),
            world,
            computer,
            process,
            threads: Arc::default(),
            clock_rate,
        }
    }

    /// Runs the application again and again. When it is dropped or returns, it starts again at once.
    pub(crate) async fn main(self) {
        let world = &self.world;
        loop {
            let application = async {
                match world.scenario.protocol {
                    Protocol::Election => voter::run(&self).await,
                    Protocol::Jobs if self.installation.id == 0 => manager::run(&self).await,
                    Protocol::Jobs => contractor::run(&self).await,
                    Protocol::Orchestrator if self.installation.role != Role::Member => {
                        manager::run(&self).await
                    }
                    Protocol::Orchestrator => tokio::select! {
                        biased;
                        ended = manager::run(&self) => ended,
                        ended = contractor::run(&self) => ended,
                    },
                }
            };
            if let Some(Err(error)) = self.impatiently(60, application).await {
                self.judge_error(&error);
                sleep(world.duration(2)).await;
            }
        }
    }

    fn judge_error(&self, error: &Error) {
        let problem = format!("computer {}: {error}", self.computer);
        let mut judge = self.world.judge();
        if DISK_FAULTS.iter().any(|fault| problem.contains(fault)) {
            judge.see("a disk fault is reported", problem);
        } else if !is_refusal(error) {
            judge.require(Law::StartsAgain, false, problem);
        } else {
            judge.see("a stranger is refused", &problem);
            judge.require(Law::StrangersAreHarmless, self.installation.role != Role::Member, problem);
        }
    }

    pub(crate) fn setup(&self) -> Setup {
        let id = self.installation.id as u8;
        let mut setup = Setup::new(self.installation.group, id, "").simulated(self.clone());
        setup.listen = Some(socket(self.computer));
        setup.generation = self.installation.generation;
        setup.priority = self.world.scenario.priority(self.computer);
        setup.tls =
            self.world.certificates.as_ref().map(|it| Tls::in_folder(it.path(), NodeId::outside(id.into())));
        setup
    }

    /// The addresses of its group's managers.
    pub(crate) fn managers(&self) -> Vec<String> {
        let is_elected = self.world.scenario.protocol == Protocol::Orchestrator;
        (0..if is_elected { self.installation.voters } else { 1 }).map(name).collect()
    }

    /// During the faults, drops the call at one of its first `await`s, or after up to `max_wait` times the pace.
    pub(crate) async fn impatiently<T>(&self, max_wait: u32, call: impl Future<Output = T>) -> Option<T> {
        let world = &self.world;
        let is_hasty = world.state().phase == Phase::Faults && world.one_in(5);
        let mut polls = if is_hasty { world.random().u32(1..5) } else { u32::MAX };
        let mut call = pin!(call);
        let counted = poll_fn(|context| {
            polls -= 1;
            match call.as_mut().poll(context) {
                Poll::Pending if polls == 0 => Poll::Ready(None),
                polled => polled.map(Some),
            }
        });
        let patience = async {
            world.until(Phase::Faults).await;
            timeout(world.duration(max_wait), world.until(Phase::Calm)).await
        };
        let answer = tokio::select! {
            biased;
            answer = counted => answer,
            Err(_) = patience => None,
        };
        if answer.is_none() {
            world.judge().see("a call is dropped", format_args!("computer {}", self.computer));
        }
        answer
    }

    /// Makes random calls during the faults. Returns whether those are over, or else `calls` has returned.
    pub(crate) async fn during_faults(
        &self,
        calls: impl Future<Output = Result<(), Error>>,
    ) -> Result<bool, Error> {
        if self.installation.role == Role::Idle {
            std::future::pending::<()>().await;
        }
        self.world.until(Phase::Faults).await;
        tokio::select! {
            biased;
            () = self.world.until(Phase::Calm) => Ok(true),
            ended = calls => ended.map(|()| false),
        }
    }

    fn suspended(&self) -> Duration {
        let is_missed = self.world.scenario.mutant == Some(Mutant::ClocksMissSuspends);
        if is_missed { Duration::ZERO } else { self.world.state().suspended }
    }
}

/// Whether the error says that this process does not belong with its peers.
pub(crate) fn is_refusal(error: &Error) -> bool {
    matches!(
        error,
        Error::OtherFolder(_) | Error::Disagreement(_) | Error::Replaced { .. } | Error::Refused(_)
    )
}

impl Simulation for Program {
    fn disk(&self) -> Disk {
        self.installation.disk.clone()
    }

    fn sockets(&self) -> Sockets {
        self.world.wires.machine(address(self.computer))
    }

    fn seed(&self) -> u64 {
        self.world.random().u64(..)
    }

    fn spawn(&self, task: Pin<Box<dyn Future<Output = ()> + Send>>) {
        self.process.spawn(task);
    }

    fn now(&self) -> Duration {
        (self.world.begin.elapsed() + self.suspended()).mul_f64(self.clock_rate)
    }

    fn instant_of(&self, time: Duration) -> Instant {
        // Rounding must not wake a timer just before its time.
        let elapsed = time.div_f64(self.clock_rate) + Duration::from_nanos(10);
        self.world.begin + elapsed.saturating_sub(self.suspended())
    }
}
