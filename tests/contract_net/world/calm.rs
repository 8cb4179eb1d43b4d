//! The end of a run, in which nothing goes wrong any more.

use althing::Event;
use althing::contract_net::participant::Timer;
use althing::contract_net::{Rules, contractor, manager};

use super::{Host, World, id};

impl<R: Rules> World<R> {
    /// Runs without faults: all messages arrive, the applications do their work, and leases expire only when
    /// nothing else is left to do. The host cancels the tasks that no member can do.
    pub(super) fn calm(&mut self) -> Result<(), String> {
        self.plan.steps = 0;
        for _ in 0..2_000 {
            self.settle()?;
            self.cancel_unstaffed_tasks()?;
            if self.is_over() {
                return Ok(());
            }
            if !self.expire_all(|timer| !is_slow(timer))? {
                self.expire_all(|timer| {
                    matches!(timer, Timer::Manager(timer) if !matches!(timer, manager::Timer::Lease(..)))
                })?;
                self.settle()?;
                let patient = self.plan.host == Host::Patient;
                self.expire_all(|timer| {
                    !patient && matches!(timer, Timer::Manager(manager::Timer::Lease(..)))
                })?;
            }
        }
        Err("a task does not end".into())
    }

    fn cancel_unstaffed_tasks(&mut self) -> Result<(), String> {
        let manager = self.seats[0].node.manager().expect("node 0 is the manager");
        for task in Vec::from_iter(manager.unstaffed_tasks()) {
            self.counts.unstaffed += 1;
            self.step(id(0), Event::Input(manager::Input::Cancel(task).into()))?;
        }
        Ok(())
    }

    fn settle(&mut self) -> Result<(), String> {
        loop {
            let mut busy = false;
            for (from, to, message) in std::mem::take(&mut self.network) {
                busy = true;
                self.step(to, Event::Message { from, message })?;
            }
            for seat in 0..self.seats.len() {
                while self.work(seat)? {
                    busy = true;
                }
            }
            if !busy {
                return Ok(());
            }
        }
    }

    fn expire_all(&mut self, which: impl Fn(&Timer) -> bool) -> Result<bool, String> {
        let mut any = false;
        for seat in 0..self.seats.len() {
            for timer in self.seats[seat].timers(true).into_iter().filter(&which) {
                any = true;
                if self.seats[seat].timers.get(&timer) == Some(&true) {
                    self.expire(seat, timer)?;
                }
            }
        }
        Ok(any)
    }

    fn is_over(&self) -> bool {
        let manager = self.seats[0].node.manager().expect("node 0 is the manager");
        manager.ledger().tasks().all(|(_, task)| task.phase.is_terminal())
    }
}

/// Whether the timer runs for longer than a few round trips.
fn is_slow(timer: &Timer) -> bool {
    match timer {
        Timer::Manager(manager::Timer::Resend(_)) => false,
        Timer::Manager(manager::Timer::Bids(_) | manager::Timer::Lease(..)) => true,
        Timer::Manager(manager::Timer::Backoff(..) | manager::Timer::Stopping(_)) => true,
        Timer::Manager(manager::Timer::Pause(_) | manager::Timer::Recall(..)) => true,
        Timer::Contractor(contractor::Timer::Claim(_) | contractor::Timer::Report(_)) => false,
        Timer::Contractor(contractor::Timer::Bid(_) | contractor::Timer::Lease(..)) => true,
    }
}
