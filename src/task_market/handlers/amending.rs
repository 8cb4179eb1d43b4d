//! Edits and retries tasks.

use alloc::collections::BTreeSet;
use alloc::vec;
use alloc::vec::Vec;
use core::num::NonZeroU32;

use super::kinds;
use crate::contract_net::ids::TaskId;
use crate::contract_net::ledger::{Phase, UnallocatedReason};
use crate::task_market::handlers::posting::{Drafts, NO_LIMIT, terms};
use crate::task_market::rules::Rules;
use crate::task_market::server::{Change, Definition, Edit};
use crate::task_market::{Answer, Entry, Out, Posting, Refusal, TaskServer};

impl<R: Rules> TaskServer<R> {
    /// Changes a task that is neither in progress nor done.
    pub(crate) fn edit(&mut self, task: TaskId, edit: Edit, out: &mut Out<R>) -> Result<Answer, Refusal> {
        let (known, before) =
            self.ledger().task(task).zip(self.posting_of(task)).ok_or(Refusal::UnknownTask(task))?;
        if !self.rules().may_edit(known.phase, self.leases.get(task).is_some()) {
            return Err(match known.phase {
                Phase::Done => Refusal::Ended { task, phase: Phase::Done },
                _ => Refusal::InProgress(task),
            });
        }
        let has_new_dependencies = edit.after.is_some();
        let kind = edit.kind.as_ref().map(kinds::named);
        self.check_kinds(kind.iter().flatten())?;
        let posting = edited(before, edit);
        self.check(&posting)?;
        let after = if has_new_dependencies {
            self.dependencies(&posting, &Drafts::default())?
        } else {
            known.terms.after.clone()
        };
        if has_new_dependencies && self.would_wait_for_itself(task, after.iter().copied()) {
            return Err(Refusal::Cycle(posting.title));
        }
        let has_new_needs = self.check_needs(&posting.needs)?;
        let mut terms = terms(&posting, after, &mut self.list().skills().clone());
        let used = self.state.details(task).map_or(0, |details| details.used_before_retry);
        terms.rounds = terms.rounds.saturating_add(used);
        if terms.rounds.get() < known.round.get() {
            return Err(Refusal::TooFewAttempts(task, known.round.get() - used));
        }
        let definition =
            Definition { task, terms, entry: Entry::new(&posting).into(), priority: posting.priority };
        self.admit_edit(&definition, kind.iter().flatten().map(|kind| kind.len() as u64).sum())?;
        self.record(Change::Edit(definition.into()), out);
        if let Some(kind) = kind.filter(|kind| kind.as_ref() != self.state.named_kind(task)) {
            self.record(Change::Kind(task, kind), out);
        }
        if has_new_needs {
            self.rejoin(out);
        }
        self.queue.update(&self.state, self.options.list.rules);
        self.read(task)
    }

    /// Whether one of `others` is the task, or waits for it as a dependent or as a parent, directly or through others.
    pub(crate) fn would_wait_for_itself(
        &self,
        task: TaskId,
        mut others: impl Iterator<Item = TaskId>,
    ) -> bool {
        let waiting = closure(task, |task| self.ledger().dependents(task).chain(self.state.parents(task)));
        !self.rules().may_wait_for(others.any(|other| waiting.contains(&other)))
    }

    /// Revives a task, and those that have failed because of it.
    pub(crate) fn retry(&mut self, task: TaskId, out: &mut Out<R>) -> Result<Answer, Refusal> {
        let known = self.ledger().task(task).ok_or(Refusal::UnknownTask(task))?;
        if known.phase == Phase::Done {
            return Err(Refusal::Ended { task, phase: Phase::Done });
        }
        if !known.has_no_result() {
            self.end_delay(task, out);
            return Ok(Answer::Revived(Vec::new()));
        }
        if !self.rules().may_retry(self.leases.get(task).is_some()) {
            return Err(Refusal::InProgress(task));
        }
        let failed_dependency = |task: &TaskId| self.ledger().failed_dependency(self.ledger().task(*task)?);
        if let Some(cause) =
            core::iter::successors(failed_dependency(&task), failed_dependency).take(self.list().len()).last()
        {
            return Err(Refusal::RetryBlocked(task, cause));
        }
        let is_revived = |dependent: &TaskId| {
            let phase = self.ledger().task(*dependent).map(|known| known.phase);
            self.rules().revives_dependent(matches!(
                phase,
                Some(Phase::Unallocated(UnallocatedReason::Dependency(_)))
            ))
        };
        let mut tasks =
            Vec::from_iter(closure(task, |task| self.ledger().dependents(task).filter(is_revived)));
        self.record(Change::Retry(tasks.clone()), out);
        tasks.retain(|task| self.ledger().task(*task).is_some_and(|known| !known.has_no_result()));
        Ok(Answer::Revived(tasks))
    }
}

/// A task, and all that `next` leads to from it.
pub(crate) fn closure<I: Iterator<Item = TaskId>>(
    first: TaskId,
    next: impl Fn(TaskId) -> I,
) -> BTreeSet<TaskId> {
    let (mut found, mut pending) = (BTreeSet::from([first]), vec![first]);
    while let Some(task) = pending.pop() {
        pending.extend(next(task).filter(|task| found.insert(*task)));
    }
    found
}

fn edited(posting: Posting, edit: Edit) -> Posting {
    Posting {
        title: edit.title.unwrap_or(posting.title),
        input: edit.input.unwrap_or(posting.input),
        needs: edit.needs.unwrap_or(posting.needs),
        after: edit.after.unwrap_or(posting.after),
        touches: edit.touches.unwrap_or(posting.touches),
        limit: edit.limit.or(posting.limit).filter(|limit| *limit != NO_LIMIT),
        attempts: edit.attempts.unwrap_or(posting.attempts),
        seconds: edit.seconds.map_or(posting.seconds, NonZeroU32::new),
        key: posting.key,
        priority: edit.priority.unwrap_or(posting.priority),
        kind: edit.kind.unwrap_or(posting.kind),
    }
}
