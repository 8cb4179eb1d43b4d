//! The messages of a live run, in the order in which they were sent.

use std::hash::BuildHasher;
use std::sync::atomic::Ordering;

use althing::node::{NodeId, NodeSet};
use foldhash::quality::FixedState;

use crate::base::signature::Signature;
use crate::faults::network::{Faults, MAX_NODES, Network};
use crate::space::Space;
use crate::space::behaviour::Outcome;
use crate::space::link_faults::unmarked;
use crate::space::links::Flight;
use crate::space::messages::Messages;
use crate::space::state::{Action, Fate};

/// The default network keeps every message, but may never deliver it. A run keeps this many for each node, and gives up others.
const KEPT_PER_NODE: usize = 24;

/// If one step sends more, as for a snapshot in parts, it keeps this many times as much, so that the answers fit too.
const KEPT_PER_SEND: usize = 4;

/// A message that may arrive next.
#[derive(Clone, Copy)]
pub(crate) struct Envelope {
    pub(crate) message: u32,
    pub(crate) from: NodeId,
    pub(crate) to: NodeId,
    pub(crate) signature: Signature,
    /// How many actions came before the one that has sent it. With ordered links, that is the last message of its link.
    pub(crate) sent: usize,
    /// Whether it has arrived since it was last sent. Only the default network keeps such messages.
    pub(crate) has_arrived: bool,
    /// Whether it tells its receiver of a broken connection.
    pub(crate) is_reset: bool,
}

impl Envelope {
    pub(crate) fn new(space: &Space, message: u32, sent: usize) -> Self {
        let sender = space.behaviour.sender(message);
        let to = space.node_of(message);
        Self {
            message,
            from: sender.or_else(|| Some(space.link(message)?.1)).unwrap_or(to),
            to,
            signature: space.behaviour.signature(message),
            sent,
            has_arrived: false,
            is_reset: sender.is_none(),
        }
    }
}

#[derive(Default)]
pub(crate) struct Transit {
    /// All messages, with a copy for each that is equal. With ordered links, only those that can arrive next.
    envelopes: Vec<Envelope>,
    /// Empty unless links are ordered.
    links: Flight,
    /// For each receiver and sender, when the last message was sent. Only ordered links need it.
    last_sent: Box<[[usize; MAX_NODES]; MAX_NODES]>,
    /// The most messages that were added at once.
    most_sends: usize,
}

impl Transit {
    pub(super) fn new(space: &Space, network: &Messages) -> Self {
        let mut transit = Self::default();
        if space.is_ordered() {
            transit.set_links(space, space.marked_flight(network));
        } else {
            transit.envelopes.extend(network.iter().map(|copy| Envelope::new(space, space.copy(copy, 0), 0)));
            // The numbers depend on what the space has computed before, and a run must not.
            transit.envelopes.sort_by_key(|it| (it.to, it.from, it.signature.contents));
            transit.most_sends = transit.envelopes.len();
        }
        transit
    }

    pub(super) fn envelopes(&self) -> &[Envelope] {
        &self.envelopes
    }

    /// Everything in the network.
    pub(crate) fn messages(&self) -> impl Iterator<Item = u32> {
        let unordered = self.envelopes.iter().take_while(|_| self.links.is_empty()).map(|it| it.message);
        unordered.chain(self.links.iter().copied().map(unmarked))
    }

    pub(super) fn network(&self, space: &Space) -> Messages {
        if space.is_ordered() {
            return space.network(&self.links);
        }
        let mut messages: Vec<_> = self.messages().collect();
        messages.sort_unstable();
        let copies = messages.chunk_by(|a, b| a == b).flat_map(|equal| equal.iter().zip(0..));
        copies.map(|(message, nth)| space.copy(*message, nth)).collect()
    }

    pub(super) fn fingerprint(&self) -> (u64, Flight) {
        let spread = |it: &Envelope| FixedState::default().hash_one(it.message);
        (self.envelopes.iter().map(spread).fold(0, u64::wrapping_add), self.links.clone())
    }

    /// Removes what arrives, and adds what is sent. `outcome` is that of a crash or a restart. If the links have no room, it
    /// changes nothing and returns `false`.
    pub(super) fn advance(
        &mut self,
        space: &Space,
        arrival: Option<(u32, Fate)>,
        sends: &[u32],
        outcome: Option<&Outcome>,
        now: usize,
    ) -> bool {
        if space.is_ordered() {
            let mut links = self.links.clone();
            arrival.into_iter().for_each(|(message, fate)| space.receive(&mut links, message, fate));
            let has_room = match outcome {
                Some(outcome) => space.send_all(&mut links, outcome),
                None => space.send(&mut links, sends),
            };
            if has_room {
                for (to, from) in sends.iter().filter_map(|message| space.link(*message)) {
                    self.last_sent[to.index()][from.index()] = now;
                }
                self.set_links(space, links);
            }
            return has_room;
        }
        match arrival {
            Some((message, _)) if space.settings.network == Network::Monotone => self.mark_arrived(message),
            Some((message, Fate::Used | Fate::Dropped)) => self.remove(message),
            Some((_, Fate::Duplicated | Fate::Resent)) | None => {}
        }
        self.most_sends = self.most_sends.max(sends.len());
        sends.iter().for_each(|message| self.add(space, *message, now));
        true
    }

    /// Whether sending these messages would add nothing to the network.
    pub(super) fn has_all(&self, space: &Space, messages: &[u32]) -> bool {
        messages.iter().all(|message| !space.is_ordered() && self.is_full_of(space, *message))
    }

    fn is_full_of(&self, space: &Space, message: u32) -> bool {
        self.envelopes.iter().filter(|it| it.message == message).count() >= space.settings.copies.into()
    }

    fn add(&mut self, space: &Space, message: u32, now: usize) {
        let is_monotone = space.settings.network == Network::Monotone;
        if self.is_full_of(space, message) {
            // The new message takes the place of an equal one.
            self.remove(message);
            if !is_monotone && !space.tables.has_merged.load(Ordering::Relaxed) {
                space.tables.has_merged.store(true, Ordering::Relaxed);
            }
        }
        let envelope = Envelope::new(space, message, now);
        let kept = (KEPT_PER_NODE * space.settings.nodes).max(KEPT_PER_SEND * self.most_sends);
        if is_monotone && self.envelopes.len() >= kept {
            // Any but the newest half may go, so some messages get very old.
            self.envelopes.remove((envelope.signature.contents as usize ^ now) % (self.envelopes.len() / 2));
        }
        self.envelopes.push(envelope);
    }

    /// Of equal messages it removes the newest, because the oldest one is the likelier to be late.
    fn remove(&mut self, message: u32) {
        if let Some(place) = self.envelopes.iter().rposition(|it| it.message == message) {
            self.envelopes.remove(place);
        }
    }

    pub(super) fn mark_arrived(&mut self, message: u32) {
        if let Some(envelope) = self.envelopes.iter_mut().rfind(|it| it.message == message) {
            envelope.has_arrived = true;
        }
    }

    /// Returns whether the faults could pay for the loss.
    pub(super) fn lose(&mut self, space: &Space, loss: Action, left: &mut Faults) -> bool {
        if !space.is_ordered() {
            loss.stimulus().into_iter().for_each(|message| self.remove(message));
            return super::spend(&mut left.losses);
        }
        let mut links = self.links.clone();
        let is_paid = space.lose(&mut links, loss, left).is_some();
        if loss.fate() == Fate::Duplicated {
            super::spend(&mut left.duplicates);
        }
        self.set_links(space, links);
        is_paid
    }

    /// `is_dead` gets a message and its receiver. Only those to the node that has changed, or that were sent now, can have died.
    pub(super) fn drop_dead(
        &mut self,
        space: &Space,
        (changed, now): (Option<NodeId>, usize),
        is_dead: &mut dyn FnMut(u32, NodeId) -> bool,
    ) {
        if space.is_ordered() {
            let mut links = self.links.clone();
            space.drop_from_links(&mut links, &mut |message| is_dead(message, space.node_of(message)));
            self.set_links(space, links);
        } else {
            self.envelopes
                .retain(|it| Some(it.to) != changed && it.sent != now || !is_dead(it.message, it.to));
        }
    }

    /// The nodes that have a full link to another.
    pub(super) fn congested(&self, space: &Space) -> NodeSet {
        let capacity = space.settings.link_capacity.map_or(usize::MAX, usize::from);
        let queues = self.links.chunk_by(|a, b| space.link(*a) == space.link(*b));
        queues
            .filter(|queue| queue.len() >= capacity)
            .filter_map(|queue| Some(space.link(queue[0])?.1))
            .collect()
    }

    /// Whether a crash can change the network even if it sends nothing.
    pub(super) fn feels_crash(&self, space: &Space) -> bool {
        space.settings.has_breaks || !self.links.is_empty()
    }

    /// See [`Space::breaks`].
    pub(super) fn breaks(&self, space: &Space, stimulus: u32) -> bool {
        space.is_reset(stimulus) && self.links.iter().all(|entry| unmarked(*entry) != stimulus)
    }

    pub(super) fn link_faults(
        &self,
        space: &Space,
        left: Faults,
        up: NodeSet,
        passes: &dyn Fn(u32) -> bool,
    ) -> Vec<Action> {
        let mut actions = Vec::new();
        space.link_faults(&self.links, left, passes, &mut actions);
        if space.settings.has_breaks && left.losses > 0 {
            let resets =
                space.resets().iter().filter(|(it, (node, _))| up.contains(*node) && self.breaks(space, *it));
            actions.extend(resets.map(|(reset, _)| Action::Step(*reset)));
        }
        actions
    }

    fn set_links(&mut self, space: &Space, links: Flight) {
        let flight = links.iter().copied().map(unmarked).collect();
        let earlier = std::mem::take(&mut self.envelopes);
        for message in space.arrivals(&flight) {
            let known = earlier.iter().find(|it| it.message == message).copied();
            let envelope = known.unwrap_or_else(|| Envelope::new(space, message, 0));
            let sent = self.last_sent[envelope.to.index()][envelope.from.index()];
            self.envelopes.push(Envelope { sent, ..envelope });
        }
        self.envelopes.sort_by_key(|it| it.sent);
        self.links = links;
    }
}
