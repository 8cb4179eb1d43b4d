//! The real file system, and folders that can't be used.

use std::fs;
use std::path::{MAIN_SEPARATOR, PathBuf};

use althing_host::journal::{Error, Group, Journal, Opened};
use althing_test_support::sized;

use super::{History, NODE, group};

/// A folder that is removed at the end of a test.
struct Folder(PathBuf);

impl Folder {
    fn new(name: &str) -> Self {
        let path = std::env::temp_dir().join(format!("althing-{name}-{}", std::process::id()));
        fs::remove_dir_all(&path).ok();
        Self(path)
    }

    fn open(&self) -> Result<Opened<History>, Error> {
        Journal::open(self.0.join("data/1"), NODE)
    }
}

impl Drop for Folder {
    fn drop(&mut self) {
        fs::remove_dir_all(&self.0).ok();
    }
}

#[test]
fn a_folder_keeps_groups_and_checkpoints() {
    let folder = Folder::new("keeps");
    let mut journal = folder.open().unwrap().journal;
    journal.commit(&mut group(0..3, 100)).unwrap();
    let checkpoint = journal.checkpoint(History::of(3)).unwrap();
    assert!(matches!(journal.checkpoint(History::of(3)).err(), Some(Error::Busy)));
    let writer = std::thread::spawn(|| checkpoint.write());
    let mut later = group(3..5, 100);
    std::thread::spawn(move || journal.commit(&mut later)).join().unwrap().unwrap();
    writer.join().unwrap().unwrap();
    assert_eq!(folder.open().unwrap().state, History::of(5));
    let files = fs::read_dir(folder.0.join("data/1")).unwrap().count();
    assert_eq!(files, 5, "a checkpoint, a segment, the schema, the lock and .gitignore");
}

#[test]
fn nodes_can_create_their_common_parent_at_the_same_time() {
    for _ in 0..sized(5, 20) {
        let folder = Folder::new("parent");
        let paths = [0, 1, 2].map(|node| folder.0.join(format!("data/{node}")));
        let opening = paths.map(|path| std::thread::spawn(|| Journal::<History>::open(path, NODE).map(drop)));
        opening.into_iter().for_each(|opening| opening.join().unwrap().unwrap());
    }
}

#[test]
fn a_folder_in_use_is_refused() {
    let folder = Folder::new("in-use");
    let opened = folder.open().unwrap();
    let error = folder.open().err().unwrap();
    let expected = format!("data/1{MAIN_SEPARATOR} is in use by another process");
    assert!(error.to_string().ends_with(&expected), "{error}");
    drop(opened);
    folder.open().unwrap();
}

#[test]
fn a_folder_of_another_node_is_refused() {
    let folder = Folder::new("identity");
    folder.open().unwrap();
    let error = Journal::<History>::open(folder.0.join("data/1"), "node 2").err().unwrap();
    assert!(
        error.to_string().ends_with(r#"00000001.journal belongs to "node 1", not to "node 2""#),
        "{error}"
    );
}

#[test]
fn another_format_is_refused() {
    let folder = Folder::new("format");
    folder.open().unwrap();
    let file = folder.0.join("data/1/00000001.journal");
    let mut bytes = fs::read(&file).unwrap();
    bytes[8] = 9;
    let sum = twox_hash::XxHash3_64::oneshot(&bytes[..16]);
    bytes[16..24].copy_from_slice(&sum.to_le_bytes());
    fs::write(&file, bytes).unwrap();
    let error = folder.open().err().unwrap();
    assert!(error.to_string().ends_with("has format version 9, but this program needs version 1"), "{error}");
}

/// `postcard` can't read this type: it omits a field when it writes.
#[test]
fn a_write_that_would_be_read_as_another_one_is_refused() {
    #[derive(Clone, PartialEq, Eq, Hash, Debug, serde::Serialize, serde::Deserialize)]
    struct Odd(#[serde(skip_serializing_if = "Option::is_none")] Option<u8>, u8);
    let mut group = Group::default();
    group.push(&Odd(Some(1), 2)).unwrap();
    assert!(matches!(group.push(&Odd(None, 2)), Err(Error::NotReversible)));
    assert_eq!((group.len(), group.bytes()), (1, 3));
}
