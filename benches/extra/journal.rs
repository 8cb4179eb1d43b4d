//! Compares the host's journal with a table of `redb`, and with the disk alone:
//!
//! `cargo bench -p althing-benches --bench journal [-- FOLDER]`
//!
//! Choose a folder on a real disk. Each group of writes of 100 bytes is one transaction, which is durable when it ends.
//! All take turns within a run, and the best of their rounds counts, because others may use the disk, too.
//! On an idle virtual machine, a sync may take 4 ms instead of 0.2, until the processor wakes up. Then keep all processors
//! busy with something at the lowest priority.

use std::fs::{self, File};
use std::hint::black_box;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use althing::machine::Durable;
use althing_host::journal::{Group, Journal, Opened};
use redb::{Database, ReadableDatabase, ReadableTable, TableDefinition};
use serde::{Deserialize, Serialize};

/// With its key and its length, a write has about 100 bytes.
const VALUE: [u8; 97] = [b'v'; 97];
const ROUNDS: usize = 7;
const ROUND: Duration = Duration::from_millis(700);
const TABLE: TableDefinition<u64, &[u8]> = TableDefinition::new("writes");

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
struct Write {
    key: u64,
    value: String,
}

impl Write {
    fn new(key: u64) -> Self {
        Self { key, value: String::from_utf8_lossy(&VALUE).into_owned() }
    }
}

/// Counts the writes and the bytes in them.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
struct Totals {
    writes: u64,
    bytes: u64,
    /// Makes a checkpoint large.
    ballast: Vec<u64>,
}

impl Durable for Totals {
    type Write = Write;

    fn apply(&mut self, write: &Write) {
        self.writes += 1;
        self.bytes += write.value.len() as u64;
    }
}

/// Something that makes groups of writes durable.
trait Store {
    fn commit(&mut self, writes: u64);
}

struct Ours(Journal<Totals>, Group<Write>);

struct Redb(Database, u64);

/// A file, and nothing that would find the writes again.
struct Disk(File);

impl Store for Ours {
    fn commit(&mut self, writes: u64) {
        (0..writes).for_each(|key| self.1.push(&Write::new(key)).expect("writes can be encoded"));
        self.0.commit(&mut self.1).expect("the disk works");
    }
}

impl Store for Redb {
    fn commit(&mut self, writes: u64) {
        let transaction = self.0.begin_write().expect("the disk works");
        let mut table = transaction.open_table(TABLE).expect("the disk works");
        for key in 0..writes {
            let bytes = postcard::to_vec(&Write::new(key)).expect("writes can be encoded");
            table.insert(self.1, &*bytes).expect("the disk works");
            self.1 += 1;
        }
        drop(table);
        transaction.commit().expect("the disk works");
    }
}

impl Store for Disk {
    fn commit(&mut self, writes: u64) {
        let bytes = VALUE.repeat(writes as usize);
        self.0.write_all(&bytes).and_then(|()| self.0.sync_data()).expect("the disk works");
    }
}

fn main() {
    althing_test_support::exit_unless_benchmarking();

    // cargo adds options for criterion.
    let folder = std::env::args().skip(1).find(|argument| !argument.starts_with('-'));
    let folder = folder.map_or_else(std::env::temp_dir, PathBuf::from).join("althing-bench-journal");
    fs::remove_dir_all(&folder).ok();
    fs::create_dir_all(&folder).expect("the folder is writable");
    for writes in [1, 16, 256] {
        compare(&folder.join(writes.to_string()), writes);
    }
    reopen(&folder.join("reopen"));
    checkpoint(&folder.join("checkpoint"));
    fs::remove_dir_all(&folder).expect("the folder is writable");
}

fn ours(folder: &Path) -> Opened<Totals> {
    Journal::open(folder, "bench").expect("the disk works")
}

fn compare(folder: &Path, writes: u64) {
    fs::create_dir_all(folder).expect("the folder is writable");
    let mut stores: [(&str, Box<dyn Store>); 3] = [
        ("disk alone", Box::new(Disk(File::create(folder.join("disk")).expect("the folder is writable")))),
        ("journal", Box::new(Ours(ours(&folder.join("ours")).journal, Group::default()))),
        ("redb", Box::new(Redb(Database::create(folder.join("redb")).expect("the disk works"), 0))),
    ];
    let mut rates = stores.each_ref().map(|_| Vec::new());
    for _ in 0..ROUNDS {
        for ((_, store), rates) in stores.iter_mut().zip(&mut rates) {
            let (start, mut groups) = (Instant::now(), 0);
            while start.elapsed() < ROUND {
                store.commit(writes);
                groups += 1;
            }
            rates.push((groups * writes) as f64 / start.elapsed().as_secs_f64());
        }
    }
    for ((name, _), rates) in stores.iter().zip(&rates) {
        let best = rates.iter().copied().fold(0.0, f64::max);
        println!("groups of {writes:3}, {name:10}: {best:8.0} writes/s");
    }
}

fn reopen(folder: &Path) {
    const WRITES: u64 = 1_000_000;
    fs::create_dir_all(folder).expect("the folder is writable");
    let mut journal = Ours(ours(&folder.join("ours")).journal, Group::default());
    let mut redb = Redb(Database::create(folder.join("redb")).expect("the disk works"), 0);
    for _ in 0..WRITES / 1000 {
        journal.commit(1000);
        redb.commit(1000);
    }
    drop((journal, redb));
    let mut times = [Vec::new(), Vec::new()];
    for _ in 0..5 {
        let start = Instant::now();
        assert_eq!(black_box(ours(&folder.join("ours"))).state.writes, WRITES);
        times[0].push(start.elapsed().as_secs_f64());

        let start = Instant::now();
        let database = Database::open(folder.join("redb")).expect("the disk works");
        let table =
            database.begin_read().expect("the disk works").open_table(TABLE).expect("the table exists");
        let mut totals = Totals::default();
        for entry in table.iter().expect("the disk works") {
            let bytes = entry.expect("the disk works").1;
            totals.apply(&postcard::from_bytes(bytes.value()).expect("this was a write"));
        }
        assert_eq!(black_box(totals).writes, WRITES);
        times[1].push(start.elapsed().as_secs_f64());
    }
    println!("reopening with {WRITES} writes: journal {:.2} s", median(&mut times[0]));
    println!("reopening with {WRITES} writes: redb    {:.2} s", median(&mut times[1]));
}

/// How long a group of 16 takes while a state of 100 MB is written in the background.
fn checkpoint(folder: &Path) {
    let mut store = Ours(ours(folder).journal, Group::default());
    for name in ["before", "during"] {
        let mut times = Vec::new();
        let state = Totals { ballast: vec![u64::MAX; 10_000_000], ..Totals::default() };
        let checkpoint = store.0.checkpoint(state).expect("the disk works");
        let writer =
            (name == "during").then(|| std::thread::spawn(|| checkpoint.write().expect("the disk works")));
        let begin = Instant::now();
        while writer.as_ref().map_or(begin.elapsed() < 2 * ROUND, |writer| !writer.is_finished()) {
            let start = Instant::now();
            store.commit(16);
            times.push(start.elapsed().as_secs_f64() * 1000.0);
        }
        let median = median(&mut times);
        let slow = times[times.len() * 99 / 100];
        println!("{name} a checkpoint of 100 MB: {median:.2} ms for a group, 99% below {slow:.2} ms");
    }
}

/// Sorts the figures.
fn median(figures: &mut [f64]) -> f64 {
    figures.sort_by(f64::total_cmp);
    figures[figures.len() / 2]
}
