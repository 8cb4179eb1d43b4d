//! Three agents elect an orchestrator. Everything about althing is in this file; `docs/library/election-on-tokio.md` explains it.

mod agent;

use althing_host::{Setup, Timing, election::Election, told_to_stop};

#[tokio::main(flavor = "current_thread")]
async fn main() -> anyhow::Result<()> {
    let agent = agent::Agent::from_arguments();
    let mut setup = Setup::new("orchestrator", agent.id, agent.folder());
    setup.generation = agent.generation;
    let mut election = Election::join(setup, &agent.peers, Timing::new(agent.lease)?).await?;
    let result = tokio::select! {
        result = election.lead(|lease| agent.orchestrate(lease.token())) => result.unwrap_or_else(|error| Err(error.into())),
        signal = told_to_stop() => signal.map_err(Into::into),
    };
    election.shutdown().await?; // This hands over, also after an error.
    result
}
