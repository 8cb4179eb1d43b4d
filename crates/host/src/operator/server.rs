//! What a running server does for an operator.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use althing::hosted::{self, Change, Hosted, Obstacle};
use althing::replicated::{Replicable, Replicated, Rules};
use althing::{NodeId, NodeSet};
use tokio::sync::Semaphore;
use tokio::time::{Instant, sleep, timeout, timeout_at};

use super::backup_file::{Backup, Header};
use super::error::Error;
use super::members::{self, Member, Progress};
use super::program::{Program, quoted};
use crate::cluster_name::FOUNDERS;
use crate::monitoring::Measured;
use crate::node::{self, Node, Portable, Runnable, Status};

/// A healthy server answers and catches up within this time.
const HEALTH_TIMEOUT: Duration = Duration::from_secs(1);
/// How long a server may take to catch up before a backup.
const BACKUP_TIMEOUT: Duration = Duration::from_secs(5);
const POLL_INTERVAL: Duration = Duration::from_millis(5);

/// A running node, as an operator sees it. Clones are the same one.
pub struct Operator<M: Hosted> {
    node: Node<M>,
    probe: M::Request,
    name: &'static str,
    serve: &'static str,
    data_version: u32,
    /// A backup holds a copy of the state, so only one runs at a time.
    backups: Arc<Semaphore>,
}

impl<M: Hosted> Clone for Operator<M> {
    fn clone(&self) -> Self {
        Self { node: self.node.clone(), probe: self.probe.clone(), backups: self.backups.clone(), ..*self }
    }
}

impl<M: Runnable> Operator<M> {
    /// `probe` is a request that changes nothing. Its answer shows that the leader has a majority.
    pub fn new<P: Program>(node: Node<M>, probe: M::Request) -> Self {
        Self::of_version::<P>(node, probe, P::DATA_VERSION)
    }

    /// For a machine of this package, whose data has a version of its own.
    pub(crate) fn of_version<P: Program>(node: Node<M>, probe: M::Request, data_version: u32) -> Self {
        let backups = Semaphore::new(1).into();
        Self { node, probe, name: P::NAME, serve: P::SERVE, data_version, backups }
    }

    /// Like [`Node::ended`]. If the server has lost its disk, the error names the command that replaces it.
    ///
    /// # Errors
    /// Why the node had to stop.
    pub async fn ended(&self) -> Result<(), Error> {
        self.node.ended().await.map_err(|error| match &*error {
            node::Error::LostDisk { node, .. } => Error::LostDisk(format!(
                "{error}. Choose a number NEW that was never used, and run `{} members replace {} NEW` against another \
                 server, or `members add NEW` if this one was removed: it says how to start the new one. If the old data still \
                 exists, correct --data instead",
                self.name,
                node.get()
            )),
            _ => Error::Node(error),
        })
    }

    /// Succeeds if a client would get an answer now, and this server is a member that has caught up with the leader.
    ///
    /// # Errors
    /// Why the server is not healthy.
    pub async fn health(&self) -> Result<(), Error> {
        let leader = match self.catch_up(HEALTH_TIMEOUT).await {
            Ok(leader) => leader,
            Err(error) => {
                let Some((_, reason)) = self.node.status().await?.refused.pop_first() else {
                    return Err(error);
                };
                return Err(Error::Unavailable(format!("{error}, and {reason}")));
            }
        };
        self.check_membership(&leader)
    }

    fn check_membership(&self, leader: &hosted::Status) -> Result<(), Error> {
        if !leader.voters.union(leader.learners).contains(self.node.id()) {
            return Err(Error::Unavailable("this server is not a member".into()));
        }
        Ok(())
    }

    /// Waits until this server has every write that was acknowledged before. Returns the leader's status.
    async fn catch_up(&self, limit: Duration) -> Result<hosted::Status, Error> {
        let deadline = Instant::now() + limit;
        let silent = || {
            Error::Unavailable(format!("no leader has answered within {}", humantime::format_duration(limit)))
        };
        let leader = timeout_at(deadline, self.confirmed_leader()).await.map_err(|_| silent())??;
        loop {
            let commit = self.node.inspect(|machine| machine.status().commit).await?;
            if commit >= leader.commit {
                return Ok(leader);
            }
            if Instant::now() >= deadline {
                self.check_membership(&leader)?; // A removed server gets no more entries, which is the better explanation.
                let problem =
                    format!("this server is behind: it has {commit} of {} log entries", leader.commit);
                return Err(Error::Unavailable(problem));
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Once a leader has answered a request, it knows everything that is committed. A later one may not know it yet.
    async fn confirmed_leader(&self) -> Result<hosted::Status, Error> {
        loop {
            let before = self.node.inspect(M::status).await?;
            self.node.ask(self.probe.clone()).await?;
            if let Some(id) = before.leader
                && let Some(leader) = self.node.status_of(id).await?
                && (leader.machine.leader, leader.machine.term) == (before.leader, before.term)
            {
                return Ok(leader.machine);
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    /// All measurements, in the format of Prometheus.
    ///
    /// # Errors
    /// If the node has stopped.
    pub async fn metrics(&self, measured: &Measured) -> Result<String, Error> {
        Ok(measured.report(self.node.id(), &self.node.status().await?))
    }

    /// All members, and all other servers that this one is connected to.
    ///
    /// # Errors
    /// If the node has stopped.
    pub async fn members(&self) -> Result<Vec<Member>, Error> {
        let all = self.node.cluster().await?;
        let lagging = self.lagging(&all).await;
        Ok(members::describe(all, lagging))
    }

    /// The members that answer, but do not get the entries that are committed now in time. Under load, every follower lags a little, so one
    /// look cannot tell.
    async fn lagging(&self, all: &BTreeMap<NodeId, Option<Status>>) -> NodeSet {
        let latest = members::latest(all);
        if latest.leader.is_none() {
            return NodeSet::EMPTY;
        }

        let is_behind = |status: &Status| status.machine.commit < latest.commit;
        let members = latest.voters.union(latest.learners).iter();
        let mut lagging: NodeSet = members
            .filter(|id| all.get(id).is_some_and(|status| status.as_ref().is_some_and(is_behind)))
            .collect();

        let catch_up = async {
            while !lagging.is_empty() {
                // Followers hear of a commit with the leader's next message, and the probe makes it send one.
                let _ = self.node.ask(self.probe.clone()).await;
                for id in lagging {
                    if let Ok(Some(status)) = self.node.status_of(id).await
                        && !is_behind(&status)
                    {
                        lagging = lagging.without(id);
                    }
                }
                sleep(POLL_INTERVAL).await;
            }
        };
        let _ = timeout(HEALTH_TIMEOUT, catch_up).await;
        lagging
    }

    /// Adds, removes or replaces a server. Repeat this until it is complete.
    ///
    /// # Errors
    /// [`Error::Refused`], with what to do about it.
    pub async fn change(&self, change: Change) -> Result<Progress, Error> {
        if change.add == change.remove {
            return Err(Error::Refused(
                "name a server to add or to remove. A new server needs a new number".into(),
            ));
        }
        let Err(obstacle) = self.node.change_members(change).await else {
            return Ok(Progress::complete(describe(change)));
        };
        Err(Error::Refused(match obstacle {
            Obstacle::UnderWay | Obstacle::Behind { .. } => {
                return Ok(Progress::waiting(obstacle.to_string()));
            }
            Obstacle::NoLeader => format!("{obstacle}. Ask another server, or repeat this later"),
            Obstacle::Unreachable(voter) if change.add != Some(voter) => {
                format!(
                    "{obstacle}. It is connected but does not answer. Repeat this later, or restart that server"
                )
            }
            Obstacle::Unreachable(new) => format!("{obstacle}. {}", self.how_to_start(new, change).await),
            Obstacle::Apart(..) => {
                format!(
                    "{obstacle}. Check their addresses in --peers and the network between them, and repeat this"
                )
            }
            Obstacle::Alone | Obstacle::NotAMember(_) | Obstacle::LastVoter(_) => obstacle.to_string(),
            Obstacle::NoMajority { .. } => format!("{obstacle}. Perhaps replace a server that is down"),
        }))
    }

    /// Says how to start a server that is to become a member.
    async fn how_to_start(&self, new: NodeId, change: Change) -> String {
        let all = self.node.cluster().await.unwrap_or_default();
        if let Some(reason) = members::refusals(&all).remove(&new) {
            return format!("It runs, but {reason}");
        }

        let hosted::Status { voters, learners, .. } = members::latest(&all);
        let address =
            |id| all.get(&id).and_then(|status| status.as_ref()?.address.as_deref()).unwrap_or("ADDRESS");
        let is_needed = |id: &_| Some(*id) != change.remove || address(*id) != "ADDRESS";
        let members = voters.union(learners).with(new).iter().filter(is_needed);
        let peers: Vec<_> = members.map(|id| format!("{}={}", id.get(), quoted(address(id)))).collect();
        let cluster = all.values().flatten().find_map(|status| status.cluster.rsplit_once(FOUNDERS));
        let (cluster, founders) = cluster.unwrap_or(("NAME", "NUMBERS"));
        let state = if learners.contains(new) {
            "It has no vote yet, so the others go on without it. Start it again and repeat this, or remove it"
        } else if all.values().flatten().any(|status| status.used_numbers.contains(new)) {
            "That number was used before, so a server with an empty folder needs another one. If it still has its folder, \
             start it, and then repeat this"
        } else {
            "Start it, and then repeat this"
        };
        format!(
            "{state}: {} --id {} --data DIR --listen ADDRESS --peer-listen ADDRESS --cluster {} --founders {founders} --peers {}, \
             and the options that all servers share, such as --certificates",
            self.serve,
            new.get(),
            quoted(cluster),
            peers.join(",")
        )
    }
}

impl<M: Replicable, R: Rules> Operator<Replicated<M, R>>
where
    Replicated<M, R>: Runnable,
{
    /// A copy of the state with every write that was acknowledged before. With `rescue`, it is whatever this server has, which
    /// needs no majority: the latest writes may be missing, and some may never have been acknowledged.
    ///
    /// # Errors
    /// If there is no leader, or this server is too far behind.
    pub async fn copy(&self, rescue: bool) -> Result<M::Durable, Error> {
        let state = if rescue {
            self.node.inspect(Replicated::latest).await?
        } else {
            let advice = |error| {
                format!("{error}. Ask another server. If the majority is gone for good, use --rescue")
            };
            self.catch_up(BACKUP_TIMEOUT).await.map_err(|error| Error::Unavailable(advice(error)))?;
            self.node.inspect(Replicated::committed).await?
        };
        state.ok_or_else(|| Error::Unavailable("the log contradicts the state".into()))
    }

    /// A [copy](Self::copy) of the state, as the bytes of a file for [`Restore`](super::Restore).
    ///
    /// # Errors
    /// The same, or if another backup is running.
    pub async fn backup(&self, rescue: bool) -> Result<Backup<M::Durable>, Error>
    where
        M::Durable: Portable,
    {
        let busy = |_| Error::Unavailable("this server is sending another backup: try again later".into());
        let permit = self.backups.clone().try_acquire_owned().map_err(busy)?;
        let (state, status) = (self.copy(rescue).await?, self.node.status().await?);
        Ok(Backup::new(Header::new(self.name, self.data_version, status, rescue), state, permit))
    }
}

fn describe(change: Change) -> String {
    let added = change.add.map(|new| format!("Server {} is a member, and has a vote.", new.get()));
    let removed = change.remove.map(|old| {
        format!("Server {} is not a member: stop it, and never give its number to another server.", old.get())
    });
    added.into_iter().chain(removed).collect::<Vec<_>>().join(" ")
}
