//! Reads that are not written to the log (thesis 6.4).
//!
//! A leader may have been deposed without knowing it, so its state may be out of date. Before it answers a
//! read, it asks a majority whether it is still the leader. Each read begins a new round. Every message
//! contains the current round, and the answer repeats it. So an answer to an earlier message cannot confirm
//! the read.
//!
//! The server counts the rounds itself. Other implementations identify a read by a number from the host. If a
//! host uses such a number again, a late answer can confirm the wrong read. Here, the host needs
//! [distinct numbers](crate::raft::Input::Read) only to match each answer to its read.

use crate::outbox::Effects;
use crate::raft::entry::Command;
use crate::raft::refusal::{Refusal, Request};
use crate::raft::rules::Rules;
use crate::raft::server::{Output, Raft};

pub use crate::raft::progress::Reads;

impl<T: Command, R: Rules> Raft<T, R> {
    /// Thesis 6.4: the leader remembers its commit index, and asks every follower whether it is still the
    /// leader.
    pub(super) fn begin_read(&mut self, token: u64, out: &mut impl Effects<Self>) {
        let (committed, current) = (self.log.term_at(self.commit), self.term());
        let leader = self.leader();
        let Some(leading) = &mut self.leading else {
            return self.refuse(Request::Read(token), Refusal::NotLeader { leader }, out);
        };
        if !self.config.rules.may_read(committed, current) {
            return self.refuse(Request::Read(token), Refusal::NotReady, out);
        }
        let round = self.config.rules.read_round(leading.reads.round());
        leading.reads.begin(token, round, self.commit);
        self.send_appends(true, out);
    }

    /// Answers every read that a majority has confirmed.
    pub(super) fn answer_confirmed_reads(&mut self, out: &mut impl Effects<Self>) {
        while let Some(read) =
            self.leading.as_ref().and_then(|leading| leading.reads.pending.front().copied())
            && self.is_confirmed(read.round)
        {
            if let Some(leading) = &mut self.leading {
                leading.reads.pending.pop_front();
            }
            out.output(Output::Read { token: read.token, index: read.index });
        }
    }

    /// Whether a majority has answered a message of this round or a later one.
    pub(super) fn is_confirmed(&self, round: u64) -> bool {
        let (rules, voters) = (self.rules(), self.membership().voters());
        self.leading.as_ref().is_some_and(|leading| {
            let by = leading.members_with(Some(self.config.id), |it| rules.confirms(it.round, round));
            rules.may_answer_read(by, voters)
        })
    }
}
