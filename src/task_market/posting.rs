//! Adds tasks.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;

use crate::capabilities::Capabilities;
use crate::contract_net::ids::{Money, TaskId};
use crate::contract_net::ledger::Phase;
use crate::contract_net::message::Pricing;
use crate::contract_net::rules::Rules;
use crate::contract_net::terms::{Ratio, Terms};
use crate::task_market::admission::Denial;
use crate::task_market::skills::Skills;
use crate::task_market::{Answer, Entry, Out, Posting, Refusal, TaskRef, TaskServer, Text, Write};

/// The reserve of a task without a price limit.
pub(super) const NO_LIMIT: Money = Money::new(u64::MAX);

impl<R: Rules> TaskServer<R> {
    /// Adds all of these tasks, or none of them. Those that are in the list already stay as they are.
    pub(super) fn post(&mut self, tasks: Vec<Posting>, out: &mut Out<R>) -> Result<Answer, Denial> {
        let planned = self.plan(&tasks)?;
        let needs_new = self.list().skills().new_ones(tasks.iter().flat_map(|posting| &posting.needs)) > 0;
        let numbers = planned.iter().map(|planned| planned.task).collect();
        let mut skills = self.list().skills().clone();
        let new = tasks.iter().zip(planned).filter(|(_, planned)| planned.is_new);
        let new: Vec<_> = new
            .map(|(posting, it)| (it.task, Entry::new(posting), terms(posting, it.after, &mut skills)))
            .collect();
        self.admit_tasks(new.iter().map(|(_, entry, terms)| (entry, terms)))?;
        for (task, entry, terms) in new {
            self.record(Write::Post { task, terms, entry: entry.into() }, out);
        }
        if needs_new {
            // Those who wait may offer what was never needed before.
            let asks: Vec<_> = self.asking.iter().map(|asking| asking.ask.clone()).collect();
            for ask in asks {
                if self.admit_agent(&ask).is_ok() {
                    self.join(&ask, out);
                }
            }
        }
        Ok(Answer::Posted(numbers))
    }

    /// Numbers the tasks, and finds those that they depend on.
    fn plan(&self, tasks: &[Posting]) -> Result<Vec<Planned>, Refusal> {
        let (mut planned, mut keys) = (Vec::with_capacity(tasks.len()), BTreeMap::<&str, TaskId>::new());
        let mut next = self.list().next();
        for posting in tasks {
            let find = |key: &str| keys.get(key).copied().or_else(|| self.list().find(key));
            if let Some(task) = posting.key.as_ref().and_then(|key| find(key)) {
                planned.push(Planned { task, after: BTreeSet::new(), is_new: false });
                continue;
            }
            // Only new tasks are checked. The server that took a known one may have had other options.
            self.check(posting)?;
            let after = posting.after.iter().map(|after| {
                let task = match after {
                    TaskRef::Number(task) => Some(*task),
                    TaskRef::Key(key) => find(key),
                };
                let is_planned = |task| (self.list().next()..next).contains(&Some(task));
                let unknown =
                    || Refusal::UnknownDependency { title: posting.title.clone(), after: after.clone() };
                let task = task.ok_or_else(unknown)?;
                match self.ledger().task(task).map(|known| known.phase) {
                    None if is_planned(task) => Ok(task),
                    None => Err(unknown()),
                    Some(Phase::Cancelled | Phase::Unallocated(_)) => {
                        Err(Refusal::FailedDependency { title: posting.title.clone(), after: task })
                    }
                    Some(Phase::Waiting { .. } | Phase::Bidding | Phase::Awarded | Phase::Done) => Ok(task),
                }
            });
            let after = after.collect::<Result<BTreeSet<_>, _>>()?;
            let task = next.ok_or(Refusal::Full(self.options.list.tasks))?;
            next = task.next();
            keys.extend(posting.key.as_deref().map(|key| (key, task)));
            planned.push(Planned { task, after, is_new: true });
        }
        let new = planned.iter().filter(|planned| planned.is_new).count();
        if new > 0 && self.list().len() + new > self.options.list.tasks {
            return Err(Refusal::Full(self.options.list.tasks));
        }
        let skills = self.list().skills();
        if skills.new_ones(tasks.iter().flat_map(|posting| &posting.needs)) > skills.free() {
            return Err(Refusal::TooManyCapabilities(Capabilities::LIMIT));
        }
        Ok(planned)
    }

    fn check(&self, posting: &Posting) -> Result<(), Refusal> {
        let names = posting.needs.iter().chain(&posting.touches).chain(&posting.key);
        self.check_length(
            posting.title.len() + posting.input.len() + names.map(|name| name.len()).sum::<usize>(),
        )?;
        match self.options.list.pricing {
            Pricing::AsBid => Ok(()),
            Pricing::SecondPrice | Pricing::SecondScore(_) if posting.limit.is_some() => Ok(()),
            Pricing::SecondPrice | Pricing::SecondScore(_) => Err(Refusal::NeedsLimit(posting.title.clone())),
        }
    }
}

/// The terms of a new task. Adds its needs to `skills`, as the list will.
fn terms(posting: &Posting, after: BTreeSet<TaskId>, skills: &mut Skills) -> Terms {
    skills.need(&posting.needs);
    let limit = posting.limit.unwrap_or(NO_LIMIT);
    Terms::new(limit)
        .offered(limit, Ratio::ONE, posting.attempts)
        .needing(skills.numbers(&posting.needs))
        .touching(posting.touches.iter().map(Text::clone))
        .after(after)
}

/// A task that is posted.
struct Planned {
    task: TaskId,
    after: BTreeSet<TaskId>,
    /// Whether it isn't in the list yet.
    is_new: bool,
}
