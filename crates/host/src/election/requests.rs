//! The inputs that the machine has not taken yet. A destructor can add one, because that never waits.

use std::mem::take;
use std::sync::Mutex;

use althing::Event;
use althing::raft::leadership::Input;

use super::voter::{Message, Voter};
use crate::lock;
use crate::runner::Core;

#[derive(Default)]
pub(super) struct Requests(Mutex<Pending>);

/// Any sequence of requests comes down to these three, in this order.
#[derive(Default)]
struct Pending {
    resigns: bool,
    /// The token of the work that has stopped.
    stopped: Option<u64>,
    campaigns: bool,
}

impl Requests {
    pub(super) fn campaign(&self) {
        lock(&self.0).campaigns = true;
    }

    pub(super) fn resign(&self) {
        let mut pending = lock(&self.0);
        pending.resigns = true;
        pending.campaigns = false;
    }

    pub(super) fn confirm_stopped(&self, token: u64) {
        lock(&self.0).stopped = Some(token);
    }

    pub(super) fn deliver(&self, core: &mut Core<Voter, Message>) {
        let Pending { resigns, stopped, campaigns } = take(&mut *lock(&self.0));
        if resigns {
            core.step(Event::Input(Input::Resign));
        }
        if let Some(input) = stopped.and_then(|token| core.machine.confirmation(token)) {
            core.step(Event::Input(input));
        }
        if campaigns {
            core.step(Event::Input(Input::Campaign));
        }
    }
}
