//! How a host asks a replicated machine.

use alloc::string::{String, ToString};
use alloc::vec::Vec;

use crate::hosted::{Change, Hosted, Obstacle, Report, Status};
use crate::machine::{Machine, Value};
use crate::node::{NodeId, NodeSet};
use crate::raft::{self, LogWrite};
use crate::replicated::disk::{Disk, Write};
use crate::replicated::message::{Input, Inputs, Message, Output};
use crate::replicated::refusal::Refusal;
use crate::replicated::replica::{Replicable, Replicated};
use crate::replicated::rules::Rules;

/// How many requests at most are one step of the machine. After each step, the replica looks whether too much is waiting.
const TOGETHER: usize = 256;

impl<M, R, Q, A> Hosted for Replicated<M, R>
where
    M: Replicable + Machine<Input = (u64, Q), Output = (u64, A)>,
    R: Rules,
    Q: Value,
    A: Value,
{
    type Request = Q;
    type Answer = A;

    fn inputs(requests: Vec<(u64, Q)>) -> impl IntoIterator<Item = Self::Input> {
        let mut requests = requests.into_iter();
        core::iter::from_fn(move || {
            let together: Inputs<_> = requests.by_ref().take(TOGETHER).collect();
            (!together.is_empty()).then_some(Input::Machine(together))
        })
    }

    fn report(output: Self::Output) -> Report<Self> {
        match output {
            Output::Machine((number, answer)) => Report::Answer(number, answer),
            Output::Returned(requests, _) => Report::Refused(requests.into_vec()),
            Output::Ended(_) => Report::Ended,
            Output::Leader(changed) => Report::Leader(changed.leader),
            Output::Begun(_) => Report::Begun,
            Output::Refused(..) => Report::Other(output),
        }
    }

    fn unreachable(node: NodeId) -> Option<Self::Input> {
        Some(Input::Unreachable(node))
    }

    fn in_transit(node: NodeId) -> Option<Self::Input> {
        Some(Input::InTransit(node))
    }

    fn hand_over(&self) -> Option<Self::Input> {
        self.raft.successor(self.raft.membership().all()).map(Input::Transfer)
    }

    fn with_state_version(config: Self::Config, version: u32) -> Self::Config {
        config.with_default_version(version)
    }

    fn programming_error(output: &Self::Output) -> Option<String> {
        let Output::Refused(_, why @ Refusal::AddPartMissing) = output else { return None };
        Some(why.to_string())
    }

    fn is_journalled(message: &Self::Message) -> bool {
        matches!(message, Message::Raft(_))
    }

    fn is_snapshot(message: &Self::Message) -> bool {
        matches!(message, Message::Part { .. })
    }

    const SNAPSHOT_VARIANT: Option<&str> = Some("part");

    fn is_compaction(write: &Write<M::Durable>) -> bool {
        matches!(write, Write::Raft(raft::Write::Log(LogWrite::Compact(_))))
    }

    fn compacted(&self) -> Self::Durable {
        self.latest().and_then(|state| Disk::restored(state, NodeId::default())).unwrap_or_default()
    }

    fn status(&self) -> Status {
        let (raft, members) = (&self.raft, self.raft.membership());
        Status {
            leader: raft.leader(),
            term: raft.term().get(),
            commit: raft.commit().get(),
            voters: members.voters().all(),
            learners: members.learners(),
        }
    }

    fn change(&self, change: Change, reachable: NodeSet) -> Result<Option<Self::Input>, Obstacle> {
        self.next_step(change, reachable)
    }
}
