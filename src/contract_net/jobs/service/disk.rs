//! What a job service stores. The host stores variants by their position, so add new ones at the end.

use alloc::collections::BTreeMap;

use super::Ticket;
use crate::contract_net::jobs::disk::ManagerWrite;
use crate::contract_net::jobs::{ManagerDisk, Text};
use crate::machine::Durable;
use crate::node::NodeId;

/// What a [`JobService`](super::JobService) stores. The default is an empty disk.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
pub struct Disk {
    pub(super) records: Records,
    pub(super) manager: ManagerDisk,
}

/// What the service stores besides the manager's disk.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
pub(super) struct Records {
    /// `None` before the first epoch, and after a restore until contractors may connect.
    pub(super) queue: Option<u64>,
    /// The number of the latest epoch.
    pub(super) epochs: u64,
    /// The latest number that a caller was given.
    pub(super) callers: u64,
    pub(super) receipts: BTreeMap<(NodeId, u16), Receipt>,
}

/// The latest ticket of a slot that the service has handled.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
pub(super) struct Receipt {
    pub(super) serial: (u64, u64),
    pub(super) has_changed: bool,
}

/// A change of the [`Disk`].
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
#[non_exhaustive]
pub enum Write {
    /// A write of the manager.
    Manager(ManagerWrite),
    /// A request was handled, and has caused this write or none. A new leader may have only the first writes of a step, so
    /// the two are one write.
    Request(Ticket, Option<ManagerWrite>),
    /// The next epoch begins.
    Epoch,
    /// The queue gets this id.
    Queue(u64),
    /// A caller gets the next number.
    Caller,
    /// The job with this key has reached its limit of attempts. This changes nothing, but tells every replica.
    Abandoned(Text),
}

impl Disk {
    /// Prepares the state in a backup for a new cluster. It gets a new queue id, because the old queue may have enrolled more
    /// contractors and awarded more jobs since the backup. The new cluster waits until the leases of those awards have ended.
    #[must_use]
    pub fn restored(self) -> Self {
        Self { records: Records { queue: None, ..self.records }, ..self }
    }
}

/// The jobs of a single manager, as the first state of a cluster. They are treated as [restored](Disk::restored).
impl From<ManagerDisk> for Disk {
    fn from(manager: ManagerDisk) -> Self {
        Self { records: Records { epochs: 1, ..Records::default() }, manager }
    }
}

impl Write {
    /// The key of the job that this write finishes, abandons or removes. Any replica can thus wake those who wait for a job.
    /// A failover may lose the news of an abandoned job, so wake them all after [`Write::Epoch`].
    pub fn ended_job(&self) -> Option<&str> {
        match self {
            Self::Manager(write) | Self::Request(_, Some(write)) => match write {
                ManagerWrite::Finish { key, .. } | ManagerWrite::Remove(key) => Some(key),
                ManagerWrite::Ledger(_)
                | ManagerWrite::Submit { .. }
                | ManagerWrite::Begin { .. }
                | ManagerWrite::End(_)
                | ManagerWrite::SubmitWithLimit { .. }
                | ManagerWrite::Lose(_)
                | ManagerWrite::Return(_)
                | ManagerWrite::Enrol(_)
                | ManagerWrite::Link(..)
                | ManagerWrite::CloseSession(_)
                | ManagerWrite::Delay(..)
                | ManagerWrite::EndDelay(_) => None,
            },
            Self::Abandoned(key) => Some(key),
            Self::Request(_, None) | Self::Epoch | Self::Queue(_) | Self::Caller => None,
        }
    }
}

#[cfg(feature = "raft")]
impl crate::raft::Command for Write {
    fn bytes(&self) -> u64 {
        match self {
            Self::Manager(write) | Self::Request(_, Some(write)) => write.bytes(),
            Self::Abandoned(key) => (size_of::<ManagerWrite>() + key.len()) as u64,
            Self::Request(_, None) | Self::Epoch | Self::Queue(_) | Self::Caller => {
                size_of::<Ticket>() as u64
            }
        }
    }
}

impl Durable for Records {
    type Write = Write;

    fn apply(&mut self, write: &Write) {
        match write {
            Write::Request(ticket, write) => {
                let receipt = Receipt { serial: ticket.serial, has_changed: write.is_some() };
                self.receipts.insert(ticket.slot, receipt);
            }
            Write::Epoch => self.epochs = self.epochs.saturating_add(1),
            Write::Queue(id) => self.queue = Some(*id),
            Write::Caller => self.callers = self.callers.saturating_add(1),
            Write::Manager(_) | Write::Abandoned(_) => {}
        }
    }
}

impl Durable for Disk {
    type Write = Write;

    fn apply(&mut self, write: &Write) {
        self.records.apply(write);
        if let Write::Manager(write) | Write::Request(_, Some(write)) = write {
            self.manager.apply(write);
        }
    }

    /// The first part also has the records.
    fn part_after(&self, before: Option<&Self>) -> Option<Self> {
        let manager = self.manager.part_after(before.map(|part| &part.manager))?;
        let records = if before.is_none() { self.records.clone() } else { Records::default() };
        Some(Self { records, manager })
    }

    fn add_part(&mut self, part: Self) {
        if part.records != Records::default() {
            self.records = part.records;
        }
        self.manager.add_part(part.manager);
    }
}
