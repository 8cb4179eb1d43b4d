//! A simulated host: its server, disk, timers and state machine.

use std::collections::BTreeMap;

use althing::Durable;
use althing::raft::{Config, Disk, Index, Lease, Position, Raft, Timer, Write};
use rand::RngExt;
use rand_chacha::ChaCha8Rng;

use super::lease::{self, Missing};

pub(crate) type Server = Raft<u64, Missing>;

/// The state machine: the number of commands applied so far, and a digest of them in order.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct State {
    pub(crate) count: u64,
    pub(crate) digest: u64,
}

impl State {
    pub(crate) fn apply(&mut self, command: u64) {
        self.count += 1;
        self.digest = (self.digest ^ command).wrapping_mul(0x9E37_79B9_7F4A_7C15).rotate_left(23);
    }
}

pub(crate) struct Host {
    pub(crate) config: Config<Missing>,
    /// `None` while it is down.
    pub(crate) server: Option<Server>,
    /// The host is down for good.
    pub(crate) gone: bool,
    /// The number of starts so far.
    pub(crate) start: u64,
    /// The writes that survive any crash.
    pub(crate) disk: Disk<u64>,
    /// The writes since the last `Sync`, in order. A crash keeps only the first few of them.
    pub(crate) unsynced: Vec<Write<u64>>,
    /// The last entry that is on disk but has not been reported to the server.
    pub(crate) untold: Option<Position>,
    /// The running timers, each with the number of its latest `Arm`.
    pub(crate) timers: BTreeMap<Timer, u64>,
    /// The length of this host's millisecond, in microseconds of the world.
    pub(crate) rate: u64,
    /// The host's lease, kept in memory only.
    pub(crate) lease: Lease,
    pub(crate) applied: Index,
    pub(crate) state: State,
    /// The snapshots on its disk.
    pub(crate) saved: BTreeMap<Index, State>,
}

impl Host {
    pub(crate) fn new(config: Config<Missing>, rate: u64) -> Self {
        Self {
            config,
            server: None,
            gone: false,
            start: 0,
            disk: Disk::default(),
            unsynced: Vec::new(),
            untold: None,
            timers: BTreeMap::new(),
            rate,
            lease: lease::none(),
            applied: Index::default(),
            state: State::default(),
            saved: BTreeMap::from([(Index::default(), State::default())]),
        }
    }

    /// Moves all writes so far to the disk, which must accept each of them.
    pub(crate) fn sync(&mut self) -> Result<(), String> {
        for write in self.unsynced.drain(..) {
            let replayed = self.disk.replay(&write);
            replayed.map_err(|error| format!("{}: the disk refuses {write:?}: {error}", self.config.id()))?;
            self.untold = write.last().or(self.untold);
        }
        Ok(())
    }

    /// The disk as it will be once every write has reached it.
    pub(crate) fn whole_disk(&self) -> Disk<u64> {
        let mut disk = self.disk.clone();
        self.unsynced.iter().for_each(|write| disk.apply(write));
        disk
    }

    /// The memory is lost. Of the unsynced writes only the first few survive, and the next one may be
    /// torn. Returns the number of lost writes.
    pub(crate) fn crash(&mut self, rng: &mut ChaCha8Rng) -> Result<usize, String> {
        let kept = rng.random_range(0..self.unsynced.len() as u64 + 1) as usize;
        let lost = self.unsynced.split_off(kept);
        if let Some(torn) = lost.first() {
            tear(torn, rng)?;
        }
        self.sync()?;
        (self.server, self.untold, self.lease) = (None, None, lease::none());
        self.timers.clear();
        Ok(lost.len())
    }
}

/// Checks that a record that was cut off cannot be read as a complete one.
fn tear(write: &Write<u64>, rng: &mut ChaCha8Rng) -> Result<(), String> {
    let record = serde_json::to_vec(write).map_err(|error| error.to_string())?;
    let end = rng.random_range(0..record.len() as u64) as usize;
    match serde_json::from_slice::<Write<u64>>(&record[..end]) {
        Err(_) => Ok(()),
        Ok(read) => Err(format!("a torn record of {write:?} was read as {read:?}")),
    }
}
