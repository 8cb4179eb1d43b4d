//! Tests of the journal: damage, power cuts, failing disks and folders that can't be used.

// The simulated disk follows Unix where systems differ, as for open files that are replaced.
#[cfg(unix)]
mod conformance;
mod contract_net;
mod damage;
mod failures;
mod folder;
mod machine;
mod migration;
mod power;
mod segments;
mod types;

use althing::machine::Durable;
use althing_host::journal::simulated::Disk;
use althing_host::journal::{Error, Group, Journal, Opened};
use serde::{Deserialize, Serialize};

const NODE: &str = "node 1";

/// Remembers the numbers of all writes, in order.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
struct History(Vec<u64>);

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
struct Write {
    number: u64,
    /// Makes the write as large as a test needs it.
    #[serde(with = "serde_bytes")]
    data: Vec<u8>,
}

impl Durable for History {
    type Write = Write;

    fn apply(&mut self, write: &Write) {
        self.0.push(write.number);
    }
}

impl History {
    /// The history of this many writes, numbered from 0.
    fn of(writes: u64) -> Self {
        Self((0..writes).collect())
    }
}

fn open(disk: &Disk) -> Result<Opened<History, Disk>, Error> {
    Journal::open_in(disk.clone(), NODE)
}

/// A group of writes with these numbers and this much data each.
fn group(numbers: std::ops::Range<u64>, bytes: usize) -> Group<Write> {
    let mut group = Group::default();
    for number in numbers {
        group.push(&Write { number, data: vec![0xa5; bytes] }).expect("the write can be encoded");
    }
    group
}
