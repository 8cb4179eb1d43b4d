//! A server as a process.

use std::io;
use std::net::SocketAddr;
use std::path::PathBuf;

use althing::replicated::{Limits, Rules};
use althing_host::journal::Migrations;
use althing_host::journal::storage::Storage;
use althing_host::monitoring::Measured;
use althing_host::operator::ClusterFlags;
use althing_host::told_to_stop;
use anyhow::{Context, Result, anyhow, ensure};
use clap::Args;
use tokio::net::TcpListener;

use crate::accept::{accept, make_room};
use crate::header::MAX_BYTES;
use crate::http;
use crate::program::{Kv, operator};
use crate::security::Security;
use crate::store::Store;

/// What a server is told at its start.
#[derive(Args)]
pub struct Options {
    /// Where clients connect
    #[arg(long, default_value = "127.0.0.1:6400", value_name = "ADDRESS")]
    listen: SocketAddr,
    /// Where monitoring finds /metrics and /health. Everybody who can connect can read them
    #[arg(long, value_name = "ADDRESS")]
    http: Option<SocketAddr>,
    #[command(flatten)]
    security: Security,
    /// Let other machines connect even without certificates or a password. They can read and change everything
    #[arg(long)]
    insecure: bool,
    #[command(flatten)]
    cluster: ClusterFlags<Kv>,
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
    let max_clients = make_room().context("cannot raise the limit on open files")?;
    let cluster = &options.cluster;
    let welcome = options.security.welcome(cluster.id())?;
    let listener = listen(options.listen).await?;
    let monitoring = match options.http {
        Some(address) => Some((listen(address).await?, Measured::begin()?)),
        None => None,
    };
    let mut config = cluster.config::<Store, R>(|never| match never {})?;
    (config.network.tls, config.network.allow_remote) =
        (options.security.tls(cluster.id()), options.insecure);
    // A transaction is a single write.
    let limits = Limits { write_bytes: MAX_BYTES as u64, ..Limits::default() };
    let machine = cluster.replica(())?.with_limits(limits).with_rules(rules);
    let server = cluster.start_migrating(open, Migrations::new(), config, machine).await?;
    let operator = operator(&server);
    let monitoring = async {
        match monitoring {
            Some((listener, measured)) => http::serve(listener, server.clone(), measured).await,
            None => std::future::pending().await,
        }
    };
    tokio::select! {
        () = accept(listener, max_clients, &server, &welcome) => {}
        ended = monitoring => ended.context("cannot serve the monitoring any more")?,
        ended = operator.ended() => return Ok(ended?),
        signal = told_to_stop() => signal?,
    }
    Ok(server.shutdown().await?)
}

async fn listen(address: SocketAddr) -> Result<TcpListener> {
    TcpListener::bind(address).await.map_err(|error| anyhow!("cannot listen on {address}: {error}"))
}
