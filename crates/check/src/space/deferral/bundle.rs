//! The states in which no fault can change the network any more, and their moves.

use std::hash::BuildHasher;

use foldhash::quality::FixedState;

use super::inbox::Inbox;
use super::{Deferral, Move};
use crate::faults::network::{Faults, MAX_NODES};
use crate::space::behaviour::Outcome;
use crate::space::link_faults::unmarked;
use crate::space::messages::{Messages, numbers};
use crate::space::state::{Action, Nodes, State};

/// Stands for nodes that have changed, until [`Deferral::number_nodes`].
const UNNUMBERED: u32 = u32::MAX;

/// A set of states that differ only in their optional messages. Unless links are ordered, it has one member.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Bundle {
    /// In the order of the nodes. Unused places are 0.
    pub(super) stations: [u32; MAX_NODES],
    history: u32,
    reserves: u32,
    /// The number of the cells of its stations, with its history.
    nodes: u32,
}

impl Bundle {
    #[inline]
    pub(super) fn fingerprint(&self) -> u64 {
        let [a, b, c, d, e, f, g, h, i] = self.stations;
        FixedState::default().hash_one((a, b, c, d, e, f, g, h, i, self.history, self.reserves))
    }
}

impl Deferral<'_> {
    /// The bundle of a state and of those that follow by ignored deliveries. `None` while faults can change its network.
    pub(super) fn bundle(&self, state: &State) -> Option<Bundle> {
        let space = self.space;
        let Faults { crashes, losses, duplicates, cuts, late_timers: _ } = state.left;
        let can_lose = space.is_ordered() && (losses > 0 || cuts > 0 || state.cut != 0);
        if crashes > 0
            || !space.settings.stops.is_empty()
            || duplicates > 0
            || can_lose
            || space.settings.dead_is_dead.is_some()
            || !space.is_judged(space.tables.nodes.get(state.nodes))
        {
            return None;
        }
        let flight = space.marked_flight(&state.network);
        if flight.iter().any(|entry| unmarked(*entry) != *entry || space.is_reset(*entry)) {
            return None;
        }
        let mut stations = [0; MAX_NODES];
        for (station, node) in stations.iter_mut().zip(space.nodes()) {
            let mut inbox = Inbox::default();
            let messages = flight.iter().filter(|message| space.node_of(**message) == node);
            messages.for_each(|message| _ = inbox.push(self.stations.entry(*message)));
            *station = self.stations.number(space.cell(state, node), inbox);
        }
        let mut bundle = Bundle {
            stations,
            history: space.history(state),
            reserves: self.reserves_of(state),
            nodes: state.nodes,
        };
        self.close(&mut bundle, u16::MAX);
        Some(bundle)
    }

    fn reserves_of(&self, state: &State) -> u32 {
        self.reserves.intern(State { nodes: 0, ..state.but_network() })
    }

    pub(super) fn without_network(&self, bundle: &Bundle) -> State {
        State { nodes: bundle.nodes, ..self.reserves.get(bundle.reserves).but_network() }
    }

    pub(super) fn inboxes(&self, bundle: &Bundle) -> impl Iterator<Item = &Inbox> {
        bundle.stations[..self.space.settings.nodes].iter().map(|station| self.stations.inbox(*station))
    }

    /// The network of the member with the most messages.
    pub(super) fn network(&self, bundle: &Bundle) -> Messages {
        let entries = self.inboxes(bundle).flat_map(Inbox::queues).flat_map(|queue| queue.iter().zip(0..));
        entries.map(|(entry, place)| self.space.copy(entry.message(), place)).collect()
    }

    pub(super) fn number_nodes(&self, bundle: &mut Bundle) {
        if bundle.nodes == UNNUMBERED {
            let mut cells = bundle.stations;
            cells[..self.space.settings.nodes].iter_mut().for_each(|it| *it = self.stations.cell(*it));
            bundle.nodes =
                self.space.tables.nodes.intern(Nodes { cells, history: bundle.history, opening: 0 });
        }
    }

    /// Passes each move that some member can take to `add`, with the bundle after it.
    #[inline]
    pub(super) fn moves(
        &self,
        bundle: &Bundle,
        actions: &mut Vec<Action>,
        mut add: impl FnMut(Move, Bundle),
    ) {
        let settings = &self.space.settings;
        let bundle = &self.violating(*bundle, 0);
        let mut has_events = settings.is_timed;
        let running = if self.is_held_up(bundle) { 0 } else { settings.nodes };
        for (node, station) in bundle.stations[..running].iter().enumerate() {
            let arrivals = self.stations.arrivals(*station);
            has_events |= arrivals.has_events;
            self.confirm_unobserved(bundle.history, &arrivals.deferred);
            for delivery in &arrivals.deliveries {
                if let Some(next) = self.after_step(*bundle, delivery.outcome, delivery.after) {
                    add(Move::Deliver(node as u8, delivery.place), next);
                }
            }
        }
        if has_events {
            let state = self.without_network(bundle);
            self.space.enabled_with_room(&state, actions);
            let events =
                actions.drain(..).filter_map(|it| Some((it, self.after_event(*bundle, &state, it)?)));
            events.for_each(|(action, next)| add(Move::Plain(action), next));
        }
        if settings.of_rest != 0 && self.inboxes(bundle).flat_map(Inbox::entries).all(|it| it.is_optional()) {
            let mut drained = *bundle;
            for station in &mut drained.stations[..settings.nodes] {
                *station = self.stations.number(self.stations.cell(*station), Inbox::default());
            }
            add(Move::Drain, drained);
        }
    }

    /// The bundle after a timer, an input or a tick. `state` is the bundle without its network.
    fn after_event(&self, mut bundle: Bundle, state: &State, action: Action) -> Option<Bundle> {
        let space = self.space;
        if action == Action::Tick {
            let later = space.apply(state, action)?;
            for (station, cell) in bundle.stations[..space.settings.nodes].iter_mut().zip(space.cells(&later))
            {
                *station = self.stations.number(*cell, self.stations.inbox(*station).clone());
            }
            self.close(&mut bundle, u16::MAX);
            return Some(Bundle { nodes: later.nodes, ..bundle });
        }
        // An unordered network is never cut.
        let stimulus = action.stimulus()?;
        let mut paid = state.but_network();
        space.pay_for(stimulus, &mut paid)?;
        if !paid.is_like(state) {
            bundle.reserves = self.reserves_of(&paid);
        }
        let outcome = space.step(state, stimulus);
        let station =
            self.stations.after_event(bundle.stations[outcome.node.index()], stimulus, outcome.after);
        self.after_step(bundle, outcome, station)
    }

    /// The bundle after a step that leaves its node at this station. `None` if a link has no room.
    #[inline(always)]
    fn after_step(&self, mut bundle: Bundle, outcome: &Outcome, station: u32) -> Option<Bundle> {
        let space = self.space;
        bundle.stations[outcome.node.index()] = station;
        let mut changed = 1 << outcome.node.index();
        if !outcome.sends.is_empty() {
            for &message in &space.sends(outcome).before_crash {
                let receiver = space.node_of(message).index();
                bundle.stations[receiver] =
                    self.stations.after_send(bundle.stations[receiver], message, outcome.deed)?;
                changed |= 1 << receiver;
            }
            space.note_room(outcome.deed, true);
        }
        let earlier = bundle.history;
        if space.settings.has_history {
            bundle.history = space.observed(earlier, outcome.deed);
        }
        if outcome.after != outcome.before || bundle.history != earlier {
            bundle.nodes = UNNUMBERED;
        }
        // After a deadline, the messages to all nodes can arrive again.
        self.close(&mut bundle, if space.settings.is_timed { u16::MAX } else { changed });
        Some(if outcome.causes.violated == 0 {
            bundle
        } else {
            self.violating(bundle, outcome.causes.violated)
        })
    }

    /// The same, after a step that has violated exactly these properties.
    fn violating(&self, bundle: Bundle, violated: u64) -> Bundle {
        let reserves = self.reserves.get(bundle.reserves);
        if reserves.violated == violated {
            return bundle;
        }
        Bundle { reserves: self.reserves_of(&State { violated, ..reserves.clone() }), ..bundle }
    }

    /// Makes the ignored messages to these nodes optional. The nodes are bits.
    #[inline(always)]
    fn close(&self, bundle: &mut Bundle, nodes: u16) {
        if self.space.is_ordered() && !self.is_held_up(bundle) {
            for node in numbers(0, u64::from(nodes) & ((1 << self.space.settings.nodes) - 1)) {
                bundle.stations[node as usize] = self.stations.closed(bundle.stations[node as usize]);
            }
        }
    }

    #[inline]
    fn is_held_up(&self, bundle: &Bundle) -> bool {
        let settings = &self.space.settings;
        (settings.is_timed || !settings.bounds.is_empty())
            && bundle.stations[..settings.nodes].iter().any(|station| self.stations.holds_up(*station))
    }
}
