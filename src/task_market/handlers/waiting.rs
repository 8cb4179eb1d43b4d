//! Lets requests wait, and answers them. Each has a timer for as long as it waits, and no longer.

use alloc::vec::Vec;
use core::num::NonZeroU32;

use super::size;
use crate::task_market::rules::Rules;
use crate::task_market::server::{Purpose, Until};
use crate::task_market::touches::Effort;
use crate::task_market::{Answer, Asking, Out, Refusal, TaskServer};

/// What an agent can expect, unless somebody posts or retries a task.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Outlook {
    /// A task for it may come.
    Work,
    /// Tasks for it are left, but none is in progress or delayed. Another agent may be just between two tasks.
    Standstill,
    Nothing,
}

impl<R: Rules> TaskServer<R> {
    /// Gives the agent a task if there is one, and lets it wait otherwise.
    pub(crate) fn wait_for_work(&mut self, new: Asking, out: &mut Out<R>) {
        let (request, seconds) = (new.request, NonZeroU32::new(new.ask.seconds));
        if let Some(earlier) = self.waiters.add(new) {
            // The agent has lost the first answer, or it is no longer interested.
            self.release(&earlier, out);
            if earlier.request != request {
                self.answer(earlier.request, Answer::NoWork, out);
            }
        }
        self.award_open_tasks(out);
        let Some(place) = self.waiters.asking().iter().position(|asking| asking.request == request) else {
            return; // It has a task.
        };
        match seconds {
            None if !self.is_deciding() => self.stop_waiting(request, out),
            _ if !self.may_wait(self.waiters.asking_bytes()) => {
                self.stop_asking(place, out);
                self.refuse(request, Refusal::NoRoomToWait(self.usage()), out);
            }
            Some(seconds) => self.arm(Purpose::Patience(request, seconds), out),
            None => {} // The answer comes when the window or the search ends.
        }
    }

    /// Takes the request at this place out of the queue, without answering it.
    pub(crate) fn stop_asking(&mut self, place: usize, out: &mut Out<R>) -> Option<Asking> {
        self.waiters.remove(place).inspect(|asking| self.release(asking, out))
    }

    fn release(&self, asking: &Asking, out: &mut Out<R>) {
        if let Some(seconds) = NonZeroU32::new(asking.ask.seconds) {
            self.disarm(Purpose::Patience(asking.request, seconds), out);
        }
    }

    /// Whoever made this request waits no longer.
    pub(crate) fn stop_waiting(&mut self, request: u64, out: &mut Out<R>) {
        if let Some(place) = self.waiters.asking().iter().position(|asking| asking.request == request) {
            let asking = self.stop_asking(place, out);
            if !self.may_award() && asking.as_ref().is_some_and(|asking| self.has_task_for(asking)) {
                return self.refuse(request, Refusal::NoRoomForResult(self.usage()), out);
            }
            let mut answer = Answer::NoWork;
            if let Some(asking) = asking
                && let Some(outlook) = self.outlook(&asking)
            {
                if outlook == Outlook::Work {
                    answer = Answer::Pending;
                } else {
                    self.note_departure(asking.agent);
                }
            }
            self.answer(request, answer, out);
        } else if self.waiters.unwatch(request) {
            self.answer(request, self.changes(self.list().version(), &mut Effort::default()), out);
        }
    }

    /// `None` for an agent that waits regardless.
    pub(crate) fn outlook(&self, asking: &Asking) -> Option<Outlook> {
        let (until, agent) = (asking.ask.until?, self.ledger().agent(asking.agent)?);
        let is_needed = self.queue.needs().any(|needs| self.rules().is_capable(agent.capabilities, needs));
        Some(match until {
            _ if is_needed && self.queue.is_suspended() => Outlook::Work,
            _ if is_needed && !(self.delays.is_empty() && self.award_policy.waits().is_empty()) => {
                Outlook::Work
            }
            Until::Idle if agent.load > 0 || is_needed && !self.leases.active().is_empty() => Outlook::Work,
            Until::Idle if is_needed => Outlook::Standstill,
            Until::NoDelay if is_needed && self.award_policy.is_collecting() => Outlook::Standstill,
            Until::Idle | Until::NoDelay => Outlook::Nothing,
        })
    }

    /// Ends the requests with this outlook.
    pub(crate) fn dismiss(&mut self, outlook: Outlook, out: &mut Out<R>) {
        let dismissed = self.waiters.asking().iter().filter(|asking| self.outlook(asking) == Some(outlook));
        for request in dismissed.map(|asking| asking.request).collect::<Vec<_>>() {
            self.stop_waiting(request, out);
        }
    }

    /// Waits for a change, unless there is one already.
    pub(crate) fn watch(&mut self, number: u64, since: u64, seconds: u32, out: &mut Out<R>) {
        let Some(seconds) = NonZeroU32::new(seconds).filter(|_| self.list().version() <= since) else {
            return self.answer(number, self.changes(since, &mut Effort::default()), out);
        };
        if !self.may_wait(self.waiters.watching_bytes() + size::REQUEST) {
            return self.refuse(number, Refusal::NoRoomToWait(self.usage()), out);
        }
        self.waiters.watch(number, since, seconds);
        self.arm(Purpose::Patience(number, seconds), out);
    }

    /// The watchers share the effort of one page. Each gets at least one change, and asks again for the rest.
    pub(crate) fn tell_watchers(&mut self, out: &mut Out<R>) {
        let mut effort = Effort::default();
        for (number, (since, seconds)) in self.waiters.take_outdated(self.list().version()) {
            self.disarm(Purpose::Patience(number, seconds), out);
            self.answer(number, self.changes(since, &mut effort), out);
        }
    }
}
