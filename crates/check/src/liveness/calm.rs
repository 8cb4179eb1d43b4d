//! The behaviour of a cluster after faults have ended.
//!
//! Nothing crashes and no message is lost any more. Messages are faster than timers, and all clocks run
//! at the same speed. This is partial synchrony after the global stabilisation time (Dwork, Lynch and
//! Stockmeyer, 1988). Time passes in ticks. It waits until every message has arrived, every write has
//! been acknowledged and every timer that is due has expired, in any order.
//!
//! # What this leaves out
//!
//! | assumption | what is missed |
//! |---|---|
//! | when faults end, every timer has just been armed | a timer that was armed long before |
//! | durations are whole ticks | two timers that are due at nearly the same time; if they are due at the same tick, either can be first |
//! | one node is first from then on, and all others are equally slow | another node that becomes first later |
//! | equal messages in flight to a node are one message, unless [`copies`](crate::Cluster::copies) allows more | a message that arrives twice |
//! | messages end at some point | what timers do while nodes keep answering each other; in that case no goal counts as reached |
//! | the application gives no inputs | inputs |
//! | at most one node is down, from then on | two nodes that are down; one that comes back |
//!
//! The [environment](crate::Cluster::environment) no longer applies. It only bounds the part with
//! faults.

use althing::node::{NodeId, NodeSet};
use smallvec::SmallVec;

use crate::settings::{Faults, MAX_NODES, Network};
use crate::space::Space;
use crate::space::behaviour::CalmCell;
use crate::space::state::State;

/// A state of the cluster after faults have ended.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Calm {
    /// The cells, by number.
    pub(super) cells: [u32; MAX_NODES],
    /// For each armed timer, how many ticks ago it was armed. Node by node, in the order of their
    /// timers.
    ages: SmallVec<[u8; 16]>,
    /// The messages in flight, by number, in ascending order.
    flight: SmallVec<[u32; 6]>,
    /// The node that is first: its timers may be shorter. It is chosen when the messages from before have arrived.
    first: Option<NodeId>,
    /// The nodes that run. The others are down for good.
    pub(super) up: NodeSet,
}

/// What is left of a state when faults end.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(super) struct End {
    pub(super) cells: [u32; MAX_NODES],
    /// The messages that will arrive, in ascending order.
    pub(super) flight: SmallVec<[u32; 6]>,
}

impl End {
    pub(super) fn without_messages(cells: [u32; MAX_NODES]) -> Self {
        Self { cells, flight: SmallVec::new() }
    }
}

impl Calm {
    pub(super) fn has_first(&self) -> bool {
        self.first.is_some()
    }

    /// Where faults have ended, if this is a state right after that.
    pub(super) fn end(&self) -> End {
        End { cells: self.cells, flight: self.flight.clone() }
    }
}

/// The number of a stimulus, or [`TICK`].
pub(super) type Happens = u32;

/// A transition in which no node takes a step: a clock tick, the choice of the first node, or a message to a node that is down.
pub(super) const TICK: Happens = u32::MAX;

impl Space {
    /// Whether the messages in flight arrive when faults end, because the network cannot lose them all.
    pub(super) fn keeps_messages(&self) -> bool {
        self.settings.network == Network::InFlight && self.settings.faults.losses != Faults::ENDLESS
    }

    /// How faults can end in this state. A cut may have delayed the messages across it, or dropped them.
    pub(super) fn ends_in(&self, state: &State) -> impl Iterator<Item = End> {
        let end = move |is_dropped: bool| {
            let mut end = End::without_messages(*self.cells(state));
            if self.keeps_messages() {
                let kept = state.network.iter().filter(|message| !is_dropped || self.passes(state, *message));
                end.flight = kept.map(|message| self.copy(message, 0)).collect();
                end.flight.sort_unstable();
            }
            end
        };
        [false, true].into_iter().take(1 + usize::from(state.cut != 0)).map(end)
    }

    /// A symmetric cluster keeps no messages, so only the cells are renamed.
    pub(super) fn represented_end(&self, end: End) -> End {
        End { cells: self.cells_represented(end.cells), ..end }
    }

    /// The states right after faults end: every timer has just been armed, and one node may be down. If no message is in
    /// flight, any node that may be first is.
    pub(super) fn calm(&self, end: &End) -> impl Iterator<Item = Calm> {
        let End { cells, flight } = end;
        let choices: Vec<_> = match flight.is_empty() {
            true => self.up(*cells).into_iter().map(|(up, first)| (up, Some(first))).collect(),
            false => self.up_sets().map(|up| (up, None)).collect(),
        };
        choices.into_iter().map(move |(up, first)| {
            let ages = up.iter().flat_map(|node| self.timers(cells, up, node)).map(|_| 0).collect();
            Calm { cells: *cells, ages, flight: flight.clone(), first, up }
        })
    }

    /// Which nodes may run after faults have ended.
    fn up_sets(&self) -> impl Iterator<Item = NodeSet> {
        let all = self.nodes();
        let down = all.iter().filter(|node| self.behaviour.may_be_down(*node));
        std::iter::once(all).chain(down.map(move |down| all.without(down))).filter(|up| !up.is_empty())
    }

    /// The same, each with a node that may be first.
    pub(super) fn up(&self, cells: [u32; MAX_NODES]) -> Vec<(NodeSet, NodeId)> {
        let choices = self.up_sets().flat_map(|up| up.iter().map(move |first| (up, first)));
        choices.filter(|(up, first)| self.behaviour.may_be_first(&cells, *up, *first)).collect()
    }

    pub(super) fn calm_cell(&self, cell: u32) -> &CalmCell {
        self.tables.cells.at(cell).calm.get_or_init(|| self.behaviour.calm(cell))
    }

    /// The timers of a node that are armed. None if it is down.
    fn timers(&self, cells: &[u32; MAX_NODES], up: NodeSet, node: NodeId) -> &[(u32, [u8; 2])] {
        if up.contains(node) { &self.calm_cell(cells[node.index()]).timers } else { &[] }
    }

    /// Whether runs that reach this state are not followed further.
    pub(super) fn is_beyond(&self, state: &Calm) -> bool {
        state.cells[..self.settings.nodes].iter().any(|cell| !self.calm_cell(*cell).is_within)
    }

    /// Adds everything that can happen next, with the state after it. Adds nothing if runs are not
    /// followed further.
    pub(super) fn go_on(&self, state: &Calm, next: &mut Vec<(Happens, Calm)>) {
        if self.is_beyond(state) {
            return;
        }
        if state.first.is_none() && state.flight.is_empty() {
            let may =
                state.up.iter().filter(|first| self.behaviour.may_be_first(&state.cells, state.up, *first));
            return next.extend(may.map(|first| (TICK, Calm { first: Some(first), ..state.clone() })));
        }
        for (place, message) in state.flight.iter().enumerate() {
            let mut rest = state.clone();
            rest.flight.remove(place);
            let is_heard = state.up.contains(self.node_of(*message));
            next.push(if is_heard { (*message, self.after(rest, *message)) } else { (TICK, rest) });
        }
        for stimulus in state.up.iter().filter_map(|node| self.offers(state.cells[node.index()]).due) {
            next.push((stimulus, self.after(state.clone(), stimulus)));
        }
        let Some(first) = state.first else { return };
        let mut ages = state.ages.iter();
        for node in state.up {
            let timers = self.timers(&state.cells, state.up, node);
            for ((timer, [if_first, if_not]), age) in timers.iter().zip(&mut ages) {
                if age >= if node == first { if_first } else { if_not } {
                    next.push((*timer, self.after(state.clone(), *timer)));
                }
            }
        }
        if next.is_empty() && !state.ages.is_empty() {
            let ages = state.ages.iter().map(|age| age.saturating_add(1)).collect();
            next.push((TICK, Calm { ages, ..state.clone() }));
        }
    }

    /// The state after a stimulus. A message must have been removed from `flight` already.
    fn after(&self, mut state: Calm, stimulus: u32) -> Calm {
        let node = self.node_of(stimulus);
        let before = state.cells[node.index()];
        let outcome = self.step_of(before, stimulus);
        let armed = self.tables.armed.at(outcome.deed).get_or_init(|| self.behaviour.armed(outcome.deed));
        let earlier = state.up.iter().filter(|other| *other < node);
        let start: usize = earlier.map(|other| self.timers(&state.cells, state.up, other).len()).sum();
        let [old, new] = [before, outcome.after].map(|cell| &self.calm_cell(cell).timers);
        let ages: SmallVec<[u8; 4]> = new
            .iter()
            .map(|(timer, _)| match old.iter().position(|(other, _)| other == timer) {
                Some(place) if !armed.contains(timer) => state.ages[start + place],
                Some(_) | None => 0,
            })
            .collect();
        let mut others: SmallVec<[u8; 16]> = SmallVec::from_slice(&state.ages[..start]);
        others.extend_from_slice(&ages);
        others.extend_from_slice(&state.ages[start + old.len()..]);
        state.ages = others;
        state.cells[node.index()] = outcome.after;
        let sends = outcome.sends.iter().chain(outcome.repeats.iter().copied());
        for sent in sends.filter(|sent| state.up.contains(self.node_of(*sent))) {
            let place = state.flight.partition_point(|other| *other < sent);
            if state.flight.get(place + usize::from(self.settings.copies) - 1) != Some(&sent) {
                state.flight.insert(place, sent);
            }
        }
        state
    }

    /// The sets of nodes that may run for ever after faults have ended in a state like this.
    pub(super) fn running(&self, state: &State) -> Vec<NodeSet> {
        let mut sets: Vec<_> = self.up(*self.cells(state)).into_iter().map(|(up, _)| up).collect();
        sets.dedup();
        if sets.is_empty() { vec![self.nodes()] } else { sets }
    }
}
