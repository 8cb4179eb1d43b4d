//! A node that also has guests, for the elected managers of a job queue.

use std::net::SocketAddr;
use std::sync::Arc;

use althing::hosted;
use tokio::sync::watch;

use super::{Config, Error, Node, PacketOf, Runnable};
use crate::journal::Migrations;
use crate::runner::{Observer, Start};

impl<M: Runnable> Node<M> {
    /// Starts a node whose observer sees all outputs, and brings the messages of guests to the machine. A start may take several
    /// tries, and each calls the two functions.
    pub(crate) async fn start_observed<O: Observer<M, PacketOf<M>>>(
        start: Start,
        machine: M::Config,
        config: impl Fn(&Start) -> Config<M> + Send + 'static,
        observer: impl Fn() -> O + Send + 'static,
    ) -> Result<Self, Arc<Error>> {
        let id = start.network.id;
        let (sender, leaders) = watch::channel(hosted::Status::default());
        let callers_runtime = tokio::runtime::Handle::current();

        let launch = move |start: &Start, seed| {
            // This runs on the node's thread, but the task that hands out the answers belongs with the callers.
            let _entered = callers_runtime.enter();
            let config = Config { seed, ..config(start) };
            let mut launch = Self::launch(Migrations::new(), config, machine.clone(), sender.clone());
            launch.layer.observer = Some(Box::new(observer()));
            launch
        };
        Ok(Self::new(id, start.start(launch).await?, leaders))
    }

    pub(crate) fn address(&self) -> SocketAddr {
        self.handle.address
    }

    pub(crate) async fn why_stopped(&self) -> Arc<Error> {
        self.handle.why_stopped().await
    }
}
