//! Counts what happened in a run.

use althing::contract_net::ledger::{Command, Event as Entry, NoAward, ReleaseReason, UnallocatedReason};
use althing::contract_net::participant::Write;

/// How often each kind of event happened. The tests check that every kind did.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct Counts {
    pub(crate) awarded: u32,
    pub(crate) declined: u32,
    pub(crate) failed: u32,
    pub(crate) expired: u32,
    pub(crate) accepted: u32,
    pub(crate) cancelled: u32,
    /// Tasks that were still open when the faults ended, and that no member could do.
    pub(crate) unstaffed: u32,
    pub(crate) no_bid: u32,
    pub(crate) too_low: u32,
    /// Rounds that have ended after an agent lacked room, whether or not they were the last.
    pub(crate) no_room: u32,
    pub(crate) dependency: u32,
    pub(crate) reannounced: u32,
    pub(crate) forgotten: u32,
    pub(crate) stopped: u32,
    pub(crate) crashes: u32,
    pub(crate) refused: u32,
    pub(crate) settled_stale: u32,
    pub(crate) executing: u32,
    /// Windows in which more than one task was awarded.
    pub(crate) windows: u32,
}

impl Counts {
    pub(crate) fn add(&mut self, entry: Entry) {
        let count = match entry {
            Entry::Created { .. } | Entry::Joined { .. } | Entry::Left { .. } => return,
            Entry::Detached { .. } | Entry::AgentForgotten { .. } => return,
            Entry::Forgotten { .. } => &mut self.forgotten,
            Entry::Awarded { .. } => &mut self.awarded,
            Entry::Released { cause: ReleaseReason::Declined, .. } => &mut self.declined,
            Entry::Released { cause: ReleaseReason::Failed, .. } => &mut self.failed,
            Entry::Released { cause: ReleaseReason::Expired, .. } => &mut self.expired,
            Entry::Accepted { .. } => &mut self.accepted,
            Entry::Cancelled { .. } => &mut self.cancelled,
            Entry::Reannounced { .. } => &mut self.reannounced,
            Entry::Unallocated { reason: UnallocatedReason::NobodyCapable, .. } => {
                panic!("a task that no member can do must wait: {entry:?}")
            }
            Entry::Unallocated { reason: UnallocatedReason::NoBid, .. } => &mut self.no_bid,
            Entry::Unallocated { reason: UnallocatedReason::ReserveTooLow { .. }, .. } => &mut self.too_low,
            Entry::Unallocated { reason: UnallocatedReason::NoRoom, .. } => return,
            Entry::Unallocated { reason: UnallocatedReason::Dependency(_), .. } => &mut self.dependency,
            Entry::Unallocated { reason: UnallocatedReason::Released(_), .. } => return,
        };
        *count += 1;
    }

    pub(crate) fn add_write(&mut self, write: &Write) {
        if let Write::Manager(Command::Reannounce { why, .. } | Command::GiveUp { why, .. }) = write {
            self.no_room += u32::from(*why == NoAward::NoRoom);
        }
    }

    pub(crate) fn plus(&mut self, other: Self) {
        let mut other = other;
        self.each_mut().into_iter().zip(other.each_mut()).for_each(|(sum, other)| *sum += *other);
    }

    pub(crate) fn each_mut(&mut self) -> [&mut u32; 19] {
        [
            &mut self.awarded,
            &mut self.declined,
            &mut self.failed,
            &mut self.expired,
            &mut self.accepted,
            &mut self.cancelled,
            &mut self.unstaffed,
            &mut self.no_bid,
            &mut self.too_low,
            &mut self.no_room,
            &mut self.dependency,
            &mut self.reannounced,
            &mut self.forgotten,
            &mut self.stopped,
            &mut self.crashes,
            &mut self.refused,
            &mut self.settled_stale,
            &mut self.executing,
            &mut self.windows,
        ]
    }
}
