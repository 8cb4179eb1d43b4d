//! The manual's Rust blocks about the host, with the definitions that they leave out. They use fixed ports, so they
//! are only compiled. `tests/tidy/blocks.rs` checks that the manual shows this text.
#![expect(dead_code, reason = "nothing calls these functions")]

use std::time::Duration;

use althing_host::jobs::Contractor;
use serde::{Deserialize, Serialize};

type Fallible<T> = Result<T, Box<dyn std::error::Error>>;

async fn elect(id: u8, orchestrate: impl AsyncFn(u64)) -> Fallible<()> {
    use althing_host::election::Election;
    use althing_host::{Setup, Timing, told_to_stop};
    use tracing_subscriber::{filter::Targets, fmt, prelude::*};

    // The log shows who leads, and which peers cannot be reached.
    let levels: Targets = std::env::var("RUST_LOG").unwrap_or("info".into()).parse()?;
    tracing_subscriber::registry().with(levels).with(fmt::layer()).init();
    let peers = ["127.0.0.1:7300", "127.0.0.1:7301", "127.0.0.1:7302"];
    let setup = Setup::new("orchestrator", id, format!("data/{id}"));
    let mut election = Election::join(setup, peers, Timing::default()).await?;
    let result = tokio::select! {
        result = election.lead(|lease| orchestrate(lease.token())) => result.map_err(Box::from),
        signal = told_to_stop() => signal.map_err(Box::from),
    };
    election.shutdown().await?; // This transfers the leadership, so call it after an error too.
    result
}

#[derive(Serialize, Deserialize, PartialEq)]
struct Text {
    body: String,
}

type Count = usize;

async fn count(text: Text) -> Result<Count, String> {
    Ok(text.body.len())
}

#[expect(unused_imports, reason = "the page's next block needs `Contractor`")]
async fn manage(text: Text) -> Fallible<Count> {
    use althing_host::jobs::{Contractor, Manager};
    use althing_host::{Setup, Timing};

    let setup = Setup::new("word-count", 0, "data/0");
    let manager = Manager::<Text, Count>::start(setup, "127.0.0.1:7500", Timing::default()).await?;
    manager.submit("chapter-1", &text).await?; // Now it is on the disk.
    let count = manager.result("chapter-1").await?;
    manager.remove("chapter-1").await?;
    Ok(count)
}

async fn manage_large_team(setup: althing_host::Setup) -> Fallible<althing_host::jobs::Manager<Text, Count>> {
    use althing_host::Timing;
    use althing_host::jobs::Manager;

    let timing = Timing::new(Duration::from_secs(10))?;
    let manager = Manager::start_with_broadcast_limit(setup, "127.0.0.1:7500", timing, 100).await?;
    Ok(manager)
}

async fn elect_managers(id: u8) -> Fallible<(althing_host::jobs::Manager<Text, Count>, Contractor)> {
    use althing_host::jobs::Manager;
    use althing_host::{Setup, Timing};

    let managers = ["127.0.0.1:7500", "127.0.0.1:7501", "127.0.0.1:7502"];
    let setup = Setup::new("word-count", id, format!("data/{id}"));
    let manager = Manager::<Text, Count>::join(setup, managers, Timing::default()).await?;
    let contractor = Contractor::join_any("word-count", managers);
    Ok((manager, contractor))
}

async fn contract() -> Fallible<()> {
    use tracing_subscriber::{filter::Targets, fmt, prelude::*};

    // The log shows why the manager cannot be reached, and tasks of another type.
    let levels: Targets = std::env::var("RUST_LOG").unwrap_or("info".into()).parse()?;
    tracing_subscriber::registry().with(levels).with(fmt::layer()).init();
    let bid = |text: &Text| Some(text.body.len() as u64); // Return `None` to decline a task.
    let work = |text: Text, _lease| async move { count(text).await };
    let contractor = Contractor::join("word-count", "127.0.0.1:7500").capacity(4);
    contractor.run_until(bid, work, althing_host::told_to_stop()).await?;
    Ok(())
}

async fn retry(contractor: Contractor, bid: fn(&Text) -> Option<u64>) -> Fallible<()> {
    use althing_host::jobs::Retry;

    let work = |text: Text, _lease| async move {
        count(text).await.map_err(|error| Retry::after(Duration::from_secs(5), error))
    };
    contractor.run_with_retries(bid, work, althing_host::told_to_stop()).await?;
    Ok(())
}
