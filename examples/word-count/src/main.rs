//! Three equal agents count words. Each is a manager and a contractor, and the managers elect the one that awards the texts.
//! Everything about althing is in this file; `docs/library/elected-managers.md` explains it.

mod counting;

use althing_host::jobs::{Contractor, Manager};
use althing_host::{Lease, Setup, Timing, told_to_stop};
use counting::{Agent, Count, Text};

const GROUP: &str = "word-count";

#[tokio::main(flavor = "current_thread")]
async fn main() -> anyhow::Result<()> {
    let agent = Agent::from_arguments();
    let mut setup = Setup::new(GROUP, agent.id, agent.folder());
    setup.priority = agent.priority();
    let manager = Manager::join(setup, &agent.peers, Timing::new(agent.lease)?).await?;

    let result = tokio::select! {
        Err(error) = collect(&manager, agent.texts()) => Err(error),
        result = contract(&agent) => result,
    };
    manager.shutdown().await?; // A leader hands over to the highest remaining priority.
    Ok(result?)
}

/// Any manager takes these calls, whether it leads or not.
async fn collect(manager: &Manager<Text, Count>, texts: Vec<Text>) -> Result<(), althing_host::Error> {
    for text in &texts {
        manager.submit(&text.title, text).await?; // If any agent has submitted this text before, nothing changes.
    }

    for title in manager.keys().await? {
        counting::print_line(&format!("{title}: {}", manager.result(&title).await?));
    }
    counting::print_line(
        "All texts are counted. This agent keeps serving the others until you press Ctrl-C.",
    );
    Ok(())
}

async fn contract(agent: &Agent) -> Result<(), althing_host::Error> {
    let id = agent.id;
    let bid = |text: &Text| Some(text.body.len() as u64 * (1 + u64::from(id))); // `None` would decline the text.
    let work = |text: Text, lease: Lease| counting::count(text, id, lease.token());
    Contractor::join_any(GROUP, &agent.peers).run_until(bid, work, told_to_stop()).await // Ctrl-C lets it finish its text.
}
