//! The task list, as this process sees it: it runs here, or on the server that leads.

use std::io;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use althing::raft;
use althing::replicated::{self, Replicated, Timer};
use althing::task_market::server::{self, Options};
use althing::task_market::{Answer, Ask, Config, Request, TaskMarket};
use althing_host::journal::storage::Storage;
use althing_host::node::{self, AskError, Node};
use althing_host::{journal, network};

use crate::program::RELEASE;

/// How long a request may wait for a leader.
const PATIENCE: Duration = Duration::from_secs(10);
/// The longest time that a caller can wait for work or for news.
pub const LONGEST_WAIT: Duration = Duration::from_secs(60);
/// How long the host waits for an answer.
pub(crate) const REQUEST_TIMEOUT: Duration = LONGEST_WAIT.saturating_add(PATIENCE);

/// How often the list is tidied in this time.
pub(crate) fn tidyings(time: Duration) -> u32 {
    u32::try_from(time.as_secs() / server::Timer::TIDY.as_secs()).unwrap_or(u32::MAX)
}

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

/// Repeats a request until it has an answer, or there has been no leader for too long.
pub(crate) async fn repeat<A, F: Future<Output = Result<A, AskError>>>(
    request: Request,
    ask: impl Fn(Request) -> F,
) -> Result<A, AskError> {
    let wait = match &request {
        Request::Ask(ask) => ask.seconds,
        Request::Watch { seconds, .. } => *seconds,
        _ => 0,
    };
    let until = Instant::now() + Duration::from_secs(wait.into()) + PATIENCE;
    let mut request = request;
    loop {
        let left = until.saturating_duration_since(Instant::now());
        if let Request::Ask(Ask { seconds, .. }) | Request::Watch { seconds, .. } = &mut request {
            // After a repetition, only the rest of the time is left.
            *seconds = wait.min(left.saturating_sub(PATIENCE).as_secs_f64().ceil() as u32);
        }
        let answer = tokio::time::timeout(left, ask(request.clone())).await;
        match answer.unwrap_or(Err(AskError::Unknown)) {
            Err(AskError::Unknown | AskError::NoLeader) if until > Instant::now() => {
                tokio::time::sleep(Duration::from_millis(20)).await;
            }
            answer => return answer,
        }
    }
}
