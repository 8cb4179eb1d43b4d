//! Simulates a cluster after faults have ended, with random durations for its messages and timers.
//!
//! This is a discrete-event simulation: time jumps to the next arrival or expiry, and a timer can expire while messages
//! are in flight. It steps live nodes and remembers no states, so it can run for long, but it finds no cycles. Budgets,
//! bounds and the limits on equal messages don't apply, because they only keep a search finite.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use althing::node::{NodeId, NodeSet};

use super::calm::{self, Calm, Happens, TICK};
use super::timing::{TIME_PER_TICK, Time, Timing};
use crate::base::claim::CONTRACT;
use crate::base::panics::catch;
use crate::faults::network::MAX_NODES;
use crate::space::Space;
use crate::space::behaviour::{Life, Source};
use crate::space::live::{Envelope, LiveNodes};
use crate::space::state::Nodes;

/// A story shows no more events than this. A tick counts as an event.
const MAX_EVENTS_TOLD: usize = 20_000;

pub(super) struct Simulation<'a> {
    space: &'a Space,
    nodes: Box<dyn LiveNodes>,
    up: NodeSet,
    timing: Timing,
    now: Time,
    messages: BinaryHeap<Reverse<Pending>>,
    /// For each node, the events that are no messages: its armed timers, a pending random choice, and its disk's report of a write.
    local: [Vec<Pending>; MAX_NODES],
    /// For each receiver and sender, when the last message arrives. Ordered links let no later one overtake it.
    last_arrival: [[Time; MAX_NODES]; MAX_NODES],
    /// Each node that has yet to learn of a broken connection, with its peer. What it sends there is lost.
    broken: Vec<(NodeId, NodeId)>,
    sent: u64,
    /// The steps so far, each with its tick.
    steps: Vec<(u64, u32)>,
}

/// An event that will happen. The least is the next.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Pending {
    time: Time,
    rank: Rank,
    /// Breaks ties: messages keep the order in which they were sent, and timers draw theirs.
    order: u64,
    stimulus: u32,
}

/// The order of events at the same moment.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Rank {
    Deadline,
    Choice,
    Arrival,
    Timer,
}

impl<'a> Simulation<'a> {
    /// A simulation from the state in which faults have ended.
    pub(super) fn new(space: &'a Space, start: &Calm, timing: Timing) -> Self {
        let mut simulation = Self {
            space,
            nodes: space.behaviour.clone().live(&Nodes::without_history(start.cells)),
            up: start.up,
            timing,
            now: 0,
            messages: BinaryHeap::new(),
            local: Default::default(),
            last_arrival: Default::default(),
            broken: Vec::new(),
            sent: 0,
            steps: Vec::new(),
        };
        for node in start.up {
            for timer in &calm::calm_cell(space, start.cells[node.index()]).timers {
                let pending = simulation.timer(timer.stimulus, Some(timer.clock));
                simulation.local[node.index()].push(pending);
            }
            simulation.update(node, &[]);
        }
        let mut flight: Vec<_> =
            start.flight.iter().map(|message| Envelope::new(space, *message, 0)).collect();
        if !space.is_ordered() {
            // The numbers depend on what the space has computed before, and a run must not.
            flight.sort_by_key(|envelope| (envelope.to, envelope.from, envelope.signature.contents));
        }
        flight.iter().for_each(|envelope| simulation.send(envelope));
        let resets = flight.iter().filter(|envelope| envelope.is_reset);
        simulation.broken.extend(resets.map(|reset| (reset.to, reset.from)));
        simulation
    }

    pub(super) fn change_timing(&mut self, timing: usize) {
        self.timing.change_to(timing, self.up);
    }

    /// Whether the running nodes satisfy this goal. It panics if the goal does.
    pub(super) fn has_reached(&self, goal: usize) -> bool {
        self.nodes.has_reached(goal, self.up)
    }

    /// Takes the next step. Returns `false` if nothing can happen any more.
    ///
    /// # Errors
    /// How the step violates `Contract`.
    pub(super) fn step(&mut self) -> Result<bool, String> {
        let Some(stimulus) = self.pop() else { return Ok(false) };
        let space = self.space;
        let node = space.node_of(stimulus);
        self.steps.push((self.now / TIME_PER_TICK, stimulus));
        if catch(|| self.nodes.try_step(stimulus, 1 << CONTRACT).is_wrong) != Ok(false) {
            // The live node has not changed yet, so the space can take the same step and say what is wrong with it.
            let cell = self.nodes.number_cell(node, Life::Up);
            calm::breach(space, space.step_of(cell, stimulus)).map_or(Ok(()), Err)?;
        }
        let (mut sends, mut rearmed) = (Vec::new(), Vec::new());
        self.nodes.sends(&mut sends);
        self.nodes.commit_unobserved(&mut rearmed);
        self.update(node, &rearmed);
        if space.is_reset(stimulus) {
            let reset = Envelope::new(space, stimulus, 0);
            self.broken.retain(|link| *link != (reset.to, reset.from));
        }
        sends.into_iter().for_each(|message| self.send(&Envelope::new(space, message, 0)));
        Ok(true)
    }

    /// The steps so far, and the ticks between them if the cluster has windows. A very long run is cut short.
    pub(super) fn events(&self) -> Vec<Happens> {
        let mut events = Vec::new();
        let mut told_ticks = 0;
        for &(tick, stimulus) in &self.steps {
            if events.len() >= MAX_EVENTS_TOLD {
                break;
            }
            if self.space.settings.is_timed {
                events.extend((told_ticks..tick).map(|_| TICK));
                told_ticks = tick;
            }
            events.push(stimulus);
        }
        events
    }

    /// Removes the next event, and lets the time until then pass.
    fn pop(&mut self) -> Option<u32> {
        let message = self.messages.peek().map(|Reverse(message)| *message);
        let next = self.local.iter().flatten().copied().chain(message).min()?;
        if Some(next) == message {
            self.messages.pop();
        } else {
            self.local[self.space.node_of(next.stimulus).index()].retain(|pending| *pending != next);
        }
        self.now = next.time;
        Some(next.stimulus)
    }

    /// Brings the pending events of a node up to date, after a step that has armed these timers.
    fn update(&mut self, node: NodeId, rearmed: &[u32]) {
        let earlier = std::mem::take(&mut self.local[node.index()]);
        let known = |stimulus| earlier.iter().find(|pending| pending.stimulus == stimulus).copied();
        let (mut timers, mut due, mut choices) = (Vec::new(), Vec::new(), Vec::new());
        self.nodes.armed(node, &mut timers);
        self.nodes.offer(node, Source::Due, &mut due);
        self.nodes.offer(node, Source::Choice, &mut choices);
        let mut local = Vec::new();
        for timer in timers {
            let running = known(timer).filter(|_| !rearmed.contains(&timer));
            local.push(running.unwrap_or_else(|| self.timer(timer, None)));
        }
        for stimulus in due {
            local.push(known(stimulus).unwrap_or_else(|| self.arrival(stimulus)));
        }
        if let Some(stimulus) = self.timing.dice().any_of(&choices) {
            local.push(Pending { time: self.now, rank: Rank::Choice, order: node.get().into(), stimulus });
        }
        self.local[node.index()] = local;
    }

    fn timer(&mut self, stimulus: u32, clock: Option<u16>) -> Pending {
        let expiry = self.timing.expiry(self.space, stimulus, clock, self.now);
        let rank = if expiry.is_deadline { Rank::Deadline } else { Rank::Timer };
        Pending { time: expiry.time, rank, order: self.timing.dice().bits(), stimulus }
    }

    fn arrival(&mut self, stimulus: u32) -> Pending {
        self.sent += 1;
        Pending { time: self.now + self.timing.latency(), rank: Rank::Arrival, order: self.sent, stimulus }
    }

    fn send(&mut self, &Envelope { message, from, to, .. }: &Envelope) {
        if !self.up.contains(to) || self.broken.contains(&(from, to)) {
            return;
        }
        let mut arrival = self.arrival(message);
        if self.space.is_ordered() {
            let last = &mut self.last_arrival[to.index()][from.index()];
            arrival.time = arrival.time.max(*last);
            *last = arrival.time;
        }
        self.messages.push(Reverse(arrival));
    }
}
