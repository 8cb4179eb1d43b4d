//! Removes ended tasks from the ledger, and tells the contractors which promises they can drop (state table, forget).

use alloc::vec;

use crate::capabilities::Capabilities;
use crate::contract_net::award::AwardRule;
use crate::contract_net::ids::{AgentId, TaskId};
use crate::contract_net::ledger::Command;
use crate::contract_net::manager::Manager;
use crate::contract_net::message::Message;
use crate::contract_net::rules::Rules;
use crate::node::NodeId;
use crate::outbox::Effects;

impl<A: AwardRule, R: Rules> Manager<A, R> {
    /// Forgets an ended task, at once or as soon as nothing needs it.
    pub(super) fn forget(&mut self, task: TaskId, out: &mut impl Effects<Self>) {
        if self.ledger.task(task).is_some_and(|known| known.phase.is_terminal()) {
            self.to_forget.insert(task);
            self.forget_if_unneeded(task, out);
        } else {
            self.commit(Command::Forget { task }, out); // The ledger tells the host why it refuses.
        }
    }

    /// Forgets the task if the host has asked for that, and then those that stayed only because it depends on them.
    pub(super) fn forget_if_unneeded(&mut self, task: TaskId, out: &mut impl Effects<Self>) {
        let mut candidates = vec![task];
        while let Some(task) = candidates.pop() {
            // A restart finds the kept things through the task's record.
            if !self.to_forget.contains(&task) || self.rules().keeps_record(self.is_stopping(task)) {
                continue;
            }

            let dependencies = self.ledger.task(task).map(|known| known.terms.after.clone());
            if self.try_commit(Command::Forget { task }, out).is_ok() {
                self.to_forget.remove(&task);
                candidates.extend(dependencies.into_iter().flatten());
                self.raise_floor();
                self.tell_idle_team(out);
            }
        }
    }

    /// Raises the floor to the lowest task that has not ended, or that may still be created.
    pub(super) fn raise_floor(&mut self) {
        let Some(forgotten) = self.ledger.highest_forgotten() else { return };
        let first_new = forgotten.next().unwrap_or(forgotten);

        let mut older = self.ledger.tasks_from(self.floor).take_while(|(task, _)| *task < first_new);
        let oldest_open = older.find(|(_, known)| self.config.rules.holds_floor(known.phase));
        self.floor = oldest_open.map_or(first_new, |(task, _)| task);
    }

    /// Each award is followed by the floor, so a contractor drops old promises as it makes new ones.
    pub(super) fn send_floor(&self, to: NodeId, out: &mut impl Effects<Self>) {
        if self.floor > TaskId::default() {
            out.send(to, Message::Floor { task: self.floor });
        }
    }

    /// With an empty ledger, no award would bring the floor to the contractors.
    fn tell_idle_team(&self, out: &mut impl Effects<Self>) {
        if self.ledger.tasks().next().is_none() {
            let members = self.ledger.able(Capabilities::NONE).map(AgentId::node);
            for node in members.filter(|node| *node != self.config.id) {
                self.send_floor(node, out);
            }
        }
    }
}
