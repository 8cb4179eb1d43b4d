//! Three agents elect an orchestrator. Everything about althing is in this file; `docs/library/election.md` explains it.

mod agent;

use althing_host::election::Election;
use althing_host::{Setup, Timing};

#[tokio::main(flavor = "current_thread")]
async fn main() -> anyhow::Result<()> {
    let agent = agent::Agent::from_arguments();
    let setup = Setup::new("orchestrator", agent.id, agent.folder());
    let mut election = Election::join(setup, &agent.peers, Timing::new(agent.lease)?).await?;
    loop {
        let lease = election.elected().await?;
        // The work is dropped when the lease ends, before another agent is elected.
        lease.hold(agent.orchestrate(lease.token())).await.transpose()?;
    }
}
