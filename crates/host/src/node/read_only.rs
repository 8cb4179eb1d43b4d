//! Answers requests after the node's folder was deleted, when its memory may hold the only copy of the state.

use althing::hosted::{Hosted, Report};
use althing::{Event, Op, Outbox};

use super::error::AskError;

/// The real machine takes no more steps. Only a step tells whether a request writes, so each request is tried on a copy.
pub(super) struct ReadOnly<M> {
    copy: Option<M>,
    /// Whether `copy` has applied a refused write, so that its answers must reach nobody.
    has_written: bool,
    /// The number of the latest request.
    latest: u64,
}

/// What a request does on a copy.
enum Trial<A> {
    Answered(A),
    /// It waits for a timer or another node.
    Unanswered,
    Writes,
}

impl<M: Hosted> ReadOnly<M> {
    pub(super) fn new() -> Self {
        Self { copy: None, has_written: false, latest: 0 }
    }

    /// Answers a request if that needs no write, no timer and no other node.
    pub(super) fn ask(&mut self, machine: &M, request: M::Request) -> Result<M::Answer, AskError> {
        // A new copy of a large state takes long, and a backup would wait behind it. The old one can still tell that a request
        // writes.
        if self.has_written {
            if let Trial::Writes = self.try_on_copy(machine, request.clone()) {
                return Err(AskError::Deleted);
            }
            self.copy = None;
        }

        let trial = self.try_on_copy(machine, request);
        self.has_written = matches!(trial, Trial::Writes);
        match trial {
            Trial::Answered(answer) => Ok(answer),
            Trial::Unanswered | Trial::Writes => Err(AskError::Deleted),
        }
    }

    fn try_on_copy(&mut self, machine: &M, request: M::Request) -> Trial<M::Answer> {
        self.latest = self.latest.wrapping_add(1);
        let copy = self.copy.get_or_insert_with(|| machine.clone());
        let mut out = Outbox::new();
        for input in M::inputs(vec![(self.latest, request)]) {
            copy.step(Event::Input(input), &mut out);
        }

        let mut trial = Trial::Unanswered;
        for op in out.drain() {
            match op {
                // A busy replica may have stopped in the middle of a compaction, which any step then continues.
                Op::Write(write) if M::is_compaction(&write) => {}
                Op::Write(_) => return Trial::Writes,
                Op::Output(output) => {
                    if let Report::Answer(number, answer) = M::report(output)
                        && number == self.latest
                    {
                        trial = Trial::Answered(answer);
                    }
                }
                Op::Sync | Op::Send { .. } | Op::Arm(_) | Op::Disarm(_) => {}
            }
        }
        trial
    }
}
