//! The flags of a server, and the node that they describe.

use std::collections::BTreeMap;
use std::io;
use std::path::PathBuf;
use std::time::Duration;

use althing::raft::{self, Membership};
use althing::replicated::{self, Replicable, Replicated, Rules, Timer};
use althing::{NodeId, NodeSet};
use clap::Args;

use super::default_folder;
use super::error::Error;
use super::member_flags::MemberFlags;
use super::program::{Program, quoted};
use crate::cluster_name::{FOUNDERS, full_name};
use crate::journal::storage::{Folder, Storage};
use crate::journal::{self, Migrations};
use crate::network::own_user::PeerSockets;
use crate::node::{self, Node, Recordable, Recorder, Runnable};
use crate::{log, network};

/// The flags that make a server a member of a cluster. Without any, it is a cluster of one.
#[derive(Args)]
#[group(skip)]
#[command(about = None, long_about = None, next_help_heading = "Data and cluster")]
pub struct ClusterFlags<P: Program> {
    #[command(flatten)]
    member: MemberFlags<P>,
    /// How long a leader may be silent before the others replace it (they wait up to twice this)
    #[arg(long, default_value = "300ms", value_parser = humantime::parse_duration, value_name = "DURATION")]
    election_timeout: Duration,
    /// Record everything that the server sees and does in a new file of this folder, for the command `audit`
    #[arg(long, value_name = "DIR")]
    record: Option<PathBuf>,
}

fn usage(problem: impl ToString) -> Error {
    Error::Usage(problem.to_string())
}

impl<P: Program> ClusterFlags<P> {
    /// This server.
    pub fn id(&self) -> NodeId {
        self.member.id
    }

    /// The folder of its data. If the default is ambiguous, this is [`Program::DATA`], and [`ClusterFlags::config`] fails.
    pub fn folder(&self) -> PathBuf {
        self.member.find_folder().unwrap_or_else(|_| P::DATA.into())
    }

    /// How to host a replica whose machine's timers run for `duration`. Set [`network::Config::tls`] in the result to
    /// let other machines connect.
    ///
    /// # Errors
    /// If the other servers could not reach this one, or if it cannot tell which folder has its data.
    pub fn config<M: Replicable, R: Rules>(
        &self,
        duration: impl Fn(M::Timer) -> Duration + Send + 'static,
    ) -> Result<node::Config<Replicated<M, R>>, Error>
    where
        Replicated<M, R>: Recordable<Timer = Timer<M::Timer>>,
    {
        let peers: BTreeMap<_, _> = self.member.peers.iter().cloned().collect();
        if !peers.is_empty() && !peers.contains_key(&self.member.id) {
            return Err(usage("--peers must list all servers, including this one"));
        }
        if peers.len() > 1 && self.member.peer_listen.port() == 0 {
            return Err(usage("the other servers cannot know where to connect: set --peer-listen"));
        }
        let cluster = full_name(&self.member.cluster, self.member.founders());
        let network = network::Config {
            peers,
            ..network::Config::new(&cluster, self.member.id, self.member.peer_listen)
        };
        let election_timeout = self.election_timeout;
        let timers = move |timer| match timer {
            Timer::Raft(timer) => timer.duration(election_timeout),
            Timer::Machine(_, timer) => duration(timer)..=duration(timer),
        };
        Ok(node::Config {
            program: format!("{} {}", P::NAME, P::VERSION),
            version: P::DATA_VERSION,
            recorder: self.record.as_ref().map(Recorder::new),
            ..node::Config::new(self.member.find_folder()?, network, timers)
        })
    }

    /// The configuration of a replica of a machine. A server that is no founder waits until an operator adds it.
    ///
    /// # Errors
    /// If it would have to join servers that it doesn't know.
    pub fn replica<M: Replicable>(&self, machine: M::Config) -> Result<replicated::Config<M>, Error> {
        let members = if self.member.founders().contains(self.member.id) {
            Membership::new(self.member.founders(), NodeSet::EMPTY).map_err(usage)?
        } else if self.member.peers.iter().any(|(id, _)| *id != self.member.id) {
            Membership::UNKNOWN
        } else {
            return Err(usage(format!(
                "server {} joins others: list them and itself in --peers",
                self.member.id.get()
            )));
        };
        let raft = raft::Config::new(self.member.id, members).with_priority(self.member.priority);
        Ok(replicated::Config::new(raft, machine))
    }

    /// Starts the node, like [`Node::start`]. If its folder belongs to another server, the error names the right flags.
    ///
    /// On Linux, it accepts only peers that this user or root runs, unless the network has certificates or `allow_remote`.
    ///
    /// # Errors
    /// If the data cannot be used, or the node cannot listen.
    pub async fn start<M: Runnable>(
        &self,
        config: node::Config<M>,
        machine: M::Config,
    ) -> Result<Node<M>, Error> {
        self.start_migrating(Folder::open, Migrations::new(), config, machine).await
    }

    /// Like [`ClusterFlags::start`], with any storage, and with migrations.
    ///
    /// # Errors
    /// The same.
    pub async fn start_migrating<M: Runnable, S: Storage>(
        &self,
        open: impl FnOnce(PathBuf) -> io::Result<S> + Send + 'static,
        migrations: Migrations<M::Durable>,
        config: node::Config<M>,
        machine: M::Config,
    ) -> Result<Node<M>, Error> {
        let (folder, owner) =
            (config.folder.clone(), format!("{}, {},", config.network.cluster, self.member.id));
        let open = move || {
            let file = folder.display().to_string();
            open(folder).map_err(|source| journal::Error::Io { file, source })
        };
        let backup = Some(format!("{} backup", P::NAME));
        let sockets = PeerSockets::new(&config.network);
        let folder = config.folder.clone();
        let started = Node::start_as_server(open, sockets, migrations, config, machine, backup).await;
        let node = started.map_err(|error| explain(&error, &owner).unwrap_or_else(|| error.into()))?;

        if self.member.data.is_none() {
            log::info!("the data is in {}", folder.display());
        }
        Ok(node)
    }
}

/// Says what to do if the data belongs to another server or cluster, or cannot be written.
fn explain(error: &node::Error, owner: &str) -> Option<Error> {
    let node::Error::Journal(journal::Error::Identity { file, found, .. }) = error else {
        return default_folder::explain_unwritable(error);
    };
    let (cluster, rest) = found.rsplit_once(FOUNDERS).filter(|_| !found.starts_with(owner))?;
    let (founders, rest) = rest.split_once(", n")?;
    let (server, cluster) = (rest.split(',').next()?, quoted(cluster));
    Some(usage(format!(
        "{file} belongs to server {server} of the cluster that began with the servers {founders}: \
         start it with --id {server} --founders {founders} --cluster {cluster}, or choose another --data"
    )))
}
