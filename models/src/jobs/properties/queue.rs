//! The backlog as the manual describes it: a plain list of the open jobs, each with the contractors that have passed on it.

use althing::contract_net::jobs::Timer;
use althing::{NodeId, NodeSet};

/// A backoff begins at a quarter of a lease, and doubles up to 64 leases.
const MAX_DOUBLINGS: u8 = 8;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Queue {
    jobs: Vec<Job>,
    /// Whether the timer runs after which passes expire.
    has_reoffer: bool,
    /// How often passes have expired since no job was left waiting.
    reoffers: u8,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Job {
    pub(super) task: &'static str,
    pub(super) passed: NodeSet,
    /// The number of its offers in sessions, once one was seen.
    pub(super) number: Option<u64>,
    /// An award has its key.
    is_held: bool,
    /// It was awarded from this place, and returns here if it is given back.
    has_place: bool,
    backoffs: u8,
    /// The timer that ends its backoff.
    sleeps_until: Option<Timer>,
    /// Whether it was not behind the last waiting job when the reoffer timer started.
    is_early: bool,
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
        self.change(task, |job| *job = Job { is_held: true, has_place: true, ..*job });
    }

    /// The key is free without a setback. Everybody is asked about its job again.
    pub(super) fn release(&mut self, key: &str) {
        match self.jobs.iter_mut().find(|job| job.task.starts_with(key)) {
            Some(job) if job.has_place => *job = Job { is_held: false, passed: NodeSet::EMPTY, ..*job },
            _ => self.requeue(key),
        }
    }

    /// Returns how often the backoff must have doubled.
    pub(super) fn back_off(&mut self, task: &str, timer: Option<Timer>) -> u8 {
        self.requeue(task);
        let Some(job) = self.jobs.last_mut() else { return 0 };
        let doublings = job.backoffs;
        job.backoffs = MAX_DOUBLINGS.min(doublings + 1);
        job.sleeps_until = timer;
        doublings
    }

    pub(super) fn wake(&mut self, has_ended: impl Fn(Timer) -> bool) {
        for job in self.jobs.clone().iter().filter(|job| job.sleeps_until.is_some_and(&has_ended)) {
            self.requeue(job.task);
        }
    }

    pub(super) fn forget_passes(&mut self, node: NodeId) {
        self.jobs.iter_mut().for_each(|job| job.passed = job.passed.without(node));
    }

    /// Only the contractors that have got to the end of the queue, as it was when the timer started, begin again.
    pub(super) fn expire_passes(&mut self) {
        self.has_reoffer = false;
        self.reoffers = MAX_DOUBLINGS.min(self.reoffers + 1);
        let early = self.waiting().filter(|job| job.is_early);
        for node in early.fold(NodeSet::first(4), |all, job| all.intersection(job.passed)) {
            self.forget_passes(node);
        }
        self.jobs.iter_mut().for_each(|job| job.is_early = false);
    }

    /// The waiting jobs on which all members have passed.
    pub(super) fn unwanted(&self, members: NodeSet) -> Vec<&'static str> {
        let is_unwanted = |job: &&Job| !members.is_empty() && job.passed.intersection(members) == members;
        self.waiting().filter(is_unwanted).map(|job| job.task).collect()
    }

    /// A timer must start if an idle contractor has passed on all waiting jobs. Returns how often it has doubled.
    pub(super) fn reoffer(&mut self, idle: NodeSet) -> Option<u8> {
        let Some(last) = self.jobs.iter().rposition(Job::waits) else {
            self.reoffers = 0;
            return None;
        };
        if self.has_reoffer || self.waiting().fold(idle, |all, job| all.intersection(job.passed)).is_empty() {
            return None;
        }
        self.has_reoffer = true;
        self.jobs[..=last].iter_mut().for_each(|job| job.is_early = true);
        Some(self.reoffers)
    }

    /// Moves the job with this key to the end.
    fn requeue(&mut self, key: &str) {
        if let Some(place) = self.jobs.iter().position(|job| job.task.starts_with(key)) {
            let Job { task, backoffs, .. } = self.jobs.remove(place);
            self.jobs.push(Job { task, backoffs, ..Job::default() });
        }
    }
}

impl Job {
    fn waits(&self) -> bool {
        self.sleeps_until.is_none() && !self.is_held
    }
}
