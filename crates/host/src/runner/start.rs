//! Starts the event loop of an election or a contract net, on a thread or in a simulation.

use std::ops::RangeInclusive;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use tokio::time::sleep;

use super::direct::Direct;
use super::launch::{hand_over, spawn_thread};
use super::{Config, Error, Handle, Launch, Layer, Observer, Runner, Serializable, folder};
use crate::background::Background;
use crate::clock::Clock;
use crate::journal;
use crate::journal::storage::Storage;
use crate::network::own_user::PeerSockets;
use crate::network::{self, Sockets, Trust};
use crate::simulation::Simulated;

/// A runner that was just dropped, or a process that was just killed, has its folder and its port for a moment longer. So a
/// start tries for three seconds.
const RETRY_PAUSES_MILLIS: [u64; 10] = [5, 10, 25, 60, 150, 300, 450, 500, 500, 1_000];

/// The arguments of a start, kept for retries.
pub(crate) struct Start {
    pub(crate) folder: PathBuf,
    pub(crate) simulation: Option<Simulated>,
    pub(crate) network: network::Config,
    pub(crate) trust: Trust,
}

impl Start {
    /// Starts a machine that gets its inputs directly. `observer` makes its observer.
    pub(crate) async fn runner<M: Serializable, O: Observer<M>>(
        self,
        machine: M::Config,
        timers: impl Fn(M::Timer) -> RangeInclusive<Duration> + Copy + Send + 'static,
        observer: impl Fn() -> O + Send + 'static,
    ) -> Result<Runner<M>, Arc<Error>> {
        let launch = move |start: &Self, seed| {
            let observer = observer();
            let (version, migrations) = observer.storage();
            let config =
                Config { seed, version, ..Config::new(&start.folder, start.network.clone(), timers) };
            Launch { config, machine: machine.clone(), migrations, layer: Direct::new(observer) }
        };
        self.start(launch).await.map(Runner)
    }

    /// Starts the event loop that `launch` makes from a random seed.
    pub(crate) async fn start<M: Serializable, L: Layer<M>>(
        self,
        launch: impl Fn(&Self, u64) -> Launch<M, L> + Send + 'static,
    ) -> Result<Handle<L::Order>, Arc<Error>> {
        let id = self.network.id;
        let started = match self.simulation.clone() {
            None => {
                let path = self.folder.clone();
                let sockets = PeerSockets::new(&self.network);
                let open = move || Ok((folder(&path)()?, sockets, fastrand::u64(..)));
                hand_over(self.prepare(launch, open, Background::Thread, Clock::Boot), |task| {
                    spawn_thread(id, task)
                })
                .await
            }
            Some(simulated) => {
                let process = simulated.0.clone();
                let open = move || Ok((process.disk(), process.sockets(), process.seed()));
                let prepare =
                    self.prepare(launch, open, Background::Caller, Clock::Simulated(simulated.clone()));
                let spawn = |task| {
                    simulated.0.spawn(task);
                    Ok(())
                };
                hand_over(prepare, spawn).await
            }
        };
        Ok(started?)
    }

    async fn prepare<M: Serializable, L: Layer<M>, S: Storage, N: Sockets>(
        self,
        launch: impl Fn(&Self, u64) -> Launch<M, L>,
        open: impl Fn() -> Result<(S, N, u64), journal::Error>,
        background: Background,
        clock: Clock,
    ) -> Result<(Handle<L::Order>, impl Future<Output = ()> + Send), Error> {
        let mut pauses = RETRY_PAUSES_MILLIS.into_iter();
        loop {
            let (storage, sockets, seed) = open()?;
            let launch = launch(&self, seed);
            let pause = match launch.prepare(storage, sockets, background, clock.clone(), self.trust).await {
                Err(
                    Error::Journal(journal::Error::InUse { .. }) | Error::Network(network::Error::InUse(_)),
                ) if let Some(pause) = pauses.next() => pause,
                prepared => return prepared,
            };
            sleep(Duration::from_millis(pause)).await;
        }
    }
}
