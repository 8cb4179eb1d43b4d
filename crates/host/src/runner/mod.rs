//! Runs a machine with a journal, a network and timers.

mod config;
mod direct;
mod driver;
mod error;
mod launch;
mod layer;
mod recorder;
#[cfg(any(feature = "election", feature = "jobs"))]
mod start;
mod timers;

use std::net::SocketAddr;
use std::sync::Arc;

use althing::Machine;
use tokio::sync::oneshot;

use crate::journal::Migrations;
use crate::journal::storage::Storage;
use crate::network::Sockets;
pub use config::Config;
pub(crate) use direct::Observer;
use direct::{Direct, Order};
pub use error::Error;
#[cfg(feature = "election")]
pub(crate) use error::replaced;
#[cfg(feature = "election")]
pub(crate) use launch::Ending;
pub(crate) use launch::{Handle, Launch, folder};
pub use layer::Serializable;
pub(crate) use layer::{Core, Layer, TIME_SLICE};
pub use recorder::{Recordable, Recorder};
#[cfg(feature = "jobs")]
pub(crate) use {driver::yield_to_network, launch::spawn_thread};
#[cfg(any(feature = "election", feature = "jobs"))]
pub(crate) use {start::Start, timers::Timers};

/// Runs a machine with a journal, a network and timers. You give it inputs, and it calls your function with each output.
/// Its clones are the same runner, which shuts down when the last one is dropped.
///
/// **It does not suit [work under a lease](#leases),** such as that of a `Contractor` or of `Leadership`.
///
/// ```
/// use std::time::Duration;
///
/// use althing::raft::election::{self, Election, Timer};
/// use althing::{NodeId, NodeSet};
/// use althing_host::{Runner, network, node};
///
/// # #[tokio::main(flavor = "current_thread")]
/// # async fn main() -> Result<(), Box<dyn std::error::Error>> {
/// # let folder = tempfile::tempdir()?;
/// let id = NodeId::new(0)?;
/// let network = network::Config::new("voters", id, "127.0.0.1:0".parse()?);
/// let config = node::Config::new(&folder, network, |timer: Timer| timer.duration(Duration::from_millis(50)));
/// let machine = election::Config::new(id, NodeSet::only(id))?;
///
/// let (sender, mut outputs) = tokio::sync::mpsc::unbounded_channel();
/// let runner = Runner::<Election>::start(config, machine, move |output| _ = sender.send(output)).await?;
/// assert_eq!(outputs.recv().await.and_then(|changed| changed.leader), Some(id));
/// runner.shutdown().await?;
/// # Ok(())
/// # }
/// ```
///
/// # Leases
///
/// If a runner stalls, two workers or two leaders can act at once, for two reasons:
///
/// - It gives your work no deadline. The output that stops the work comes late if the runner is stuck in a sync.
/// - It reads waiting messages before due timers, so that an unread heartbeat does not cost a Raft leader its place. So a
///   late grant can start work under a lease that has expired.
///
/// Use this package's `election` or `jobs`, which give your work a `Lease` with its deadline. Or copy the host in
/// `examples/contract_net/` of the package `althing`.
///
/// # Outputs
///
/// Your function runs on the machine's thread, after every earlier write is durable and before any later one begins. So a
/// crash has only effects that the checker explores. The machine waits meanwhile. If you pass outputs on through a channel,
/// a crash can lose those that are still in it, although later writes are durable.
///
/// `tests/runner/conformance.rs` in this package compares the runner with the checker, on random machines. A
/// [`Node`](crate::node::Node) batches more writes into one sync. There, a crash can lose an answer although later writes are
/// durable, and a timer can expire just after it was stopped.
pub struct Runner<M: Machine>(Handle<Order<M>>);

impl<M: Machine> Clone for Runner<M> {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}

impl<M: Serializable> Runner<M> {
    /// Reads the journal, begins to listen, and starts the machine on a thread of its own. `patience` in the
    /// configuration applies only to a [`Node`](crate::node::Node).
    ///
    /// # Errors
    /// If the journal cannot be used, or the runner cannot listen.
    pub async fn start(
        config: Config<M>,
        machine: M::Config,
        on_output: impl FnMut(M::Output) + Send + 'static,
    ) -> Result<Self, Error> {
        let open = folder(&config.folder);
        let launch = Launch { config, machine, migrations: Migrations::new(), layer: Direct::new(on_output) };
        launch.spawn(open, crate::network::Tcp).await.map(Self)
    }

    /// Like [`Runner::start`], for simulations: with any disk and sockets, and without threads. The machine runs while you
    /// poll the future. If you drop that, it is gone at once, as after `kill -9`.
    ///
    /// # Errors
    /// The same.
    pub async fn simulate(
        storage: impl Storage,
        sockets: impl Sockets,
        config: Config<M>,
        machine: M::Config,
        on_output: impl FnMut(M::Output) + Send + 'static,
    ) -> Result<(Self, impl Future<Output = ()> + Send), Error> {
        let launch = Launch { config, machine, migrations: Migrations::new(), layer: Direct::new(on_output) };
        let (handle, run) = launch.simulate(storage, sockets).await?;
        Ok((Self(handle), run))
    }

    /// Where the runner listens.
    pub fn address(&self) -> SocketAddr {
        self.0.address
    }

    /// Queues an input for the machine. It waits only while the queue is full.
    ///
    /// # Errors
    /// Why the runner has stopped.
    pub async fn input(&self, input: M::Input) -> Result<(), Arc<Error>> {
        self.order(Order::Input(input)).await
    }

    /// Looks at the machine once it has handled your earlier inputs, and all its effects were performed. What you see is
    /// durable.
    ///
    /// # Errors
    /// Why the runner has stopped.
    pub async fn inspect<T: Send + 'static>(
        &self,
        look: impl FnOnce(&M) -> T + Send + 'static,
    ) -> Result<T, Arc<Error>> {
        let (reply, seen) = oneshot::channel();
        // The caller may have stopped waiting.
        self.order(Order::Inspect(Box::new(|machine| drop(reply.send(look(machine)))))).await?;
        match seen.await {
            Ok(seen) => Ok(seen),
            Err(_) => Err(self.why_stopped().await),
        }
    }

    /// Waits until the runner has ended, for example because its disk is full.
    ///
    /// # Errors
    /// Why it had to stop.
    pub async fn ended(&self) -> Result<(), Arc<Error>> {
        self.0.ended().await
    }

    /// Stops the machine, and waits until its port and its folder are free again.
    ///
    /// # Errors
    /// If the runner has stopped before, because of this error.
    pub async fn shutdown(&self) -> Result<(), Arc<Error>> {
        let _ = self.order(Order::Stop).await; // It may have ended already.
        self.ended().await
    }

    /// Gives the machine an input, and looks at it before any other event. Returns when that state is durable.
    #[cfg(feature = "jobs")]
    pub(crate) async fn call<T: Send + 'static>(
        &self,
        input: M::Input,
        look: impl FnOnce(&M) -> T + Send + 'static,
    ) -> Result<T, Arc<Error>> {
        let (reply, seen) = oneshot::channel();
        let call = Order::Call(
            input,
            Box::new(|machine| {
                let seen = look(machine);
                Box::new(|_| drop(reply.send(seen)))
            }),
        );
        self.order(call).await?;
        match seen.await {
            Ok(seen) => Ok(seen),
            Err(_) => Err(self.why_stopped().await),
        }
    }

    pub(crate) async fn why_stopped(&self) -> Arc<Error> {
        self.0.why_stopped().await
    }

    #[cfg(feature = "election")]
    pub(crate) fn ending(&self) -> Ending {
        self.0.ended.clone()
    }

    /// Makes the loop ask its observer for inputs. If the queue is full, it is about to do that anyway.
    #[cfg(feature = "election")]
    pub(crate) fn wake(&self) {
        let _ = self.0.orders.try_send(Order::Inspect(Box::new(|_| ())));
    }

    async fn order(&self, order: Order<M>) -> Result<(), Arc<Error>> {
        match self.0.orders.send(order).await {
            Ok(()) => Ok(()),
            Err(_) => Err(self.why_stopped().await),
        }
    }
}
