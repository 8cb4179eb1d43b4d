//! Judges a storm by what the workers do and what the client is told. It never looks into a machine.

use std::collections::{BTreeMap, BTreeSet};

use althing::NodeId;
use althing::contract_net::TaskId;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Law {
    /// No job has two workers at once.
    OneWorker,
    /// Each time the client reads a job's result, it is the same one, and a worker has produced it for that job.
    OneResult,
    /// No two starts have the same fencing token, and the tokens of one job grow.
    FreshTokens,
    /// Once the faults are over, each job gets its result.
    AllJobsEnd,
}

#[derive(Default)]
pub(super) struct Judge {
    /// The job of each attempt whose work runs.
    running: BTreeMap<(NodeId, TaskId), usize>,
    /// The job of each token so far.
    tokens: BTreeMap<TaskId, usize>,
    produced: BTreeSet<(usize, String)>,
    results: BTreeMap<usize, String>,
    /// The first breach of each law.
    breaches: BTreeMap<Law, String>,
}

impl Judge {
    pub(super) fn work_starts(&mut self, worker: NodeId, token: TaskId, job: usize) {
        if let Some(((rival, _), _)) = self.running.iter().find(|(_, other)| **other == job) {
            self.breach(Law::OneWorker, format!("{worker} starts job {job}, on which {rival} still works"));
        }
        self.running.insert((worker, token), job);

        if self.tokens.range(token..).any(|(earlier, other)| *earlier == token || *other == job) {
            self.breach(
                Law::FreshTokens,
                format!("{worker} starts job {job} with the stale token {token:?}"),
            );
        }
        self.tokens.insert(token, job);
    }

    pub(super) fn work_ends(&mut self, worker: NodeId, token: TaskId, result: Option<String>) {
        let job = self.running.remove(&(worker, token));
        self.produced.extend(job.zip(result));
    }

    /// A new leader's manager is read for all jobs, so a result that it has lost arrives here as `None`.
    pub(super) fn client_reads(&mut self, job: usize, result: Option<&str>) {
        if let Some(earlier) = self.results.get(&job).filter(|earlier| result != Some(earlier)) {
            self.breach(Law::OneResult, format!("job {job} had the result {earlier:?}, and now {result:?}"));
        }

        let Some(result) = result.map(String::from) else { return };
        if !self.produced.contains(&(job, result.clone())) {
            self.breach(Law::OneResult, format!("no work on job {job} has produced {result:?}"));
        }
        self.results.entry(job).or_insert(result);
    }

    pub(super) fn has_result(&self, job: usize) -> bool {
        self.results.contains_key(&job)
    }

    pub(super) fn was_started(&self, job: usize) -> bool {
        self.tokens.values().any(|other| *other == job)
    }

    pub(super) fn verdict(mut self, jobs: usize) -> BTreeMap<Law, String> {
        if let Some(job) = (0..jobs).find(|job| !self.has_result(*job)) {
            self.breach(Law::AllJobsEnd, format!("job {job} has no result"));
        }
        self.breaches
    }

    fn breach(&mut self, law: Law, text: String) {
        self.breaches.entry(law).or_insert(text);
    }
}
