//! Runs a machine as a process: its journal, its network, its timers, and those who ask it something.
//!
//! ```
//! use std::convert::Infallible;
//! use std::time::Duration;
//!
//! use althing::raft::{self, Command, Membership};
//! use althing::replicated::{self, Replicated, Timer};
//! use althing::{Durable, Event, Machine, NodeId, NodeSet, Outbox, Persistent};
//! use althing_host::network;
//! use althing_host::node::{Config, Node};
//!
//! // A counter. Each request says how much to add, and its answer is the sum.
//! # #[derive(Clone, PartialEq, Eq, Hash, Debug, Default, serde::Serialize, serde::Deserialize)]
//! # struct Sum(u64);
//! # #[derive(Clone, PartialEq, Eq, Hash, Debug, serde::Serialize, serde::Deserialize)]
//! # struct Add(u64);
//! # impl Durable for Sum {
//! #     type Write = Add;
//! #     fn apply(&mut self, add: &Add) {
//! #         self.0 += add.0;
//! #     }
//! # }
//! # impl Command for Add {
//! #     fn bytes(&self) -> u64 {
//! #         8
//! #     }
//! # }
//! #[derive(Clone, PartialEq, Eq, Hash, Debug)]
//! struct Counter(Persistent<Sum>);
//!
//! impl Machine for Counter {
//!     type Input = (u64, u64); // The number of the request, and the request.
//!     type Output = (u64, u64); // The same number, and the answer.
//!     # type Config = ();
//!     # type Durable = Sum;
//!     # type Message = ();
//!     # type Timer = Infallible;
//!     // ...
//!     # fn restart((): (), disk: Sum, _: &mut Outbox<Self>) -> Self {
//!     #     Self(Persistent::restored(disk))
//!     # }
//!     # fn durable(&self) -> Sum {
//!     #     (*self.0).clone()
//!     # }
//!     # fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
//!     #     if let Event::Input((number, more)) = event {
//!     #         self.0.record(Add(more), out);
//!     #         out.output((number, self.0.0));
//!     #     }
//!     # }
//! }
//!
//! # #[tokio::main(flavor = "current_thread")]
//! # async fn main() -> Result<(), Box<dyn std::error::Error>> {
//! # let folder = std::env::temp_dir().join(format!("althing-node-{}", std::process::id()));
//! let id = NodeId::new(0)?;
//! let members = Membership::new(NodeSet::only(id), NodeSet::EMPTY)?; // A cluster of one.
//! let machine = replicated::Config::new(raft::Config::new(id, members), ());
//!
//! let network = network::Config::new("counters", id, "127.0.0.1:0".parse()?);
//! let config = Config::new(&folder, network, |timer| match timer {
//!     Timer::Raft(timer) => timer.duration(Duration::from_millis(50)),
//!     Timer::Machine(_, never) => match never {},
//! });
//! let node = Node::<Replicated<Counter>>::start(config, machine).await?;
//! assert_eq!(node.ask(5).await?, 5);
//! assert_eq!(node.ask(7).await?, 12); // Committed, and on the disk.
//! node.shutdown().await?;
//! # std::fs::remove_dir_all(folder)?;
//! # Ok(())
//! # }
//! ```
//!
//! # How it works
//!
//! The machine and its connections to other nodes have a thread of their own. It takes everything that has arrived as one
//! batch, lets the machine handle it, and then performs the effects. All writes of a batch become durable together, with one
//! `fdatasync`. An effect that must wait for a write is performed after that, and the others before, so that a leader and
//! its followers write to their disks at the same time.
//!
//! # Requests
//!
//! Ask any node. If another one is the leader, the request travels there and the answer back. While there is no leader,
//! it waits. A request that may have reached a machine is never repeated: [`AskError`] says whether it can have happened.
//!
//! # Operators
//!
//! You can ask any node how all the others are ([`Node::cluster`]), and let it change the members
//! ([`Node::change_members`]). The feature `operator` has flags and commands for this.
//!
//! # Lost disks
//!
//! Each folder has a random id, and nodes store the ids of their peers before they exchange messages. A node that comes back
//! with an empty folder is refused by every peer that knew it, and ends with [`Error::LostDisk`]. This cannot be noticed by
//! peers that never met it, by programs that are older than disk ids, or if the folder is an old copy.

mod background;
mod callers;
mod cluster;
mod driver;
mod error;
mod operations;
mod order;
mod packet;
mod post;
mod recorder;
mod runnable;
#[cfg(test)]
mod tests;
mod timers;

use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use althing::NodeId;
use althing::hosted::Hosted;
use althing::machine::Machine;
use tokio::sync::{mpsc, oneshot, watch};

use crate::journal::storage::{Folder, Storage};
use crate::journal::{self, Journal, Migrations};
use crate::network::{self, Disks, Network, Sockets, Tcp};
use background::Background;
use callers::Callers;
use driver::Driver;
pub use error::{AskError, Error};
use operations::Operators;
pub use operations::Status;
use order::{ORDERS, Order};
use post::{Post, Reply};
pub use recorder::{Recordable, Recorder};
pub use runnable::{Portable, Runnable};
use timers::Timers;

/// How to run a machine.
pub struct Config<M: Machine> {
    /// The folder of the journal.
    pub folder: PathBuf,
    /// Who the node is, and whom it talks to.
    pub network: network::Config,
    /// How long each timer runs: a random duration in this range.
    pub timers: Box<dyn Fn(M::Timer) -> RangeInclusive<Duration> + Send>,
    /// How long a request may take.
    pub patience: Duration,
    /// Determines all random choices. Two runs of a node should not have the same.
    pub seed: u64,
    /// The version of the machine's types. A journal of another version is refused, unless
    /// [`Node::start_migrating`] is told how to read it.
    pub version: u32,
    /// Records what the machine sees and does, so that an audit can judge it afterwards.
    pub recorder: Option<Recorder<M>>,
    /// The name and version of the program, for [`Status`].
    pub program: String,
}

impl<M: Machine> Config<M> {
    /// The defaults are 5 seconds for a request, a random seed, version 1, and no recording.
    pub fn new(
        folder: impl AsRef<Path>,
        network: network::Config,
        timers: impl Fn(M::Timer) -> RangeInclusive<Duration> + Send + 'static,
    ) -> Self {
        Self {
            folder: folder.as_ref().to_path_buf(),
            network,
            timers: Box::new(timers),
            patience: Duration::from_secs(5),
            seed: fastrand::u64(..),
            version: 1,
            recorder: None,
            program: String::new(),
        }
    }
}

/// A running machine. Its clones are the same one. When all of them are dropped, it shuts down.
pub struct Node<M: Hosted> {
    id: NodeId,
    orders: mpsc::Sender<Order<M>>,
    /// How the node has ended.
    ended: watch::Receiver<Option<Result<(), Arc<Error>>>>,
}

impl<M: Hosted> Clone for Node<M> {
    fn clone(&self) -> Self {
        Self { id: self.id, orders: self.orders.clone(), ended: self.ended.clone() }
    }
}

impl<M: Runnable> Node<M> {
    /// Reads the journal, begins to listen, and starts the machine. It gets a thread of its own. Call
    /// this within the tokio runtime of those who will ask.
    ///
    /// # Errors
    /// If the journal cannot be used, or the node cannot listen.
    pub async fn start(config: Config<M>, machine: M::Config) -> Result<Self, Error> {
        let path = config.folder.clone();
        let open = move || {
            Folder::open(&path)
                .map_err(|source| journal::Error::Io { file: path.display().to_string(), source })
        };
        Self::start_in(open, config, machine).await
    }

    /// Like [`Node::start`], with any storage instead of the folder.
    ///
    /// # Errors
    /// The same.
    pub async fn start_in<S: Storage>(
        open: impl FnOnce() -> Result<S, journal::Error> + Send + 'static,
        config: Config<M>,
        machine: M::Config,
    ) -> Result<Self, Error> {
        Self::start_migrating(open, Migrations::new(), config, machine).await
    }

    /// Like [`Node::start_in`], and also opens the data of earlier [versions](Config::version).
    ///
    /// # Errors
    /// The same.
    pub async fn start_migrating<S: Storage>(
        open: impl FnOnce() -> Result<S, journal::Error> + Send + 'static,
        migrations: Migrations<M::Durable>,
        config: Config<M>,
        machine: M::Config,
    ) -> Result<Self, Error> {
        let name = format!("node {}", config.network.id);
        let (started, node) = oneshot::channel();
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        let runtime = runtime.map_err(Error::Thread)?;
        let post = Post::start();
        let run = async {
            let prepared =
                Self::prepare(Background::Thread, post, open, migrations, Tcp, config, machine).await;
            let (node, run) = match prepared {
                Ok((node, run)) => (Ok(node), Some(run)),
                Err(error) => (Err(error), None),
            };
            // If nobody waits for the node any more, it ends at once.
            let _ = started.send(node);
            if let Some(run) = run {
                run.await;
            }
        };
        let run = move || runtime.block_on(run);
        std::thread::Builder::new().name(name).spawn(run).map_err(Error::Thread)?;
        node.await.unwrap_or(Err(Error::Panicked))
    }

    /// Like [`Node::start_in`], for simulations: with any kind of sockets, and without threads. The node runs while you poll
    /// the future. If you drop it, the node is gone at once, as after `kill -9`.
    ///
    /// If time, disk and sockets are simulated, two runs with the same [`Config::seed`] are the same.
    ///
    /// # Errors
    /// The same.
    pub async fn simulate<S: Storage>(
        storage: S,
        sockets: impl Sockets,
        config: Config<M>,
        machine: M::Config,
    ) -> Result<(Self, impl Future<Output = ()> + Send), Error> {
        let (open, migrations) = (|| Ok(storage), Migrations::new());
        Self::prepare(Background::Caller, Post::start(), open, migrations, sockets, config, machine).await
    }

    /// Opens the journal and listens. The future runs the machine.
    async fn prepare<S: Storage>(
        background: Background,
        post: Post<M>,
        open: impl FnOnce() -> Result<S, journal::Error>,
        migrations: Migrations<M::Durable>,
        sockets: impl Sockets,
        config: Config<M>,
        machine: M::Config,
    ) -> Result<(Self, impl Future<Output = ()> + Send), Error> {
        let Config { network, timers, patience, seed, version, program, recorder, .. } = config;
        let (owner, extends) = (format!("{}, {}", network.cluster, network.id), migrations.extends());
        let opened = Journal::open_migrating(open()?, &owner, version, migrations)?;
        let (id, address) = (network.id, network.peers.get(&network.id).cloned());
        let about = Status { cluster: network.cluster.clone(), program, address, ..Status::default() };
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
        let mut random = fastrand::Rng::with_seed(seed);
        let callers = Callers::new(id, random.u64(..), patience, post);
        let operators = Operators::new(about, random.u64(..));
        let timers = Timers::new(timers, random);
        let run = async move {
            let driver = Driver::new(
                (machine, recorder.map(|it| it.of(id))),
                opened,
                network,
                callers,
                operators,
                timers,
                background,
            );
            let result = driver.run(inbox, received, alarms).await;
            if let Err(error) = &result {
                tracing::error!(node = %id, "stopped: {error}");
            }
            end.send_replace(Some(result.map_err(Arc::new)));
        };
        Ok((Self { id, orders, ended }, run))
    }

    /// The number of this node.
    pub fn id(&self) -> NodeId {
        self.id
    }

    /// Asks the machine something, wherever it runs, and waits for the answer. If you stop waiting, the request may still
    /// be carried out.
    ///
    /// # Errors
    /// Why there is no answer. [`AskError::may_have_happened`] says whether you can safely ask again.
    pub async fn ask(&self, request: M::Request) -> Result<M::Answer, AskError> {
        let (reply, answer): (Reply<M>, _) = oneshot::channel();
        self.order(Order::Ask(request, reply)).await?;
        answer.await.unwrap_or(Err(AskError::Unknown))
    }

    /// Gives an input to the machine on this node, without waiting for what it does.
    ///
    /// # Errors
    /// If the node has stopped.
    pub async fn input(&self, input: M::Input) -> Result<(), AskError> {
        self.order(Order::Input(input)).await
    }

    /// Looks at the machine on this node between two steps. What you see may not be durable yet.
    ///
    /// # Errors
    /// If the node has stopped.
    pub async fn inspect<T: Send + 'static>(
        &self,
        look: impl FnOnce(&M) -> T + Send + 'static,
    ) -> Result<T, AskError> {
        let (reply, seen) = oneshot::channel();
        let look = move |machine: &M| {
            let _ = reply.send(look(machine)); // The caller may have stopped waiting.
        };
        self.order(Order::Inspect(Box::new(look))).await?;
        seen.await.map_err(|_| AskError::Stopped)
    }

    /// Waits until the node has ended, for example because its disk is full.
    ///
    /// # Errors
    /// Why it had to stop.
    pub async fn ended(&self) -> Result<(), Arc<Error>> {
        let mut ended = self.ended.clone();
        let ended = ended.wait_for(Option::is_some).await;
        ended.ok().and_then(|ended| ended.clone()).unwrap_or_else(|| Err(Arc::new(Error::Panicked)))
    }

    /// Stops the machine, and waits until its port and its folder are free again. A leader hands over first, for which it
    /// has a second. Requests that are still waiting then fail.
    ///
    /// # Errors
    /// If the node has stopped before, because of this error.
    pub async fn shutdown(&self) -> Result<(), Arc<Error>> {
        let _ = self.order(Order::Stop).await; // It may have ended already.
        self.ended().await
    }

    async fn order(&self, order: Order<M>) -> Result<(), AskError> {
        self.orders.send(order).await.map_err(|_| AskError::Stopped)
    }
}
