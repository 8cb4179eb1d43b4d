//! `althing-market serve`.

use std::collections::BTreeMap;
use std::io::{self, Write};
use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use althing::contract_net::message::Pricing;
use althing::raft::{self, Membership};
use althing::task_market::Config;
use althing::{NodeId, NodeSet};
use althing_host::journal::storage::Storage;
use althing_host::monitoring::Measured;
use althing_host::{network, told_to_stop};
use anyhow::{Context, Result, anyhow, ensure};
use clap::{Args, ValueEnum};
use tokio::net::TcpListener;
use tokio::sync::watch;

use crate::backend::Backend;
use crate::client::DEFAULT_URL;
use crate::connections;
use crate::http::Site;
use crate::http::access::Access;
use crate::market::{self, Setup};
use crate::replica::Replica;
use crate::service::Service;
use crate::threads::Threads;
use crate::tls;
use crate::tokens::Tokens;

/// How many files the server needs besides its connections.
const FILES: u64 = 100;
/// How many clients can be connected at once, if the system allows it. Others wait.
const CLIENTS: u64 = 16_000;

/// What a server is told at its start.
#[derive(Args)]
pub struct Options {
    /// Where clients connect
    #[arg(long, default_value = "127.0.0.1:7171", value_name = "ADDRESS")]
    listen: SocketAddr,
    /// Where to keep the tasks
    #[arg(long, default_value = "althing-data", value_name = "DIR")]
    data: PathBuf,
    /// How long an agent may be silent until another one gets its task. Tasks in progress keep their lease
    #[arg(long, default_value = "10min", value_parser = read_lease, value_name = "DURATION")]
    lease: Duration,
    /// How long to keep a task with its result after its end. A shorter time applies to earlier tasks only if the list is full
    #[arg(long, default_value = "7days", value_parser = humantime::parse_duration, value_name = "DURATION")]
    keep: Duration,
    /// What an agent is paid. Each task keeps the rule with which it was posted
    #[arg(long, default_value = "lowest-cost", value_enum, value_name = "RULE")]
    pricing: Price,
    /// Give tasks out together, ten times a second, so that the sum of all costs is the least possible
    #[arg(long)]
    windows: bool,
    #[command(flatten)]
    security: Security,
    #[command(flatten)]
    cluster: Cluster,
}

#[derive(Args)]
#[command(next_help_heading = "Access from other machines")]
struct Security {
    /// Encrypt all connections, with the certificates in this folder
    #[arg(long, value_name = "DIR")]
    certificates: Option<PathBuf>,
    /// Let in only those who have a token in this file: see `althing-market token --help`
    #[arg(long, value_name = "FILE")]
    tokens: Option<PathBuf>,
    /// Other names under which clients reach this server
    #[arg(long = "name", value_name = "HOST")]
    names: Vec<String>,
    /// Let other machines connect even without certificates and tokens. They can read and change everything
    #[arg(long)]
    insecure: bool,
}

#[derive(Args)]
#[command(next_help_heading = "Several servers, so that one may fail")]
struct Cluster {
    /// The number of this server
    #[arg(long, default_value_t = 0, value_name = "NUMBER")]
    id: u8,
    /// All servers, and where this one reaches them: 0=127.0.0.1:7271,1=127.0.0.1:7272
    #[arg(long, value_delimiter = ',', value_parser = read_peer, value_name = "NUMBER=ADDRESS,...")]
    peers: Vec<(NodeId, String)>,
    /// Where the other servers connect
    #[arg(long, default_value = "127.0.0.1:0", value_name = "ADDRESS")]
    peer_listen: SocketAddr,
    /// The servers with which the cluster began, if others have joined since [default: all in --peers]
    #[arg(long, value_delimiter = ',', value_parser = read_number, value_name = "NUMBER,...")]
    founders: Vec<NodeId>,
    /// The cluster's name. If servers of several clusters could reach each other, give each cluster its own
    #[arg(long = "cluster", default_value = "althing-market", value_name = "NAME")]
    name: String,
    /// How long a leader may be silent before the others replace it (they wait up to twice this)
    #[arg(long, default_value = "300ms", value_parser = humantime::parse_duration, value_name = "DURATION")]
    election_timeout: Duration,
}

/// What an agent is paid for a task. The one that asks for the least gets it.
#[derive(Clone, Copy, ValueEnum)]
enum Price {
    /// What it asks for
    LowestCost,
    /// What the next one asks for, so that it is best to ask for one's true costs. Each task needs a price limit
    SecondPrice,
}

/// Deadlines are told as dates, and those end with the year 9999.
fn read_lease(text: &str) -> Result<Duration> {
    let lease = humantime::parse_duration(text)?;
    ensure!(lease <= humantime::parse_duration("7000years")?, "a lease can last up to 7000 years");
    Ok(lease)
}

fn read_number(text: &str) -> Result<NodeId> {
    Ok(NodeId::new(text.parse()?)?)
}

fn read_peer(text: &str) -> Result<(NodeId, String)> {
    let (number, address) = text.split_once('=').context("write it as NUMBER=ADDRESS")?;
    Ok((read_number(number)?, address.to_string()))
}

impl Options {
    /// Serves clients until somebody stops the process. `open` opens the folder of the data.
    ///
    /// # Errors
    /// What the user should know.
    pub async fn run<S: Storage>(
        &self,
        open: impl FnOnce(PathBuf) -> io::Result<S> + Send + 'static,
    ) -> Result<()> {
        let Security { certificates, tokens, names, insecure } = &self.security;
        ensure!(
            self.listen.ip().is_loopback() || (certificates.is_some() && tokens.is_some()) || *insecure,
            "other machines can reach {}: set --certificates and --tokens, or --insecure",
            self.listen
        );
        let tokens = tokens.clone().map(Tokens::new);
        tokens.as_ref().map(Tokens::owners).transpose()?;
        let id = NodeId::new(self.cluster.id)?;
        let files = certificates.as_ref().map(|folder| tls::files(folder, id));
        let acceptor = files.as_ref().map(tls::acceptor).transpose()?;
        let listener = TcpListener::bind(self.listen).await;
        let listener = listener.map_err(|error| anyhow!("cannot listen on {}: {error}", self.listen))?;
        let listen = listener.local_addr()?;
        let measured = Measured::begin()?;
        let replica = Replica::start(self.setup(id, files)?, open).await?;

        let (stop, stopping) = watch::channel(false);
        let service = Service::with_backend(Backend::Replica(replica.clone()), stopping.clone());
        let site = Site::new(service, Access { listen, names: names.clone(), tokens }, measured);
        self.greet(listen, acceptor.is_some());
        let files = rlimit::increase_nofile_limit(CLIENTS + FILES)?;
        let clients = files.saturating_sub(FILES).clamp(1, CLIENTS) as usize;
        // They outlive the connections, because they may still have to tell the list who has hung up.
        let threads = Threads::start()?;
        let serving =
            tokio::spawn(connections::serve(listener, acceptor, site, clients, threads.in_turn(), stopping));
        tokio::select! {
            ended = replica.node().ended() => return ended.map_err(|error| anyhow!("{error}")), // It names its cause.
            signal = told_to_stop() => signal?,
        }
        stop.send_replace(true);
        serving.await?;
        Ok(replica.node().shutdown().await?)
    }

    fn setup(&self, id: NodeId, tls: Option<network::Tls>) -> Result<Setup> {
        let Cluster { id: _, peers, peer_listen, founders, name, election_timeout } = &self.cluster;
        let peers: BTreeMap<_, _> = peers.iter().cloned().collect();
        ensure!(
            peers.is_empty() || peers.contains_key(&id),
            "--peers must list all servers, including this one"
        );
        let is_reachable = peers.len() < 2 || peer_listen.port() != 0;
        ensure!(is_reachable, "the other servers cannot know where to connect: set --peer-listen");
        let founders: NodeSet = if founders.is_empty() {
            peers.keys().copied().chain([id]).collect()
        } else {
            founders.iter().copied().collect()
        };
        let members = if founders.contains(id) {
            Membership::new(founders, NodeSet::EMPTY)?
        } else {
            // It waits until an operator adds it.
            ensure!(peers.len() > 1, "server {} joins others: list them and itself in --peers", id.get());
            Membership::UNKNOWN
        };
        // Servers of clusters that began with other members must not meet, nor use each other's data: they could lose writes.
        let numbers: Vec<_> = founders.iter().map(|id| id.get().to_string()).collect();
        let cluster = format!("{name} on servers {}", numbers.join(","));
        let pricing = match self.pricing {
            Price::LowestCost => Pricing::AsBid,
            Price::SecondPrice => Pricing::SecondPrice,
        };
        Ok(Setup {
            folder: self.data.clone(),
            network: network::Config {
                peers,
                tls,
                allow_remote: self.security.insecure,
                ..network::Config::new(&cluster, id, *peer_listen)
            },
            raft: raft::Config::new(id, members),
            election_timeout: *election_timeout,
            lease: self.lease,
            list: Config {
                pricing,
                windows: self.windows,
                keep: market::tidyings(self.keep),
                ..Config::default()
            },
        })
    }

    /// Says what to do next.
    fn greet(&self, listen: SocketAddr, is_encrypted: bool) {
        let scheme = if is_encrypted { "https" } else { "http" };
        let (address, port) = (listen.ip(), listen.port());
        let place = match self.security.names.first() {
            Some(name) if !address.is_loopback() => format!("{name}:{port}"),
            _ if address.is_unspecified() => format!("localhost:{port}"),
            _ => listen.to_string(),
        };
        let url = format!("{scheme}://{place}");
        let place = if url == DEFAULT_URL { String::new() } else { format!(" --url {url}") };
        // Whoever started the server may not listen.
        let _ = writeln!(
            io::stdout(),
            "Listening on {url}

Let agents connect:  claude mcp add --transport http althing {url}/mcp
Add a task:          althing-market post --title \"Write the tests\"{place}
See all tasks:       althing-market tasks{place}
Watch in a browser:  {url}/"
        );
    }
}
