//! Checks that the manager forgets and reports all that it can, so that neither its ledger nor the contractors' disks grow for ever.
//!
//! The library's invariants check the opposite: that nobody forgets too much.

use std::collections::BTreeSet;

use althing::contract_net::contractor::Contractor;
use althing::contract_net::ledger::{Command, CommandError, Ledger};
use althing::contract_net::participant::{Input, Write};
use althing::contract_net::{Message, Money, Published, Rules, TaskId, Terms, manager};
use althing::machine::Event;
use althing::node::NodeId;
use althing::observe::{Cause, History, Step};
use althing::outbox::Op;

use super::{MAX_TASKS, Node};

/// The past of the host's requests to forget tasks. A correct manager remembers the same, so this adds no states to a search.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Forgetting {
    /// The ended tasks that the host has named since the manager's start, and that are still in the ledger.
    requested: BTreeSet<TaskId>,
    has_kept_unneeded_task: bool,
}

impl Forgetting {
    /// Whether each task that the host wants to forget is still needed: it holds resources, or the host wants to keep a direct dependent.
    pub(super) fn keeps_only_needed_tasks(&self) -> bool {
        !self.has_kept_unneeded_task
    }
}

impl<R: Rules> History<Node<R>> for Forgetting {
    fn observe(&mut self, step: &Step<'_, Node<R>>) {
        let Some(manager) = step.after.manager() else { return };
        let ledger = manager.ledger();

        match step.cause {
            _ if step.crashed => self.requested.clear(),
            Cause::Restart => self.requested.clear(),
            Cause::Event(Event::Input(Input::Manager(manager::Input::Forget(task)))) => {
                self.requested.insert(*task);
            }
            Cause::Event(Event::Input(Input::Manager(manager::Input::ForgetAll(tasks)))) => {
                self.requested.extend(tasks);
            }
            Cause::Event(_) => {}
        }
        self.requested.retain(|task| ledger.task(*task).is_some_and(|known| known.phase.is_terminal()));

        let is_needed = |task: &TaskId| {
            let mut others = ledger.tasks().filter(|(other, _)| !self.requested.contains(other));
            manager.is_stopping(*task) || others.any(|(_, known)| known.terms.after.contains(task))
        };
        self.has_kept_unneeded_task |= !self.requested.iter().all(is_needed);
    }
}

/// With each award, the winner is sent a floor and a gap that together cover all forgotten tasks.
pub(super) fn tells_winners<R: Rules>(step: &Step<'_, Node<R>>) -> bool {
    const { assert!(MAX_TASKS <= 3, "more tasks can leave two gaps, and an award brings only one") };

    let Some(manager) = step.after.manager().filter(|_| !step.crashed) else { return true };
    let is_forgotten =
        |task: &TaskId| manager.ledger().task(*task).is_none() && was_created(manager.ledger(), *task);

    step.performed.iter().all(|op| {
        let Op::Write(Write::Manager(Command::Award { agent, .. })) = op else { return true };
        (1..=MAX_TASKS).map(TaskId::new).filter(is_forgotten).all(|task| lets_drop(step, agent.node(), task))
    })
}

/// Whether the step tells this contractor that it can drop its promise for the task.
fn lets_drop<R: Rules>(step: &Step<'_, Node<R>>, contractor: NodeId, task: TaskId) -> bool {
    step.performed.iter().any(|op| match *op {
        Op::Send { to, message: Message::Floor { task: floor } } => to == contractor && task < floor,
        Op::Send { to, message: Message::Gap { start, end } } => {
            to == contractor && (start..end).contains(&task)
        }
        Op::Send { .. } | Op::Write(_) | Op::Sync | Op::Arm(_) | Op::Disarm(_) | Op::Output(_) => false,
    })
}

/// Whether the task is in the ledger or forgotten. The ledger refuses its number in both cases, and hosts create tasks in order.
pub(super) fn was_created(ledger: &Ledger, task: TaskId) -> bool {
    let create = Command::Create { task, terms: Terms::new(Money::default()) };
    matches!(ledger.decide(Published, &create), Err(CommandError::TaskExists(_)))
}

/// Whether the contractor has stored a gap with this task, above its floor.
pub(super) fn is_in_gap<R: Rules>(contractor: &Contractor<R>, task: TaskId) -> bool {
    let promises = contractor.promises();
    (promises.floor()..promises.floor_of(task)).contains(&task)
}
