//! The replica of the task list that `serve` runs.

use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant, UNIX_EPOCH};

use althing::replicated::{self, Disk, Replicated};
use althing::task_market::server::{self, Announcement, Change, Options, State, Timer, VERSION, Write};
use althing::task_market::{Request, TaskServer};
use althing_host::journal::Migrations;
use althing_host::journal::storage::Storage;
use althing_host::network::Tls;
use althing_host::node::{AskError, Node};
use althing_host::operator::{ClusterFlags, Operator};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::sleep;

use crate::program::AlthingMarket;
use crate::retry::{REQUEST_TIMEOUT, repeat};

/// The version of the messages between servers. Servers of version 1 ignore what it adds.
const NETWORK_VERSION: u16 = 2;
/// If the list is still in version 1 after this time, the log says what that means.
const UPGRADE_WARNING: Duration = Duration::from_secs(10);
/// How often a server repeats its announcement after the upgrade, so that a new leader hears it.
const REMINDER_INTERVAL: Duration = Duration::from_secs(20);
const FORGET_WARNING: &str = "the list forgets an expired plan with a write that release 0.2.0 cannot read, so that release no \
                              longer opens this folder. To go back to it, restore a backup";
/// A request that changes nothing.
const PROBE: Request = Request::List { after: None, most: 0 };

/// A replica. Clones are the same one.
#[derive(Clone)]
pub(crate) struct Replica {
    node: Node<Replicated<TaskServer>>,
    operator: Arc<Operator<Replicated<TaskServer>>>,
    options: Options,
    /// What each request says about this server, until the list is known to be in the newest version.
    announcement: Arc<watch::Sender<Option<Announcement>>>,
    /// Aborts [`Self::announce`] when the last clone is dropped. That task would otherwise keep the node running.
    _announcer: Option<Arc<JoinSet<()>>>,
}

impl Replica {
    /// Starts this server. Without certificates, `allow_remote` lets peers connect from other machines. `open` opens the
    /// folder of the data.
    pub(crate) async fn start<S: Storage>(
        flags: &ClusterFlags<AlthingMarket>,
        options: Options,
        (tls, allow_remote): (Option<Tls>, bool),
        open: impl FnOnce(PathBuf) -> io::Result<S> + Send + 'static,
    ) -> anyhow::Result<Self> {
        let mut config = flags.config(Timer::duration)?;
        (config.network.tls, config.network.allow_remote) = (tls, allow_remote);
        (config.network.version, config.patience) = (NETWORK_VERSION, REQUEST_TIMEOUT);
        let node = flags.start_migrating(open, migrations(), config, flags.replica(options)?).await?;
        let operator = Arc::new(Operator::new::<AlthingMarket>(node.clone(), PROBE.into()));
        let first = node.limit_batches(estimated_time).await.and(announcement(&node, &options).await);
        if matches!(first, Err(AskError::Stopped)) {
            // A peer may have refused this server's disk already. The user needs that cause.
            operator.ended().await?;
        }
        let announcement = watch::Sender::new(Some(first?)).into();
        let replica = Self { node, operator, options, announcement, _announcer: None };
        let mut announcer = JoinSet::new();
        announcer.spawn(replica.clone().announce());
        Ok(Self { _announcer: Some(announcer.into()), ..replica })
    }

    pub(crate) fn node(&self) -> &Node<Replicated<TaskServer>> {
        &self.node
    }

    pub(crate) fn operator(&self) -> &Operator<Replicated<TaskServer>> {
        &self.operator
    }

    /// The lease that this server is configured with.
    pub(crate) fn lease(&self) -> Duration {
        self.options.policy().lease
    }

    /// The version of the list's data, as far as this server has heard.
    pub(crate) fn version(&self) -> u32 {
        if self.announcement.borrow().is_some() { 1 } else { VERSION }
    }

    /// Asks the leader unless the answer is known.
    pub(crate) async fn is_upgraded(&self) -> Result<bool, AskError> {
        Ok(self.version() == VERSION || self.request(PROBE.into()).await?.version() == VERSION)
    }

    pub(crate) async fn request(&self, request: server::Request) -> Result<server::Answer, AskError> {
        let announcement = *self.announcement.borrow();
        let server::Request { request, more } =
            announcement.into_iter().fold(request, server::Request::announcing);
        let dated = |request| {
            let mut request = server::Request { request, more: more.clone() };
            request.more.now = UNIX_EPOCH.elapsed().map_or(0, |time| time.as_millis() as u64);
            request
        };
        let answer = repeat(request, |request| self.node.ask(dated(request))).await?;
        if announcement.is_some() && answer.version() == VERSION {
            self.announcement.send_replace(None);
        }
        Ok(answer)
    }

    /// Repeats the announcement while no client makes requests. Ends with the node.
    async fn announce(self) {
        let mut warn_at = Some(Instant::now() + UPGRADE_WARNING);
        while let Ok(latest) = announcement(&self.node, &self.options).await {
            self.announcement.send_modify(|announcement| *announcement = announcement.and(Some(latest)));
            let is_answered = self.request(server::Request::from(PROBE).announcing(latest)).await.is_ok();
            if self.version() == VERSION {
                sleep(REMINDER_INTERVAL).await;
                continue;
            }
            if warn_at.take_if(|at| is_answered && *at <= Instant::now()).is_some() {
                tracing::warn!(
                    "the list stays in version 1 until all members are up and can read version {VERSION}. Until then, \
                     leave --lease and --pricing unchanged. A cancelled task frees what it touches at once, attempts are \
                     neither delayed nor recorded, and retries, edits, priorities, merges and splits are refused"
                );
            }
            sleep(Announcement::INTERVAL).await;
        }
    }
}

async fn announcement(
    node: &Node<Replicated<TaskServer>>,
    options: &Options,
) -> Result<Announcement, AskError> {
    let status = node.status().await?.machine;
    Ok(Announcement::new(options, status.voters.union(status.learners)).with_forgetting())
}

/// A request's share of a batch. This is not an upper bound: the host shrinks the next batch after a slow one.
fn estimated_time(request: &server::Request) -> Duration {
    const SHORT: Duration = Duration::from_millis(1);
    const LONG: Duration = Duration::from_millis(20);
    match &request.request {
        _ if request.more.action.is_some() => LONG,
        Request::Renew(_) | Request::List { most: 0, .. } => Duration::ZERO,
        Request::Post(tasks) => SHORT * u32::try_from(tasks.len()).unwrap_or(u32::MAX),
        Request::Ask(_)
        | Request::Deliver(..)
        | Request::GiveBack { .. }
        | Request::HangUp(_)
        | Request::Read(_) => SHORT,
        Request::List { .. } | Request::Watch { .. } | Request::Cancel(_) => LONG,
    }
}

/// The folder stays in version 1 for as long as the list does.
fn migrations() -> Migrations<Disk<State>> {
    let is_version_2 = |write: &replicated::Write<State>| {
        write.contains(|write| !matches!(write, Write::List(_)), |part| part.version() > 1)
    };
    let forgets = |write: &replicated::Write<State>| {
        write.contains(|write| matches!(write, Write::Change(Change::Forget(_))), |_| false)
    };
    Migrations::new().extend(1, is_version_2).warn_at(forgets, FORGET_WARNING)
}
