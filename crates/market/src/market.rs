//! The older way to embed a task list, which stays in version 1. [`serve`](crate::serve) is the current one.

use std::io;
use std::path::PathBuf;
use std::time::Duration;

use althing::raft;
use althing::replicated::{self, Replicated, Timer};
use althing::task_market::server::Options;
use althing::task_market::{Answer, Config, Request, TaskMarket};
use althing_host::journal::storage::Storage;
use althing_host::node::{self, AskError, Node};
use althing_host::{journal, network};

use crate::program::RELEASE;
pub use crate::retry::LONGEST_WAIT;
use crate::retry::{REQUEST_TIMEOUT, repeat};

/// How to run the list.
pub struct Setup {
    /// The folder of the data.
    pub folder: PathBuf,
    /// Who this server is, and whom it talks to.
    pub network: network::Config,
    /// This server, as a member of the cluster.
    pub raft: raft::Config,
    /// How long a leader may be silent.
    pub election_timeout: Duration,
    /// How long an agent may be silent until another one gets its task.
    pub lease: Duration,
    /// How the list works.
    pub list: Config,
}

/// A task list that stays in version 1: a [`TaskMarket`]. Clones are the same list.
///
/// It doesn't record leases or the pricing, so give all its servers the same [`Setup::lease`] and [`Setup::list`], at every
/// start. [`serve`](crate::serve) runs a [`TaskServer`](althing::task_market::TaskServer), which does.
#[derive(Clone)]
pub struct Market {
    node: Node<Replicated<TaskMarket>>,
    lease: Duration,
}

impl Market {
    /// Starts this server. `open` opens the folder of the data.
    ///
    /// # Errors
    /// If its data cannot be used, or it cannot listen.
    pub async fn start<S: Storage>(
        setup: Setup,
        open: impl FnOnce(PathBuf) -> io::Result<S> + Send + 'static,
    ) -> Result<Self, node::Error> {
        let Setup { folder, network, raft, election_timeout, lease, list } = setup;
        let options = Options::new(network.id, list, lease);
        let timers = move |timer| match timer {
            Timer::Raft(timer) => raft::Timer::duration(timer, election_timeout),
            Timer::Machine(_, timer) => options.duration(timer)..=options.duration(timer),
        };
        let program = format!("althing-market {RELEASE}");
        let config = node::Config {
            program,
            patience: REQUEST_TIMEOUT,
            ..node::Config::new(&folder, network, timers)
        };
        let open = move || {
            let file = folder.display().to_string();
            open(folder).map_err(|source| journal::Error::Io { file, source })
        };
        let node = Node::start_in(open, config, replicated::Config::new(raft, list)).await?;
        Ok(Self { node, lease })
    }

    /// How long an agent may be silent until another one gets its task.
    pub fn lease(&self) -> Duration {
        self.lease
    }

    /// Makes a request. If its answer is lost, for example because the leader has died, repeats it: that does no harm. Only
    /// tasks without a key could be posted twice, so give each one a key.
    ///
    /// # Errors
    /// If there is no leader for too long, or this server stops.
    pub async fn request(&self, request: Request) -> Result<Answer, AskError> {
        repeat(request, |request| self.node.ask(request)).await
    }

    /// The node that runs the list.
    pub fn node(&self) -> &Node<Replicated<TaskMarket>> {
        &self.node
    }
}
