//! Protects a job's last attempt from the faults of others. A bid that would put it at risk counts as a pass.
//!
//! 1. It does not share a contractor with a *suspect*: a job whose earlier contractor has died. Otherwise, the jobs that were
//!    lost with a poison job would be retried with it, until all of them reach their limits.
//! 2. If the job has failed before, it goes to no contractor while one with a lower [`Doubt`] may still want it. A broken
//!    contractor fails at once, and so is always the one with room.

use alloc::collections::BTreeSet;
use alloc::vec::Vec;

use super::{Bidder, Job, Market, Place};
use crate::contract_net::TaskId;
use crate::contract_net::jobs::Rules;
use crate::node::NodeId;

/// The reasons to keep a last attempt from a contractor, with the stronger one first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default)]
struct Doubt {
    /// It fails at whatever it gets. Two such contractors could otherwise use up a job's attempts between them.
    is_broken: bool,
    has_failed_at_job: bool,
}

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
    pub(super) fn is_barred(&self, node: NodeId, place: Place, rules: impl Rules) -> bool {
        let Some(job) = self.backlog.waiting.get(&place) else { return false };
        self.risks.conflict(node, job) || self.has_safer_rival(node, place, job, rules)
    }

    /// Whether rule 2 keeps this job away from this contractor.
    fn has_safer_rival(&self, node: NodeId, place: Place, job: &Job, rules: impl Rules) -> bool {
        // With a limit of 1, every attempt is a last one. A contractor that seems broken could then never prove otherwise.
        if !is_last_attempt(job) || job.failures.is_empty() {
            return false;
        }

        let doubt = |node: NodeId, bidder: &Bidder| Doubt {
            is_broken: rules.is_broken(bidder.failures_in_a_row),
            has_failed_at_job: job.failures.of(node, bidder, rules) > 0,
        };
        let own_doubt = self.bidders.get(&node).map(|bidder| doubt(node, bidder)).unwrap_or_default();
        let may_want = |rival: &Bidder| rival.capacity > 0 && !rival.is_slow && !rival.has_passed(place);

        // The first clause spares a healthy contractor the search through the team.
        own_doubt > Doubt::default()
            && self.bidders.iter().any(|(other, rival)| may_want(rival) && doubt(*other, rival) < own_doubt)
    }

    /// Since a contractor has bid for this job, it may have won a risky job, or failed at others.
    pub(super) fn bar_risky_bids(&mut self, place: Place, rules: impl Rules) {
        let Some(job) = self.backlog.waiting.get(&place) else { return };
        let bidders = job.auction.offers.iter().filter(|(_, offer)| !offer.is_pending).map(|(node, _)| *node);
        let is_barred =
            |node: &NodeId| self.risks.conflict(*node, job) || self.has_safer_rival(*node, place, job, rules);
        let barred: Vec<_> = bidders.filter(is_barred).collect();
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
