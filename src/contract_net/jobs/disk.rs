//! What both sides store: the disk of the inner machine, and what jobs add to it. These types are `pub` only because they
//! are a machine's `Durable`. The host stores variants by their position, so add new ones at the end.

use alloc::collections::BTreeMap;

use super::Text;
use crate::clock::Timing;
use crate::contract_net::ledger::Command;
use crate::contract_net::{Ledger, Promises, TaskId, contractor};
use crate::machine::Durable;

/// A job that was submitted and not removed.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
pub struct Job {
    /// What is to be done.
    pub task: Text,
    /// The result, which never changes.
    pub result: Option<Text>,
    /// Its place in the order of submission.
    pub(super) number: u64,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
pub struct ManagerDisk {
    pub(super) ledger: Ledger,
    pub(super) jobs: Jobs,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
pub(super) struct Jobs {
    pub(super) by_key: BTreeMap<Text, Job>,
    /// Every task of the ledger is in here.
    pub(super) attempts: BTreeMap<TaskId, Attempt>,
    pub(super) latest_attempt: TaskId,
    submitted: u64,
    /// The size of all keys, tasks and results in `by_key`.
    pub(super) bytes: u64,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
pub(super) struct Attempt {
    pub(super) key: Text,
    pub(super) timing: Timing,
    /// The job was removed. The lease is no longer renewed.
    pub(super) is_withdrawn: bool,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
#[non_exhaustive]
pub enum ManagerWrite {
    Ledger(Command),
    Submit { key: Text, task: Text },
    Begin { attempt: TaskId, key: Text, timing: Timing },
    Finish { key: Text, result: Text },
    End(TaskId),
    Remove(Text),
}

impl Durable for ManagerDisk {
    type Write = ManagerWrite;

    fn apply(&mut self, write: &ManagerWrite) {
        if let ManagerWrite::Ledger(command) = write {
            Durable::apply(&mut self.ledger, command);
        }
        self.jobs.apply(write);
    }
}

impl Durable for Jobs {
    type Write = ManagerWrite;

    fn apply(&mut self, write: &ManagerWrite) {
        match write {
            ManagerWrite::Ledger(_) => {}
            ManagerWrite::Submit { key, task } => {
                self.submitted = self.submitted.saturating_add(1);
                self.bytes = self.bytes.saturating_add((key.len() + task.len()) as u64);
                self.by_key
                    .insert(key.clone(), Job { task: task.clone(), result: None, number: self.submitted });
            }
            ManagerWrite::Begin { attempt, key, timing } => {
                self.latest_attempt = *attempt;
                self.attempts
                    .insert(*attempt, Attempt { key: key.clone(), timing: *timing, is_withdrawn: false });
            }
            ManagerWrite::Finish { key, result } => {
                let Some(job) = self.by_key.get_mut(key) else { return };
                self.bytes = self.bytes.saturating_add(result.len() as u64);
                job.result = Some(result.clone());
            }
            ManagerWrite::End(attempt) => drop(self.attempts.remove(attempt)),
            ManagerWrite::Remove(key) => {
                let Some(job) = self.by_key.remove(key) else { return };
                let bytes = key.len() + job.task.len() + job.result.map_or(0, |result| result.len());
                self.bytes = self.bytes.saturating_sub(bytes as u64);
                self.attempts.values_mut().for_each(|attempt| attempt.is_withdrawn |= attempt.key == *key);
            }
        }
    }
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
pub struct ContractorDisk {
    pub(super) promises: Promises,
    pub(super) results: Results,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
pub(super) struct Results {
    pub(super) by_attempt: BTreeMap<TaskId, Text>,
    /// The highest attempt that was forgotten.
    pub(super) forgotten: TaskId,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
#[non_exhaustive]
pub enum ContractorWrite {
    Promises(contractor::Write),
    Result(TaskId, Text),
    Forget(TaskId),
}

impl Durable for ContractorDisk {
    type Write = ContractorWrite;

    fn apply(&mut self, write: &ContractorWrite) {
        match write {
            ContractorWrite::Promises(write) => self.promises.apply(write),
            ContractorWrite::Result(..) => {}
            ContractorWrite::Forget(attempt) => self.promises.forget(*attempt),
        }
        self.results.apply(write);
    }
}

impl Durable for Results {
    type Write = ContractorWrite;

    fn apply(&mut self, write: &ContractorWrite) {
        match write {
            ContractorWrite::Promises(_) => {}
            ContractorWrite::Result(attempt, result) => {
                drop(self.by_attempt.insert(*attempt, result.clone()))
            }
            ContractorWrite::Forget(attempt) => {
                self.by_attempt.remove(attempt);
                self.forgotten = self.forgotten.max(*attempt);
            }
        }
    }
}
