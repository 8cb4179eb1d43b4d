//! Says why nobody works on a task.

use alloc::collections::{BTreeMap, BTreeSet};
use core::fmt;

use crate::contract_net::ids::{Money, TaskId};
use crate::contract_net::ledger::Phase;
use crate::task_market::awards::queue::Sort;
use crate::task_market::rules::Rules;
use crate::task_market::server::Pause;
use crate::task_market::touches::Effort;
use crate::task_market::{TaskServer, Text};

/// Why nobody works on a task that has not ended.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
pub enum Why {
    /// Another task must be done first.
    After(TaskId),
    /// A task that touches the same thing is in progress, was cancelled and has not stopped yet, or comes first.
    Touched {
        /// The thing.
        thing: Text,
        /// The task.
        by: TaskId,
    },
    /// No agent that asks for work offers this capability.
    Missing(Text),
    /// There are agents for each capability, but none has all of them.
    Apart,
    /// All agents that could do it ask for more than the price limit.
    TooExpensive,
    /// All agents that could do it are working on something else, or haven't asked again.
    Busy,
    /// No agent has asked for work yet.
    NoAgents,
}

/// What the agents offer for each sort of task. An answer with many tasks works that out only once.
pub(super) type Supplies = BTreeMap<Sort, Result<Money, Why>>;

impl<R: Rules> TaskServer<R> {
    pub(super) fn why(&self, task: TaskId, supplies: &mut Supplies, effort: &mut Effort) -> Option<Why> {
        let (ledger, known) = (self.ledger(), self.ledger().task(task)?);
        let is_open = |task: &&TaskId| ledger.task(**task).is_some_and(|it| it.phase != Phase::Done);
        match known.phase {
            Phase::Waiting { .. } => return known.terms.after.iter().find(is_open).copied().map(Why::After),
            Phase::Bidding => {}
            Phase::Awarded | Phase::Done | Phase::Cancelled | Phase::Unallocated(_) => return None,
        }
        match self.pause(task) {
            Some(Pause::Subtasks) => return self.unfinished_subtasks(task).last().map(Why::After),
            Some(Pause::Backoff(_)) => return None, // Its details say why.
            Some(Pause::Declined(..)) | None => {}
        }
        if let Some(conflict) = self.queue.conflict(task, known, self.rules(), effort) {
            return Some(Why::Touched { thing: conflict.name.clone(), by: conflict.by });
        }
        let needs = &self.list().entry(task)?.needs;
        let sort = (known.terms.needs, self.state.named_kind(task).cloned());
        let supply = supplies.entry(sort).or_insert_with(|| {
            effort.add((ledger.agents().count() + self.waiters.asking().len()) * (1 + needs.len()));
            self.supply(needs, self.state.kind(task))
        });
        Some(match supply {
            Ok(cost) if *cost > known.reserve => Why::TooExpensive,
            Ok(_) => Why::Busy,
            Err(why) => why.clone(),
        })
    }

    /// The lowest cost of the waiting agents that have these capabilities, or why none will come.
    fn supply(&self, needs: &BTreeSet<Text>, kind: &str) -> Result<Money, Why> {
        let members = || self.ledger().agents().filter(|(_, agent)| agent.is_member);
        let offers = || members().filter_map(|(agent, _)| self.list().can(agent));
        if members().next().is_none() {
            return Err(Why::NoAgents);
        }
        if let Some(missing) = needs.iter().find(|name| !offers().any(|can| can.contains(*name))) {
            return Err(Why::Missing(missing.clone()));
        }
        if !offers().any(|can| needs.is_subset(can)) {
            return Err(Why::Apart);
        }
        let able = self.waiters.asking().iter().filter(|asking| needs.is_subset(&asking.ask.can));
        able.map(|asking| asking.bids.of(kind).cost).min().ok_or(Why::Busy)
    }
}

impl fmt::Display for Why {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::After(task) => write!(f, "waits for task {task}"),
            Self::Touched { thing, by } => write!(f, "waits for task {by}, which touches `{thing}`, too"),
            Self::Missing(name) => write!(f, "needs `{name}`; no connected agent offers it"),
            Self::Apart => f.write_str("no connected agent has all capabilities that it needs"),
            Self::TooExpensive => {
                f.write_str("the agents that could do it ask for more than its price limit")
            }
            Self::Busy => f.write_str("waits for an agent that can do it to ask for work"),
            Self::NoAgents => f.write_str("no agent has asked for work yet"),
        }
    }
}
