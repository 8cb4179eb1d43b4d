//! Ordered links: see [`Cluster::ordered_links`](crate::Cluster::ordered_links) and
//! [`Cluster::breaks`](crate::Cluster::breaks).
//!
//! A network is a set. So the message in place `n` of its link is in the network as its [copy](super::copies) `n`, and
//! actions name copy 0, which is the next to arrive. The second byte of a copy's index has the marks of `link_faults.rs`.
//!
//! The input that tells a node of a broken connection is a *reset*. It waits in the link from the peer, between the messages
//! of the old connection and those of the new one.

use std::sync::atomic::Ordering;

use althing::node::NodeId;
use smallvec::SmallVec;

use crate::space::Space;
use crate::space::behaviour::{Outcome, Sends};
use crate::space::caveat::{Caveat, CaveatKind};
use crate::space::link_faults::{MARK_SHIFT, unmarked};
use crate::space::losses::Losses;
use crate::space::messages::Messages;
use crate::space::numbering::Question;
use crate::space::state::{Action, Fate, State};
use crate::space::transition::Effect;

/// The messages and resets in flight, as copies 0. They are sorted by link, and within a link by age.
pub(crate) type Flight = SmallVec<u32, 6>;

/// A receiver and a sender.
pub(super) type Link = (NodeId, NodeId);

/// Where a copy of a message or of a reset is.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Slot {
    /// `None` for other stimuli.
    link: Option<Link>,
    pub(super) place: u8,
    /// Its copy 0, with its marks.
    entry: u32,
}

impl Space {
    /// Whether the messages of each link arrive in order.
    #[inline]
    pub(crate) fn is_ordered(&self) -> bool {
        self.settings.link_capacity.is_some()
    }

    /// Every reset, with its link. Empty unless connections can break.
    pub(crate) fn resets(&self) -> &[(u32, Link)] {
        self.tables.resets.get_or_init(|| {
            let resets = self.behaviour.resets().into_iter();
            resets.map(|(reset, peer)| (reset, (self.node_of(reset), peer))).collect()
        })
    }

    pub(crate) fn is_reset(&self, stimulus: u32) -> bool {
        self.settings.has_breaks && self.resets().iter().any(|(reset, _)| *reset == stimulus)
    }

    /// The link of a message or a reset. `None` for other stimuli.
    pub(super) fn link(&self, entry: u32) -> Option<Link> {
        self.slot(unmarked(entry)).link
    }

    #[inline]
    pub(super) fn slot(&self, copy: u32) -> Slot {
        *self.tables.slots.at(copy as usize).get_or_init(|| {
            let message = self.copy(copy, 0);
            let [place, marks] = self.behaviour.nth(copy).to_le_bytes();
            let of_reset =
                || self.resets().iter().find(|(reset, _)| *reset == message).map(|(_, link)| *link);
            let link =
                self.behaviour.sender(message).map(|from| (self.node_of(message), from)).or_else(of_reset);
            Slot { link, place, entry: message | u32::from(marks) << MARK_SHIFT }
        })
    }

    fn reset(&self, link: Link) -> Option<u32> {
        self.resets().iter().find(|(_, other)| *other == link).map(|(reset, _)| *reset)
    }

    /// The places of a link's entries.
    pub(super) fn queue(&self, flight: &Flight, link: Link) -> std::ops::Range<usize> {
        let start = flight.partition_point(|it| self.link(*it) < Some(link));
        start..start + flight[start..].partition_point(|it| self.link(*it) == Some(link))
    }

    pub(crate) fn flight(&self, network: &Messages) -> Flight {
        self.marked_flight(network).into_iter().map(unmarked).collect()
    }

    pub(super) fn marked_flight(&self, network: &Messages) -> Flight {
        let mut slots: SmallVec<_, 16> = network.iter().map(|copy| self.slot(copy)).collect();
        slots.sort_unstable();
        slots.iter().map(|slot| slot.entry).collect()
    }

    pub(super) fn network(&self, flight: &Flight) -> Messages {
        let queues = flight.chunk_by(|a, b| self.link(*a) == self.link(*b));
        let copy = |(entry, place): (&u32, u8)| {
            self.copy(unmarked(*entry), u16::from_le_bytes([place, (entry >> MARK_SHIFT) as u8]))
        };
        queues.flat_map(|queue| queue.iter().zip(0..=u8::MAX)).map(copy).collect()
    }

    /// The network after the first start, in which these messages were sent.
    pub(super) fn first_queues(&self, cells: &[u32], sends: &[u32]) -> Messages {
        let mut flight = Flight::new();
        self.send(&mut flight, sends);
        self.drop_dead(cells, &mut flight);
        self.network(&flight)
    }

    /// What can arrive next: the oldest message of each link, and the resets, which may overtake messages.
    pub(crate) fn arrivals<'a>(&'a self, flight: &'a Flight) -> impl Iterator<Item = u32> + 'a {
        flight.chunk_by(|a, b| self.link(*a) == self.link(*b)).flat_map(|queue| {
            let reset = queue.iter().find(|it| self.is_reset(**it));
            [Some(&queue[0]), reset.filter(|reset| **reset != queue[0])].into_iter().flatten().copied()
        })
    }

    /// Adds the resets that wait in their links. While connections may still break, that is every reset.
    pub(super) fn enabled_resets(&self, state: &State, actions: &mut Vec<Action>) {
        let flight = self.flight(&state.network);
        let running = self.resets().iter().filter(|(_, (node, _))| !self.is_offline(state, *node));
        let resets = running.map(|(reset, _)| *reset);
        actions.extend(resets.filter(|it| state.left.losses > 0 || flight.contains(it)).map(Action::Step));
    }

    /// Whether this stimulus breaks a connection: it is a reset that does not wait in its link.
    pub(crate) fn breaks(&self, state: &State, stimulus: u32) -> bool {
        self.is_reset(stimulus) && !self.flight(&state.network).contains(&stimulus)
    }

    /// Removes a message that arrives or is lost, which must be the oldest of its link. A reset ends the connection.
    pub(crate) fn take(&self, flight: &mut Flight, stimulus: u32) {
        let Some(link) = self.link(stimulus) else { return };
        let queue = self.queue(flight, link);
        match flight[queue.clone()].iter().position(|it| unmarked(*it) == stimulus) {
            Some(place) => drop(flight.drain(queue.start..=queue.start + place)),
            None if self.is_reset(stimulus) => self.disconnect(flight, link),
            None => {}
        }
    }

    /// The receiver of this link ends the connection. It gets nothing more from it, and its peer will be told.
    fn disconnect(&self, flight: &mut Flight, (node, peer): Link) {
        let Some(reset) = self.reset((peer, node)) else { return };
        flight.drain(self.queue(flight, (node, peer)));
        let back = self.queue(flight, (peer, node));
        // The peer never hears of a connection on which nothing was sent to it.
        if flight[back.clone()].last() != Some(&reset) {
            flight.insert(back.end, reset);
        }
    }

    /// Adds what a step has sent, and ends the connections of a node that has crashed. Returns whether the links had room.
    pub(crate) fn send_all(&self, flight: &mut Flight, outcome: &Outcome) -> bool {
        let Sends { before_crash, at_restart } = self.sends(outcome);

        let had_room = self.send(flight, before_crash);
        let Some(at_restart) = at_restart else { return had_room };
        for peer in self.nodes().without(outcome.node) {
            if self.settings.has_breaks {
                self.disconnect(flight, (outcome.node, peer));
            } else if !self.settings.has_actors {
                self.mark_sockets(flight, outcome.node, peer);
            }
        }
        self.send(flight, at_restart) && had_room
    }

    pub(super) fn sends(&self, outcome: &Outcome) -> &Sends {
        self.tables.sends.at(outcome.deed).get_or_init(|| self.behaviour.sends(outcome.deed))
    }

    pub(super) fn send(&self, flight: &mut Flight, messages: &[u32]) -> bool {
        let mut had_room = true;
        for (message, (to, from)) in messages.iter().filter_map(|it| Some((*it, self.link(*it)?))) {
            // A node that has yet to learn of a break still writes to the old connection.
            if !self.reset((from, to)).is_some_and(|reset| flight.contains(&reset)) {
                let queue = self.queue(flight, (to, from));
                flight.insert(queue.end, message);
                had_room &= !self.is_overfull(&flight[queue.start..=queue.end]);
            }
        }
        had_room
    }

    fn is_overfull(&self, queue: &[u32]) -> bool {
        self.settings.link_capacity.is_some_and(|capacity| self.length(queue) > capacity.into())
    }

    fn length(&self, queue: &[u32]) -> usize {
        queue.iter().filter(|it| !self.is_reset(**it)).count()
    }

    /// The most messages in any link.
    pub(crate) fn longest_queue(&self, flight: &Flight) -> usize {
        flight
            .chunk_by(|a, b| self.link(*a) == self.link(*b))
            .map(|queue| self.length(queue))
            .max()
            .unwrap_or(0)
    }

    /// The links that have no room for the messages of this action.
    pub(crate) fn full_links(&self, state: &State, action: Action) -> Vec<Link> {
        let Some(outcome) = self.outcome(state, action).filter(|_| self.is_ordered()) else {
            return Vec::new();
        };
        let mut flight = self.flight(&state.network);
        // While a reset waits, its receiver's messages take no room. So the step must use it up first.
        if let Some(stimulus) = outcome.stimulus {
            self.take(&mut flight, stimulus);
        }
        self.send_all(&mut flight, outcome);

        let links = self.sends(outcome).before_crash.iter().filter_map(|message| self.link(*message));
        links.filter(|link| self.is_overfull(&flight[self.queue(&flight, *link)])).collect()
    }

    /// Notes whether the links had room for the messages of a deed.
    pub(super) fn note_room(&self, deed: u32, had_room: bool) {
        let noted = &self.tables.room.at(deed as usize)[usize::from(had_room)];
        if !noted.load(Ordering::Relaxed) && !noted.swap(true, Ordering::Relaxed) {
            self.remember(Question::Room { deed, had_room });
        }
    }

    /// Whether a full link has stopped this deed every time that it was due.
    pub(crate) fn never_fits(&self, deed: u32) -> bool {
        self.tables.room.at(deed as usize).each_ref().map(|it| it.load(Ordering::Relaxed)) == [true, false]
    }

    /// The caveat of a search in which a deadline, and so time itself, has waited for a full link.
    pub(crate) fn held_back_time(&self) -> Option<Caveat> {
        let mut steps = self.tables.steps().take_while(|_| self.is_ordered() && self.settings.is_timed);
        let has_waited = steps.any(|step| {
            self.tables.room.at(step.deed as usize)[0].load(Ordering::Relaxed)
                && step.stimulus.is_some_and(|timer| self.offers(step.before).overdue.contains(&timer))
        });
        has_waited.then(|| {
            Caveat::new(
                CaveatKind::HeldBackTime,
                "a full link has held back time, so longer delays of messages were not explored; let the capacity of \
                 ordered_links() cover your longest timeout",
            )
        })
    }

    /// The caveat of a search that has met the capacity of a link.
    pub(crate) fn overflow(&self) -> Option<Caveat> {
        let has_overflowed =
            self.tables.room.iter().any(|(_, [was_full, _])| was_full.load(Ordering::Relaxed));
        let capacity = self.settings.link_capacity.filter(|_| has_overflowed)?;
        let text = format!(
            "runs in which a link exceeds its capacity of {capacity} were left out; ordered_links() sets it"
        );
        Some(Caveat::new(CaveatKind::LinkCapacity, text))
    }

    /// A caveat for each node that has never reacted to a broken connection.
    pub(crate) fn ignored_resets(&self) -> impl Iterator<Item = Caveat> {
        self.nodes().iter().filter(|_| self.settings.has_breaks).filter_map(|node| {
            let is_reset =
                |step: &&Outcome| step.node == node && step.stimulus.is_some_and(|it| self.is_reset(it));
            let mut steps = self.tables.steps().filter(is_reset).peekable();
            (steps.peek().is_some() && steps.all(|step| step.is_quiet)).then(|| {
                let text = format!(
                    "{node} ignores every input from breaks(); with roles, is the input that of its own role?"
                );
                Caveat::new(CaveatKind::NoEffect, text)
            })
        })
    }

    /// What the steps of a run don't show: where connections break, and which messages are lost with them.
    pub(crate) fn told_breaks(&self, actions: &[Action]) -> Vec<String> {
        if !self.settings.has_breaks {
            return Vec::new();
        }
        let (mut state, mut lines) = (self.initial(), Vec::new());
        let mut losses = Losses::after(self, &[]);
        for (step, action) in (1..).zip(actions) {
            let Some(next) = self.apply(&state, *action) else { break };
            losses.follow(&state, *action, &next);
            if let Some(outcome) = self.outcome(&state, *action) {
                let broken =
                    outcome.stimulus.filter(|it| self.breaks(&state, *it)).and_then(|it| self.link(it));
                lines.extend(
                    broken.map(|(node, peer)| {
                        format!("step {step}: the connection of {node} and {peer} breaks")
                    }),
                );
                let arrived = outcome.stimulus.filter(|_| action.fate() == Fate::Used);
                lines.extend(self.lost(&state, outcome, arrived, &next).into_iter().filter_map(|message| {
                    Some(format!("step {step}: lost with its connection: {}", losses.lose(message)?))
                }));
            }
            state = next;
        }
        lines
    }

    /// The messages that were in flight or were sent in a step, but have neither arrived nor are in flight afterwards.
    fn lost(&self, before: &State, outcome: &Outcome, arrived: Option<u32>, after: &State) -> Vec<u32> {
        let Sends { before_crash, at_restart } = self.behaviour.sends(outcome.deed);
        let mut lost =
            [self.flight(&before.network).into_vec(), before_crash, at_restart.unwrap_or_default()].concat();
        for message in self.flight(&after.network).into_iter().chain(arrived) {
            lost.iter().position(|it| *it == message).map(|place| lost.remove(place));
        }
        let is_dead = |message: u32| self.behaviour.is_dead(message, self.cell(after, self.node_of(message)));
        lost.retain(|message| !self.is_reset(*message) && !is_dead(*message));
        lost
    }

    /// Sets the network of an effect whose nodes are known. Returns whether the links had room.
    pub(super) fn advance_links(
        &self,
        state: &State,
        outcome: &Outcome,
        taken: Option<(u32, Fate)>,
        effect: &mut Effect,
    ) -> bool {
        let mut flight = self.marked_flight(&state.network);
        if let Some((stimulus, fate)) = taken {
            self.receive(&mut flight, stimulus, fate);
        }
        let had_room = self.send_all(&mut flight, outcome);
        if self.drop_dead(self.cells(&effect.after), &mut flight) {
            effect.after.violated |= self.settings.dead_is_dead.map_or(0, |property| 1 << property);
        }
        self.replace_network(state, &flight, effect);
        had_room
    }

    pub(super) fn replace_network(&self, state: &State, flight: &Flight, effect: &mut Effect) {
        let network = self.network(flight);
        state.network.compare(&network, |word, changed| {
            effect.network.remove(word, changed & state.network.word(word));
            effect.network.add(word, changed & network.word(word));
        });
    }

    /// What is wrong with the declaration of the links.
    pub(crate) fn misdeclared_links(&self) -> Option<&'static str> {
        let (settings, is_ordered) = (&self.settings, self.is_ordered());
        let mistakes = [
            (settings.has_breaks && !is_ordered, "breaks() needs ordered_links()"),
            (
                settings.link_capacity.is_some_and(|it| !(1..=100).contains(&it)),
                "a link holds 1 to 100 messages",
            ),
            (
                is_ordered && settings.repeats_prologue,
                "ordered links cannot repeat the messages of a prologue",
            ),
        ];
        mistakes.into_iter().find(|(is_made, _)| *is_made).map(|(_, mistake)| mistake).or(settings.conflict)
    }
}
