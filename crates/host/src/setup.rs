//! What an election and a contract net need to know about their process.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use althing::{NodeId, NodeSet};
use tokio::task::spawn_blocking;
use tokio::time::{Instant, sleep};

use crate::clock::unix_time;
use crate::network::{self, Sockets, Tcp, Tls, Trust};
use crate::runner::Start;
use crate::simulation::{Simulated, Simulation};
use crate::{log, node};

const LOOKUP_PAUSE: Duration = Duration::from_millis(250);

/// The identity and the data directory of an election's voter or a job queue's manager.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Setup {
    /// The name of the group. Processes with another name are refused.
    pub name: String,
    /// The number of this process in the group, from 0 to 127.
    pub id: u8,
    /// The folder of its journal. A voter that has lost it is refused by all that knew it, and stores that refusal.
    pub folder: PathBuf,
    /// Replaces a voter's lost folder while the other voters run. Start it with an empty folder, and with a higher number than
    /// this id ever had. It takes part once all others have answered, and they refuse the old folder from then on.
    ///
    /// The folder stores the number, so later starts may leave it at 0. Only an election of three or more voters allows it.
    ///
    /// - Keep all other settings, also the token of `Election::join_above`. After a start with wrong settings, the next try may
    ///   need a higher generation. `Error::Replaced` says which.
    /// - Each voter that has met the new folder refuses the old one for good, even if you abandon the replacement. If the old
    ///   folder reaches such a voter, its process stops with `Error::Replaced`.
    /// - The new voter logs for which voters it waits, and whether one has another list of peers. Meanwhile it closes the
    ///   others' connections, and they log that it does not answer.
    /// - All voters of a new group need generation 0. If one had another, empty all folders and begin again.
    /// - Use `Election::join_above` instead if two folders are lost at once, or if one is lost before all voters have met.
    pub generation: u32,
    /// Where it listens, if that is not the address at which others reach it.
    pub listen: Option<SocketAddr>,
    /// Certificates, which encrypt connections and allow addresses other than loopback.
    pub tls: Option<Tls>,
    /// Whether to allow such addresses without certificates. Then anybody who reaches them can read and forge messages.
    ///
    /// On Linux, a process with neither this nor certificates accepts only peers that its own user or root runs.
    pub allow_remote: bool,
    /// Makes this voter or elected manager a preferred leader. The default is 0. The process with the highest priority takes
    /// over once it has kept up with the leader for 10 election timeouts, or 14 for a manager.
    /// A priority never decides a vote, and is not stored.
    pub priority: u8,
    /// The initial members of a cluster of managers, if they are not all those in the list.
    #[cfg_attr(not(feature = "jobs"), expect(dead_code))]
    pub(crate) founders: Option<NodeSet>,
    pub(crate) simulation: Option<Simulated>,
}

/// Why a process of an election or a contract net cannot start or go on, or why it refuses a request.
#[derive(Clone, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// An argument cannot be used. Nothing has changed.
    #[error("{0}")]
    Invalid(String),
    /// The journal or the network cannot be used, or the machine has stopped.
    #[error(transparent)]
    Host(Arc<node::Error>),
    /// The peer with this id has met this process's id with another folder.
    #[error(
        "process {0} knows this id with another folder: two processes have the same id, or a folder was lost. An elected \
         manager then needs a new id, which the command `members replace` adds. In an election, one of three or more voters needs \
         an empty folder and `Setup::generation` 1. Two voters both need empty folders and `Election::join_above`"
    )]
    OtherFolder(u32),
    /// The voters of an election have different settings.
    #[cfg(feature = "election")]
    #[error(
        "{0}. Correct the one that is wrong, and empty all folders if the group has never had a leader. To change the settings of \
         a group, stop all voters, wait until their work has stopped, give them new folders, and call `Election::join_above`, so that tokens keep growing"
    )]
    Disagreement(Box<althing::raft::leadership::Disagreement>),
    /// The manager has no room for another job.
    #[error("the manager is full: remove jobs whose results you have used")]
    Full,
    /// No job has this key.
    #[error("there is no job {0:?}: it was removed, or never submitted")]
    UnknownJob(String),
    /// The work on a job has panicked, its result cannot be sent or read, or it has reached its limit of attempts.
    #[error("the job has failed: {0}")]
    Failed(String),
    /// A peer knows this voter with another folder, which is a [replacement](Setup::generation).
    #[cfg(feature = "election")]
    #[error("{}", crate::runner::replaced(*peer, *generation))]
    #[non_exhaustive]
    Replaced {
        /// The id of that peer.
        peer: u32,
        /// The generation of that folder. A further replacement needs a higher one.
        generation: u32,
    },
    /// A contractor has reached the manager's address, but cannot join what runs there.
    #[error("cannot join the manager: {0}")]
    Refused(String),
    /// A contractor has left without reaching its manager, which may not have got this many of its results.
    #[error(
        "left without reaching the manager, so some results ({0}) may be lost, and their jobs done again"
    )]
    Unreported(usize),
}

impl From<Arc<node::Error>> for Error {
    fn from(error: Arc<node::Error>) -> Self {
        match *error {
            node::Error::LostDisk { peer, .. } => Self::OtherFolder(peer.get()),
            #[cfg(feature = "election")]
            node::Error::Replaced { peer, generation } => Self::Replaced { peer: peer.get(), generation },
            node::Error::OtherGeneration { .. } => Self::Invalid(error.to_string()),
            _ => Self::Host(error),
        }
    }
}

/// A `main` that returns an error prints this, so it is the message.
impl std::fmt::Debug for Error {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{self}")
    }
}

impl Setup {
    /// A process without certificates, which only this machine can reach, and on Linux only its own user and root.
    pub fn new(name: &str, id: u8, folder: impl AsRef<Path>) -> Self {
        Self {
            name: name.into(),
            id,
            folder: folder.as_ref().into(),
            generation: 0,
            listen: None,
            tls: None,
            allow_remote: false,
            priority: 0,
            founders: None,
            simulation: None,
        }
    }

    /// Runs the process in a simulation, without threads, files or real sockets.
    #[must_use]
    pub fn simulated(self, simulation: impl Simulation) -> Self {
        Self { simulation: Some(Simulated(Arc::new(simulation))), ..self }
    }

    /// The Unix time in microseconds. No group uses a token in each microsecond, so this is above all tokens of earlier folders.
    pub(crate) fn first_token(&self) -> u64 {
        let now = self.simulation.as_ref().map_or_else(unix_time, |simulation| simulation.0.now());
        now.as_micros() as u64
    }

    /// A random number that differs in each start.
    #[cfg(feature = "jobs")]
    pub(crate) fn random_id(&self) -> u64 {
        self.simulation.as_ref().map_or_else(|| fastrand::u64(..), |simulation| simulation.0.seed())
    }

    /// `kind` keeps an election and a contract net apart. `peers` includes this process, whose name may take
    /// `patience` to resolve.
    pub(crate) async fn network(
        &self,
        kind: &str,
        peers: Vec<(u8, String)>,
        patience: Duration,
    ) -> Result<network::Config, Error> {
        let Some((_, own)) = peers.iter().find(|(id, _)| *id == self.id) else {
            return Err(Error::Invalid(format!("there is no address for {}: ids count from 0", self.id)));
        };
        let checked = check_addresses(Some(self.id), &peers)?;
        let listen = match self.listen {
            Some(listen) => listen,
            None => self.resolve(own, patience).await.inspect(|listen| self.warn_if_hidden(own, *listen))?,
        };
        let mut network = network::Config::new(&format!("{kind} {}", self.name), node(self.id)?, listen);
        network.tls = self.tls.clone();
        network.allow_remote = self.allow_remote;
        network.peers = checked;
        Ok(network)
    }

    /// Debian and Ubuntu give a computer's own name the address 127.0.1.1. That works if all processes share the computer, so it
    /// is no error.
    fn warn_if_hidden(&self, own: &str, listen: SocketAddr) {
        if listen.ip().is_loopback() && has_name(own) && !own.starts_with("localhost:") {
            log::warn!(
                group = self.name,
                "this process's own name {own:?} resolves to {}, which other computers cannot reach. Correct /etc/hosts, or set \
                 `Setup::listen` to 0.0.0.0:{}",
                listen.ip(),
                listen.port()
            );
        }
    }

    /// A new pod often starts before its name is in the DNS.
    async fn resolve(&self, address: &str, patience: Duration) -> Result<SocketAddr, Error> {
        let deadline = Instant::now() + patience;
        let mut found = self.look_up(address).await;
        if let Err(why) = &found
            && has_name(address)
            && !patience.is_zero()
        {
            log::warn!(
                group = self.name,
                "waiting up to {patience:?} for this process's own name {address:?} to resolve: {why}"
            );
            while found.is_err() && Instant::now() < deadline {
                self.pause().await;
                found = self.look_up(address).await;
            }
            found = found.map_err(|why| {
                format!(
                    "the name has not resolved in {patience:?} ({why}). Correct it, or set `Setup::listen`"
                )
            });
        }
        found.map_err(|why| Error::Invalid(format!("cannot listen on {address:?}: {why}")))
    }

    async fn look_up(&self, address: &str) -> Result<SocketAddr, String> {
        // Simulated wires know only the names that they were given.
        let found = match self.simulation.as_ref().filter(|_| !address.starts_with("localhost:")) {
            Some(simulated) => simulated.0.sockets().resolve(address).await,
            None => Tcp.resolve(address).await,
        };
        let found = found.map_err(|error| error.to_string())?;
        found.iter().find_map(|it| it.parse().ok()).ok_or_else(|| "it has no IP address".into())
    }

    async fn pause(&self) {
        match self.simulation {
            Some(_) => sleep(LOOKUP_PAUSE).await,
            // The caller's runtime need not have timers.
            None => _ = spawn_blocking(|| std::thread::sleep(LOOKUP_PAUSE)).await,
        }
    }

    pub(crate) fn start(self, network: network::Config, trust: Trust) -> Result<Start, Error> {
        let is_replaceable = trust.voter().is_some() && network.peers.len() >= 3;
        if self.generation > 0 && !is_replaceable {
            return Err(Error::Invalid(
                "only an election of three or more voters can replace a folder: leave the generation at 0"
                    .into(),
            ));
        }
        let Self { folder, simulation, .. } = self;
        Ok(Start { folder, simulation, network, trust })
    }
}

/// Rejects malformed and repeated addresses. Only the process `own` may let the system choose its port.
pub(crate) fn check_addresses(
    own: Option<u8>,
    peers: &[(u8, String)],
) -> Result<BTreeMap<NodeId, String>, Error> {
    let mut checked = BTreeMap::new();
    for (id, address) in peers.iter().cloned() {
        let port = address
            .rsplit_once(':')
            .filter(|(host, _)| {
                !host.is_empty() && !host.contains(['/', ',']) && !host.contains(char::is_whitespace)
            })
            .and_then(|(_, port)| port.parse::<u16>().ok())
            .ok_or_else(|| {
                let subject = if Some(id) == own {
                    format!("cannot listen on {address:?}: it")
                } else {
                    format!("{address:?}")
                };
                Error::Invalid(format!("{subject} is not an address such as 127.0.0.1:7100"))
            })?;
        if port == 0 && Some(id) != own {
            return Err(Error::Invalid(format!(
                "process {id} cannot be reached at {address:?}: give the port on which it listens"
            )));
        }
        if checked.values().any(|other| *other == address) {
            return Err(Error::Invalid(format!("two processes have the address {address:?}")));
        }
        checked.insert(node(id)?, address);
    }
    Ok(checked)
}

fn node(id: u8) -> Result<NodeId, Error> {
    NodeId::new(id).map_err(|error| Error::Invalid(error.to_string()))
}

/// Whether the host could be in the DNS, unlike a mistyped IP address.
fn has_name(address: &str) -> bool {
    address.rsplit_once(':').is_some_and(|(host, _)| {
        host.contains(char::is_alphabetic)
            && host.chars().all(|it| it.is_alphanumeric() || "-._".contains(it))
    })
}
