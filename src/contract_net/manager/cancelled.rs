//! Cancels tasks, and keeps their things until their workers must have stopped (state table, cancel).

use alloc::collections::BTreeSet;
use alloc::sync::Arc;
use alloc::vec;

use crate::contract_net::award::AwardRule;
use crate::contract_net::ids::{TaskId, Tenure};
use crate::contract_net::ledger::{Command, Event, Ledger, Phase, Task};
use crate::contract_net::manager::{Manager, Timer};
use crate::contract_net::message::Message;
use crate::contract_net::rules::Rules;
use crate::outbox::Effects;
use crate::relabel::Relabel;

/// The things that cancelled tasks still keep, because their workers may not have heard of the cancellation.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Relabel)]
pub(super) struct Kept {
    /// After a restart, several tasks may keep the same thing.
    #[relabel(keep)]
    things: BTreeSet<(Arc<str>, TaskId)>,
}

impl<A: AwardRule, R: Rules> Manager<A, R> {
    /// Cancels a task that has not ended.
    pub(super) fn cancel(&mut self, task: TaskId, out: &mut impl Effects<Self>) {
        let Some(Event::Cancelled { tenure, .. }) = self.commit(Command::Cancel { task }, out) else {
            return;
        };
        self.reject_bidders(task, None, out);
        if let Some(Tenure { epoch, agent }) = tenure {
            self.stop_timers(task, epoch, out);
            self.keep_things(task, out);
            out.send(agent.node(), Message::Cancel { task, epoch });
        }
        self.tell_of_dependents(task, out);
    }

    /// Keeps the things of a task that was cancelled under an award. The manager grants no more claims, so a full lease from now on
    /// outlasts the worker's.
    pub(super) fn keep_things(&mut self, task: TaskId, out: &mut impl Effects<Self>) {
        let Some(known) = self.ledger.task(task).filter(|known| !known.terms.touches.is_empty()) else {
            return;
        };

        // A release would have begun another round.
        let was_in_force =
            known.phase == Phase::Cancelled && known.award.is_some_and(|award| award.round == known.round);
        if self.config.rules.keeps_things(was_in_force) {
            self.kept.things.extend(known.terms.touches.iter().map(|thing| (thing.clone(), task)));
            out.arm(Timer::Stopping(task));
        }
    }

    /// Frees the things of a cancelled task, whose worker has stopped by now.
    pub(super) fn worker_has_stopped(&mut self, task: TaskId, out: &mut impl Effects<Self>) {
        if !self.is_stopping(task) {
            return; // The timer expired late.
        }

        for thing in self.ledger.task(task).into_iter().flat_map(|known| &known.terms.touches) {
            self.kept.things.remove(&(thing.clone(), task));
        }
        let (queue, view) = self.queue_and_view();
        queue.free_things(task, view);
        self.forget_if_unneeded(vec![task], out);
    }

    /// Whether this task is cancelled, and still keeps the things that it touches.
    pub fn is_stopping(&self, task: TaskId) -> bool {
        let thing = self.ledger.task(task).and_then(|known| known.terms.touches.first());
        thing.is_some_and(|thing| self.kept.things.contains(&(thing.clone(), task)))
    }
}

impl Kept {
    /// Whether work on another task, awarded or cancelled, may still touch one of this task's things.
    pub(super) fn is_disturbed(&self, task: &Task, ledger: &Ledger, rules: impl Rules) -> bool {
        ledger.disturber(rules, task).is_some() || self.keeps_any_of(task)
    }

    pub(super) fn keeps_any_of(&self, task: &Task) -> bool {
        task.terms.touches.iter().any(|thing| {
            let next = self.things.range((thing.clone(), TaskId::default())..).next();
            next.is_some_and(|(kept, _)| kept == thing)
        })
    }
}
