//! The behaviour of a cluster after faults have ended.
//!
//! Nothing crashes and no message is lost any more. Messages are faster than timers, and all clocks run
//! at the same speed. This is partial synchrony after the global stabilisation time (Dwork, Lynch and
//! Stockmeyer, 1988). Time passes in ticks. It waits until every message has arrived, every write has
//! been acknowledged and every timer that is due has expired, in any order. It does not wait for nodes that
//! [answer each other for ever](super::restless).
//!
//! With [`Cluster::timed`](crate::Cluster::timed), the clocks run on from where they were, and a timer expires anywhere in its
//! window. Fairness makes one without a deadline expire some time.
//!
//! # What this leaves out
//!
//! | assumption | what is missed |
//! |---|---|
//! | without windows: when faults end, every timer has just been armed | a timer that was armed long before |
//! | durations are whole ticks | two timers that are due at nearly the same time; if they are due at the same tick, either can be first |
//! | one node is first from then on, and all others are equally slow | another node that becomes first later |
//! | if the user has called [`copies`](crate::Cluster::copies), only that many equal messages can be in flight | further arrivals; a caveat says so |
//! | the application gives no inputs | inputs |
//! | the host draws a [choice](crate::Cluster::choices) at once | events that come before the draw |
//! | the nodes that are down stay down from then on | one that comes back |
//!
//! The [environment](crate::Cluster::environment) no longer applies. It only bounds the part with
//! faults.

use std::sync::atomic::Ordering;

use althing::node::{NodeId, NodeSet};
use smallvec::SmallVec;

use crate::base::claim::CONTRACT;
use crate::faults::network::MAX_NODES;
use crate::space::Space;
use crate::space::behaviour::{CalmCell, CalmTimer, Outcome};
use crate::space::links::Flight;
use crate::space::state::State;

/// A state of the cluster after faults have ended.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Calm {
    /// The cells, by number.
    pub(super) cells: [u32; MAX_NODES],
    /// For each armed timer, how many ticks ago it was armed. Node by node, in the order of their
    /// timers.
    ages: SmallVec<u8, 16>,
    /// The messages in flight, by number. Unless links are ordered, they are in ascending order.
    pub(super) flight: Flight,
    /// The node that is first: its timers may be shorter. It is chosen when the messages from before have arrived.
    first: Option<NodeId>,
    /// The nodes that run. The others are down for good.
    pub(super) up: NodeSet,
}

/// What is left of a state when faults end.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(super) struct End {
    pub(super) cells: [u32; MAX_NODES],
    /// The messages that will arrive, in the order of [`Calm::flight`].
    pub(super) flight: Flight,
}

impl End {
    pub(super) fn without_messages(cells: [u32; MAX_NODES]) -> Self {
        Self { cells, flight: SmallVec::new() }
    }
}

impl Calm {
    /// Stands for all states that a [random run](super::sample) has passed by. No node runs, and nothing can happen.
    pub(super) fn unexplored() -> Self {
        Self {
            cells: [0; MAX_NODES],
            ages: SmallVec::new(),
            flight: Flight::new(),
            first: None,
            up: NodeSet::EMPTY,
        }
    }

    pub(super) fn is_explored(&self) -> bool {
        !self.up.is_empty()
    }

    pub(super) fn has_first(&self) -> bool {
        self.first.is_some()
    }

    pub(super) fn timer_count(&self) -> usize {
        self.ages.len()
    }

    /// One state for all that differ only in which node is first.
    pub(super) fn with_any_first(self) -> Self {
        Self { first: self.first.map(|_| NodeId::default()), ..self }
    }

    /// Where faults have ended, if this is a state right after that.
    pub(super) fn end(&self) -> End {
        End { cells: self.cells, flight: self.flight.clone() }
    }
}

/// The number of a stimulus, [`TICK`] or [`SILENT`].
pub(super) type Happens = u32;

/// A tick of time passes.
pub(super) const TICK: Happens = u32::MAX;

/// The choice of the first node, or a message to a node that is down. Neither can be part of a cycle.
pub(super) const SILENT: Happens = u32::MAX - 1;

/// A fair run whose last step violates `Contract`.
pub(super) struct Breach {
    pub(super) events: Vec<Happens>,
    pub(super) cause: String,
}

/// How a step violates `Contract`, if it does. In a check of a single goal, only a step without an outcome counts.
pub(super) fn breach(space: &Space, step: &Outcome) -> Option<String> {
    let counts = step.causes.has_no_outcome || !space.is_only_for_goal();
    step.causes.of(CONTRACT).filter(|_| counts).map(str::to_owned)
}

/// How faults can end in this state. A cut may have delayed the messages across it or, unless links are ordered,
/// dropped them.
pub(super) fn ends_in(space: &Space, state: &State) -> impl Iterator<Item = End> {
    let end = move |is_dropped: bool| {
        let mut end = End::without_messages(*space.cells(state));
        let is_kept = |message: &u32| !is_dropped || space.passes(state, *message);
        if space.settings.keeps_messages() && space.is_ordered() {
            end.flight = space.flight(&state.network);
        } else if space.settings.keeps_messages() {
            let kept = state.network.iter().filter(is_kept);
            end.flight = kept.map(|message| space.copy(message, 0)).collect();
            end.flight.sort_unstable();
        }
        end
    };
    let count = if space.phase(state).is_transient() || up_sets(space, space.cells(state)).next().is_none() {
        0
    } else {
        1 + usize::from(state.cut != 0 && !space.is_ordered())
    };
    [false, true].into_iter().take(count).map(end)
}

/// A symmetric cluster keeps no messages, so only the cells are renamed.
pub(super) fn represented_end(space: &Space, end: End) -> End {
    End { cells: space.cells_represented(end.cells), ..end }
}

/// The states right after faults end: every timer has just been armed, and some nodes may be down. If no message is in
/// flight, any node that may be first is.
pub(super) fn calm(space: &Space, end: &End) -> impl Iterator<Item = Calm> {
    let End { cells, flight } = end;
    let choices: Vec<_> = match flight.is_empty() {
        true => up(space, *cells).into_iter().map(|(up, first)| (up, Some(first))).collect(),
        false => up_sets(space, cells).map(|up| (up, None)).collect(),
    };
    choices.into_iter().map(move |(up, first)| {
        let ages = up.iter().flat_map(|node| timers(space, cells, up, node)).map(|_| 0).collect();
        Calm { cells: *cells, ages, flight: flight.clone(), first, up }
    })
}

/// Which nodes may run after faults have ended, the largest sets first. One that has stopped or is in an outage then stays down.
fn up_sets<'a>(space: &'a Space, cells: &[u32]) -> impl Iterator<Item = NodeSet> + use<'a> {
    let settings = &space.settings;
    let crashed = space.offline(cells).union(space.stopped(cells));
    let others = |nodes: NodeSet| NodeSet::from_bits(space.nodes().bits() & !nodes.bits());

    let mut sets: SmallVec<NodeSet, 8> = SmallVec::inline([space.nodes()]);
    for node in settings.down.nodes() {
        // The peers of a node that stops learn of it from their broken connections, so it cannot just fall silent.
        if settings.has_breaks && settings.stops.nodes().contains(node) && !crashed.contains(node) {
            continue;
        }
        let without = sets.iter().map(|up| up.without(node));
        let without: SmallVec<_, 8> = without.filter(|up| settings.down.allows(others(*up))).collect();
        sets.extend(without);
    }

    sets.sort_by_key(|up| std::cmp::Reverse(up.len()));
    sets.into_iter().filter(move |up| !up.is_empty() && up.intersection(crashed).is_empty())
}

/// The same, each with a node that may be first.
pub(super) fn up(space: &Space, cells: [u32; MAX_NODES]) -> Vec<(NodeSet, NodeId)> {
    let choices = up_sets(space, &cells).flat_map(|up| up.iter().map(move |first| (up, first)));
    choices.filter(|(up, first)| space.behaviour.may_be_first(&cells, *up, *first)).collect()
}

pub(super) fn calm_cell(space: &Space, cell: u32) -> &CalmCell {
    space.tables.cells.at(cell).calm.get_or_init(|| space.behaviour.calm(cell))
}

/// The timers of a node that are armed. None if it is down.
fn timers<'a>(space: &'a Space, cells: &[u32; MAX_NODES], up: NodeSet, node: NodeId) -> &'a [CalmTimer] {
    if up.contains(node) { &calm_cell(space, cells[node.index()]).timers } else { &[] }
}

/// Whether the duration of an armed timer depends on which node is first.
pub(super) fn favours_first(space: &Space, cells: &[u32; MAX_NODES]) -> bool {
    let mut timers = cells[..space.settings.nodes].iter().flat_map(|cell| &calm_cell(space, *cell).timers);
    timers.any(|timer| timer.ticks[0] != timer.ticks[1])
}

/// Whether runs that reach this state are not followed further.
pub(super) fn is_beyond(space: &Space, state: &Calm) -> bool {
    state.cells[..space.settings.nodes].iter().any(|cell| !calm_cell(space, *cell).is_within)
        || overflows(space, &state.flight)
}

/// Faults can end while every link is full, whatever the capacity is. So from then on, a link also has room for a reply
/// to each message from the other nodes, and as much again as its capacity for what timers send.
pub(super) fn overflows(space: &Space, flight: &Flight) -> bool {
    let room = |capacity| usize::from(capacity) * (space.settings.nodes + 1);
    space.settings.link_capacity.is_some_and(|capacity| space.longest_queue(flight) > room(capacity))
}

/// The timers that have reached their deadline. As with faults, they expire before anything else happens.
pub(super) fn deadlines<'a>(space: &'a Space, state: &'a Calm) -> impl Iterator<Item = u32> + 'a {
    let running = if space.settings.is_timed { state.up } else { NodeSet::EMPTY };
    running.iter().flat_map(|node| &space.offers(state.cells[node.index()]).overdue).copied()
}

/// The options of the pending random choice, which is made before anything else happens. Empty if there is none.
pub(super) fn draws<'a>(space: &'a Space, state: &Calm) -> &'a [u32] {
    let running =
        state.up.iter().filter(|_| space.settings.has_choices && deadlines(space, state).next().is_none());
    let mut choices = running.map(|node| &space.offers(state.cells[node.index()]).choices);
    choices.find(|choices| !choices.is_empty()).map_or(&[], Vec::as_slice)
}

/// A callback that receives an enabled event, and a function that computes its successor state.
pub(super) type Add<'a> = dyn FnMut(Happens, &dyn Fn() -> Calm) + 'a;

/// Calls `add` with everything that can happen next. Nothing can if runs are not followed further. In a
/// [restless](super::restless) state, time does not wait for the messages.
pub(super) fn go_on(space: &Space, state: &Calm, is_restless: bool, add: &mut Add<'_>) {
    if is_beyond(space, state) {
        return;
    }
    if state.first.is_none() && (state.flight.is_empty() || is_restless) {
        let may_be_first = |first: &NodeId| space.behaviour.may_be_first(&state.cells, state.up, *first);
        let firsts: NodeSet = state.up.iter().filter(may_be_first).collect();
        if !firsts.is_empty() || state.flight.is_empty() {
            return firsts
                .iter()
                .for_each(|first| add(SILENT, &|| Calm { first: Some(first), ..state.clone() }));
        }
    }
    let step = |add: &mut Add<'_>, stimulus| add(stimulus, &|| after(space, state.clone(), stimulus));
    if deadlines(space, state).next().is_some() {
        return deadlines(space, state).for_each(|timer| step(add, timer));
    }
    if let draws @ [_, ..] = draws(space, state) {
        return draws.iter().for_each(|choice| step(add, *choice));
    }
    deliver_any(space, state, add);
    let mut is_idle = state.flight.is_empty();
    for due in state.up.iter().filter_map(|node| space.offers(state.cells[node.index()]).due) {
        step(add, due);
        is_idle = false;
    }
    is_idle |= is_restless;
    let Some(first) = state.first else { return };
    let mut ages = state.ages.clone();
    let timers = state
        .up
        .iter()
        .flat_map(|node| timers(space, &state.cells, state.up, node).iter().map(move |it| (node, it)));
    for ((node, timer), age) in timers.zip(&mut ages) {
        if *age < timer.ticks[usize::from(node != first)] {
            *age += 1;
        } else if timer.is_open {
            step(add, timer.stimulus);
            is_idle &= !timer.is_punctual;
        }
    }
    if is_idle && (!ages.is_empty() || is_restless) {
        add(TICK, &|| {
            let mut later = Calm { ages: ages.clone(), ..state.clone() };
            for node in state.up.iter().filter(|_| space.settings.is_timed) {
                later.cells[node.index()] = space.ticked(state.cells[node.index()]);
            }
            later
        });
    }
}

/// Calls `add` with each message that can arrive.
fn deliver_any(space: &Space, state: &Calm, add: &mut Add<'_>) {
    let mut arrive = |message, take: &dyn Fn(&mut Flight)| {
        let is_heard = state.up.contains(space.node_of(message));
        add(if is_heard { message } else { SILENT }, &|| {
            let mut rest = state.clone();
            take(&mut rest.flight);
            if is_heard { after(space, rest, message) } else { rest }
        });
    };
    if space.is_ordered() {
        space.arrivals(&state.flight).for_each(|it| arrive(it, &|flight| space.take(flight, it)));
    } else {
        for (place, message) in state.flight.iter().enumerate() {
            arrive(*message, &|flight| _ = flight.remove(place));
        }
    }
}

/// The state after a stimulus. A message must have been removed from `flight` already.
fn after(space: &Space, mut state: Calm, stimulus: u32) -> Calm {
    let node = space.node_of(stimulus);
    let before = state.cells[node.index()];
    let outcome = space.step_of(before, stimulus);
    let armed = space.tables.armed.at(outcome.deed).get_or_init(|| space.behaviour.armed(outcome.deed));
    let earlier = state.up.iter().filter(|other| *other < node);
    let start: usize = earlier.map(|other| timers(space, &state.cells, state.up, other).len()).sum();
    let [old, new] = [before, outcome.after].map(|cell| &calm_cell(space, cell).timers);
    let ages: SmallVec<u8, 4> = new
        .iter()
        .map(|timer| match old.iter().position(|other| other.stimulus == timer.stimulus) {
            Some(place) if !armed.contains(&timer.stimulus) => state.ages[start + place],
            Some(_) | None => 0,
        })
        .collect();
    let mut others: SmallVec<u8, 16> = SmallVec::from(&state.ages[..start]);
    others.extend(&ages);
    others.extend(&state.ages[start + old.len()..]);
    state.ages = others;
    state.cells[node.index()] = outcome.after;
    if space.is_ordered() {
        space.send_all(&mut state.flight, outcome);
        state.flight.retain(|message| state.up.contains(space.node_of(*message)));
        return state;
    }
    let sends = outcome.sends.iter().chain(outcome.repeats.iter().copied());
    let copies = usize::from(space.settings.fair_copies);
    for sent in sends.filter(|sent| state.up.contains(space.node_of(*sent))) {
        let place = state.flight.partition_point(|other| *other < sent);
        if state.flight.get(place + copies - 1) != Some(&sent) {
            state.flight.insert(place, sent);
        } else {
            space.tables.has_merged_in_calm.store(true, Ordering::Relaxed);
        }
    }
    state
}

/// Whether a step between these states has sent a message that was left out, because too many equal ones were in flight.
pub(super) fn has_merged(space: &Space, before: &Calm, stimulus: u32, after: &Calm) -> bool {
    let outcome = space.step_of(before.cells[space.node_of(stimulus).index()], stimulus);
    let sends = outcome.sends.iter().chain(outcome.repeats.iter().copied());
    let sent = sends.filter(|sent| before.up.contains(space.node_of(*sent))).count();
    let arrived = usize::from(before.flight.contains(&stimulus));
    !space.is_ordered() && after.flight.len() + arrived < before.flight.len() + sent
}

/// The steps that were taken after faults had ended.
pub(super) fn calm_steps(space: &Space) -> impl Iterator<Item = &Outcome> {
    space.tables.steps().filter(|step| space.tables.armed.at(step.deed).get().is_some())
}

/// The sets of nodes that may run for ever after faults have ended in a state like this.
pub(super) fn running(space: &Space, state: &State) -> Vec<NodeSet> {
    let mut sets: Vec<_> = up(space, *space.cells(state)).into_iter().map(|(up, _)| up).collect();
    sets.dedup();
    if sets.is_empty() { vec![space.nodes()] } else { sets }
}
