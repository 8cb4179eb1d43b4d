//! A server as a process.

use std::collections::BTreeMap;
use std::io;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use althing::raft::{self, Membership};
use althing::replicated::{self, Rules, Timer};
use althing::{NodeId, NodeSet};
use althing_host::journal::storage::Storage;
use althing_host::monitoring::Measured;
use althing_host::node::{Config, Error, Recorder};
use althing_host::{journal, network, told_to_stop};
use anyhow::{Context, Result, anyhow, ensure};
use clap::Args;
use tokio::net::TcpListener;

use crate::accept::accept;
use crate::connection::Server;
use crate::http;
use crate::numbers;
use crate::security::Security;

/// In the name of a cluster, its founders follow this.
pub const FOUNDERS: &str = " on servers ";

/// What a server is told at its start.
#[derive(Args)]
pub struct Options {
    /// The number of this server
    #[arg(long, default_value_t = 0, value_name = "NUMBER")]
    id: u8,
    /// Where to keep the data
    #[arg(long, default_value = "kv-data", value_name = "DIR")]
    data: PathBuf,
    /// Where clients connect
    #[arg(long, default_value = "127.0.0.1:6400", value_name = "ADDRESS")]
    listen: SocketAddr,
    /// Where the other servers connect
    #[arg(long, default_value = "127.0.0.1:0", value_name = "ADDRESS")]
    peer_listen: SocketAddr,
    /// All servers, and where this one reaches them: 0=127.0.0.1:7400,1=127.0.0.1:7401
    #[arg(long, value_delimiter = ',', value_parser = read_peer, value_name = "NUMBER=ADDRESS,...")]
    peers: Vec<(NodeId, String)>,
    /// The servers with which the cluster began, if others have joined since [default: all in --peers]
    #[arg(long, value_delimiter = ',', value_parser = read_number, value_name = "NUMBER,...")]
    founders: Vec<NodeId>,
    /// The cluster's name. If servers of several clusters could reach each other, give each cluster its own
    #[arg(long, default_value = "kv", value_name = "NAME")]
    cluster: String,
    /// How long a leader may be silent before the others replace it (they wait up to twice this)
    #[arg(long, default_value = "300ms", value_parser = humantime::parse_duration, value_name = "DURATION")]
    election_timeout: Duration,
    /// Where monitoring finds /metrics and /health. Everybody who can connect can read them
    #[arg(long, value_name = "ADDRESS")]
    http: Option<SocketAddr>,
    /// Record everything that the server sees and does in a new file of this folder, for `kv audit`
    #[arg(long, value_name = "DIR")]
    record: Option<PathBuf>,
    #[command(flatten)]
    security: Security,
    /// Let other machines connect even without certificates or a password. They can read and change everything
    #[arg(long)]
    insecure: bool,
}

pub fn read_number(text: &str) -> Result<NodeId> {
    Ok(NodeId::new(text.parse()?)?)
}

fn read_peer(text: &str) -> Result<(NodeId, String)> {
    let (number, address) = text.split_once('=').context("write it as NUMBER=ADDRESS")?;
    Ok((read_number(number)?, address.to_string()))
}

/// Serves clients until somebody stops the process. `kv` always has the published rules and a folder.
pub async fn run<R: Rules, S: Storage>(
    options: &Options,
    rules: R,
    open: impl FnOnce(PathBuf) -> io::Result<S> + Send + 'static,
) -> Result<()> {
    ensure!(
        options.listen.ip().is_loopback() || options.security.is_complete() || options.insecure,
        "other machines can reach {}: set --certificates and --password-file, or --insecure",
        options.listen
    );
    let welcome = options.security.welcome(NodeId::new(options.id)?)?;
    let listener = listen(options.listen).await?;
    let monitoring = match options.http {
        Some(address) => Some((listen(address).await?, Measured::begin()?)),
        None => None,
    };
    let server = start(options, rules, open).await?;
    if let Some((listener, measured)) = monitoring {
        tokio::spawn(http::serve(listener, server.clone(), measured));
    }
    tokio::select! {
        () = accept(listener, &server, &welcome) => {}
        ended = server.ended() => return ended.map_err(|error| anyhow!("{error}")), // It names its cause.
        signal = told_to_stop() => signal?,
    }
    Ok(server.shutdown().await?)
}

async fn listen(address: SocketAddr) -> Result<TcpListener> {
    TcpListener::bind(address).await.map_err(|error| anyhow!("cannot listen on {address}: {error}"))
}

async fn start<R: Rules, S: Storage>(
    options: &Options,
    rules: R,
    open: impl FnOnce(PathBuf) -> io::Result<S> + Send + 'static,
) -> Result<Server<R>> {
    let id = NodeId::new(options.id)?;
    let peers: BTreeMap<_, _> = options.peers.iter().cloned().collect();
    ensure!(peers.is_empty() || peers.contains_key(&id), "--peers must list all servers, including this one");
    let is_reachable = peers.len() < 2 || options.peer_listen.port() != 0;
    ensure!(is_reachable, "the other servers cannot know where to connect: set --peer-listen");
    let founders: NodeSet = if options.founders.is_empty() {
        peers.keys().copied().chain([id]).collect()
    } else {
        options.founders.iter().copied().collect()
    };
    let members = if founders.contains(id) {
        Membership::new(founders, NodeSet::EMPTY)?
    } else {
        // It waits until an operator adds it.
        ensure!(peers.len() > 1, "server {} joins others: list them and itself in --peers", id.get());
        Membership::UNKNOWN
    };
    let machine = replicated::Config::new(raft::Config::new(id, members), ());

    let timeout = options.election_timeout;
    // Servers of clusters that began with other members must not meet, nor use each other's data: they could lose writes.
    let cluster = format!("{}{FOUNDERS}{}", options.cluster, numbers(founders));
    let network = network::Config {
        peers,
        tls: options.security.tls(id),
        allow_remote: options.insecure,
        ..network::Config::new(&cluster, id, options.peer_listen)
    };
    let timers = move |timer| match timer {
        Timer::Raft(timer) => timer.duration(timeout),
        Timer::Machine(_, never) => match never {},
    };
    let recorder = options.record.as_ref().map(Recorder::new);
    let program = concat!("kv ", env!("CARGO_PKG_VERSION")).to_string();
    let config = Config { program, recorder, ..Config::new(&options.data, network, timers) };
    let folder = options.data.clone();
    let open = move || {
        let file = folder.display().to_string();
        open(folder).map_err(|source| journal::Error::Io { file, source })
    };
    Server::start_in(open, config, machine.with_rules(rules)).await.map_err(explain)
}

/// Says what to do if the data belongs to a cluster with other founders.
fn explain(error: Error) -> anyhow::Error {
    if let Error::Journal(journal::Error::Identity { file, found, .. }) = &error
        && let Some((founders, server)) =
            found.split_once(FOUNDERS).and_then(|(_, found)| found.split_once(", n"))
    {
        let server = server.split(',').next().unwrap_or_default();
        return anyhow!(
            "{file} belongs to server {server} of the cluster that began with the servers {founders}: \
             start it with --id {server} --founders {founders}, or choose another --data"
        );
    }
    error.into()
}
