//! Removes ended tasks from the ledger, and tells the contractors which promises they can drop (state table, forget).

use alloc::vec::Vec;
use core::ops::Range;

use crate::capabilities::Capabilities;
use crate::contract_net::award::AwardRule;
use crate::contract_net::ids::{AgentId, TaskId};
use crate::contract_net::ledger::{Command, Event};
use crate::contract_net::manager::{Manager, Output};
use crate::contract_net::message::Message;
use crate::contract_net::rules::Rules;
use crate::node::NodeId;
use crate::outbox::Effects;

impl<A: AwardRule, R: Rules> Manager<A, R> {
    /// Forgets ended tasks, each at once or as soon as nothing needs it.
    pub(super) fn forget(&mut self, tasks: impl IntoIterator<Item = TaskId>, out: &mut impl Effects<Self>) {
        let has_ended =
            |task: &TaskId| self.ledger.task(*task).is_some_and(|known| known.phase.is_terminal());
        let (ended, others): (Vec<_>, Vec<_>) = tasks.into_iter().partition(has_ended);

        for task in others {
            self.commit(Command::Forget { task }, out); // The ledger tells the host why it refuses.
        }
        self.to_forget.extend(&ended);
        self.forget_if_unneeded(ended, out);
    }

    /// Forgets those of the candidates that the host has named and nothing needs, and then the tasks that stayed only for their sake.
    ///
    /// The last candidate comes first, because a task usually depends on lower numbers.
    pub(super) fn forget_if_unneeded(&mut self, mut candidates: Vec<TaskId>, out: &mut impl Effects<Self>) {
        let mut events = Vec::new();
        while let Some(task) = candidates.pop() {
            // A candidate may have been forgotten since it was listed.
            let Some(known) = self.ledger.task(task).filter(|_| self.to_forget.contains(&task)) else {
                continue;
            };
            let dependencies = known.terms.after.clone();

            if let Some(event) = self.forget_or_detach(task, out) {
                events.push(event);
                candidates.extend(dependencies);
            }
        }

        // The host hears of the writes only after the last one, so that they share one sync.
        for &event in &events {
            out.output(Output::Happened(event));
        }
        if !events.is_empty() {
            self.tell_idle_team(out);
        }
    }

    /// Removes the task. If it must stay, clears its list of dependencies. Otherwise the last task of an endless chain would keep
    /// all earlier ones.
    fn forget_or_detach(&mut self, task: TaskId, out: &mut impl Effects<Self>) -> Option<Event> {
        // A restart finds the kept things through the task's record.
        if !self.rules().keeps_record(self.is_stopping(task))
            && let Ok(event) = self.write(Command::Forget { task }, out)
        {
            self.to_forget.remove(&task);
            self.raise_floor();
            self.gaps.note_forgotten(task, &self.ledger, self.floor);
            Some(event)
        } else if self.rules().detaches() {
            // The ledger refuses this if the task has no dependencies.
            self.write(Command::Detach { task }, out).ok()
        } else {
            None
        }
    }

    /// Raises the floor to the lowest task that has not ended, or that may still be created.
    pub(super) fn raise_floor(&mut self) {
        let first_new = self.ledger.first_unused();
        let mut older = self.ledger.tasks_from(self.floor).take_while(|(task, _)| *task < first_new);
        let oldest_open = older.find(|(_, known)| self.config.rules.holds_floor(known.phase));
        self.floor = oldest_open.map_or(first_new, |(task, _)| task);
    }

    /// Tells a contractor of the floor and of one gap. Each award is followed by this, so a contractor drops old promises as it
    /// makes new ones.
    pub(super) fn tell_of_forgotten(&mut self, to: NodeId, out: &mut impl Effects<Self>) {
        if self.floor > TaskId::default() {
            out.send(to, Message::Floor { task: self.floor });
        }
        if self.rules().tells_gaps()
            && let Some(Range { start, end }) = self.gaps.next_for(to)
        {
            out.send(to, Message::Gap { start, end });
        }
    }

    /// With an empty ledger, no award would bring the floor to the contractors.
    fn tell_idle_team(&mut self, out: &mut impl Effects<Self>) {
        if self.ledger.tasks().next().is_none() {
            let members = self.ledger.able(Capabilities::NONE).map(AgentId::node);
            let members: Vec<_> = members.filter(|node| *node != self.config.id).collect();
            for node in members {
                self.tell_of_forgotten(node, out);
            }
        }
    }
}
