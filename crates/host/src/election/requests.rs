//! The inputs that the machine has not taken yet. A destructor can add one, because that never waits.

use std::mem::take;
use std::sync::Mutex;

use althing::raft::Term;
use althing::raft::leadership::Input;

use crate::lock;

#[derive(Default)]
pub(super) struct Requests(Mutex<Pending>);

/// Any sequence of requests comes down to these three, in this order.
#[derive(Default)]
struct Pending {
    resigns: bool,
    stopped: Option<Term>,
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

    pub(super) fn confirm_stopped(&self, term: Term) {
        lock(&self.0).stopped = Some(term);
    }

    pub(super) fn take(&self) -> Vec<Input> {
        let Pending { resigns, stopped, campaigns } = take(&mut *lock(&self.0));
        [resigns.then_some(Input::Resign), stopped.map(Input::Stopped), campaigns.then_some(Input::Campaign)]
            .into_iter()
            .flatten()
            .collect()
    }
}
