//! The backlog as the manual describes it: a plain list of the open jobs, each with the contractors that have passed on it.

use althing::contract_net::jobs::Timer;
use althing::{NodeId, NodeSet};

/// A backoff begins at a quarter of a lease, and doubles up to 64 leases.
const MAX_DOUBLINGS: u8 = 8;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Queue {
    jobs: Vec<Job>,
    reoffer: Option<Reoffer>,
    /// How often passes have expired since no job was left waiting.
    reoffers: u8,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
struct Job {
    task: &'static str,
    passed: NodeSet,
    backoffs: u8,
    /// The timer that ends its backoff.
    sleeps_until: Option<Timer>,
    /// Whether it was ahead of the last waiting job when the reoffer timer started.
    is_early: bool,
}

/// The idle contractors have passed on every job, and others are busy.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct Reoffer {
    /// Those that have got to the end of the queue. Only they begin again.
    contractors: NodeSet,
    is_due: bool,
}

/// What a manager without an open auction must do.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Next {
    Announce(&'static str, NodeSet),
    /// Start the timer of a reoffer, doubled this often.
    Reoffer(u8),
    Wait,
}

impl Queue {
    /// Drops the jobs that are not among these, and adds the new ones at the end.
    pub(super) fn set_open(&mut self, tasks: &[&'static str]) {
        self.jobs.retain(|job| tasks.contains(&job.task));
        for task in tasks {
            if self.jobs.iter().all(|job| job.task != *task) {
                self.jobs.push(Job { task, ..Job::default() });
            }
        }
    }

    pub(super) fn pass(&mut self, task: &str, node: NodeId) {
        let Some(job) = self.jobs.iter_mut().find(|job| job.task == task) else { return };
        job.passed = job.passed.with(node);
        if let Some(reoffer) = self.reoffer.as_mut().filter(|_| !job.is_early) {
            reoffer.contractors = reoffer.contractors.with(node);
        }
    }

    /// Moves the job with this key to the end, where everybody is asked about it again.
    pub(super) fn requeue(&mut self, key: &str) {
        if let Some(place) = self.jobs.iter().position(|job| job.task.starts_with(key)) {
            let Job { task, backoffs, .. } = self.jobs.remove(place);
            self.jobs.push(Job { task, backoffs, ..Job::default() });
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

    pub(super) fn expire_passes(&mut self) {
        self.reoffer = self.reoffer.map(|it| Reoffer { is_due: true, ..it });
    }

    /// The waiting jobs on which all members have passed. `busy` has the keys of the attempts.
    pub(super) fn unwanted(&self, members: NodeSet, busy: &[&str]) -> Vec<&'static str> {
        let is_unwanted = |job: &&Job| !members.is_empty() && job.passed.intersection(members) == members;
        self.jobs.iter().filter(|job| job.waits(busy)).filter(is_unwanted).map(|job| job.task).collect()
    }

    /// The first waiting job goes to all idle contractors that have not passed on it.
    pub(super) fn next(&mut self, idle: NodeSet, busy: &[&str]) -> Next {
        let except = |all: NodeSet, some: NodeSet| some.iter().fold(all, NodeSet::without);
        if let Some(Reoffer { contractors, .. }) = self.reoffer.take_if(|it| it.is_due) {
            self.reoffers = MAX_DOUBLINGS.min(self.reoffers + 1);
            for job in &mut self.jobs {
                job.passed = except(job.passed, contractors);
                job.is_early = false;
            }
        }
        let Some(last) = self.jobs.iter().rposition(|job| job.waits(busy)) else {
            self.reoffers = 0;
            return Next::Wait;
        };
        if let Some(job) =
            self.jobs.iter().find(|job| job.waits(busy) && !except(idle, job.passed).is_empty())
        {
            return Next::Announce(job.task, except(idle, job.passed));
        }
        if idle.is_empty() || self.reoffer.is_some() {
            return Next::Wait;
        }
        self.reoffer = Some(Reoffer { contractors: self.jobs[last].passed, is_due: false });
        self.jobs[..last].iter_mut().for_each(|job| job.is_early = true);
        Next::Reoffer(self.reoffers)
    }
}

impl Job {
    fn waits(&self, busy: &[&str]) -> bool {
        self.sleeps_until.is_none() && !busy.contains(&&self.task[..1])
    }
}
