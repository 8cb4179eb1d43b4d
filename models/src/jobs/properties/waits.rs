//! The waits after passes: how they double, and which bids end them.

use std::collections::BTreeMap;

use althing::NodeId;

use super::auctions::Bidder;
use super::queue::{Job, Queue};

/// In a backlog as small as the model's, a wait after passes doubles up to eight leases.
pub(super) const MAX_WAIT_DOUBLINGS: u8 = 5;

/// A contractor's wait until its passes expire.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum Wait {
    Doubled(u8),
    /// The manager may have dropped some passes, so it is not known whether the others have expired.
    Unknown,
}

impl Queue {
    /// Whether this contractor's wait may have doubled this often.
    pub(super) fn may_wait(&self, node: NodeId, doublings: u8) -> bool {
        match self.waits.get(&node) {
            None => doublings == 0,
            Some(Wait::Doubled(own)) => doublings == *own,
            Some(Wait::Unknown) => doublings <= MAX_WAIT_DOUBLINGS,
        }
    }

    pub(super) fn start_reoffer(&mut self, doublings: u8) {
        self.reoffers.insert(doublings);

        let end = self.jobs.iter().rposition(Job::waits).map_or(0, |last| last + 1);
        for job in &mut self.jobs[..end] {
            job.early_for.insert(doublings);
        }
    }

    /// A contractor's passes expire only if it has passed on all jobs that were waiting when the timer started.
    pub(super) fn expire_passes(&mut self, doublings: u8, bidders: &BTreeMap<NodeId, Bidder>) {
        if !self.reoffers.remove(&doublings) {
            return;
        }

        for (&node, bidder) in bidders {
            let early = || self.waiting().filter(|job| job.early_for.contains(&doublings));
            let may_have_pass = |job: &Job| job.has_pass(node, bidder.load) || job.are_passes_doubtful;
            if !self.may_wait(node, doublings) || !early().all(may_have_pass) {
                continue;
            }

            if self.waits.get(&node) == Some(&Wait::Unknown) || early().any(|job| job.are_passes_doubtful) {
                self.waits.insert(node, Wait::Unknown);
                for job in &mut self.jobs {
                    job.are_passes_doubtful |= job.passes.contains_key(&node);
                }
                continue;
            }

            if early().next().is_some() {
                self.double_wait(node, doublings);
            }
            self.forget_passes(node);
        }

        for job in &mut self.jobs {
            job.early_for.remove(&doublings);
        }
    }

    /// A bid for a declined job ends the bidder's wait. It also resets the backoffs of the jobs that have been unwanted
    /// at most once more than this one.
    pub(super) fn bid(&mut self, task: &str, node: NodeId) {
        let Some(job) = self.waiting().find(|job| job.task == task) else { return };
        let refusals = job.refusals;

        let ends_wait =
            job.declined_by.contains(&node) || self.waiting().all(|job| !job.declined_by.contains(&node));
        if ends_wait && self.waits.get(&node) != Some(&Wait::Unknown) {
            self.end_wait(node);
        }

        for job in &mut self.jobs {
            if refusals > 0 && job.refusals <= refusals + 1 {
                job.refusals = 0;
            }
        }
    }

    pub(super) fn end_wait(&mut self, node: NodeId) {
        self.waits.remove(&node);
        for job in &mut self.jobs {
            job.declined_by.remove(&node);
        }
    }

    pub(super) fn end_all_waits(&mut self) {
        self.waits.clear();
        for job in &mut self.jobs {
            job.declined_by.clear();
        }
    }

    fn double_wait(&mut self, node: NodeId, doublings: u8) {
        self.end_wait(node);
        self.waits.insert(node, Wait::Doubled(MAX_WAIT_DOUBLINGS.min(doublings + 1)));
        for job in self.jobs.iter_mut().filter(|job| job.early_for.contains(&doublings)) {
            job.declined_by.insert(node);
        }
    }
}
