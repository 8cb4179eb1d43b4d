//! The part of the judge for runs in which jobs keep failing and the manager restarts. All contractors bid for all jobs.

use std::collections::BTreeMap;

use super::judge::{Breaches, Law};
use super::run::{Event, Record};
use super::workload::Workload;
use crate::net::Seen;

/// Enough for the grace period after an attempt, for reconnecting to a restarted manager, and for the auctions.
const SLACK_MILLIS: u64 = 800;
/// A failing job may run twice at its first place. It gets one more turn if a waiting job's own awards were lost with it.
const MAX_TURNS: u32 = 3;

#[derive(Default)]
struct Judge {
    now: u64,
    restarted_at: u64,
    has_deaths: bool,
    members: BTreeMap<usize, Member>,
    /// Each job that has never started, with how often each other job has started since its submission or the latest restart.
    unstarted: BTreeMap<usize, BTreeMap<usize, u32>>,
    /// Each job that waits for its retry, with the time and the contractor of the request.
    retries: BTreeMap<usize, (u64, usize)>,
    breaches: Breaches,
}

struct Member {
    free_slots: u32,
    /// When `free_slots` last changed.
    changed_at: u64,
    /// When it has asked for a retry of which job.
    requests: Vec<(u64, usize)>,
}

impl Member {
    fn retries(&self, job: usize, since: u64) -> usize {
        self.requests.iter().filter(|(time, retried)| *time >= since && *retried == job).count()
    }
}

pub(super) fn judge_failures(workload: &Workload, record: &Record) -> Breaches {
    let mut judge = Judge::default();
    let mut attempts = vec![0; workload.jobs.len()];
    for &(time, event) in &record.events {
        if std::mem::replace(&mut judge.now, time) < time {
            judge.only_deaths_keep_jobs_apart(workload.failures.retry_millis);
        }
        match event {
            Event::Submitted { job } => drop(judge.unstarted.insert(job, BTreeMap::new())),
            Event::Joined { node, contractor } => {
                let member =
                    Member { free_slots: contractor.capacity, changed_at: time, requests: Vec::new() };
                judge.members.insert(node, member);
            }
            Event::Departed { node, .. } => {
                judge.members.remove(&node);
                judge.has_deaths = true;
            }
            Event::ManagerRestarted => {
                judge.restarted_at = time;
                judge.unstarted.values_mut().for_each(BTreeMap::clear);
            }
            Event::Seen { node, job, what: Seen::Start } => {
                attempts[job] += 1;
                judge.failures_block_nobody(job);
                judge.judge_retry(node, job, workload);
                judge.change(node, |member| member.free_slots -= 1);
            }
            Event::Seen { node, what: Seen::End, .. } => judge.change(node, |member| member.free_slots += 1),
            Event::Seen { what: Seen::Bid | Seen::Pass, .. } => {}
            Event::AskedForRetry { node, job } => {
                if workload.jobs[job].limit.is_none_or(|limit| attempts[job] < limit.get()) {
                    judge.retries.insert(job, (time, node));
                }
                judge.change(node, |member| {
                    member.free_slots += 1;
                    member.requests.push((time, job));
                });
            }
        }
    }
    if let Some(job) = judge.unstarted.keys().next() {
        judge.breach(Law::FailuresBlockNobody, format!("job {job} has never started"));
    }
    judge.breaches
}

impl Judge {
    fn failures_block_nobody(&mut self, job: usize) {
        self.unstarted.remove(&job);
        self.unstarted.values_mut().for_each(|turns| *turns.entry(job).or_default() += 1);
        if let Some((starved, _)) = self.unstarted.iter().find(|(_, turns)| turns[&job] > MAX_TURNS) {
            self.breach(Law::FailuresBlockNobody, format!("job {job} keeps starting before job {starved}"));
        }
    }

    fn judge_retry(&mut self, node: usize, job: usize, workload: &Workload) {
        let Some((asked_at, asked_by)) = self.retries.remove(&job) else { return };
        let delay = workload.failures.retry_millis;
        if self.now < asked_at + delay {
            self.breach(
                Law::DelaysAreKept,
                format!("job {job} starts after {} of {delay} ms", self.now - asked_at),
            );
        }
        // A restarted manager has forgotten who asked. In a large team, the idle contractor may not have been offered the job.
        let since = self.restarted_at + SLACK_MILLIS;
        if node == asked_by
            && self.members.len() <= workload.largest_small_team()
            && self.members.get(&node).is_some_and(|member| member.retries(job, since) > 1)
            && let Some(idler) = self.idler(job)
        {
            self.breach(
                Law::RetriesMoveOn,
                format!("job {job} returns to {node}, although {idler} has room"),
            );
        }
    }

    fn only_deaths_keep_jobs_apart(&mut self, delay: u64) {
        let is_overdue = |asked_at: u64| asked_at.max(self.restarted_at) + delay + SLACK_MILLIS < self.now;
        let mut overdue = self.retries.iter().filter(|(_, (asked_at, _))| is_overdue(*asked_at));
        if !self.has_deaths
            && let Some((job, idler)) = overdue.find_map(|(job, _)| Some((job, self.idler(*job)?)))
        {
            self.breach(Law::OnlyDeathsKeepJobsApart, format!("job {job} waits, although {idler} has room"));
        }
    }

    /// A contractor that has had room for a while, and has never asked to retry this job.
    fn idler(&self, job: usize) -> Option<usize> {
        let is_idle = |member: &Member| member.free_slots > 0 && member.changed_at + SLACK_MILLIS < self.now;
        let idler = self.members.iter().find(|(_, member)| is_idle(member) && member.retries(job, 0) == 0);
        idler.map(|(node, _)| *node)
    }

    fn change(&mut self, node: usize, change: impl FnOnce(&mut Member)) {
        if let Some(member) = self.members.get_mut(&node) {
            change(member);
            member.changed_at = self.now;
        }
    }

    fn breach(&mut self, law: Law, text: String) {
        self.breaches.entry(law).or_insert(format!("at {} ms, {text}", self.now));
    }
}
