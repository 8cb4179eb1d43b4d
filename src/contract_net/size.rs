//! How large the writes are, so that a manager can be [replicated](crate::replicated).

use core::mem::{size_of, size_of_val};

use crate::contract_net::ids::TaskId;
use crate::contract_net::ledger::Command;
use crate::contract_net::participant::Write;
use crate::raft;

impl raft::Command for Command {
    fn bytes(&self) -> u64 {
        let heap = match self {
            Self::Create { terms, .. } => {
                let touches = terms.touches.iter().map(|thing| size_of_val(thing) + thing.len());
                terms.after.len() * size_of::<TaskId>() + touches.sum::<usize>()
            }
            Self::Join { .. } | Self::Leave { .. } | Self::Reannounce { .. } | Self::Award { .. } => 0,
            Self::Release { .. } | Self::Accept { .. } | Self::Cancel { .. } => 0,
            Self::Forget { .. } | Self::GiveUp { .. } | Self::Detach { .. } | Self::ForgetAgent { .. } => 0,
        };
        (size_of_val(self) + heap) as u64
    }
}

impl raft::Command for Write {
    fn bytes(&self) -> u64 {
        match self {
            Self::Manager(command) => command.bytes(),
            Self::Contractor(write) => size_of_val(write) as u64,
        }
    }
}
