//! Segments and checkpoints limit what a restart reads.

use althing_host::journal::simulated::Disk;
use althing_host::journal::storage::Storage;
use althing_test_support::sized;

use super::{History, group, open};

#[test]
fn a_long_journal_has_several_segments_until_a_checkpoint_replaces_them() {
    let disk = Disk::default();
    let mut journal = open(&disk).unwrap().journal;
    // Three groups fill a segment of 64 MiB, and the fourth begins the next one.
    for (number, bytes) in (0..).zip(sized([22_400_000, 22_400_000, 22_400_000, 1], [25_000_000; 4])) {
        assert_eq!(journal.is_checkpoint_due(), number >= 3, "{number} groups");
        journal.commit(&mut group(number..number + 1, bytes)).unwrap();
    }
    drop(journal);
    let mut opened = open(&disk).unwrap();
    assert_eq!(opened.state, History::of(4));
    assert_eq!(disk.list().unwrap(), ["00000001.journal", "00000002.journal", "schema"]);

    assert!(opened.journal.is_checkpoint_due());
    let checkpoint = opened.journal.checkpoint(opened.state).unwrap();
    assert!(!opened.journal.is_checkpoint_due());
    checkpoint.write().unwrap();
    assert!(!opened.journal.is_checkpoint_due());
    assert_eq!(disk.list().unwrap(), ["00000003.checkpoint", "00000003.journal", "schema"]);
}

/// An unfinished checkpoint, and files that only look like ours.
#[test]
fn only_files_of_the_journal_are_removed() {
    let disk = Disk::default();
    open(&disk).unwrap().journal.commit(&mut group(0..1, 0)).unwrap();
    for name in ["00000002.checkpoint.new", "1.journal", "backup.journal", "backup.checkpoint.new"] {
        disk.create(name).unwrap();
    }
    assert_eq!(open(&disk).unwrap().state, History::of(1));
    let left = ["00000001.journal", "1.journal", "backup.checkpoint.new", "backup.journal", "schema"];
    assert_eq!(disk.list().unwrap(), left);
}
