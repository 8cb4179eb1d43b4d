//! How long the manager waits before it asks again about declined jobs.
//!
//! After each wait, the manager offers many jobs again, so the wait backs off exponentially. Only a *recovery*, which is a bid for
//! a declined job, resets it. If every bid did, a specialist would constantly be offered all the jobs that it never wants.

use alloc::collections::BTreeMap;

use super::{MAX_DOUBLINGS, Place, Rules};
use crate::node::NodeId;

/// With more open jobs than this, asking about them all is so costly that a wait grows to 64 leases.
const LARGE_BACKLOG: usize = 2_000;
/// Otherwise, it grows to eight leases.
const USUAL_MAX_DOUBLINGS: u8 = 5;

/// The waits of the contractors that have passed on all waiting jobs.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Reoffers {
    /// The running timers by their doublings, each with the last job that was waiting at its start. Contractors whose
    /// waits have the same length share a timer.
    pub(super) timers: BTreeMap<u8, Place>,
    /// Only the waits that have doubled.
    pub(super) waits: BTreeMap<NodeId, Wait>,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) struct Wait {
    doublings: u8,
    /// When its passes last expired, the contractor had passed on all waiting jobs up to this place.
    last_declined: Place,
}

/// How often all contractors have declined one job.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Refusals {
    /// At most `MAX_DOUBLINGS`.
    count: u8,
    /// The number of the backoff that followed the latest one.
    timer: u64,
}

/// Resets the refusals of many jobs without visiting them. Entry n is the number of the newest timer at the latest recovery that
/// applies to n refusals. A job with n refusals counts as having none if its own timer is no newer.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Recoveries([u64; MAX_DOUBLINGS as usize + 1]);

pub(super) fn max_doublings(open_jobs: usize) -> u8 {
    if open_jobs > LARGE_BACKLOG { MAX_DOUBLINGS } else { USUAL_MAX_DOUBLINGS }
}

impl Reoffers {
    pub(super) fn doublings(&self, node: NodeId) -> u8 {
        self.waits.get(&node).map_or(0, |wait| wait.doublings)
    }

    pub(super) fn double(&mut self, node: NodeId, last_declined: Place, open_jobs: usize) {
        let doublings = max_doublings(open_jobs).min(self.doublings(node) + 1);
        self.waits.insert(node, Wait { doublings, last_declined });
    }

    /// Takes a bid for the job at `place`. `oldest` is the first waiting job.
    pub(super) fn note_bid(&mut self, node: NodeId, place: Place, oldest: Place, rules: impl Rules) {
        let Some(wait) = self.waits.get(&node) else { return };

        // Once no declined job is waiting, the contractor cannot bid for one, so any bid resets its wait.
        if rules.is_recovery(place <= wait.last_declined) || oldest > wait.last_declined {
            self.waits.remove(&node);
        }
    }
}

impl Recoveries {
    /// Counts a refusal, and returns how many came before it.
    pub(super) fn note_refusal(&self, refusals: &mut Refusals, timer: u64) -> u8 {
        let earlier = self.count(*refusals);
        *refusals = Refusals { count: MAX_DOUBLINGS.min(earlier + 1), timer };
        earlier
    }

    /// Takes a bid for a job with these refusals.
    pub(super) fn note_bid(&mut self, refusals: Refusals, last_timer: u64, rules: impl Rules) {
        let count = self.count(refusals);

        // An outage can end in the middle of the backlog, so it explains one more refusal of other jobs. Jobs with still
        // more have another cause, and keep their backoffs.
        if rules.is_recovery(count > 0) {
            self.0[..=usize::from(MAX_DOUBLINGS.min(count + 1))].fill(last_timer);
        }
    }

    fn count(&self, refusals: Refusals) -> u8 {
        if refusals.timer > self.0[usize::from(refusals.count)] { refusals.count } else { 0 }
    }
}
