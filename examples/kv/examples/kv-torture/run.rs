//! A run: servers, clients, and faults.

use std::ffi::OsString;
use std::net::Ipv4Addr;
use std::path::Path;
use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;
use std::{fs, io};

use althing_check::audit::AuditError;
use althing_torture::cluster::Cluster;
use althing_torture::faults::Faults;
use althing_torture::report::Outcome;
use althing_torture::{Problem, RECOVERY};
use anyhow::{Context, Result, ensure};
use fastrand::Rng;
use kv::client::Connection;
use kv::command::Reply;
use kv::history::Wrong;
use kv::workload::Bug;
use tokio::task::{JoinHandle, spawn_blocking};
use tokio::time::{sleep, timeout};

use crate::Options;
use crate::client::Client;
use crate::shared::Shared;

const CLIENTS: i64 = 9;
/// How long a key is in use. Then its history is judged, so that a long run needs little memory.
const KEY_TIME: Duration = Duration::from_secs(1);

#[tokio::main]
pub async fn torture(options: &Options) -> Result<ExitCode> {
    options.common.report(async |folder, random| run(options, folder, random).await).await
}

/// Runs everything in this folder.
async fn run(options: &Options, folder: &Path, mut random: Rng) -> Result<Outcome> {
    let recordings = folder.join("recordings");
    let mut more = Vec::new();
    if options.bug == Some(Bug::UnconfirmedReads) {
        more.push(OsString::from("--unconfirmed-reads"));
    }
    if options.audit {
        more.extend([OsString::from("--record"), recordings.clone().into()]);
    }
    let is_hasty = options.bug == Some(Bug::EarlyAnswers);
    let cluster = Cluster::start(folder, options.common.servers.into(), is_hasty, more).await?;
    let repeats_requests = options.bug == Some(Bug::RepeatedRequests);
    let shared = Arc::new(Shared::new(cluster.client_ports(), repeats_requests));
    let mut client = |number| Client::new(shared.clone(), number, random.fork());
    let mut tasks: Vec<_> = (0..CLIENTS).map(|number| tokio::spawn(client(number).run())).collect();
    tasks.push(tokio::spawn(judge_old_keys(shared.clone(), client(CLIENTS))));
    let last = client(CLIENTS + 1);

    let mut faults = Faults::new(folder, random, leads)?;
    let mut result = faults.disturb(&cluster, &shared.control, options.common.time).await;
    shared.control.end();
    if result.is_ok() {
        result = conclude(&shared, tasks, last).await;
    }
    if options.audit {
        result = spawn_blocking(move || audit(&recordings)).await?.and(result);
    }
    let result =
        result.map(|()| "The history is linearizable, and nothing acknowledged was lost.".to_string());
    let service = *shared.control.service();
    Ok(Outcome { faults: faults.counts, service, result })
}

/// The term that the server at this port calls itself the leader of.
async fn leads(port: u16) -> Option<u64> {
    let mut connection = Connection::open((Ipv4Addr::LOCALHOST, port)).await.ok()?;
    let Ok(Reply::Text(info)) = connection.ask("INFO").await else { return None };
    let info = String::from_utf8_lossy(&info).into_owned();
    let term = info.lines().find_map(|line| line.strip_prefix("term:")?.parse().ok());
    term.filter(|_| info.contains("role:leader"))
}

/// Judges the histories of keys that are no longer in use.
async fn judge_old_keys(shared: Arc<Shared>, mut client: Client) -> Result<()> {
    let mut old = Vec::new();
    while !shared.control.has_to_end() {
        // Most clients have their last answers about the old keys by then. Calls that take longer count as unanswered.
        sleep(KEY_TIME).await;
        for key in std::mem::replace(&mut old, shared.change_keys().collect()) {
            client.read(key).await;
            let calls = shared.history().take(key);
            match calls {
                Some(calls) => judge(&shared, move || calls.judge(key)).await?,
                None => old.push(key),
            }
        }
    }
    Ok(())
}

/// Judges a history on another thread. If it is wrong, the run ends.
async fn judge(shared: &Shared, judge: impl FnOnce() -> Option<Wrong> + Send + 'static) -> Result<()> {
    match spawn_blocking(judge).await? {
        Some(wrong) => {
            shared.control.end();
            ensure!(!wrong.is_undecided(), "{wrong}");
            let details = wrong.calls().collect::<Vec<_>>().join("\n");
            Err(Problem::Wrong { text: wrong.to_string(), details }.into())
        }
        None => Ok(()),
    }
}

/// Waits until all clients have ended, sees whether all servers work again, and judges what is left.
async fn conclude(
    shared: &Arc<Shared>,
    tasks: Vec<JoinHandle<Result<()>>>,
    mut client: Client,
) -> Result<()> {
    for task in tasks {
        timeout(RECOVERY, task).await.map_err(|_| Problem::NoService)?.context("a client has panicked")??;
    }
    for server in 0..shared.ports.len() {
        timeout(RECOVERY, client.write_to(server)).await.map_err(|_| Problem::NoService)?;
    }
    let keys = shared.history().keys();
    for key in keys {
        timeout(RECOVERY, client.read(key)).await.map_err(|_| Problem::NoService)?;
    }
    let history = shared.clone();
    judge(shared, move || history.history().judge()).await
}

/// Audits the recordings in this folder.
fn audit(folder: &Path) -> Result<()> {
    let files: io::Result<Vec<_>> = fs::read_dir(folder)?.map(|file| Ok(file?.path())).collect();
    match kv::audit::audit(files?) {
        Ok(audited) => eprintln!("{} starts and {} steps conform", audited.starts, audited.steps),
        Err(AuditError::Violated(violation)) => {
            let (text, details) = (violation.to_string(), String::new());
            return Err(Problem::Wrong { text, details }.into());
        }
        Err(error) => return Err(error.into()),
    }
    Ok(())
}
