//! Protects a job's last attempt from the faults of others. A bid that would put it at risk counts as a pass.
//!
//! 1. It does not share a contractor with a *suspect*: a job whose earlier contractor has died. Otherwise, the jobs that were
//!    lost with a poison job would be retried with it, until all of them reach their limits.
//! 2. It does not return to a contractor whose work has asked to retry it, while another one may still want it. A broken
//!    contractor fails at once, and so is always the one with room.

use alloc::collections::BTreeSet;
use alloc::vec::Vec;

use super::{Bidder, Job, Market, Place};
use crate::contract_net::TaskId;
use crate::node::NodeId;

/// The awards in force that rule 1 is about, by contractor. A restart of the manager forgets them.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Risks {
    suspects: BTreeSet<(NodeId, TaskId)>,
    last_attempts: BTreeSet<(NodeId, TaskId)>,
}

impl Risks {
    pub(super) fn begin(&mut self, node: NodeId, attempt: TaskId, job: &Job) {
        self.suspects.extend(job.is_suspect.then_some((node, attempt)));
        self.last_attempts.extend(is_last_attempt(job).then_some((node, attempt)));
    }

    pub(super) fn end(&mut self, node: NodeId, attempt: TaskId) {
        self.suspects.remove(&(node, attempt));
        self.last_attempts.remove(&(node, attempt));
    }

    /// Whether rule 1 keeps this job away from this contractor.
    fn conflict(&self, node: NodeId, job: &Job) -> bool {
        let runs_any = |awards: &BTreeSet<(NodeId, TaskId)>| {
            awards.range((node, TaskId::default())..).next().is_some_and(|(holder, _)| *holder == node)
        };
        job.is_suspect && runs_any(&self.last_attempts) || is_last_attempt(job) && runs_any(&self.suspects)
    }
}

impl Market {
    /// Whether either rule forbids this contractor to get this job.
    pub(super) fn is_barred(&self, node: NodeId, place: Place) -> bool {
        let Some(job) = self.backlog.waiting.get(&place) else { return false };
        let may_want = |(other, bidder): (&NodeId, &Bidder)| {
            bidder.capacity > 0
                && !bidder.is_slow
                && !bidder.has_passed(place)
                && !job.retried_by.contains_key(other)
        };
        self.risks.conflict(node, job)
            || is_last_attempt(job) && job.retried_by.contains_key(&node) && self.bidders.iter().any(may_want)
    }

    /// A contractor may have won a risky job since it has bid for this one.
    pub(super) fn bar_conflicting_bids(&mut self, place: Place) {
        let Some(job) = self.backlog.waiting.get(&place) else { return };
        let bidders = job.auction.offers.iter().filter(|(_, offer)| !offer.is_pending).map(|(node, _)| *node);
        let barred: Vec<_> = bidders.filter(|node| self.risks.conflict(*node, job)).collect();
        barred.into_iter().for_each(|node| self.bar(node, place));
    }

    /// Treats a bid as a pass.
    pub(super) fn bar(&mut self, node: NodeId, place: Place) {
        let (Some(bidder), Some(job)) = (self.bidders.get_mut(&node), self.backlog.waiting.get(&place))
        else {
            return;
        };
        bidder.has_conflicts |= self.risks.conflict(node, job);
        let load = bidder.load;
        self.withdraw(node, place);
        self.pass(node, place, load);
    }
}

fn is_last_attempt(job: &Job) -> bool {
    job.lot.attempts_left == Some(1)
}
