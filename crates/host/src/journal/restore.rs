//! Begins a journal with a given state, completely or not at all.

use std::sync::Mutex;

use althing::Durable;

use super::checkpoint::{ReadsBack, write_file};
use super::error::Error;
use super::files::{self, Files, RESTORING};
use super::format::Head;
use super::migration::Owner;
use super::recovery::new_segment;
use super::schema_file::SchemaFile;
use super::storage::Storage;
use crate::round_trip::Portable;
use crate::schema::Schema;

/// The first segment has no checkpoint, so a restored state begins with the second.
const SEGMENT: u64 = 2;

/// Writes the state. Returns `false` if the storage holds anything other than an interrupted restore.
pub(crate) fn restore<D: Durable + Portable>(
    storage: &impl Storage,
    name: &str,
    version: u32,
    state: &D,
) -> Result<bool, Error> {
    let io = |source| Error::Io { file: storage.describe(""), source };
    let is_free = || {
        let names = storage.list().map_err(io)?;
        let is_empty = names.iter().all(|name| ["lock", "lost+found", ".gitignore"].contains(&name.as_str()));
        Ok(is_empty || names.iter().any(|name| name == RESTORING))
    };
    // The lock is a file, which must not be left in somebody else's folder.
    if !is_free()? {
        return Ok(false);
    }
    let _lock = storage.lock().map_err(io)?.ok_or_else(|| Error::InUse { folder: storage.describe("") })?;
    if !is_free()? {
        return Ok(false);
    }
    storage.create(RESTORING).and_then(|_| storage.sync()).map_err(io)?;
    let remains = Files::list(storage)?;
    remains.remove_unfinished(storage)?;
    remains.remove_before(storage, u64::MAX)?;
    storage.sync().map_err(io)?;

    let identity = Owner { name, version: Some(version), oldest: None }.identity(version);
    new_segment(storage, &identity, SEGMENT, 0)?;
    let schema = Mutex::new(SchemaFile::create(storage, version, Schema::default())?);
    let head = Head::new(&identity, &files::checkpoint(SEGMENT), 0);
    write_file(storage, &head, state, &ReadsBack::new(), &schema)?;
    storage.remove(RESTORING).and_then(|()| storage.sync()).map_err(io)?;
    Ok(true)
}

#[cfg(test)]
mod tests {
    use std::io::ErrorKind;

    use super::*;
    use crate::journal::simulated::{Disk, Fault};
    use crate::journal::{Journal, Migrations};

    #[derive(Clone, PartialEq, Eq, Hash, Debug, Default, serde::Serialize, serde::Deserialize)]
    struct Text(String);

    impl Durable for Text {
        type Write = char;

        fn apply(&mut self, letter: &char) {
            self.0.push(*letter);
        }
    }

    fn open(disk: &Disk) -> Result<Text, Error> {
        Ok(Journal::open_migrating(disk.copy(), "test", 1, Migrations::new())?.state)
    }

    #[test]
    fn an_interrupted_restore_never_opens_as_an_empty_state_and_can_be_repeated() {
        let state = Text("x".repeat(300_000)); // Two parts.
        let whole = Disk::default();
        assert!(restore(&whole, "test", 1, &state).expect("the disk works"));
        let faults = [Fault::Crash, Fault::Failure(ErrorKind::StorageFull)];
        let mut refused = 0;
        for (operation, fault) in (0..whole.operations()).flat_map(|at| faults.map(|fault| (at, fault))) {
            for seed in 0..4 {
                let disk = Disk::default();
                disk.plan(operation, fault);
                assert!(restore(&disk, "test", 1, &state).is_err());
                let mut random = fastrand::Rng::with_seed(seed);
                if seed == 0 {
                    disk.kill()
                } else {
                    disk.cut_power(|| random.bool())
                }
                let is_untouched = disk.list().expect("the disk works").is_empty();
                let is_complete = match open(&disk) {
                    Err(Error::InterruptedRestore { .. }) => {
                        refused += 1;
                        false
                    }
                    Ok(found) if found == state => true,
                    // The marker itself was not written.
                    Ok(_) if is_untouched && operation < 2 => false,
                    other => panic!("{fault:?} at {operation}: {:?}", other.map(|text| text.0.len())),
                };
                assert_eq!(restore(&disk, "test", 1, &state).expect("the disk works"), !is_complete);
                assert!(open(&disk).is_ok_and(|found| found == state), "{fault:?} at {operation}");
            }
        }
        assert!(refused > 100, "{refused}");
    }
}
