//! Opens the journal and the network, and starts the event loop.

use std::hash::{BuildHasher, RandomState};
use std::net::SocketAddr;
use std::path::Path;
use std::pin::Pin;
use std::sync::Arc;

use althing::{NodeId, Outbox, roster};
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::Instant;

use super::config::Config;
use super::driver::{Driver, ORDERS};
use super::error::Error;
use super::layer::{Core, Layer, Serializable};
use super::recorder::Recorded;
use super::timers::Timers;
use crate::background::Background;
use crate::clock::Clock;
use crate::journal::storage::{Folder, Storage};
use crate::journal::{self, DiskIdFile, Folders, Journal, Migrations};
use crate::log;
use crate::network::{Admission, Network, Sockets, Trust};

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
    pub(super) ended: Ending,
}

/// Tells how an event loop has ended, and does not keep it running.
#[derive(Clone, Debug)]
pub(crate) struct Ending(watch::Receiver<Option<Result<(), Arc<Error>>>>);

impl<M: Serializable, L: Layer<M>> Launch<M, L> {
    /// Runs the loop on a thread of its own.
    pub(crate) async fn spawn<S: Storage>(
        self,
        open: impl FnOnce() -> Result<S, journal::Error> + Send + 'static,
        sockets: impl Sockets,
    ) -> Result<Handle<L::Order>, Error> {
        let id = self.config.network.id;
        let prepare = async {
            let clock = if L::COUNTS_SUSPEND { Clock::Boot } else { Clock::Runtime(Instant::now()) };
            self.prepare(open()?, sockets, Background::Thread, clock, Trust::Anybody).await
        };
        hand_over(prepare, |task| spawn_thread(id, task)).await
    }

    /// Returns a future that runs the loop without threads.
    pub(crate) async fn simulate<S: Storage>(
        self,
        storage: S,
        sockets: impl Sockets,
    ) -> Result<(Handle<L::Order>, impl Future<Output = ()> + Send), Error> {
        self.prepare(storage, sockets, Background::Caller, Clock::Runtime(Instant::now()), Trust::Anybody)
            .await
    }

    pub(super) async fn prepare<S: Storage>(
        self,
        storage: S,
        sockets: impl Sockets,
        background: Background,
        clock: Clock,
        trust: Trust,
    ) -> Result<(Handle<L::Order>, impl Future<Output = ()> + Send), Error> {
        let Self { config, machine, migrations, mut layer } = self;
        let Config { network, timers, seed, version, recorder, program, .. } = config;
        journal::check_state(&M::Durable::default())?;
        let id = network.id;
        let opened =
            Journal::open_migrating(storage, &format!("{}, {id}", network.cluster), version, migrations)?;
        if let Some(dropped) = &opened.dropped {
            log::info!(node = %id, ?dropped, "removed the remains of an interrupted write");
        }
        let file = opened.journal.disk_id_file();
        let generation = trust.voter().map_or(0, |voter| voter.generation);
        let known = identify(&file, id, generation, || opened.state == M::Durable::default())?;
        if let Some(refusal) = file.read_refusal()? {
            return Err(Error::refused(id, refusal));
        }
        let machine = layer.configure(machine, known[&id].generation);
        layer.recall_peers(known.keys().copied().collect());
        let guests = layer.guests().map(|guests| (guests, known[&id].id));
        let refusals = opened.journal.disk_id_file();
        let store_refusal = Box::new(move |refusal| refusals.write_refusal(refusal));
        let store = Box::new(move |ids: &Folders| file.write(ids));
        let (disks, alarms) = Admission::new(id, trust, known, store, store_refusal, layer.compatibility());
        let (network, inbox) =
            Network::start_with_disks(sockets, network, Some(disks.into()), guests).await?;
        layer.open_files(opened.journal.disk_id_file(), &network)?;
        let (orders, received) = mpsc::channel(ORDERS);
        let (end, ended) = watch::channel(None);
        let handle = Handle { orders, address: network.address(), ended: Ending(ended) };
        let timers = Timers::new(timers, fastrand::Rng::with_seed(seed), clock);
        let run = async move {
            let mut out = Outbox::new();
            let recorder = recorder.map(|recorder| recorder.of(id, program));
            let machine = Recorded::restart(recorder, machine, opened.state, &mut out);
            let driver =
                Driver::new(Core { machine, network, background, timers, out }, layer, opened.journal);
            let result = driver.run(inbox, received, alarms).await;
            match &result {
                // The error's advice is for a replicated service. An election has its own.
                Err(Error::LostDisk { peer, .. }) if trust != Trust::Anybody => {
                    log::error!(node = %id, "stopped: process {} knows this id with another folder", peer.get());
                }
                Err(error) => log::error!(node = %id, "stopped: {error}"),
                Ok(()) => {}
            }
            end.send_replace(Some(result.map_err(Arc::new)));
        };
        Ok((handle, run))
    }
}

/// Reads the known folders. If the node's own is missing, draws its id and stores it with the `given` generation.
fn identify(
    file: &DiskIdFile<impl Storage>,
    node: NodeId,
    given: u32,
    is_unused: impl FnOnce() -> bool,
) -> Result<Folders, Error> {
    let mut known = file.read()?;
    match known.get(&node) {
        Some(own) if given == 0 || given == own.generation => {}
        None if given == 0 || is_unused() => {
            // Not from the node's seed, which a program may use again on a new disk. In a handshake, 0 means "unknown".
            // The top bit gives every id the same varint length, which keeps simulations deterministic.
            let id = RandomState::new().hash_one(node) | 1 << 63;
            known.insert(node, roster::Folder::new(id, given));
            file.write(&known)?;
        }
        own => return Err(Error::OtherGeneration { stored: own.map_or(0, |own| own.generation), given }),
    }
    Ok(known)
}

type Task = Pin<Box<dyn Future<Output = ()> + Send>>;

/// Prepares and runs a loop in a task that `spawn` starts, and returns the loop's handle.
pub(super) async fn hand_over<O: Send + 'static, R: Future<Output = ()> + Send>(
    prepare: impl Future<Output = Result<(Handle<O>, R), Error>> + Send + 'static,
    spawn: impl FnOnce(Task) -> Result<(), Error>,
) -> Result<Handle<O>, Error> {
    let (mut started, handle) = oneshot::channel();
    spawn(Box::pin(async move {
        // A start that was given up must not take the folder from the next one.
        let prepared = tokio::select! {
            biased;
            () = started.closed() => return,
            prepared = prepare => prepared,
        };
        match prepared {
            Ok((handle, run)) => {
                // If nobody waits for the handle any more, the loop ends at once.
                drop(started.send(Ok(handle)));
                run.await;
            }
            Err(error) => drop(started.send(Err(error))),
        }
    }))?;
    handle.await.unwrap_or(Err(Error::Panicked))
}

pub(crate) fn spawn_thread(id: NodeId, task: Task) -> Result<(), Error> {
    let runtime =
        tokio::runtime::Builder::new_current_thread().enable_all().build().map_err(Error::Thread)?;
    let thread = std::thread::Builder::new().name(format!("node {id}"));
    thread.spawn(move || runtime.block_on(task)).map(drop).map_err(Error::Thread)
}

impl<O> Handle<O> {
    pub(crate) async fn why_stopped(&self) -> Arc<Error> {
        self.ended.cause().await
    }

    pub(crate) async fn ended(&self) -> Result<(), Arc<Error>> {
        self.ended.result().await
    }
}

impl Ending {
    pub(crate) async fn cause(&self) -> Arc<Error> {
        self.result().await.err().unwrap_or_else(|| Error::ShutDown.into())
    }

    async fn result(&self) -> Result<(), Arc<Error>> {
        let mut ended = self.0.clone();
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
