//! What ordered links lose and repeat, apart from broken connections.
//!
//! A crash loses what is in the node's sockets: the newest of the messages that it has sent, and the oldest of those to it.
//! The crash only marks them, and a later action loses them. So a run decides how many are lost when their turn comes.
//!
//! A duplicate is a sender that goes back to an earlier message, and resends from there. The messages stay in their link
//! during the first pass, as they do in a sender's window, and are marked as passed.

use althing::node::NodeId;

use crate::faults::network::Faults;
use crate::space::Space;
use crate::space::links::Flight;
use crate::space::messages::split;
use crate::space::state::{Action, Fate, State};
use crate::space::transition::Effect;

/// The marks are the bits from here on in an entry of a [`Flight`].
pub(super) const MARK_SHIFT: u32 = 29;

/// The message has arrived or was lost, and will be resent. All older ones in its link have this mark too.
const PASSED: u32 = 1 << MARK_SHIFT;

/// Its receiver has crashed, and has got nothing from this link since.
const ORPHANED: u32 = 2 << MARK_SHIFT;

/// It was the last one in this link when its sender crashed.
const LAST_BEFORE_CRASH: u32 = 4 << MARK_SHIFT;

/// The message of an entry.
pub(super) fn unmarked(entry: u32) -> u32 {
    entry & ((1 << MARK_SHIFT) - 1)
}

impl Space {
    /// Marks what the crash of this node may lose.
    pub(super) fn mark_sockets(&self, flight: &mut Flight, node: NodeId, peer: NodeId) {
        self.queue(flight, (node, peer)).for_each(|place| flight[place] |= ORPHANED);
        if let Some(last) = self.queue(flight, (peer, node)).next_back() {
            flight[last] |= LAST_BEFORE_CRASH;
        }
    }

    /// Adds the faults that only ordered links have.
    pub(super) fn enabled_link_faults(&self, state: &State, actions: &mut Vec<Action>) {
        if self.settings.has_crashes() || self.settings.faults.duplicates > 0 {
            let passes = |message| self.passes(state, message);
            self.link_faults(&self.marked_flight(&state.network), state.left, &passes, actions);
        }
    }

    /// The same for a marked flight. `passes` says whether a message can reach its receiver now.
    pub(super) fn link_faults(
        &self,
        flight: &Flight,
        left: Faults,
        passes: &dyn Fn(u32) -> bool,
        actions: &mut Vec<Action>,
    ) {
        let can_lose = left.losses > 0 && !self.settings.has_breaks;
        for queue in flight.chunk_by(|a, b| self.link(*a) == self.link(*b)) {
            let oldest = unmarked(queue[0]);
            if queue[0] & ORPHANED != 0 && !can_lose {
                actions.push(Action::Lose(oldest));
            }
            if queue.iter().any(|entry| entry & LAST_BEFORE_CRASH != 0) {
                actions.push(Action::Lose(Fate::Dropped.of(oldest)));
            }
            if (can_lose || queue[0] & ORPHANED != 0) && left.duplicates > 0 {
                actions.push(Action::Lose(Fate::Duplicated.of(oldest)));
            }
            if queue[0] & PASSED != 0
                && let Some(entry) = queue.iter().find(|entry| *entry & PASSED == 0)
                && !self.is_reset(*entry)
            {
                let next = unmarked(*entry);
                actions.extend(passes(next).then_some(Action::Duplicate(Fate::Resent.of(next))));
                actions.extend(
                    (can_lose || entry & ORPHANED != 0).then_some(Action::Lose(Fate::Resent.of(next))),
                );
            }
        }
    }

    /// Takes a message or a reset that arrives.
    pub(super) fn receive(&self, flight: &mut Flight, stimulus: u32, fate: Fate) {
        let Some(link) = self.link(stimulus) else { return };
        self.queue(flight, link).for_each(|place| flight[place] &= !ORPHANED);
        self.pass(flight, stimulus, fate);
    }

    /// Sets the network and the faults of an effect in which a message is lost.
    pub(super) fn lose_in_link(&self, state: &State, action: Action, effect: &mut Effect) -> Option<()> {
        let mut flight = self.marked_flight(&state.network);
        self.lose(&mut flight, action, &mut effect.after.left)?;
        self.replace_network(state, &flight, effect);
        Some(())
    }

    /// Takes a message that is lost from a marked flight. Returns `None` if no loss is left to pay for that.
    pub(super) fn lose(&self, flight: &mut Flight, loss: Action, left: &mut Faults) -> Option<()> {
        if !self.is_paid_by_crash(flight, loss) {
            left.losses = Faults::spend(left.losses)?;
        }
        self.pass(flight, loss.stimulus()?, loss.fate());
        Some(())
    }

    /// Whether an earlier crash has paid for this loss.
    pub(crate) fn is_lost_in_crash(&self, state: &State, loss: Action) -> bool {
        self.is_ordered() && self.is_paid_by_crash(&self.marked_flight(&state.network), loss)
    }

    fn is_paid_by_crash(&self, flight: &Flight, loss: Action) -> bool {
        let Some(link) = loss.stimulus().and_then(|it| self.link(it)) else { return false };
        let mut queue = flight[self.queue(flight, link)].iter();
        let lost = queue.find(|entry| loss.fate() != Fate::Resent || *entry & PASSED == 0);
        loss.fate() == Fate::Dropped || lost.is_some_and(|entry| entry & ORPHANED != 0)
    }

    /// Moves a link past a message that arrives or is lost.
    fn pass(&self, flight: &mut Flight, stimulus: u32, fate: Fate) {
        let Some(mut queue) = self.link(stimulus).map(|link| self.queue(flight, link)) else { return };
        if fate != Fate::Resent {
            // The sender has gone back to the oldest message.
            queue.clone().for_each(|place| flight[place] &= !PASSED);
        }
        let start = queue.start;
        match fate {
            Fate::Used => self.take(flight, stimulus),
            Fate::Duplicated | Fate::Resent => {
                if let Some(next) = queue.find(|place| flight[*place] & PASSED == 0) {
                    flight[next] |= PASSED;
                }
            }
            Fate::Dropped => {
                if let Some(last) = queue.find(|place| flight[*place] & LAST_BEFORE_CRASH != 0) {
                    flight.drain(start..=last);
                }
            }
        }
    }

    /// Removes the messages that are dead. Returns whether one was declared dead although it would still change something.
    pub(super) fn drop_dead(&self, cells: &[u32], flight: &mut Flight) -> bool {
        let mut has_undead = false;
        self.drop_from_links(flight, &mut |message| {
            let (word, bit) = split(message);
            let (dead, undead) = self.deaths(cells, word, bit);
            has_undead |= undead != 0;
            dead != 0
        });
        has_undead
    }

    /// Removes these messages from a marked flight.
    pub(super) fn drop_from_links(&self, flight: &mut Flight, is_dead: &mut dyn FnMut(u32) -> bool) {
        for place in (0..flight.len()).rev() {
            if is_dead(unmarked(flight[place])) {
                let entry = flight.remove(place);
                if place > 0 && self.link(flight[place - 1]) == self.link(entry) {
                    flight[place - 1] |= entry & LAST_BEFORE_CRASH;
                }
            }
        }
    }
}
