//! A disk that fails but keeps its power.

use std::io::ErrorKind;

use althing_host::journal::Error;
use althing_host::journal::simulated::{Disk, Fault};

use super::{History, group, open};

/// Whichever operation fails, the error is returned once. Then the journal refuses everything until it is opened again.
/// What it shows then is durable, even if it was only in the system's memory after a failed sync.
#[test]
fn a_journal_stops_after_its_first_error() {
    for kind in [ErrorKind::StorageFull, ErrorKind::Other] {
        for operation in 0..3 {
            let disk = Disk::default();
            let mut journal = open(&disk).unwrap().journal;
            journal.commit(&mut group(0..2, 2000)).unwrap();
            disk.plan(disk.operations() + operation, Fault::Failure(kind));
            if operation == 2 {
                journal.commit(&mut group(2..4, 2000)).unwrap();
                let error = journal.checkpoint(History::of(4)).err().unwrap();
                assert!(matches!(error, Error::Io { source, .. } if source.kind() == kind));
            } else {
                let error = journal.commit(&mut group(2..4, 2000)).unwrap_err();
                assert!(matches!(error, Error::Io { source, .. } if source.kind() == kind));
            }
            for _ in 0..2 {
                assert!(matches!(journal.commit(&mut group(2..4, 3)), Err(Error::Stopped)));
                assert!(matches!(journal.checkpoint(History::of(2)).err(), Some(Error::Stopped)));
            }
            disk.kill();
            let shown = open(&disk).unwrap().state;
            assert!(shown.0.len() >= 2);
            disk.cut_power(|| false);
            assert_eq!(open(&disk).unwrap().state, shown);
        }
    }
}

#[test]
fn a_failed_checkpoint_stops_the_journal_and_loses_nothing() {
    for operation in 0.. {
        let disk = Disk::default();
        let mut journal = open(&disk).unwrap().journal;
        journal.commit(&mut group(0..2, 10)).unwrap();
        let checkpoint = journal.checkpoint(History::of(2)).unwrap();
        disk.plan(disk.operations() + operation, Fault::Failure(ErrorKind::StorageFull));
        let written = checkpoint.write();
        disk.plan(u64::MAX, Fault::Crash);
        let committed = journal.commit(&mut group(2..4, 10));
        let expected = if written.is_ok() { 4 } else { 2 };
        assert_eq!(committed.is_ok(), written.is_ok());
        disk.cut_power(|| false);
        assert_eq!(open(&disk).unwrap().state, History::of(expected));
        if written.is_ok() {
            assert!(operation > 5, "a checkpoint has more operations");
            break;
        }
    }
}
