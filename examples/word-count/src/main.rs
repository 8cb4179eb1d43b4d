//! A manager and its contractors count words. Everything about althing is in this file; `docs/library/jobs-on-tokio.md` explains it.

mod counting;

use althing_host::jobs::{Contractor, Manager};
use althing_host::{Lease, Setup, Timing, told_to_stop};
use counting::{Arguments, Count, Text};

#[tokio::main(flavor = "current_thread")]
async fn main() -> anyhow::Result<()> {
    let arguments = Arguments::read();
    if arguments.id == 0 { manage(arguments).await } else { contract(arguments).await }
}

async fn manage(arguments: Arguments) -> anyhow::Result<()> {
    let setup = Setup::new("word-count", 0, arguments.folder());
    let timing = Timing::new(arguments.lease)?;
    let manager = Manager::<Text, Count>::start(setup, &arguments.manager, timing).await?;
    let texts = arguments.texts();
    for text in &texts {
        manager.submit(&text.title, text).await?; // After a restart, this changes nothing.
    }
    for text in &texts {
        counting::print_line(&format!("{}: {}", text.title, manager.result(&text.title).await?));
    }
    Ok(manager.shutdown().await?)
}

async fn contract(arguments: Arguments) -> anyhow::Result<()> {
    let id = arguments.id;
    let bid = |text: &Text| Some(text.body.len() as u64 * u64::from(id)); // `None` would pass.
    let work = |text: Text, lease: Lease| counting::count(text, id, lease.token());
    let contractor = Contractor::join("word-count", &arguments.manager);
    Ok(contractor.run_until(bid, work, told_to_stop()).await?) // Ctrl-C lets it finish its text.
}
