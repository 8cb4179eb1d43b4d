//! Lets the holder of a task post subtasks, and continues the task when they have ended.

use alloc::collections::BTreeSet;
use alloc::string::String;
use alloc::vec::Vec;

use super::size;
use crate::contract_net::ids::{Digest, TaskId};
use crate::contract_net::ledger::Phase;
use crate::task_market::handlers::amending::closure;
use crate::task_market::handlers::posting::Plan;
use crate::task_market::list::digest;
use crate::task_market::rules::Rules;
use crate::task_market::server::{Change, Details, Pause, Report, Split};
use crate::task_market::{Answer, Holding, Out, Posting, Refusal, TaskServer, Text};

impl<R: Rules> TaskServer<R> {
    /// Adds the subtasks and ends the award, or does neither.
    pub(crate) fn split(
        &mut self,
        holding: &Holding,
        tasks: &[Posting],
        note: Text,
        report: Option<&Report>,
        out: &mut Out<R>,
    ) -> Result<Answer, Refusal> {
        let (task, said, digest) = (holding.task, self.tenure(holding, out)?, fingerprint(tasks));
        self.record_late_cost(holding, report, out);
        let splits = self.state.details(task).map_or(&[][..], |details| &details.splits);
        let is_this =
            |split: &&Split| (split.epoch, split.agent, split.digest) == (said.epoch, said.agent, digest);
        if let Some(split) = splits.iter().find(is_this).filter(|_| self.rules().recognises_repeated_split())
        {
            return Ok(Answer::Posted { tasks: split.tasks.clone(), known: Vec::new() });
        }
        let Some(current) = self.holder(task).filter(|current| self.rules().split_counts(said, *current))
        else {
            self.confirm_stop(task, said, out);
            return Err(self.over(holding));
        };
        let earlier: usize = splits.iter().map(|split| split.tasks.len()).sum();
        if tasks.is_empty() {
            return Err(Refusal::EmptySplit);
        }
        if earlier + tasks.len() > Details::MAX_SUBTASKS {
            return Err(Refusal::TooManySubtasks);
        }
        self.check_length(note.len())?;
        let Plan { numbers, known, new, has_new_needs, kinds, kind_bytes } = self.plan(tasks)?;
        let dependencies = new.iter().flat_map(|definition| &definition.terms.after);
        if self.would_wait_for_itself(task, numbers.iter().chain(dependencies).copied()) {
            return Err(Refusal::Cycle(
                self.list().entry(task).map(|it| it.title.clone()).unwrap_or_default(),
            ));
        }
        // Otherwise the task would continue with the result of other work than it has asked for.
        let is_own = |other| splits.iter().any(|split| split.tasks.contains(&other));
        if let Some(known) = known.iter().find(|known| known.differs && !is_own(known.task)) {
            return Err(Refusal::KeyTaken(tasks[known.index as usize].key.clone().unwrap_or_default()));
        }
        self.admit_split(&new, size::of_split(numbers.len()) + kind_bytes)?;
        let split = Split { epoch: said.epoch, agent: said.agent, tasks: numbers.clone(), digest }.into();
        let note = self.fitted_note(note);
        if kinds.is_empty() {
            self.record(Change::Split { task, new, split, note }, out);
        } else {
            self.record(Change::SplitWithKinds { task, new, split, note, kinds }, out);
        }
        self.end_delay(task, out);
        self.end_reported_attempt(task, current, report, out);
        self.resume_if_subtasks_ended(task, out);
        if has_new_needs {
            self.rejoin(out);
        }
        Ok(self.posted(numbers, known))
    }

    /// Continues the parents of the tasks that have ended since this version of the list.
    pub(crate) fn resume_parents(&mut self, since: u64, out: &mut Out<R>) {
        let parents = self.list().changes(since).flat_map(|(_, task)| self.state.parents(task));
        for parent in parents.collect::<BTreeSet<_>>() {
            self.resume_if_subtasks_ended(parent, out);
        }
    }

    fn resume_if_subtasks_ended(&mut self, task: TaskId, out: &mut Out<R>) {
        let has_unfinished = self.unfinished_subtasks(task).next().is_some();
        if self.pause(task) == Some(&Pause::Subtasks) && self.rules().parent_continues(has_unfinished) {
            self.record(Change::Resume(task), out);
        }
    }

    /// The latest come first, because they tend to end last.
    pub(crate) fn unfinished_subtasks(&self, task: TaskId) -> impl Iterator<Item = TaskId> {
        let subtasks = self.state.details(task).into_iter().flat_map(|details| details.subtasks().rev());
        subtasks.filter(|task| self.ledger().task(*task).is_some_and(|known| !known.phase.is_terminal()))
    }

    /// A task with the subtasks that it has added, and theirs. One that has ended may still have unfinished ones.
    pub(crate) fn family(&self, task: TaskId) -> BTreeSet<TaskId> {
        let is_child =
            move |parent, task| self.state.details(task).is_some_and(|it| it.parent == Some(parent));
        let subtasks = |task| self.state.details(task).into_iter().flat_map(|details| details.subtasks());
        closure(task, |parent| subtasks(parent).filter(move |task| is_child(parent, *task)))
    }

    /// The phase that readers see. In the ledger, a task that waits for subtasks is open.
    pub(crate) fn visible_phase(&self, task: TaskId, phase: Phase) -> Phase {
        if phase != Phase::Bidding || self.pause(task) != Some(&Pause::Subtasks) {
            return phase;
        }
        Phase::Waiting { on: u32::try_from(self.unfinished_subtasks(task).count()).unwrap_or(u32::MAX) }
    }
}

/// Leaves out the keys, because a host may make up new ones for a repeated request.
fn fingerprint(tasks: &[Posting]) -> Digest {
    let texts = tasks.iter().flat_map(|task| [&task.title, &task.input].into_iter().chain(&task.touches));
    digest(&texts.flat_map(|text| [text, "\0"]).collect::<String>())
}
