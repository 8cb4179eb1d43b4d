//! Applies writes to a list in version 2.

use alloc::vec::Vec;

use crate::contract_net::ids::TaskId;
use crate::contract_net::ledger::{Command, Phase, ReleaseReason};
use crate::task_market::handlers::size;
use crate::task_market::server::state::{MAX_BRANCHES, Promises};
use crate::task_market::server::{
    Attempt, Change, Definition, Details, Outcome, Pause, Policy, Split, Write,
};
use crate::task_market::{TaskList, Text};

impl Promises {
    pub(super) fn apply(&mut self, list: &mut TaskList, write: &Write) {
        let now = self.clock;
        match write {
            Write::Post { task, .. } if now > 0 => self.details.edit(*task, |details| details.posted = now),
            Write::Command(Command::Award { task, .. }) => {
                self.leases.extend(self.policies.last_key_value().map(|(_, policy)| (*task, policy.lease)));
                if now > 0 {
                    self.details.edit(*task, |details| details.started = now);
                }
            }
            Write::Command(Command::Cancel { task }) => {
                self.record_attempt(list, *task, Outcome::Cancelled, None);
                if self.details.tasks.contains_key(task) {
                    self.details.edit(*task, |details| details.pause = None);
                }
            }
            Write::Deliver { task, .. } => {
                self.leases.remove(task);
                self.record_attempt(list, *task, Outcome::Done, None);
            }
            Write::GiveBack { task, cause, why, .. } => {
                self.leases.remove(task);
                let outcome = match cause {
                    ReleaseReason::Declined => Outcome::Declined,
                    ReleaseReason::Failed => Outcome::Failed,
                    ReleaseReason::Expired => Outcome::Expired,
                };
                self.record_attempt(list, *task, outcome, Some(why));
            }
            Write::Tidy { keep } => return self.tidy(list, |policy| policy.keep.max(*keep)),
            Write::Change(change) => return self.change(list, change),
            Write::Post { .. } | Write::Join { .. } | Write::Command(_) => {}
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
            Change::Clock(now) => self.clock = *now,
            Change::Post(definition) => self.post(list, definition, None),
            Change::Edit(definition) => {
                self.details.edit(definition.task, |details| details.priority = definition.priority);
                list.redefine(definition.task, &definition.terms, &definition.entry);
            }
            Change::Release(task, outcome, why) => self.release(list, *task, *outcome, why),
            Change::Pause(task, pause) => self.pause(list, *task, Some(pause.clone())),
            Change::Resume(task) => self.pause(list, *task, None),
            Change::Retry(tasks) => self.retry(list, tasks),
            Change::Output(task, stdout, stderr) => self.details.edit(*task, |details| {
                if let Some(attempt) = details.attempts.last_mut() {
                    (attempt.stdout, attempt.stderr) = (stdout.clone(), stderr.clone());
                }
            }),
            Change::Trim(task) => self.details.edit(*task, Details::trim),
            Change::Merge { task, tenure, result, branch, commit } => {
                if !self.heads.contains_key(branch) && self.heads.len() >= MAX_BRANCHES {
                    self.unused_branch(list).cloned().map(|unused| self.heads.remove(&unused));
                }
                self.heads.insert(branch.clone(), (commit.clone(), *task));
                self.details.edit(*task, |details| details.commit = Some(commit.clone()));
                self.apply(list, &Write::Deliver { task: *task, tenure: *tenure, result: result.clone() });
            }
            Change::Split { task, new, split, note } => self.split(list, *task, new, split, note),
            Change::PostOfKind(definition, kind) => {
                self.post(list, definition, None);
                self.set_kind(list, definition.task, Some(kind));
            }
            Change::SplitWithKinds { task, new, split, note, kinds } => {
                self.split(list, *task, new, split, note);
                kinds.iter().for_each(|(task, kind)| self.set_kind(list, *task, Some(kind)));
            }
            Change::Kind(task, kind) => self.set_kind(list, *task, kind.as_ref()),
            Change::Basis(task, basis) => {
                self.details.edit(*task, |details| details.basis = Some(basis.clone()))
            }
            Change::Cost(task, cost) => self.details.edit(*task, |details| {
                details.attempts.last_mut().into_iter().for_each(|attempt| attempt.cost = Some(*cost));
            }),
            Change::Learn(agent, kind, experience) => self.profiles.set(*agent, kind, experience),
            Change::Forget(tasks) => {
                tasks.iter().filter(|task| list.forget(**task)).for_each(|task| self.details.remove(*task));
            }
        }
    }

    fn post(&mut self, list: &mut TaskList, definition: &Definition, parent: Option<TaskId>) {
        self.apply(list, &definition.clone().into_post());
        self.details.edit(definition.task, |details| {
            (details.priority, details.parent) = (definition.priority, parent)
        });
    }

    fn split(&mut self, list: &mut TaskList, task: TaskId, new: &[Definition], split: &Split, note: &Text) {
        new.iter().for_each(|definition| self.post(list, definition, Some(task)));
        self.release(list, task, Outcome::Split, note);
        self.details.add_split(task, split.clone());
        self.pause(list, task, Some(Pause::Subtasks));
    }

    fn set_kind(&mut self, list: &mut TaskList, task: TaskId, kind: Option<&Text>) {
        self.details.edit(task, |details| details.kind = kind.cloned());
        list.note_change(task);
    }

    pub(super) fn release(&mut self, list: &mut TaskList, task: TaskId, outcome: Outcome, why: &Text) {
        self.leases.remove(&task);
        self.record_attempt(list, task, outcome, Some(why));
        match outcome {
            Outcome::Declined | Outcome::Postponed => {
                self.details
                    .edit(task, |details| details.postponements = details.postponements.saturating_add(1));
            }
            Outcome::Split => self.details.edit(task, |details| details.postponements = 0),
            Outcome::Done | Outcome::Failed | Outcome::Expired | Outcome::Withdrawn | Outcome::Cancelled => {}
        }
        list.revoke(task, why);
    }

    fn pause(&mut self, list: &mut TaskList, task: TaskId, pause: Option<Pause>) {
        self.details.edit(task, |details| details.pause = pause);
        list.note_change(task);
    }

    /// A task that has used up its attempts gets as many again. The delays of all begin anew.
    fn retry(&mut self, list: &mut TaskList, tasks: &[TaskId]) {
        let mut revived = Vec::with_capacity(tasks.len());
        for (&task, known) in tasks.iter().filter_map(|task| Some((task, list.ledger().task(*task)?))) {
            let mut attempts = 0;
            if known.has_used_all_rounds() {
                self.details.edit(task, |details| {
                    attempts = known.terms.rounds.get().saturating_sub(details.used_before_retry);
                    details.used_before_retry = known.round.get();
                });
            }
            revived.push((task, attempts));
        }
        list.revive(&revived);
        for (task, _) in revived {
            let was_postponed = self.details.tasks.get(&task).is_some_and(|it| it.postponements > 0);
            if was_postponed && list.ledger().task(task).is_some_and(|known| !known.has_no_result()) {
                self.details.edit(task, |details| details.postponements = 0);
            }
        }
    }

    /// Records the end of the award in force, if there is one.
    fn record_attempt(&mut self, list: &TaskList, task: TaskId, outcome: Outcome, why: Option<&Text>) {
        let known = list.ledger().task(task).filter(|known| self.clock > 0 && known.phase == Phase::Awarded);
        let Some(tenure) = known.and_then(|known| known.tenure()) else { return };
        let agent = list.name_of(tenure.agent).cloned().unwrap_or_default();
        let note = why.filter(|why| !why.is_empty()).map(|why| size::head(why, Details::MAX_TEXT));
        self.details.edit(task, |details| {
            let (epoch, started, ended) = (tenure.epoch, details.started, self.clock.max(details.started));
            let basis = details.basis.take();
            details.push(Attempt {
                epoch,
                agent,
                started,
                ended,
                outcome,
                note,
                basis,
                ..Attempt::default()
            });
        });
    }

    /// Forgets old tasks whose leases have ended, and the policies that no task has any more. A subtask stays for as long
    /// as its parent.
    fn tidy(&mut self, list: &mut TaskList, keep: impl Fn(Policy) -> u32) {
        let is_free = |task| !self.leases.contains_key(&task) && self.details.parents(task).next().is_none();
        for task in list.tidy(|task| self.policy_of(task).filter(|_| is_free(task)).map(&keep)) {
            self.details.remove(task);
        }
        self.profiles.retain(|agent| list.name_of(agent).is_some());
        let starts: Vec<_> = self.policies.keys().copied().collect();
        for (first, next) in starts.iter().zip(starts.iter().skip(1)) {
            if !list.has_any(*first..*next) {
                self.policies.remove(first);
            }
        }
    }
}
