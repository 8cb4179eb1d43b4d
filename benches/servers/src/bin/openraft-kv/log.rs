//! The log of openraft: in memory, and in one file. A thread writes to the file whatever has been appended since the
//! last time, and syncs it once.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::fs::{self, File};
use std::io;
use std::ops::RangeBounds;
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};

use openraft::storage::{IOFlushed, RaftLogStorage};
use openraft::type_config::TypeConfigExt;
use openraft::type_config::alias::{EntryOf, LogIdOf, VoteOf};
use openraft::{LogState, OptionalSend, RaftLogReader};
use serde::{Deserialize, Serialize};

use crate::Types;

/// How many zeros are written ahead. While there is room, a sync is faster, because the file keeps its length.
const ROOM: usize = 64 << 10;
/// Each group of records begins with its length and its checksum.
const HEAD: usize = 8;

#[derive(Clone)]
pub(crate) struct Log(Arc<Shared>);

#[derive(Default)]
struct Shared {
    memory: Mutex<Memory>,
    unwritten: Mutex<Unwritten>,
    more: Condvar,
}

#[derive(Default)]
struct Memory {
    entries: BTreeMap<u64, EntryOf<Types>>,
    vote: Option<VoteOf<Types>>,
}

/// What waits for the disk.
struct Unwritten {
    group: Vec<u8>,
    callbacks: Vec<IOFlushed<Types>>,
}

impl Default for Unwritten {
    fn default() -> Self {
        Self { group: vec![0; HEAD], callbacks: Vec::new() }
    }
}

#[derive(Serialize, Deserialize)]
enum Record {
    Vote(VoteOf<Types>),
    Entry(EntryOf<Types>),
    /// Entries from this one on are not valid any more.
    Cut(u64),
}

impl Memory {
    fn apply(&mut self, record: Record) {
        match record {
            Record::Vote(vote) => self.vote = Some(vote),
            Record::Entry(entry) => drop(self.entries.insert(entry.log_id.index, entry)),
            Record::Cut(first) => drop(self.entries.split_off(&first)),
        }
    }
}

impl Log {
    /// Opens the log in this folder, or begins one.
    pub(crate) fn open(folder: &Path) -> io::Result<Self> {
        fs::create_dir_all(folder)?;
        let file =
            File::options().read(true).write(true).create(true).truncate(false).open(folder.join("log"))?;
        File::open(folder)?.sync_all()?;
        let shared = Arc::new(Shared::default());
        let end = read(&fs::read(folder.join("log"))?, &mut lock(&shared.memory));
        let writer = Arc::clone(&shared);
        std::thread::Builder::new().name("log".to_string()).spawn(move || {
            let error = write_for_ever(&file, end, &writer);
            // Nobody knows what is on the disk now.
            eprintln!("openraft-kv: cannot write the log: {error}");
            std::process::exit(1);
        })?;
        Ok(Self(shared))
    }

    fn add(&self, records: impl IntoIterator<Item = Record>, callback: IOFlushed<Types>) -> io::Result<()> {
        let mut memory = lock(&self.0.memory);
        let mut unwritten = lock(&self.0.unwritten);
        for record in records {
            postcard::serialize_with_flavor(&record, &mut unwritten.group).map_err(io::Error::other)?;
            memory.apply(record);
        }
        unwritten.callbacks.push(callback);
        self.0.more.notify_one();
        Ok(())
    }
}

/// Reads all groups up to the first that is not complete. Returns where that begins.
fn read(file: &[u8], memory: &mut Memory) -> u64 {
    let mut rest = file;
    while let Some((head, more)) = rest.split_first_chunk::<HEAD>() {
        let (length, checksum) = head.split_at(4);
        let length = length.iter().rev().fold(0, |length, byte| length << 8 | usize::from(*byte));
        let Some(mut group) = more.get(..length).filter(|group| !group.is_empty()) else { break };
        if crc32fast::hash(group).to_le_bytes() != checksum {
            break;
        }
        while let Ok((record, next)) = postcard::take_from_bytes(group) {
            memory.apply(record);
            group = next;
        }
        rest = &more[length..];
    }
    (file.len() - rest.len()) as u64
}

fn write_for_ever(file: &File, mut end: u64, shared: &Shared) -> io::Error {
    let mut length = end;
    loop {
        let unwritten = lock(&shared.unwritten);
        let unwritten = shared.more.wait_while(unwritten, |unwritten| unwritten.callbacks.is_empty());
        let Unwritten { mut group, callbacks } =
            std::mem::take(&mut *unwritten.unwrap_or_else(PoisonError::into_inner));
        let content = group.len() - HEAD;
        let checksum = crc32fast::hash(&group[HEAD..]);
        group[..4].copy_from_slice(&(content as u32).to_le_bytes());
        group[4..HEAD].copy_from_slice(&checksum.to_le_bytes());
        let start = end;
        end += group.len() as u64;
        if end > length {
            group.resize(group.len() + ROOM, 0);
            length = end + ROOM as u64;
        }
        if let Err(error) = file.write_all_at(&group, start).and_then(|()| file.sync_data()) {
            return error;
        }
        callbacks.into_iter().for_each(|callback| callback.io_completed(Ok(())));
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl RaftLogReader<Types> for Log {
    async fn try_get_log_entries<R>(&mut self, range: R) -> io::Result<Vec<EntryOf<Types>>>
    where
        R: RangeBounds<u64> + Clone + Debug + OptionalSend,
    {
        Ok(lock(&self.0.memory).entries.range(range).map(|(_, entry)| entry.clone()).collect())
    }

    async fn read_vote(&mut self) -> io::Result<Option<VoteOf<Types>>> {
        Ok(lock(&self.0.memory).vote)
    }
}

impl RaftLogStorage<Types> for Log {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> io::Result<LogState<Types>> {
        let last_log_id = lock(&self.0.memory).entries.last_key_value().map(|(_, entry)| entry.log_id);
        Ok(LogState { last_purged_log_id: None, last_log_id })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &VoteOf<Types>) -> io::Result<()> {
        let (sender, saved) = Types::oneshot();
        self.add([Record::Vote(*vote)], IOFlushed::signal(sender))?;
        saved.await.map_err(io::Error::other)?
    }

    async fn append<I>(&mut self, entries: I, callback: IOFlushed<Types>) -> io::Result<()>
    where
        I: IntoIterator<Item = EntryOf<Types>> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        self.add(entries.into_iter().map(Record::Entry), callback)
    }

    async fn truncate_after(&mut self, last: Option<LogIdOf<Types>>) -> io::Result<()> {
        self.add([Record::Cut(last.map_or(0, |last| last.index + 1))], IOFlushed::noop())
    }

    async fn purge(&mut self, _: LogIdOf<Types>) -> io::Result<()> {
        Err(io::Error::new(io::ErrorKind::Unsupported, "the log is never shortened"))
    }
}
