//! Answers requests after the node's folder was deleted, when its memory may hold the only copy of the state.

use althing::hosted::{Hosted, Report};
use althing::{Event, Op, Outbox};

use super::error::AskError;

/// The real machine takes no more steps. Only a step tells whether a request writes, so each request is tried on a copy.
pub(super) struct ReadOnly<M> {
    /// A copy that has written nothing so far.
    copy: Option<M>,
    /// The number of the latest request.
    latest: u64,
}

impl<M: Hosted> ReadOnly<M> {
    pub(super) fn new() -> Self {
        Self { copy: None, latest: 0 }
    }

    /// Answers a request if that needs no write, no timer and no other node.
    pub(super) fn ask(&mut self, machine: &M, request: M::Request) -> Result<M::Answer, AskError> {
        self.latest = self.latest.wrapping_add(1);
        let mut copy = self.copy.take().unwrap_or_else(|| machine.clone());
        let mut out = Outbox::new();
        for input in M::inputs(vec![(self.latest, request)]) {
            copy.step(Event::Input(input), &mut out);
        }

        let mut result = Err(AskError::Deleted);
        for op in out.drain() {
            match op {
                Op::Write(_) => return Err(AskError::Deleted),
                Op::Output(output) => {
                    if let Report::Answer(number, answer) = M::report(output)
                        && number == self.latest
                    {
                        result = Ok(answer);
                    }
                }
                Op::Sync | Op::Send { .. } | Op::Arm(_) | Op::Disarm(_) => {}
            }
        }
        self.copy = Some(copy);
        result
    }
}
