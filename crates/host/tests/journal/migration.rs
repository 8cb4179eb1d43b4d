//! Folders of earlier versions open whole, also if the migration is interrupted at any operation of the disk.

use std::io::ErrorKind;

use althing::machine::Durable;
use althing_host::journal::simulated::{Disk, Fault};
use althing_host::journal::storage::Storage;
use althing_host::journal::{Error, Group, Journal, Migrations, Opened};
use serde::{Deserialize, Serialize};

use super::{History, NODE, Write, group};

/// The writes of version 1.
const OLD: u64 = 6;

/// A version whose types cannot read those of [`History`].
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
struct Words(String);

impl Durable for Words {
    type Write = String;

    fn apply(&mut self, word: &String) {
        self.0 += word;
    }
}

fn words(History(numbers): History) -> Words {
    Words(numbers.iter().map(u64::to_string).collect())
}

fn open_old(disk: &Disk) -> Result<Opened<History, Disk>, Error> {
    Journal::open_in(disk.clone(), &format!("{NODE}, version 1"))
}

fn open_converted(disk: &Disk, version: u32) -> Result<Opened<Words, Disk>, Error> {
    Journal::open_migrating(disk.clone(), NODE, version, Migrations::new().convert(1..=1, words))
}

/// In version 2, writes may have data.
fn open_extended(disk: &Disk) -> Result<Opened<History, Disk>, Error> {
    Journal::open_migrating(
        disk.clone(),
        NODE,
        2,
        Migrations::new().extend(1, |write: &Write| !write.data.is_empty()),
    )
}

/// A folder of version 1 with two segments, and perhaps a checkpoint before them.
fn old_folder(has_checkpoint: bool) -> Result<Disk, Error> {
    let disk = Disk::default();
    let mut journal = open_old(&disk)?.journal;
    journal.commit(&mut group(0..2, 0))?;
    if has_checkpoint {
        journal.checkpoint(History::of(2))?.write()?;
    }
    journal.commit(&mut group(2..4, 0))?;
    drop(journal.checkpoint(History::of(4))?);
    journal.commit(&mut group(4..OLD, 0))?;
    Ok(disk)
}

/// Interrupts `migrate` at each operation, in each way, and then `check`s the folder.
fn interrupt(migrate: fn(&Disk) -> Result<(), Error>, check: fn(&Disk, bool)) {
    let crashes: [fn(&Disk); 3] =
        [Disk::kill, |disk| disk.cut_power(|| false), |disk| disk.cut_power(|| true)];
    let faults = [Fault::Crash, Fault::Failure(ErrorKind::StorageFull)];
    for (has_checkpoint, fault) in [false, true].into_iter().flat_map(|it| faults.map(|fault| (it, fault))) {
        let old = old_folder(has_checkpoint).expect("the disk works");
        for crash in crashes {
            let is_complete = |operation: &u64| {
                let disk = old.copy();
                disk.plan(disk.operations() + operation, fault);
                let is_complete = migrate(&disk).is_ok();
                crash(&disk);
                check(&disk, is_complete);
                is_complete
            };
            assert!((0..1_000).find(is_complete).is_some_and(|operations| operations > 10));
        }
    }
}

/// Whether only a checkpoint, its segment and the schema are left, which version 1 refuses.
fn is_migrated(disk: &Disk) -> bool {
    let files = disk.list().expect("the disk works").len();
    files == 3 && matches!(open_old(disk), Err(Error::Identity { found, .. }) if found.ends_with("version 2"))
}

#[test]
fn a_conversion_can_be_interrupted_anywhere() {
    interrupt(
        |disk| open_converted(disk, 2).map(drop),
        |disk, _| {
            let Opened { state, mut journal, .. } = open_converted(disk, 2).expect("it opens");
            assert_eq!(state.0, "012345");
            let mut group = Group::default();
            group.push(&"!".to_string()).and_then(|()| journal.commit(&mut group)).expect("the disk works");
            drop(journal);
            assert!(is_migrated(disk));
            let without_migrations =
                Journal::<Words, _>::open_migrating(disk.clone(), NODE, 2, Migrations::new());
            assert_eq!(without_migrations.expect("it opens").state.0, "012345!");
        },
    );
}

#[test]
fn a_later_version_continues_an_interrupted_conversion() {
    interrupt(
        |disk| open_converted(disk, 2).map(drop),
        |disk, _| {
            let migrations = Migrations::new().convert(1..=1, words).convert(2..=2, |words: Words| words);
            let opened = Journal::open_migrating(disk.clone(), NODE, 3, migrations);
            assert_eq!(opened.expect("it opens").state.0, "012345");
        },
    );
}

/// Adds a write that needs version 2 unless it is there, and writes the checkpoint that is due then.
fn extend(disk: &Disk) -> Result<(), Error> {
    let Opened { state, mut journal, .. } = open_extended(disk)?;
    if state == History::of(OLD) {
        journal.prepare_for(&Write { number: OLD, data: vec![0xa5] })?;
        journal.commit(&mut group(OLD..OLD + 1, 1))?;
    } else {
        assert_eq!(state, History::of(OLD + 1));
    }
    if journal.is_checkpoint_due() {
        journal.checkpoint(History::of(OLD + 1))?.write()?;
    }
    Ok(())
}

#[test]
fn an_extension_can_be_interrupted_anywhere() {
    interrupt(extend, |disk, is_complete| {
        let found = open_extended(disk).expect("it opens").state;
        assert!(found == History::of(OLD + 1) || !is_complete && found == History::of(OLD), "{found:?}");
        assert!(
            !open_old(disk).is_ok_and(|old| old.state != History::of(OLD)),
            "version 1 has read a new write"
        );
        extend(disk).expect("the disk works");
        assert_eq!(open_extended(disk).expect("it opens").state, History::of(OLD + 1));
        assert!(is_migrated(disk));
    });
}

#[test]
fn an_extended_folder_stays_in_its_version_until_a_write_needs_more() -> Result<(), Error> {
    let disk = Disk::default();
    let mut journal = open_extended(&disk)?.journal;
    assert!(!journal.prepare_for(&Write { number: 0, data: Vec::new() })?);
    journal.commit(&mut group(0..1, 0))?;
    assert!(journal.is_in_earlier_version() && !journal.is_checkpoint_due());
    journal.checkpoint(History::of(1))?.write()?;
    drop(journal);
    assert_eq!(open_old(&disk)?.state, History::of(1));
    Ok(())
}

#[test]
fn a_version_without_a_migration_is_refused_by_name_and_left_alone() -> Result<(), Error> {
    let disk = old_folder(true)?;
    drop(open_converted(&disk, 3)?);
    let text = |opened: Result<Opened<Words, Disk>, Error>| opened.err().map(|error| error.to_string());
    let newer = text(open_converted(&disk, 2)).unwrap_or_default();
    assert!(
        newer.contains("has data of version 3, but this program reads only version 1 to version 2"),
        "{newer}"
    );
    assert!(matches!(open_converted(&disk, 4), Err(Error::DataVersion { found: 3, current: 4, .. })));
    let other = Journal::open_migrating(disk.clone(), "node", 3, Migrations::new().convert(1..=1, words));
    assert!(matches!(other, Err(Error::Identity { .. })));
    assert_eq!(open_converted(&disk, 3)?.state.0, "012345");
    Ok(())
}
