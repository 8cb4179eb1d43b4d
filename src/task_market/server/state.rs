//! The replicated state: the list, and what was promised about its tasks.

use alloc::collections::BTreeMap;
use core::time::Duration;

use crate::contract_net::ids::{Epoch, TaskId};
use crate::contract_net::ledger::{Command, Phase};
use crate::contract_net::message::Pricing;
use crate::machine::Durable;
use crate::task_market::server::VERSION;
use crate::task_market::{self, TaskList};

/// How many encoded bytes of agents the first part of version 1 can hold, in a message of 16 MiB.
pub(in crate::task_market) const AGENTS_IN_ONE_PART: u64 = 15 << 20;

/// What is on the disk. In version 1, it is encoded like a [`TaskList`].
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct State {
    pub(super) list: TaskList,
    /// `None` in version 1.
    pub(super) promises: Option<Promises>,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Promises {
    /// The policy for the tasks from each number on. The last one is in force.
    pub policies: BTreeMap<TaskId, Policy>,
    /// The lease length of each awarded task, and of each cancelled task whose agent may still be working.
    pub leases: BTreeMap<TaskId, Duration>,
    /// The lowest epoch for awards since the latest restore; 0 if there was none.
    pub first_token: Epoch,
}

/// What a leader promises for new tasks and awards.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
#[non_exhaustive]
pub struct Policy {
    /// How long an agent may be silent.
    pub lease: Duration,
    /// How the price of a task depends on the bids.
    pub pricing: Pricing,
    /// How long a finished task is retained, in [tidy intervals](super::Timer::TIDY).
    pub keep: u32,
}

impl Default for Policy {
    fn default() -> Self {
        Self { lease: Duration::ZERO, pricing: Pricing::AsBid, keep: 0 }
    }
}

/// A change of the state.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[non_exhaustive]
pub enum Write {
    /// A write of version 1, and encoded like one.
    List(task_market::Write),
    /// A write that needs version 2.
    Change(Change),
}

/// A write that version 1 doesn't have.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
#[non_exhaustive]
pub enum Change {
    /// The list switches to version 2. This policy applies to all tasks and awards so far.
    Upgrade(Policy),
    /// This policy applies to later tasks and awards.
    Policy(Policy),
    /// The agent of this cancelled task has confirmed, or its lease has ended.
    Stopped(TaskId),
    /// The list is full. So it is tidied with this `keep`, even where a task was posted with a longer one.
    Evict(u32),
}

impl From<task_market::Write> for Write {
    fn from(write: task_market::Write) -> Self {
        Self::List(write)
    }
}

impl From<Change> for Write {
    fn from(change: Change) -> Self {
        Self::Change(change)
    }
}

impl From<TaskList> for State {
    /// A state of version 1.
    fn from(list: TaskList) -> Self {
        Self { list, promises: None }
    }
}

impl State {
    /// The tasks.
    pub fn list(&self) -> &TaskList {
        &self.list
    }

    /// The version of the data: 1 or 2.
    pub fn version(&self) -> u32 {
        if self.promises.is_some() { VERSION } else { 1 }
    }

    /// The policy with which a task was posted. Version 1 has none.
    pub fn policy_of(&self, task: TaskId) -> Option<Policy> {
        self.promises.as_ref()?.policy_of(task)
    }

    /// The policy for new tasks and awards.
    pub(in crate::task_market) fn policy(&self) -> Option<Policy> {
        self.policy_of(TaskId::new(u64::MAX))
    }

    /// The length of a task's active lease. Version 1 doesn't record it.
    pub fn lease_of(&self, task: TaskId) -> Option<Duration> {
        self.promises.as_ref()?.leases.get(&task).copied()
    }

    /// The lowest epoch for awards since the latest [restore](Self::restored); 0 if there was none.
    pub(in crate::task_market) fn first_token(&self) -> Epoch {
        self.promises.as_ref().map_or(Epoch::default(), |promises| promises.first_token)
    }

    /// Whether the task is cancelled, but its agent may still work on it.
    pub fn is_stopping(&self, task: TaskId) -> bool {
        self.lease_of(task).is_some()
            && self.list.ledger().task(task).is_some_and(|it| it.phase == Phase::Cancelled)
    }
}

impl Durable for State {
    type Write = Write;

    fn apply(&mut self, write: &Write) {
        let list = &mut self.list;
        match (write, &mut self.promises) {
            (Write::List(write), None) => list.apply(write),
            (Write::Change(Change::Upgrade(policy)), None) => {
                self.promises = Some(Promises::of(list, *policy))
            }
            (Write::List(write), Some(promises)) => promises.apply(list, write),
            (Write::Change(change), Some(promises)) => promises.change(list, change),
            (Write::Change(_), None) => {} // No machine writes this.
        }
    }

    /// Each part has the leases of its tasks. The first one also has all policies.
    ///
    /// Version 1 has all agents in the first part, unless no message could hold them. Then its parts are encoded in
    /// version 2, without any promises, so that an older server fails on them instead of dropping agents.
    fn part_after(&self, before: Option<&Self>) -> Option<Self> {
        let nothing = (self.list.sizes().encoded_agents > AGENTS_IN_ONE_PART).then(Promises::default);
        let all = self.promises.as_ref().or(nothing.as_ref());
        let list = self.list.cut(before.map(|before| &before.list), all.is_some())?;
        let promises = all.map(|all| Promises {
            policies: if before.is_none() { all.policies.clone() } else { BTreeMap::new() },
            leases: list.after(None).filter_map(|task| Some((task, *all.leases.get(&task)?))).collect(),
            first_token: all.first_token,
        });
        Some(Self { list, promises })
    }

    fn add_part(&mut self, part: Self) {
        self.list.add_part(part.list);
        if let Some(Promises { policies, leases, first_token }) = part.promises
            && (self.promises.is_some() || !policies.is_empty())
        {
            let promises = self.promises.get_or_insert_default();
            promises.policies.extend(policies);
            promises.leases.extend(leases);
            promises.first_token = first_token;
        }
    }
}

impl Promises {
    /// The promises of a list of version 1.
    pub(super) fn of(list: &TaskList, policy: Policy) -> Self {
        let awarded = list.ledger().tasks().filter(|(_, task)| task.phase == Phase::Awarded);
        let leases = awarded.map(|(task, _)| (task, policy.lease)).collect();
        Self { policies: [(TaskId::default(), policy)].into(), leases, first_token: Epoch::default() }
    }

    fn policy_of(&self, task: TaskId) -> Option<Policy> {
        self.policies.range(..=task).next_back().map(|(_, policy)| *policy)
    }

    fn apply(&mut self, list: &mut TaskList, write: &task_market::Write) {
        use task_market::Write::{Command as Ledger, Deliver, GiveBack, Join, Post, Tidy};
        match write {
            Ledger(Command::Award { task, .. }) => {
                self.leases.extend(self.policies.last_key_value().map(|(_, policy)| (*task, policy.lease)));
            }
            Deliver { task, .. } | GiveBack { task, .. } => drop(self.leases.remove(task)),
            Tidy { keep } => return self.tidy(list, |policy| policy.keep.max(*keep)),
            Post { .. } | Join { .. } | Ledger(_) => {}
        }
        list.apply(write);
    }

    fn change(&mut self, list: &mut TaskList, change: &Change) {
        match change {
            Change::Upgrade(_) => {} // No machine writes this twice.
            Change::Policy(policy) => {
                self.policies.insert(list.next().unwrap_or(TaskId::new(u64::MAX)), *policy);
            }
            Change::Stopped(task) => drop(self.leases.remove(task)),
            Change::Evict(keep) => self.tidy(list, |_| *keep),
        }
    }

    /// Forgets old tasks whose leases have ended, and the policies that no task has any more.
    fn tidy(&mut self, list: &mut TaskList, keep: impl Fn(Policy) -> u32) {
        list.tidy(|task| self.policy_of(task).filter(|_| !self.leases.contains_key(&task)).map(&keep));
        let starts: alloc::vec::Vec<_> = self.policies.keys().copied().collect();
        for (first, next) in starts.iter().zip(starts.iter().skip(1)) {
            if !list.has_any(*first..*next) {
                self.policies.remove(first);
            }
        }
    }
}

#[cfg(feature = "raft")]
impl crate::raft::Command for Write {
    fn bytes(&self) -> u64 {
        match self {
            Self::List(write) => write.bytes(),
            Self::Change(_) => 64,
        }
    }
}
