//! Adds tasks.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;

use super::kinds;
use crate::capabilities::Capabilities;
use crate::contract_net::ids::{Money, TaskId};
use crate::contract_net::message::Pricing;
use crate::contract_net::plan::{self, PlanError};
use crate::contract_net::terms::{Ratio, Terms};
use crate::task_market::awards::skills::Skills;
use crate::task_market::rules::Rules;
use crate::task_market::server::{Change, Definition, Known};
use crate::task_market::{Answer, Entry, Out, Posting, Refusal, TaskRef, TaskServer, Text};

/// The reserve of a task without a price limit.
pub(crate) const NO_LIMIT: Money = Money::new(u64::MAX);

/// Tasks that have passed all checks.
pub(crate) struct Plan {
    /// The number of each posting.
    pub numbers: Vec<TaskId>,
    pub known: Vec<Known>,
    /// The tasks to add, each after its dependencies.
    pub new: Vec<Definition>,
    /// Whether they need a capability that no task has needed so far.
    pub has_new_needs: bool,
    /// The new tasks that don't have the default kind.
    pub kinds: BTreeMap<TaskId, Text>,
    /// The size of these kinds.
    pub kind_bytes: u64,
}

/// The new tasks of a request.
#[derive(Default)]
pub(crate) struct Drafts<'a> {
    tasks: BTreeMap<TaskId, &'a Posting>,
    keys: BTreeMap<&'a str, TaskId>,
}

impl<R: Rules> TaskServer<R> {
    /// Adds all of these tasks, or none of them. Those that are in the list already stay as they are.
    pub(crate) fn post(&mut self, tasks: &[Posting], out: &mut Out<R>) -> Result<Answer, Refusal> {
        let Plan { numbers, known, new, has_new_needs, kinds, kind_bytes } = self.plan(tasks)?;
        self.admit_tasks(&new, kind_bytes)?;
        for definition in new {
            match (kinds.get(&definition.task), definition.priority) {
                (Some(kind), _) => self.record(Change::PostOfKind(definition.into(), kind.clone()), out),
                (None, 0) => self.record(definition.into_post(), out),
                (None, _) => self.record(Change::Post(definition.into()), out),
            }
        }
        if has_new_needs {
            self.rejoin(out);
        }
        Ok(self.posted(numbers, known))
    }

    /// The answer once the tasks are in the list. A key may be known from the same request.
    pub(crate) fn posted(&self, numbers: Vec<TaskId>, known: Vec<Known>) -> Answer {
        let current =
            |known: Known| Known { status: self.status(known.task).unwrap_or(known.status), ..known };
        Answer::Posted { tasks: numbers, known: known.into_iter().map(current).collect() }
    }

    /// Those who wait may offer what was never needed before.
    pub(crate) fn rejoin(&mut self, out: &mut Out<R>) {
        for ask in self.waiters.asking().iter().map(|asking| asking.ask.clone()).collect::<Vec<_>>() {
            if self.admit_agent(&ask).is_ok() {
                self.join(&ask, out);
            }
        }
    }

    /// Numbers the tasks in the order of the request, and sorts the new ones by their dependencies.
    pub(crate) fn plan(&self, tasks: &[Posting]) -> Result<Plan, Refusal> {
        let (mut drafts, mut next) = (Drafts::default(), self.list().next());
        let (mut numbers, mut repeated) = (Vec::with_capacity(tasks.len()), Vec::new());
        for (index, posting) in tasks.iter().enumerate() {
            if let Some(task) = posting.key.clone().and_then(|key| self.find(&TaskRef::Key(key), &drafts)) {
                repeated.push(index);
                numbers.push(task);
                continue;
            }
            // Only new tasks are checked. The server that took a known one may have had other options.
            self.check(posting)?;
            let task = next.ok_or(Refusal::OutOfNumbers)?;
            next = task.next();
            drafts.keys.extend(posting.key.as_deref().map(|key| (key, task)));
            drafts.tasks.insert(task, posting);
            numbers.push(task);
        }
        let sorted = self.sort(&drafts)?;
        if !sorted.is_empty() && self.list().len() + sorted.len() > self.options.list.tasks {
            return Err(Refusal::Full(self.options.list.tasks));
        }
        let has_new_needs = self.check_needs(drafts.tasks.values().flat_map(|posting| &posting.needs))?;
        let named =
            drafts.tasks.iter().filter_map(|(task, posting)| Some((*task, kinds::named(&posting.kind)?)));
        let kinds: BTreeMap<_, _> = named.collect();
        self.check_kinds(kinds.values())?;
        let kind_bytes = kinds.values().map(|kind| kind.len() as u64).sum();
        let mut skills = self.list().skills().clone();
        let define = |(task, after)| {
            let posting = drafts.tasks[&task];
            Definition {
                task,
                terms: terms(posting, after, &mut skills),
                entry: Entry::new(posting).into(),
                priority: posting.priority,
            }
        };
        let compare = |index: usize| {
            let task = numbers[index];
            let draft = drafts.tasks.get(&task).copied().cloned();
            let known = draft.or_else(|| self.posting_of(task));
            let differs = known.is_none_or(|known| !self.is_same(&known, &tasks[index], &drafts));
            let status = self.status(task).unwrap_or_default();
            Known { index: u32::try_from(index).unwrap_or(u32::MAX), task, status, differs }
        };
        let known = repeated.into_iter().map(compare).collect();
        Ok(Plan {
            known,
            new: sorted.into_iter().map(define).collect(),
            numbers,
            has_new_needs,
            kinds,
            kind_bytes,
        })
    }

    /// The new tasks with their dependencies, each after those.
    fn sort(&self, drafts: &Drafts<'_>) -> Result<Vec<(TaskId, BTreeSet<TaskId>)>, Refusal> {
        let resolve =
            |(task, posting): (&TaskId, &&Posting)| Ok((*task, self.dependencies(posting, drafts)?));
        let mut sorted = drafts.tasks.iter().map(resolve).collect::<Result<Vec<_>, Refusal>>()?;
        if sorted.iter().all(|(task, after)| after.last() < Some(task)) {
            return Ok(sorted);
        }
        let within = |after: &BTreeSet<TaskId>| {
            Terms::new(NO_LIMIT).after(after.iter().copied().filter(|task| drafts.tasks.contains_key(task)))
        };
        let terms: Vec<_> = sorted.iter().map(|(task, after)| (*task, within(after))).collect();
        match plan::in_order(terms.iter().map(|(task, terms)| (*task, terms))) {
            Ok(order) => {
                let places: BTreeMap<_, _> = order.into_iter().zip(0_usize..).collect();
                sorted.sort_by_key(|(task, _)| places.get(task));
                Ok(sorted)
            }
            Err(PlanError::Cycle(task) | PlanError::UnknownDependency { task, .. }) => {
                Err(Refusal::Cycle(drafts.tasks[&task].title.clone()))
            }
        }
    }

    /// The task with this number or key, in the list or among the new ones.
    pub(crate) fn find(&self, task: &TaskRef, drafts: &Drafts<'_>) -> Option<TaskId> {
        match task {
            TaskRef::Number(task) => Some(*task)
                .filter(|task| drafts.tasks.contains_key(task) || self.ledger().task(*task).is_some()),
            TaskRef::Key(key) => drafts.keys.get(&**key).copied().or_else(|| self.list().find(key)),
        }
    }

    /// The dependencies of a posting. All must exist, and none may have ended without a result.
    pub(crate) fn dependencies(
        &self,
        posting: &Posting,
        drafts: &Drafts<'_>,
    ) -> Result<BTreeSet<TaskId>, Refusal> {
        let title = || posting.title.clone();
        let resolve = |after: &TaskRef| match self.find(after, drafts) {
            None => Err(Refusal::UnknownDependency { title: title(), after: after.clone() }),
            Some(task) if self.ledger().task(task).is_some_and(|known| known.has_no_result()) => {
                Err(Refusal::FailedDependency { title: title(), after: task })
            }
            Some(task) => Ok(task),
        };
        posting.after.iter().map(resolve).collect()
    }

    /// A task as it would be posted now.
    pub(crate) fn posting_of(&self, task: TaskId) -> Option<Posting> {
        let (entry, terms) = (self.list().entry(task)?, &self.ledger().task(task)?.terms);
        let (priority, used) =
            self.state.details(task).map_or((0, 0), |it| (it.priority, it.used_before_retry));
        Some(Posting {
            title: entry.title.clone(),
            input: entry.input.clone(),
            needs: entry.needs.clone(),
            after: terms.after.iter().copied().map(TaskRef::Number).collect(),
            touches: terms.touches.clone(),
            limit: Some(terms.reserve).filter(|limit| *limit != NO_LIMIT),
            attempts: terms.rounds.get().saturating_sub(used).try_into().unwrap_or(terms.rounds),
            seconds: entry.seconds,
            key: entry.key.clone(),
            priority,
            kind: self.state.kind(task).into(),
        })
    }

    fn is_same(&self, one: &Posting, other: &Posting, drafts: &Drafts<'_>) -> bool {
        let after =
            |posting: &Posting| BTreeSet::from_iter(posting.after.iter().map(|it| self.find(it, drafts)));
        let rest = |posting: &Posting| Posting {
            after: Vec::new(),
            limit: posting.limit.or(Some(NO_LIMIT)),
            ..posting.clone()
        };
        after(one) == after(other) && rest(one) == rest(other)
    }

    pub(crate) fn check(&self, posting: &Posting) -> Result<(), Refusal> {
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

    /// Whether any of these capabilities is new. There must be numbers for all that are.
    pub(crate) fn check_needs<'a>(&self, needs: impl IntoIterator<Item = &'a Text>) -> Result<bool, Refusal> {
        let new = self.list().skills().new_ones(needs);
        if new > self.list().skills().free() {
            return Err(Refusal::TooManyCapabilities(Capabilities::LIMIT));
        }
        Ok(new > 0)
    }
}

/// The terms of a task. Adds its needs to `skills`, as the list will.
pub(crate) fn terms(posting: &Posting, after: BTreeSet<TaskId>, skills: &mut Skills) -> Terms {
    skills.need(&posting.needs);
    let limit = posting.limit.unwrap_or(NO_LIMIT);
    Terms::new(limit)
        .offered(limit, Ratio::ONE, posting.attempts)
        .needing(skills.numbers(&posting.needs))
        .touching(posting.touches.iter().map(Text::clone))
        .after(after)
}
