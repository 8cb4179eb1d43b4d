//! Gives a new leader the time to copy its state.
//!
//! A leader copies all jobs in one step before it runs the manager, and sends no heartbeat meanwhile. With a million jobs, that
//! can take longer than an election timeout. The followers would then depose it, and each of its successors.

use std::time::Duration;

use althing::raft::{Command, Index, Raft, Term};

use super::election_timeout;
use crate::Timing;

/// The followers wait for a lease at first. That doubles with each leader in a row that has not begun, up to this often.
const MAX_DOUBLINGS: u32 = 4;

pub(super) struct Takeover {
    timing: Timing,
    /// The latest term that had a leader.
    term: Term,
    /// How many leaders in a row have not begun.
    failures: u32,
    /// `Some` until the latest leader has begun. No election starts here before this time.
    deadline: Option<Duration>,
}

impl Takeover {
    pub(super) fn new(timing: Timing) -> Self {
        Self { timing, term: Term::default(), failures: 0, deadline: None }
    }

    pub(super) fn watch(&mut self, raft: &Raft<impl Command>, now: Duration) {
        if raft.leader().is_some() && self.term != raft.term() {
            self.term = raft.term();
            self.failures = if self.deadline.is_some() { MAX_DOUBLINGS.min(self.failures + 1) } else { 0 };
            self.deadline = Some(now + self.timing.lease() * (1 << self.failures));
        }

        // A term's first entry has no command. The manager begins with a write, so it has begun if the term has another entry.
        let log = raft.log();
        let previous = Index::new(log.last().index.get().saturating_sub(1));
        self.deadline.take_if(|_| {
            log.last().term == self.term && log.term_at(previous).is_none_or(|term| term == self.term)
        });
    }

    /// The new deadline of an election timer that is due, if the leader may still be copying.
    pub(super) fn postpone(&self, now: Duration) -> Option<Duration> {
        self.deadline.filter(|deadline| now < *deadline).map(|_| now + election_timeout(self.timing))
    }
}

#[cfg(test)]
mod tests {
    use althing::raft::{Config, Input, Membership, Timer};
    use althing::{Event, Machine, NodeId, NodeSet, Outbox};

    use super::*;

    fn single_server() -> Config {
        let members = Membership::new(NodeSet::first(1), NodeSet::EMPTY).unwrap();
        Config::new(NodeId::outside(0), members)
    }

    #[test]
    fn elections_wait_until_the_new_leader_has_written_or_a_lease_has_passed() {
        let timing = Timing::default();
        let mut out = Outbox::new();
        let mut raft = Raft::<u8>::restart(single_server(), Default::default(), &mut out);
        let mut takeover = Takeover::new(timing);
        assert_eq!(takeover.postpone(Duration::ZERO), None);

        raft.step(Event::Timer(Timer::Election), &mut out);
        takeover.watch(&raft, Duration::ZERO);
        assert_eq!(takeover.postpone(Duration::ZERO), Some(election_timeout(timing)));
        assert_eq!(takeover.postpone(timing.lease()), None);

        raft.step(Event::Input(Input::Propose([0].into_iter().collect())), &mut out);
        takeover.watch(&raft, Duration::ZERO);
        assert_eq!(takeover.postpone(Duration::ZERO), None);
    }

    #[test]
    fn the_wait_doubles_with_each_leader_in_a_row_that_has_not_begun() {
        let timing = Timing::default();
        let mut out = Outbox::new();
        let mut raft = Raft::<u8>::restart(single_server(), Default::default(), &mut out);
        let mut takeover = Takeover::new(timing);

        // Each restart elects a leader for the next term. Only the sixth leader gets as far as its first write.
        for (leader, leases) in [1, 2, 4, 8, 16, 16, 1].into_iter().enumerate() {
            raft = Raft::restart(single_server(), raft.durable(), &mut out);
            raft.step(Event::Timer(Timer::Election), &mut out);
            takeover.watch(&raft, Duration::ZERO);
            assert_eq!(takeover.deadline, Some(timing.lease() * leases));

            if leader == 5 {
                raft.step(Event::Input(Input::Propose([0].into_iter().collect())), &mut out);
                takeover.watch(&raft, Duration::ZERO);
            }
        }
    }
}
