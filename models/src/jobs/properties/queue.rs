//! The backlog as the manual describes it: a plain list of the open jobs, each with the contractors that have passed on it.

use std::collections::{BTreeMap, BTreeSet};

use althing::NodeId;
use althing::contract_net::jobs::Timer;

use super::waits::{MAX_WAIT_DOUBLINGS, Wait};

/// A backoff begins at a quarter of a lease, and doubles up to 64 leases.
const MAX_DOUBLINGS: u8 = 8;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Queue {
    pub(super) jobs: Vec<Job>,
    /// The doublings of the running timers after which passes expire.
    pub(super) reoffers: BTreeSet<u8>,
    /// A contractor without an entry waits for a quarter of a lease.
    pub(super) waits: BTreeMap<NodeId, Wait>,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Job {
    pub(super) task: &'static str,
    /// Who has passed on it, and at which load.
    pub(super) passes: BTreeMap<NodeId, u32>,
    /// Whether the manager may have dropped some of these passes. It does that when an older job is requeued.
    pub(super) are_passes_doubtful: bool,
    /// The number of its offers in sessions, once one was seen.
    pub(super) number: Option<u64>,
    /// An award has its key.
    is_held: bool,
    /// How often it has backed off after a lost attempt.
    backoffs: u8,
    /// How often it has been unwanted since a recovery.
    pub(super) refusals: u8,
    /// The timer that ends its backoff or delay.
    sleeps_until: Option<Timer>,
    /// It goes to the end of the queue when it wakes up.
    goes_last: bool,
    /// It has backed off after a lost attempt before.
    was_lost: bool,
    /// The reoffer timers at whose start it was not behind the last waiting job.
    pub(super) early_for: BTreeSet<u8>,
    /// The contractors whose wait has last doubled after a timer for which it was early.
    pub(super) declined_by: BTreeSet<NodeId>,
}

impl Queue {
    /// Drops the jobs that are not among these, and adds the new ones at the end. `held` has the keys of the awards.
    pub(super) fn set_open(&mut self, tasks: &[&'static str], held: &[&str]) {
        self.jobs.retain(|job| tasks.contains(&job.task));
        for task in tasks {
            if self.jobs.iter().all(|job| job.task != *task) {
                self.jobs.push(Job { task, is_held: held.contains(&&task[..1]), ..Job::default() });
            }
        }
    }

    /// The jobs that can be offered, in order.
    pub(super) fn waiting(&self) -> impl Iterator<Item = &Job> {
        self.jobs.iter().filter(|job| job.waits())
    }

    pub(super) fn change(&mut self, task: &str, change: impl FnOnce(&mut Job)) {
        self.jobs.iter_mut().find(|job| job.task == task).map(change);
    }

    pub(super) fn award(&mut self, task: &str) {
        self.change(task, |job| job.is_held = true);
    }

    /// The key is free without a setback. Its job keeps its place, and everybody is asked about it again.
    pub(super) fn release(&mut self, key: &str) {
        let Some(place) = self.jobs.iter().position(|job| job.task.starts_with(key)) else { return };
        let job = &mut self.jobs[place];
        job.passes.clear();
        job.is_held = false;
        job.sleeps_until = None;
        job.goes_last = false;
        self.jobs[place..].iter_mut().for_each(|job| job.are_passes_doubtful = !job.passes.is_empty());
    }

    /// Lets a job sleep until this timer expires. Returns how often a backoff must have doubled.
    pub(super) fn sleep(&mut self, task: &str, timer: Option<Timer>, is_unwanted: bool) -> u8 {
        let is_delay = matches!(timer, Some(Timer::Delay(..)));
        let is_lost = !is_unwanted && !is_delay;
        let goes_last = !is_lost || self.jobs.iter().any(|job| job.task == task && job.was_lost);
        if goes_last {
            self.move_to_end(task);
        }
        let Some(job) = self.jobs.iter_mut().find(|job| job.task == task) else { return 0 };
        let doublings = if is_unwanted { job.refusals.min(MAX_WAIT_DOUBLINGS) } else { job.backoffs };
        job.backoffs = MAX_DOUBLINGS.min(job.backoffs + u8::from(is_lost));
        job.refusals = MAX_DOUBLINGS.min(job.refusals + u8::from(is_unwanted));
        job.sleeps_until = timer;
        job.goes_last = goes_last;
        job.was_lost |= is_lost;
        doublings
    }

    /// The task of the job that sleeps until this timer expires.
    pub(super) fn sleeper(&self, timer: Timer) -> Option<&'static str> {
        self.jobs.iter().find(|job| job.sleeps_until == Some(timer)).map(|job| job.task)
    }

    pub(super) fn wake(&mut self, has_ended: impl Fn(Timer) -> bool) {
        for job in self.jobs.clone().iter().filter(|job| job.sleeps_until.is_some_and(&has_ended)) {
            if job.goes_last { self.move_to_end(job.task) } else { self.release(job.task) }
        }
    }

    /// A new contractor ends all backoffs, but no delay that work has asked for.
    pub(super) fn end_backoffs(&mut self) {
        self.wake(|timer| matches!(timer, Timer::Backoff(..)));
    }

    /// The manager may merge a contractor's passes, and then knows only the highest of their loads.
    pub(super) fn pass(&mut self, task: &str, node: NodeId, load: u32) {
        for job in &mut self.jobs {
            job.are_passes_doubtful |= job.passes.get(&node).is_some_and(|earlier| *earlier < load);
        }
        self.change(task, |job| _ = job.passes.insert(node, load));
    }

    pub(super) fn forget_passes(&mut self, node: NodeId) {
        self.jobs.iter_mut().for_each(|job| _ = job.passes.remove(&node));
    }

    fn move_to_end(&mut self, task: &str) {
        if let Some(place) = self.jobs.iter().position(|job| job.task == task) {
            let Job { task, backoffs, refusals, was_lost, .. } = self.jobs.remove(place);
            self.jobs.push(Job { task, backoffs, refusals, was_lost, ..Job::default() });
        }
    }
}

impl Job {
    /// A pass stands until the contractor's load falls below what it was.
    pub(super) fn has_pass(&self, node: NodeId, load: u32) -> bool {
        self.passes.get(&node).is_some_and(|load_at_pass| *load_at_pass <= load)
    }

    pub(super) fn waits(&self) -> bool {
        self.sleeps_until.is_none() && !self.is_held
    }
}
