//! Runs the voter, and its program whenever it leads.

use std::time::Duration;

use althing_host::election::{Election, LeaderWatch};
use anyhow::Result;
use tokio::time::sleep;

use crate::arguments::Voter;
use crate::program::Program;
use crate::signals::Signals;
use crate::status::Server;

/// How often a voter without a program looks whether it was refused.
const CHECK_INTERVAL: Duration = Duration::from_millis(200);

/// Returns the exit code.
pub(crate) async fn run(voter: &Voter) -> Result<u8> {
    let setup = voter.setup()?;
    let program = voter.program()?;
    let folder = setup.folder.clone();
    let id = setup.id;
    let peers = voter.peers.iter().map(|peer| peer.trim());
    let mut signals = Signals::listen()?;
    let mut election = tokio::select! {
        biased;
        () = signals.told_to_stop() => return Ok(0),
        joined = Election::join_above(voter.tokens_above, setup, peers, voter.lease) => joined?,
    };
    let server = Server::start(&folder, id, election.watch())?;
    let role = if program.is_some() { "stands for election" } else { "only votes" };
    let first = voter.lease.lease() * 2;
    tracing::info!(
        "voter {id} {role}. An election takes up to {first:?}, and a group's first one needs all its voters"
    );
    let ended = match program {
        Some(program) => campaign(&mut election, &program, &mut signals).await,
        None => vote(election.watch(), &mut signals).await,
    };
    drop(server);
    let shutdown = election.shutdown().await;
    let code = ended?;
    shutdown?;
    Ok(code)
}

/// This does not use `Election::lead`, which would resign before the program's processes are gone.
async fn campaign(election: &mut Election, program: &Program<'_>, signals: &mut Signals) -> Result<u8> {
    loop {
        let lease = tokio::select! {
            biased;
            () = signals.told_to_stop() => return Ok(0),
            lease = election.elected() => lease?,
        };
        let ended = program.run(&lease, signals).await;
        election.confirm_stopped().await?;
        if let Some(code) = ended? {
            return Ok(code);
        }
    }
}

async fn vote(watch: LeaderWatch, signals: &mut Signals) -> Result<u8> {
    loop {
        watch.status().await?;
        tokio::select! {
            biased;
            () = signals.told_to_stop() => return Ok(0),
            () = sleep(CHECK_INTERVAL) => {}
        }
    }
}
