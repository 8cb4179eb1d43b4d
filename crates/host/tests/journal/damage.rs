//! A damaged file: only the last group may be lost.

use std::ops::Range;

use althing_host::journal::simulated::Disk;
use althing_host::journal::storage::{Storage, StoredFile};
use althing_host::journal::{Dropped, Error};
use althing_test_support::sized;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::{History, group, open};

const SEGMENT: &str = "00000001.journal";

/// The bits to flip in these bytes: all in a large run, and otherwise at least one of each byte.
fn bits(bytes: Range<usize>) -> impl Iterator<Item = usize> {
    (bytes.start * 8..bytes.end * 8).step_by(sized(7, 1))
}

/// The length of a file without the zeros at its end.
fn length(disk: &Disk, name: &str) -> usize {
    let bytes = disk.open(name).and_then(|mut file| file.read()).expect("the file exists");
    bytes.iter().rposition(|byte| *byte != 0).map_or(0, |last| last + 1)
}

/// A journal with groups of two writes each, and where each group is.
fn journal(groups: u64, bytes: usize) -> (Disk, Vec<Range<usize>>) {
    let disk = Disk::default();
    let mut journal = open(&disk).expect("the disk is empty").journal;
    let places = (0..groups).map(|number| {
        let start = length(&disk, SEGMENT);
        journal.commit(&mut group(number * 2..number * 2 + 2, bytes)).expect("the disk works");
        start..length(&disk, SEGMENT)
    });
    let places = places.collect();
    (disk, places)
}

/// The journal opens with this many writes, and goes on from there.
fn opens_with(disk: &Disk, writes: u64) -> Option<Dropped> {
    let mut opened = open(disk).expect("the journal opens");
    assert_eq!(opened.state, History::of(writes));
    opened.journal.commit(&mut group(writes..writes + 1, 3)).expect("the disk works");
    drop(opened.journal);
    let again = open(disk).expect("the journal opens");
    assert_eq!((again.state, again.dropped), (History::of(writes + 1), None));
    opened.dropped
}

/// The journal is refused because of this file and offset.
fn is_refused(disk: &Disk, name: &str, at: usize) {
    match open(disk) {
        Err(Error::Damaged { file, offset, .. }) => {
            assert!(file.ends_with(name) && offset == at as u64, "{file}: {offset} instead of {at}");
        }
        Err(other) => panic!("{other}"),
        Ok(opened) => panic!("{:?} was served", opened.state),
    }
}

#[test]
fn a_journal_that_is_cut_in_its_last_group_opens_without_it() {
    let (disk, groups) = journal(3, 20);
    for cut in groups[2].clone() {
        for zeros in [0, 5, 1000] {
            let disk = disk.copy();
            disk.tamper(SEGMENT, |bytes| {
                bytes.truncate(cut);
                bytes.resize(cut + zeros, 0);
            });
            let dropped = opens_with(&disk, 4);
            assert_eq!(dropped.is_some(), cut > groups[2].start, "cut at {cut}");
        }
    }
}

#[test]
fn a_flipped_bit_in_the_last_group_removes_it() {
    let (disk, groups) = journal(3, 20);
    for bit in bits(groups[2].clone()) {
        let disk = disk.copy();
        disk.tamper(SEGMENT, |bytes| bytes[bit / 8] ^= 1 << (bit % 8));
        let dropped = opens_with(&disk, 4).expect("the group was dropped");
        assert_eq!((dropped.offset, dropped.bytes), (groups[2].start as u64, groups[2].len() as u64));
    }
}

#[test]
fn any_earlier_flipped_bit_is_an_error() {
    let (disk, groups) = journal(4, 20);
    for bit in bits(0..groups[3].start) {
        let disk = disk.copy();
        disk.tamper(SEGMENT, |bytes| bytes[bit / 8] ^= 1 << (bit % 8));
        let group = groups.iter().find(|group| group.contains(&(bit / 8)));
        is_refused(&disk, SEGMENT, group.map_or(0, |group| group.start));
    }
}

/// The first checkpoint, the segment that continues it, and the one after that.
#[test]
fn any_flipped_or_missing_byte_of_an_older_file_is_an_error() {
    let disk = Disk::default();
    let mut journal = open(&disk).unwrap().journal;
    journal.commit(&mut group(0..2, 20)).unwrap();
    journal.checkpoint(History::of(2)).unwrap().write().unwrap();
    journal.commit(&mut group(2..4, 20)).unwrap();
    drop(journal.checkpoint(History::of(4)).unwrap());
    journal.commit(&mut group(4..6, 20)).unwrap();
    let names = ["00000002.checkpoint", "00000002.journal", "00000003.journal", "schema"];
    assert!(disk.list().unwrap().iter().eq(names));

    for name in &names[..2] {
        for bit in bits(0..length(&disk, name)) {
            let disk = disk.copy();
            disk.tamper(name, |bytes| bytes[bit / 8] ^= 1 << (bit % 8));
            assert!(matches!(open(&disk), Err(Error::Damaged { .. })), "bit {bit} of {name}");
        }
        for cut in 0..length(&disk, name) {
            let disk = disk.copy();
            disk.tamper(name, |bytes| bytes.truncate(cut));
            assert!(matches!(open(&disk), Err(Error::Damaged { .. })), "{name} cut at {cut}");
        }
        let disk = disk.copy();
        disk.remove(name).unwrap();
        let missing = open(&disk).err().unwrap().to_string();
        assert_eq!(missing, format!("simulated disk/{name} is missing"));
    }
    opens_with(&disk.copy(), 6);
}

/// Damage to the schema's last frame looks like a power cut, so the frame before it counts.
#[test]
fn a_flipped_bit_in_the_schema_is_an_error_or_loses_nothing() {
    let (disk, _) = journal(2, 20);
    let mut refused = 0;
    for bit in bits(0..length(&disk, "schema")) {
        let disk = disk.copy();
        disk.tamper("schema", |bytes| bytes[bit / 8] ^= 1 << (bit % 8));
        match open(&disk) {
            Ok(opened) => assert_eq!(opened.state, History::of(4)),
            Err(Error::Damaged { .. }) => refused += 1,
            Err(error) => panic!("bit {bit}: {error}"),
        }
    }
    assert!(refused > 0);
}

/// After a power cut, any of the pages of the last group may be missing.
#[test]
fn missing_pages_of_the_last_group_remove_it() {
    const PAGE: usize = 512;
    let (disk, groups) = journal(3, 9000);
    let last = groups[2].clone();
    let mut random = ChaCha8Rng::seed_from_u64(1);
    for _ in 0..sized(20, 100) {
        let disk = disk.copy();
        let density = random.random_range(0.01..1.0);
        let mut is_missing = false;
        disk.tamper(SEGMENT, |bytes| {
            for page in (last.start / PAGE..=last.end / PAGE).filter(|_| random.random_bool(density)) {
                let missing = (page * PAGE).max(last.start)..((page + 1) * PAGE).min(last.end);
                is_missing |= !missing.is_empty();
                bytes[missing].fill(0);
            }
        });
        opens_with(&disk, if is_missing { 4 } else { 6 });
    }
}

/// A client may store anything, also a copy of a journal.
#[test]
fn a_group_in_the_data_of_another_is_not_taken_for_one() {
    let (disk, groups) = journal(3, 20);
    let file = disk.open(SEGMENT).unwrap().read().unwrap();
    let mut journal = open(&disk).unwrap().journal;
    let mut last = althing_host::journal::Group::default();
    last.push(&super::Write { number: 6, data: file }).unwrap();
    journal.commit(&mut last).unwrap();
    drop(journal);
    disk.tamper(SEGMENT, |bytes| bytes[groups[2].end] ^= 1);
    opens_with(&disk, 6);
}
