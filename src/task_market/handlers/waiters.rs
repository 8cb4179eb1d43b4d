//! The requests that wait for work or for changes.

use alloc::collections::{BTreeMap, VecDeque};
use alloc::vec::Vec;
use core::num::NonZeroU32;

use super::size;
use crate::capabilities::Capabilities;
use crate::contract_net::ids::AgentId;
use crate::task_market::Ask;
use crate::task_market::awards::team;

/// No two requests in `asking` have the same agent and identifier, and `asking_bytes` is the sum of their sizes.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(crate) struct Waiters {
    /// Those who wait for work, in the order in which they came.
    asking: VecDeque<Asking>,
    asking_bytes: u64,
    /// Those who wait until a task changes: their requests, the last change that they know, and the seconds of their timers.
    watching: BTreeMap<u64, (u64, NonZeroU32)>,
}

/// An agent that waits for work.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Asking {
    pub(crate) request: u64,
    pub(crate) agent: AgentId,
    /// The request without its bids, which are in `bids`.
    pub(crate) ask: Ask,
    pub(crate) bids: team::Bids,
    /// What the agent can do according to the ledger, or `None` while it has no room. To look that up for each of a
    /// thousand agents would take too long.
    pub(crate) offers: Option<Capabilities>,
}

impl Waiters {
    /// Queues a request for work. A repeated one takes the place of the earlier one, which is returned.
    pub(crate) fn add(&mut self, new: Asking) -> Option<Asking> {
        self.asking_bytes += new.size();
        let Some(earlier) =
            self.asking.iter_mut().find(|it| it.agent == new.agent && it.ask.id == new.ask.id)
        else {
            self.asking.push_back(new);
            return None;
        };
        self.asking_bytes -= earlier.size();
        Some(core::mem::replace(earlier, new))
    }

    pub(crate) fn remove(&mut self, place: usize) -> Option<Asking> {
        self.asking.remove(place).inspect(|asking| self.asking_bytes -= asking.size())
    }

    pub(crate) fn set_offers(&mut self, agent: AgentId, offers: Option<Capabilities>) {
        self.asking.iter_mut().filter(|asking| asking.agent == agent).for_each(|it| it.offers = offers);
    }

    pub(crate) fn watch(&mut self, request: u64, since: u64, seconds: NonZeroU32) {
        self.watching.insert(request, (since, seconds));
    }

    /// Returns whether this request was watching.
    pub(crate) fn unwatch(&mut self, request: u64) -> bool {
        self.watching.remove(&request).is_some()
    }

    /// Removes the watchers that don't know this version of the list.
    pub(crate) fn take_outdated(&mut self, version: u64) -> Vec<(u64, (u64, NonZeroU32))> {
        self.watching.extract_if(.., |_, (since, _)| *since < version).collect()
    }

    #[inline]
    pub(crate) fn asking(&self) -> &VecDeque<Asking> {
        &self.asking
    }

    pub(crate) fn asking_bytes(&self) -> u64 {
        self.asking_bytes
    }

    pub(crate) fn watching_bytes(&self) -> u64 {
        self.watching.len() as u64 * size::REQUEST
    }
}

impl Asking {
    /// The memory that it takes while it waits.
    fn size(&self) -> u64 {
        let bids = size::BID * self.bids.len() as u64;
        size::REQUEST + self.ask.agent.len() as u64 + size::names(&self.ask.can) + bids
    }
}
