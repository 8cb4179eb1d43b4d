//! Opens the journal and the network, and starts the event loop.

use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;

use althing::Outbox;
use tokio::sync::{mpsc, oneshot, watch};

use super::background::Background;
use super::config::Config;
use super::driver::{Driver, ORDERS};
use super::error::Error;
use super::layer::{Core, Layer, Serializable};
use super::recorder::Recorded;
use super::timers::Timers;
use crate::journal::storage::{Folder, Storage};
use crate::journal::{self, Journal, Migrations};
use crate::network::{Disks, Network, Sockets, Tcp};

/// An event loop that has not started yet.
pub(crate) struct Launch<M: Serializable, L> {
    pub(crate) config: Config<M>,
    pub(crate) machine: M::Config,
    pub(crate) migrations: Migrations<M::Durable>,
    pub(crate) layer: L,
}

/// The application's end of an event loop.
pub(crate) struct Handle<O> {
    pub(crate) orders: mpsc::Sender<O>,
    pub(crate) address: SocketAddr,
    ended: watch::Receiver<Option<Result<(), Arc<Error>>>>,
}

impl<M: Serializable, L: Layer<M>> Launch<M, L> {
    /// Runs the loop on a thread of its own, with real sockets.
    pub(crate) async fn spawn<S: Storage>(
        self,
        open: impl FnOnce() -> Result<S, journal::Error> + Send + 'static,
    ) -> Result<Handle<L::Order>, Error> {
        let name = format!("node {}", self.config.network.id);
        let (started, handle) = oneshot::channel();
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        let runtime = runtime.map_err(Error::Thread)?;
        let run = async {
            match async { self.prepare(open()?, Tcp, Background::Thread).await }.await {
                Ok((handle, run)) => {
                    // If nobody waits for the handle any more, the loop ends at once.
                    drop(started.send(Ok(handle)));
                    run.await;
                }
                Err(error) => drop(started.send(Err(error))),
            }
        };
        let run = move || runtime.block_on(run);
        std::thread::Builder::new().name(name).spawn(run).map_err(Error::Thread)?;
        handle.await.unwrap_or(Err(Error::Panicked))
    }

    /// Returns a future that runs the loop without threads.
    pub(crate) async fn simulate<S: Storage>(
        self,
        storage: S,
        sockets: impl Sockets,
    ) -> Result<(Handle<L::Order>, impl Future<Output = ()> + Send), Error> {
        self.prepare(storage, sockets, Background::Caller).await
    }

    async fn prepare<S: Storage>(
        self,
        storage: S,
        sockets: impl Sockets,
        background: Background,
    ) -> Result<(Handle<L::Order>, impl Future<Output = ()> + Send), Error> {
        let Self { config, machine, migrations, layer } = self;
        let Config { network, timers, seed, version, recorder, .. } = config;
        journal::encode_checked(&M::Durable::default())?;
        let id = network.id;
        let extends = migrations.extends();
        let opened =
            Journal::open_migrating(storage, &format!("{}, {id}", network.cluster), version, migrations)?;
        if let Some(dropped) = &opened.dropped {
            tracing::info!(node = %id, ?dropped, "removed the remains of an interrupted write");
        }
        let file = opened.journal.disk_id_file();
        let (disks, alarms) = Disks::new(id, file.read()?, Box::new(move |ids| file.write(ids)))?;
        let (network, inbox) = Network::start_with_disks(sockets, network, Some(disks.into())).await?;
        if extends && !opened.journal.is_in_earlier_version() {
            network.refuse_older_peers();
        }
        let (orders, received) = mpsc::channel(ORDERS);
        let (end, ended) = watch::channel(None);
        let handle = Handle { orders, address: network.address(), ended };
        let timers = Timers::new(timers, fastrand::Rng::with_seed(seed));
        let run = async move {
            let mut out = Outbox::new();
            let machine = Recorded::restart(recorder.map(|it| it.of(id)), machine, opened.state, &mut out);
            let driver =
                Driver::new(Core { machine, network, timers, out }, layer, opened.journal, background);
            let result = driver.run(inbox, received, alarms).await;
            if let Err(error) = &result {
                tracing::error!(node = %id, "stopped: {error}");
            }
            end.send_replace(Some(result.map_err(Arc::new)));
        };
        Ok((handle, run))
    }
}

impl<O> Handle<O> {
    pub(crate) async fn ended(&self) -> Result<(), Arc<Error>> {
        let mut ended = self.ended.clone();
        let ended = ended.wait_for(Option::is_some).await;
        ended.ok().and_then(|ended| ended.clone()).unwrap_or_else(|| Err(Arc::new(Error::Panicked)))
    }
}

impl<O> Clone for Handle<O> {
    fn clone(&self) -> Self {
        Self { orders: self.orders.clone(), address: self.address, ended: self.ended.clone() }
    }
}

/// Opens the folder when it is called, which is on the machine's thread.
pub(crate) fn folder(path: &Path) -> impl FnOnce() -> Result<Folder, journal::Error> + Send + use<> {
    let path = path.to_path_buf();
    move || {
        Folder::open(&path).map_err(|source| journal::Error::Io { file: path.display().to_string(), source })
    }
}
