//! The file with the ids of this node's disk and of its peers' disks: a head and one frame. It is replaced atomically.

use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::sync::Weak;

use althing::NodeId;

use crate::journal::error::Error;
use crate::journal::files::DISK_IDS;
use crate::journal::format::{Frame, Frames, Head};
use crate::journal::output::Output;
use crate::journal::shared::Shared;
use crate::journal::storage::{Storage, StoredFile};

/// The file in a journal's folder. It doesn't keep the folder locked, and fails once the journal is gone.
pub(crate) struct DiskIdFile<S: Storage>(pub(super) Weak<Shared<S>>);

impl<S: Storage> DiskIdFile<S> {
    /// The stored ids. A new folder has none, nor has one that only older programs have used.
    pub(crate) fn read(&self) -> Result<BTreeMap<NodeId, u64>, Error> {
        let storage = &self.0.upgrade().ok_or(Error::Stopped)?.storage;
        let file = storage.describe(DISK_IDS);
        let bytes = match storage.open(DISK_IDS).and_then(|mut file| file.read()) {
            Ok(bytes) => bytes,
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(BTreeMap::new()),
            Err(source) => return Err(Error::Io { file, source }),
        };
        let (head, start) = Head::decode(&bytes, &file, DISK_IDS)?;
        let offset = start as u64;
        let Some(frame) = (Frames { bytes: &bytes, offset: start, salt: head.salt, number: 0 }).next() else {
            return Err(Error::Damaged {
                file,
                offset,
                problem: "the disk ids are not as they were written",
            });
        };
        postcard::from_bytes(&bytes[frame.content]).map_err(|source| Error::Unreadable {
            file,
            offset,
            source,
        })
    }

    /// Makes these ids durable. An error stops the journal.
    pub(crate) fn write(&self, ids: &BTreeMap<NodeId, u64>) -> Result<(), Error> {
        let shared = self.0.upgrade().ok_or(Error::Stopped)?;
        shared.attempt(|| {
            let mut frame = Frame::new();
            postcard::serialize_with_flavor(ids, &mut frame).map_err(Error::Encode)?;
            let mut output = Output::create(&shared.storage, &Head::new("disk ids", DISK_IDS, 0), 0)?;
            output.append(&mut frame, 1, 0)?;
            output.publish(&shared.storage, DISK_IDS).map(drop)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::journal::Journal;
    use crate::journal::simulated::Disk;

    const FIXTURE: &[u8] = include_bytes!("../../tests/data/disk-ids-1");

    #[derive(Clone, PartialEq, Eq, Hash, Debug, Default, serde::Deserialize)]
    struct Nothing;

    impl althing::Durable for Nothing {
        type Write = ();

        fn apply(&mut self, (): &()) {}
    }

    fn read(bytes: &[u8], has_journal: bool) -> Result<Vec<(u32, u64)>, Error> {
        let disk = Disk::default();
        if has_journal {
            Journal::<Nothing, _>::open_in(disk.clone(), "a")?;
        }
        disk.create(DISK_IDS).unwrap().write_at(0, bytes).unwrap();
        let opened = Journal::<Nothing, _>::open_in(disk, "a")?;
        Ok(opened.journal.disk_id_file().read()?.into_iter().map(|(node, id)| (node.get(), id)).collect())
    }

    #[test]
    fn ids_of_version_1_open() {
        assert_eq!(
            read(FIXTURE, true).unwrap(),
            [
                (0, 15_508_226_205_806_073_301),
                (1, 14_174_709_143_893_266_484),
                (2, 14_473_922_954_928_623_458)
            ]
        );
    }

    #[test]
    fn ids_without_their_journal_are_discarded() {
        assert_eq!(read(FIXTURE, false).unwrap(), []);
    }

    #[test]
    fn damage_at_any_byte_is_an_error() {
        for at in 0..FIXTURE.len() {
            let mut flipped = FIXTURE.to_vec();
            flipped[at] ^= 1;
            assert!(read(&flipped, true).is_err() && read(&FIXTURE[..at], true).is_err(), "byte {at}");
        }
    }
}
