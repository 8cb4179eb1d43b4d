//! A manager and its contractors count words. Everything about althing is in this file; `docs/library/contract-net.md` explains it.

mod counting;

use althing_host::jobs::{Contractor, Manager};
use althing_host::{Lease, Setup, Timing};
use counting::{Arguments, Count, Text};

#[tokio::main(flavor = "current_thread")]
async fn main() -> anyhow::Result<()> {
    let arguments = Arguments::read();
    let setup = Setup::new("word-count", arguments.id, arguments.folder());
    if arguments.id == 0 { manage(setup, arguments).await } else { contract(setup, arguments).await }
}

async fn manage(setup: Setup, arguments: Arguments) -> anyhow::Result<()> {
    let timing = Timing::new(arguments.lease)?;
    let manager = Manager::<Text, Count>::start(setup, &arguments.manager, timing).await?;
    let texts = arguments.texts();
    for text in &texts {
        manager.submit(&text.title, text).await?; // After a restart, this changes nothing.
    }
    for text in &texts {
        println!("{}: {}", text.title, manager.result(&text.title).await?);
    }
    Ok(manager.shutdown().await?)
}

async fn contract(setup: Setup, arguments: Arguments) -> anyhow::Result<()> {
    let id = arguments.id;
    let bid = |text: &Text| Some(text.body.len() as u64 * u64::from(id)); // `None` would pass.
    let work = |text: Text, lease: Lease| counting::count(text, id, lease.token());
    let Err(error) = Contractor::new(setup, &arguments.manager).run(bid, work).await;
    Err(error.into())
}
