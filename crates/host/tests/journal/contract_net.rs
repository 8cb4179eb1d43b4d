//! The journals of a `Manager` and a `Contractor`, each with a checkpoint and later writes. Never regenerate the fixtures.
//!
//! Release 0.10.0 wrote them, together with the JSON that the library's `tests/contract_net/stored.rs` describes.

use std::error::Error;
use std::num::NonZeroU32;
use std::path::Path;

use althing::contract_net::{Contractor, Ledger, Manager, Message, Promises, TaskId, contractor, manager};
use althing::machine::WriteOf;
use althing::{Event, Machine};
use althing_host::journal::{Group, Journal};
use althing_test_support::cluster::node;
use althing_test_support::subject::Subject;
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::support::copy_of;

type Outcome = Result<(), Box<dyn Error>>;

#[test]
fn a_manager_goes_on_with_a_journal_of_version_1() -> Outcome {
    let folder = copy_of("contract-net-1/0");
    let disk: Ledger = Journal::open(&folder, "manager")?.state;
    assert_eq!(
        disk,
        serde_json::from_str(include_str!("../../../../tests/contract_net/data/ledger-1.json"))?
    );

    let cancelled = TaskId::new(3);
    let mut manager = Subject::<Manager>::restart(manager::Config::new(node(0)), disk);
    assert!(manager.armed(manager::Timer::Stopping(cancelled)));
    manager.expire(manager::Timer::Stopping(cancelled));
    assert!(manager.machine.auction(TaskId::new(4)).is_some_and(|auction| auction.is_running()));

    manager.step(Event::Input(manager::Input::Forget(cancelled)));
    assert_eq!(manager.disk.task(cancelled), None);
    stores_the_latest_writes(&manager, folder.path(), "manager")
}

#[test]
fn a_contractor_goes_on_with_a_journal_of_version_1() -> Outcome {
    let folder = copy_of("contract-net-1/1");
    let disk: Promises = Journal::open(&folder, "contractor")?.state;
    assert_eq!(
        disk,
        serde_json::from_str(include_str!("../../../../tests/contract_net/data/promises-1.json"))?
    );

    let config = contractor::Config::new(node(1), node(0), NonZeroU32::MIN)?;
    let mut contractor = Subject::<Contractor>::restart(config, disk);
    // The unfinished task has been resumed before, so it fails now.
    assert!(matches!(contractor.sent_to(0)[..], [Message::Report { .. }, Message::Report { .. }]));
    stores_the_latest_writes(&contractor, folder.path(), "contractor")?;

    contractor.hear(0, Message::Floor { task: TaskId::new(2) });
    assert_eq!(contractor.disk.floor(), TaskId::new(2));
    stores_the_latest_writes(&contractor, folder.path(), "contractor")
}

/// The machine's disk must come back from the journal, and then from a new checkpoint.
fn stores_the_latest_writes<M>(subject: &Subject<M>, folder: &Path, identity: &str) -> Outcome
where
    M: Machine<Durable: Serialize + DeserializeOwned>,
    WriteOf<M>: Serialize + DeserializeOwned,
{
    let open = || Journal::<M::Durable>::open(folder, identity);
    let mut group = Group::default();
    for write in subject.written() {
        group.push(&write)?;
    }

    open()?.journal.commit(&mut group)?;
    assert_eq!(open()?.state, subject.disk);

    open()?.journal.checkpoint(subject.disk.clone())?.write()?;
    assert_eq!(open()?.state, subject.disk);
    Ok(())
}
