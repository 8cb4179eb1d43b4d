//! Crashes in a live run. They are rare, and their rules are many. So the run numbers the node that crashes, lets the space work
//! out what can happen, and takes the result back.

use althing::node::{NodeId, NodeSet};

use super::{Alarm, LiveRun, Taken, Transit};
use crate::faults::crash_point::FIRST_START;
use crate::space::behaviour::{Life, Outcome, Source};
use crate::space::opening::REWIND;
use crate::space::phase::Phase;
use crate::space::state::{Action, Fate, State};

impl<'a> LiveRun<'a> {
    /// Whether any crash may still be possible, with or without a restart.
    pub(crate) fn may_crash(&self) -> bool {
        self.rest.left.crashes > 0 || self.allows_stops
    }

    /// Whether the faults and budgets allow this node to crash, or it may stop.
    pub(crate) fn can_crash(&self, node: NodeId) -> bool {
        self.can_stop(node) || !self.stopped.contains(node) && self.space.can_pay_for_crash(&self.rest, node)
    }

    pub(crate) fn can_stop(&self, node: NodeId) -> bool {
        self.allows_stops
            && !self.stopped.contains(node)
            && self.space.settings.stops.allows(self.stopped.with(node))
    }

    pub(crate) fn forbid_stops(&mut self) {
        self.allows_stops = false;
    }

    /// The crashes of a node between two steps or, if it is not running, within its start.
    pub(crate) fn restarts(&self, node: NodeId) -> Vec<Action> {
        let mut crashes = Vec::new();
        let state = self.state_before(node, None);
        self.space.restarts(&state, node, &mut crashes);
        self.drop_forbidden_stops(&state, &mut crashes);
        crashes
    }

    /// The crashes within a step or a duplicate that is possible now. Empty unless the step leaves a trace.
    pub(crate) fn interruptions(&mut self, step: Action, source: Option<Source>) -> Vec<Action> {
        let Some(stimulus) = step.stimulus() else { return Vec::new() };
        self.attempt = Some(step);
        let mut crashes = Vec::new();
        if self.nodes.try_step(stimulus, 0).traces > 0 {
            let mut state = self.state_before(self.space.node_of(stimulus), Some(stimulus));
            if source.is_none() {
                state.network.insert(stimulus);
            }
            self.space.interruptions(&state, step, &mut crashes);
            self.drop_forbidden_stops(&state, &mut crashes);
        }
        self.attempt = None;
        crashes
    }

    /// Those [interruptions](Self::interruptions) that stop the node.
    pub(crate) fn stops_within(&mut self, step: Action, source: Option<Source>) -> Vec<Action> {
        let mut crashes = self.interruptions(step, source);
        if let Some(node) = crashes.first().and_then(|crash| Some(self.space.node_of(crash.stimulus()?))) {
            let state = self.state_with(node, self.number(node), None);
            crashes.retain(|crash| self.is_stop(&state, *crash));
        }
        crashes
    }

    fn is_stop(&self, state: &State, crash: Action) -> bool {
        self.space.outcome(state, crash).is_some_and(|outcome| self.space.is_stop(outcome))
    }

    fn drop_forbidden_stops(&self, state: &State, crashes: &mut Vec<Action>) {
        // A node that waits for an interrupted restart may have no other way to go on.
        if !self.allows_stops && !self.space.settings.stops.is_empty() && self.phase == Phase::Running {
            crashes.retain(|crash| !self.is_stop(state, *crash));
        }
    }

    /// A state with all that decides the crashes of a node in this step: its cell, the faults, the budgets, the nodes that
    /// have stopped, and maybe the history.
    fn state_before(&self, node: NodeId, stimulus: Option<u32>) -> State {
        let (space, cell) = (self.space, self.number(node));
        // A history grows with its run, so it takes long to number. It only decides about optional points and outages.
        let mut steps = [None, stimulus].into_iter().map(|it| space.crashes(space.uninterrupted(cell, it)));
        let reads_history = space.settings.has_history
            && steps.any(|crashes| {
                crashes.points > crashes.required_points
                    || crashes.required.iter().any(|crash| crash.needs_outage || crash.has_long_restart)
            });
        self.state_with(node, cell, reads_history.then(|| self.nodes.number_history()))
    }

    fn state_with(&self, node: NodeId, cell: u32, history: Option<u32>) -> State {
        let mut nodes = *self.space.tables.nodes.get(self.rest.nodes);
        for stopped in self.stopped {
            nodes.cells[stopped.index()] = self.number(stopped);
        }
        nodes.cells[node.index()] = cell;
        nodes.history = history.unwrap_or(nodes.history);
        State { nodes: self.space.tables.nodes.intern(nodes), ..self.rest.but_network() }
    }

    /// Takes a crash, or ends an outage.
    pub(super) fn crash(&mut self, action: Action, source: Option<Source>) -> Taken {
        let space = self.space;
        let node = match action {
            REWIND => return self.take_in_opening(action),
            Action::Restart(node, _) => NodeId::new(node).unwrap_or_default(),
            _ => space.node_of(action.stimulus().unwrap_or_default()),
        };
        let state = self.state_with(node, self.number(node), None);
        let Some(outcome) = space.outcome(&state, action) else { return Ok(false) };
        let sends = space.sends(outcome);
        self.sends.clear();
        self.sends.extend(sends.before_crash.iter().chain(sends.at_restart.iter().flatten()));
        let arrival = action.stimulus().filter(|_| source.is_none()).map(|it| (it, action.fate()));
        let only_for_history = outcome.after == outcome.before
            && self.sends.is_empty()
            && arrival.is_none()
            && outcome.causes.violated == 0
            && !self.transit.feels_crash(space);
        let breaks = action.stimulus().is_some_and(|it| self.transit.breaks(space, it));
        if only_for_history && !self.compares_history()
            || !self.transit.advance(space, arrival, &self.sends, Some(outcome), self.actions.len())
        {
            return Ok(false);
        }
        if outcome.causes.violated & self.invariants[0] != 0 || outcome.causes.has_no_outcome {
            return Err(Alarm);
        }
        if !self.nodes.observe(outcome.deed, only_for_history) {
            return Ok(false);
        }
        self.pay(action, source.filter(|_| action.fate() != Fate::Dropped), breaks);
        if !matches!(action, Action::Restart(_, FIRST_START)) && !space.is_stop(outcome) {
            space.pay_for_crash(node, &mut self.rest);
        }
        self.count(outcome.transitions);
        self.load(node, outcome.after);
        self.note_lives();
        self.drop_dead(Some(node)).map(|()| true)
    }

    /// A node in an outage takes no steps, so its live cell is free to be the one after its restart: see `judge_outage`.
    fn load(&mut self, node: NodeId, cell: u32) {
        let life = self.space.behaviour.life(cell);
        self.parked[node.index()] = (life != Life::Up).then_some(cell);
        self.nodes.load_cell(self.outage_end(node).map_or(cell, |restart| restart.after));
    }

    /// Updates all that follows from which nodes are parked.
    pub(super) fn note_lives(&mut self) {
        let all = self.space.nodes();
        let mut nodes = *self.space.tables.nodes.get(self.rest.nodes);
        nodes.cells.iter_mut().zip(self.parked).for_each(|(cell, parked)| *cell = parked.unwrap_or(*cell));
        self.phase = self.space.phase_of(&nodes);
        self.stopped = self.space.stopped(&nodes.cells);
        self.up = all.iter().filter(|node| self.parked[node.index()].is_none()).collect();
        all.iter().for_each(|node| self.note_change(node));
    }

    /// The nodes that are in an outage.
    pub(crate) fn offline(&self) -> NodeSet {
        if self.up == self.space.nodes() {
            return NodeSet::EMPTY;
        }
        self.space.nodes().iter().filter(|node| self.outage_end(*node).is_some()).collect()
    }

    fn outage_end(&self, node: NodeId) -> Option<&'a Outcome> {
        let cell =
            self.parked[node.index()].filter(|cell| self.space.behaviour.life(*cell) == Life::Offline)?;
        Some(self.space.uninterrupted(cell, None))
    }

    pub(crate) fn end_outage(&mut self, node: NodeId) -> Taken {
        self.take(Action::Restart(node.get() as u8, FIRST_START), None)
    }

    /// Invariants of states don't apply during an outage, so a run could miss a transient violation. This judges the state
    /// that the restarts would lead to now, and takes them if it is wrong.
    pub(super) fn judge_outage(&mut self) -> Result<(), Alarm> {
        let offline = self.offline();
        let restarts = || offline.iter().filter_map(|node| self.outage_end(node));
        let deeds: Vec<_> = restarts().map(|restart| restart.deed).collect();
        let asked = self.invariants[1] & !self.space.settings.of_rest;
        if restarts().all(|it| it.causes.violated == 0)
            && self.nodes.true_after(&deeds, asked, &self.transit) == asked
        {
            return Ok(());
        }
        // Each restart judges the rest of the outage again.
        offline.iter().next().map_or(Ok(()), |node| self.end_outage(node).map(drop))
    }

    /// Whether the first action can be [`REWIND`].
    pub(crate) fn can_rewind(&self) -> bool {
        self.actions.is_empty() && self.may_crash() && self.space.can_rewind(&self.space.initial())
    }

    /// What can happen in the opening. The first is the action without a crash, if there is one.
    pub(crate) fn enabled_in_opening(&self) -> Vec<Action> {
        let mut actions = Vec::new();
        self.opening.iter().for_each(|state| self.space.enabled(state, &mut actions));
        actions
    }

    /// The opening is short, so the space takes all of it. The live nodes go on from its end.
    pub(super) fn take_in_opening(&mut self, action: Action) -> Taken {
        let space = self.space;
        let before = self.opening.clone().unwrap_or_else(|| space.initial());
        let Some(state) = space.apply(&before, action) else { return Ok(false) };
        if !space.violated_safety(&state).is_empty() {
            return Err(Alarm);
        }
        self.count(space.outcome(&before, action).map_or(0, |outcome| outcome.transitions));
        // This run has an early crash, so it may never have sent the messages that were dropped before the initial state.
        self.dropped = Default::default();
        self.enter(state);
        Ok(true)
    }

    /// Goes on from a state of the space.
    pub(super) fn enter(&mut self, state: State) {
        let space = self.space;
        if space.opening_left(&state) > 0 {
            self.phase = Phase::Opening;
            self.opening = Some(state);
            return;
        }
        self.opening = None;
        self.transit = Transit::new(space, &state.network);
        self.rest = State { nodes: self.rest.nodes, ..state.but_network() };
        self.nodes.load_history(space.history(&state));
        space.nodes().iter().for_each(|node| self.load(node, space.cell(&state, node)));
        self.note_lives();
    }
}
