//! Long random runs, for clusters that are too large to explore.
//!
//! [`Walk::wander`] goes through phases of calm and storm, which follow from a seed. Invariants are checked
//! after every step.
//!
//! ```
//! # use althing_check::{Cluster, walk::Walk};
//! # fn walk(cluster: Cluster<althing::raft::election::Election>) {
//! let space = cluster.into_space();
//! let mut walk = Walk::new(&space);
//! let walked = walk.wander(7, 500, || false);
//! walked.unwrap_or_else(|violation| panic!("{}", violation.story(&space)));
//! # }
//! ```
//!
//! [`Walk::step`] takes a single step, which a number picks from those that are possible. The numbers can
//! come from a seed ([`choices`]). They repeat a walk only in a new [`Space`], so use [`testing`](crate::testing) for
//! property tests and fuzzers.
//!
//! A [`Model`](crate::Model) can draw the cluster too: see [`Model::drawn`](crate::Model::drawn).

mod coded;
mod draw;
mod hunt;
mod search;
mod weights;

pub(crate) use coded::CodedWalk;
pub use draw::Draw;
pub(crate) use draw::Purpose;
pub use hunt::Hunt;
pub(crate) use hunt::walk_briefly;
pub use weights::{Kind, Weights};

use std::ops::Range;

use althing::node::{NodeId, NodeSet};
use rustc_hash::FxHashSet;

use crate::base::claim::Claim;
use crate::faults::crash_point::FIRST_START;
use crate::faults::network::{Faults, Network};
use crate::record;
use crate::space::Space;
use crate::space::opening::REWIND;
use crate::space::phase::Phase;
use crate::space::state::{Action, Fate, State};
use crate::trace::Trace;
use crate::verify::declaration;
use draw::Fraction;

/// How often recoverability is checked, in steps. One check takes as long as many steps.
const RECOVERY_EVERY: usize = 64;

/// A run of a cluster, step by step.
pub struct Walk<'a> {
    space: &'a Space,
    state: State,
    weights: Weights,
    actions: Vec<Action>,
    taken: [usize; Kind::COUNT],
    /// How often each transition was taken.
    transitions: Vec<usize>,
    /// The steps that are possible now, except crashes.
    possible: Vec<(Kind, Action)>,
    /// The messages that have arrived since they were last sent, if the network keeps them and each arrival changes a past.
    /// They count as duplicates, so that new messages stay likely.
    arrived: FxHashSet<u32>,
    /// How often those may arrive again, in all.
    max_repeats: usize,
    /// The messages in the order in which they were sent, if the newest should usually arrive first.
    sent: Option<Vec<u32>>,
    /// A node that takes no step among these of the walk, unless no other node can.
    pause: Option<(NodeId, Range<usize>)>,
}

/// An invariant that a walk violated.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error("{property} is violated after {} steps", .actions.len())]
pub struct Violation {
    /// The name of the invariant, or [`Declaration`](Space::verify).
    pub property: &'static str,
    /// Every step up to the violation.
    pub actions: Vec<Action>,
}

/// Endless choices from a seed: the same on every machine and in every version.
pub fn choices(seed: u64) -> impl Iterator<Item = u32> {
    let mut draw = Draw::new(seed, Purpose::Choices);
    std::iter::repeat_with(move || draw.bits())
}

impl<'a> Walk<'a> {
    /// A walk at the initial state. The cluster decides which faults can happen, and how often.
    pub fn new(space: &'a Space) -> Self {
        let (state, weights) = (space.initial(), Weights::default());
        let (actions, taken, possible) = (Vec::new(), [0; Kind::COUNT], Vec::new());
        let transitions = vec![0; space.settings.transitions.len()];
        Self {
            space,
            state,
            weights,
            actions,
            taken,
            transitions,
            possible,
            arrived: FxHashSet::default(),
            max_repeats: usize::MAX,
            sent: None,
            pause: None,
        }
    }

    /// Changes how likely each kind of step is from now on.
    pub fn set_weights(&mut self, weights: Weights) {
        self.weights = weights;
    }

    /// The current state.
    pub fn state(&self) -> &State {
        &self.state
    }

    /// The steps taken so far.
    pub fn actions(&self) -> &[Action] {
        &self.actions
    }

    /// How many steps of this kind were taken.
    pub fn taken(&self, kind: Kind) -> usize {
        self.taken[kind as usize]
    }

    /// The [transitions](crate::Cluster::transitions) of the cluster, each with how often it was taken.
    pub fn transitions(&self) -> impl Iterator<Item = (&'static str, usize)> {
        self.space.settings.transitions.iter().copied().zip(self.transitions.iter().copied())
    }

    /// Walks through phases of calm and storm, which the seed draws, until the walk has this many steps. It
    /// ends earlier if nothing changes any more, or if `stop` returns true.
    ///
    /// # Errors
    /// The first invariant that is violated.
    pub fn wander(&mut self, seed: u64, steps: usize, stop: impl Fn() -> bool) -> Result<(), Violation> {
        self.wander_seeing(seed, steps, &mut |_, _| stop())
    }

    /// The same. Before each step, `stop` gets the state and the steps that led there.
    fn wander_seeing(
        &mut self,
        seed: u64,
        steps: usize,
        stop: &mut dyn FnMut(&State, &[Action]) -> bool,
    ) -> Result<(), Violation> {
        let (mut phases, mut choices) = (Draw::new(seed, Purpose::Phases), choices(seed));
        let mut earlier = None;
        while self.actions.len() < steps && !self.is_over(earlier == Some(self.actions.len())) {
            if earlier.replace(self.actions.len()) == Some(self.actions.len()) {
                // A pause, or the limit on repeats, may be all that holds the walk up.
                self.pause = None;
                self.max_repeats = usize::MAX;
            }
            self.set_weights(Weights::drawn(&mut phases));
            let length = phases.within::<u64>(50..=500) as usize;
            for choice in choices.by_ref().take(length) {
                if stop(&self.state, &self.actions) {
                    return Ok(());
                }
                if self.step(choice)?.is_none() && self.has_run_dry() {
                    return self.end();
                }
                if self.actions.len() == steps {
                    break;
                }
            }
        }
        self.end()
    }

    /// Whether a walk by pasts has nothing left but repeats beyond its limit, which could change its pasts for ever.
    fn has_run_dry(&self) -> bool {
        self.space.settings.is_by_past
            && self.space.phase(&self.state) == Phase::Running
            && self.possible.is_empty()
            && self.mortal().is_empty()
    }

    /// Whether nothing can change the nodes or their messages any more. It is stuck if a whole phase has taken no step.
    fn is_over(&self, is_stuck: bool) -> bool {
        let mut possible = Vec::new();
        if self.space.settings.is_by_past && !is_stuck {
            // Every step changes a past, and trying one would use up a live node.
            self.offered(
                &State { left: Faults { crashes: 0, ..self.state.left }, ..self.state.clone() },
                &mut possible,
            );
            if possible.drain(..).any(|it| matches!(it, Action::Step(_))) {
                return false;
            }
        }
        self.space.enabled(&self.state, &mut possible);
        // A walk only enters the opening in place of a crash.
        possible.retain(|action| *action != REWIND || self.actions.is_empty() && !self.mortal().is_empty());
        let changes = |action: &Action| {
            let next = self.space.apply(&self.state, *action);
            next.is_some_and(|next| next.nodes != self.state.nodes || next.network != self.state.network)
        };
        possible.is_empty() || self.state.cut == 0 && !possible.iter().any(changes)
    }

    /// Takes one step and returns it, or `None` if there is none with a weight, or if it would change nothing.
    /// `choice` is read as a fraction of 2^32, so choices that are close to each other often pick the same
    /// step.
    ///
    /// # Errors
    /// The first invariant that is violated now. The step is taken all the same, unless the initial state
    /// violates it. Recoverability is checked only every 64 steps.
    pub fn step(&mut self, choice: u32) -> Result<Option<Action>, Violation> {
        if self.actions.is_empty() {
            self.begin()?;
        }
        self.choose(choice).map_or(Ok(None), |(kind, action)| self.take(kind, action))
    }

    /// Judges the declaration and the initial state.
    fn begin(&self) -> Result<(), Violation> {
        declaration::misdeclared(self.space).map_err(|flaw| self.violation(flaw.property))?;
        self.judge(self.space.violated_safety(&self.state))
    }

    /// Takes this step, unless it is impossible or changes nothing.
    fn take(&mut self, kind: Kind, action: Action) -> Result<Option<Action>, Violation> {
        let effect = self.space.effect(&self.state, action);
        // The others may be waiting for room in their links to the paused node.
        self.pause.take_if(|_| effect.is_none());
        let Some(effect) = effect.filter(|effect| effect.changes(&self.state)) else { return Ok(None) };
        let transitions = self.space.outcome(&self.state, action).map_or(0, |outcome| outcome.transitions);
        for (i, taken) in self.transitions.iter_mut().enumerate() {
            *taken += (transitions >> i & 1) as usize;
        }
        if self.space.settings.is_by_past && self.space.settings.network == Network::Monotone {
            self.arrived.extend(action.stimulus().filter(|id| self.state.network.contains(*id)));
            let outcome = self.space.outcome(&self.state, action);
            self.arrived.retain(|id| outcome.is_none_or(|it| !it.sends.contains(*id)));
        }
        if let Some(sent) = &mut self.sent {
            sent.retain(|id| self.state.network.contains(*id) || self.space.is_ordered());
            sent.extend(self.space.outcome(&self.state, action).iter().flat_map(|it| it.sends.iter()));
        }
        self.state = effect.on(&self.state);
        self.actions.push(action);
        self.taken[kind as usize] += 1;
        if self.actions.len().is_multiple_of(RECOVERY_EVERY) {
            self.end()?;
        } else {
            self.judge(self.space.violated_safety(&self.state))?;
        }
        self.judge_outage()?;
        Ok(Some(action))
    }

    /// State invariants are not checked during an outage, so a walk could miss a transient violation. This tries the
    /// restarts now, and keeps them if they expose one.
    fn judge_outage(&mut self) -> Result<(), Violation> {
        let ends: Vec<_> = self.space.outage_ends(&self.state).collect();
        if ends.is_empty() || self.space.phase(&self.state).is_transient() {
            return Ok(());
        }
        let ended = ends.iter().try_fold(self.state.clone(), |state, end| self.space.apply(&state, *end));
        let Some(ended) = ended else { return Ok(()) };
        let Some(&property) = self.space.violated_safety(&ended).first() else { return Ok(()) };
        self.state = ended;
        self.actions.extend(ends);
        Err(self.violation(property))
    }

    /// Checks every invariant in the current state, recoverability too. Call it at the end of a walk.
    ///
    /// # Errors
    /// The invariant that is violated.
    pub fn end(&self) -> Result<(), Violation> {
        self.judge(self.space.violated(&self.state))
    }

    fn judge(&self, violated: Vec<&'static str>) -> Result<(), Violation> {
        match violated.first() {
            Some(property) => Err(self.violation(property)),
            None => {
                declaration::flaw_in(self.space, &self.state).map_err(|flaw| self.violation(flaw.property))
            }
        }
    }

    fn violation(&self, property: &'static str) -> Violation {
        Violation { property, actions: self.actions.clone() }
    }

    /// Draws the kind of step first, and then one of the steps of that kind.
    fn choose(&mut self, choice: u32) -> Option<(Kind, Action)> {
        let mut fraction = Fraction(choice);
        if self.space.phase(&self.state) != Phase::Running {
            return self.forced(&mut fraction);
        }
        self.list_possible();
        let mortal = self.mortal();
        let is_possible = |kind| match kind {
            Kind::Restart => !mortal.is_empty(),
            Kind::Crash => self.steps_in(mortal).next().is_some(),
            _ => self.possible.iter().any(|(possible, _)| *possible == kind),
        };
        let weights = Kind::ALL.map(|kind| if is_possible(kind) { self.weights.of(kind) } else { 0 });
        let kind = Kind::drawn(&weights, &mut fraction)?;
        let action = match kind {
            Kind::Restart => self.restart(fraction.one_of(mortal.iter())?, &mut fraction),
            Kind::Crash => self.crash(fraction.one_of(self.steps_in(mortal))?, &mut fraction),
            Kind::Message
                if let Some(newest) = self.newest()
                    && fraction.pick(8) != Some(0) =>
            {
                Some(newest)
            }
            Kind::Timer => self.timer(&mut fraction),
            _ => fraction.one_of(self.possible_of(kind)),
        };
        Some((kind, action?))
    }

    /// One of the few actions of a cluster that does not run freely. The first is the likeliest: in the opening, it is the
    /// one without a crash.
    fn forced(&self, fraction: &mut Fraction) -> Option<(Kind, Action)> {
        let mut possible = Vec::new();
        self.space.enabled(&self.state, &mut possible);
        let action = match fraction.pick(2) {
            Some(0) => possible.first().copied(),
            _ => fraction.one_of(possible.into_iter()),
        }?;
        Some((self.kind(action), action))
    }

    /// Lists all steps that are possible now, except crashes. There are so many of these that it would take
    /// long to work them all out.
    fn list_possible(&mut self) {
        let left = Faults { crashes: 0, ..self.state.left };
        let mut possible = Vec::new();
        self.offered(&State { left, ..self.state.clone() }, &mut possible);
        self.possible = possible.into_iter().map(|action| (self.kind(action), action)).collect();
        if self.taken(Kind::Duplicate) >= self.max_repeats && !self.arrived.is_empty() {
            self.possible.retain(|(kind, _)| *kind != Kind::Duplicate);
        }
        if let Some((paused, _)) =
            self.pause.as_ref().filter(|(_, steps)| steps.contains(&self.actions.len()))
        {
            let runs = |action: &Action| action.stimulus().is_none_or(|id| self.space.node_of(id) != *paused);
            if self.possible.iter().any(|(kind, action)| !kind.is_fault() && runs(action)) {
                self.possible.retain(|(_, action)| runs(action));
            }
        }
    }

    /// To see whether a step fits into its link, a live node would have to take it. So that is left to [`Self::take`].
    fn offered(&self, state: &State, actions: &mut Vec<Action>) {
        if self.space.settings.is_by_past {
            self.space.enabled_with_room(state, actions)
        } else {
            self.space.enabled(state, actions)
        }
    }

    fn newest(&self) -> Option<Action> {
        let mut arrivals = self.sent.iter().flatten().map(|message| Action::Step(*message));
        arrivals.rfind(|action| self.possible.contains(&(Kind::Message, *action)))
    }

    fn possible_of(&self, kind: Kind) -> impl Iterator<Item = Action> + Clone {
        let of_kind = self.possible.iter().filter(move |(possible, _)| *possible == kind);
        of_kind.map(|(_, action)| *action)
    }

    /// The nodes that may crash now.
    fn mortal(&self) -> NodeSet {
        let may_crash = |node: &NodeId| {
            self.space.can_pay_for_crash(&self.state, *node)
                && !self.space.is_spared(self.space.cell(&self.state, *node))
        };
        self.space.nodes().iter().filter(may_crash).collect()
    }

    /// The possible steps of these nodes, as stimuli.
    fn steps_in(&self, nodes: NodeSet) -> impl Iterator<Item = u32> + Clone {
        self.possible.iter().filter_map(move |(_, action)| match action {
            Action::Step(id) if nodes.contains(self.space.node_of(*id)) => Some(*id),
            _ => None,
        })
    }

    /// A crash in the middle of a step or, if it has no middle, before it.
    fn crash(&self, step: u32, fraction: &mut Fraction) -> Option<Action> {
        let mut crashes = Vec::new();
        self.space.interruptions(&self.state, Action::Step(step), &mut crashes);
        if crashes.is_empty() {
            return self.restart(self.space.node_of(step), fraction);
        }
        let crash = fraction.one_of(crashes.into_iter())?;
        let can_return = self.weights.of(Kind::Duplicate) > 0
            && self.possible.contains(&(Kind::Duplicate, Action::Duplicate(step)));
        Some(match crash {
            Action::StepThenCrash(id, point) if id == step && can_return && fraction.pick(8) == Some(0) => {
                Action::StepThenCrash(Fate::Duplicated.of(step), point)
            }
            _ => crash,
        })
    }

    /// A crash between two steps. As the first action of a walk, it may move into the opening.
    fn restart(&self, node: NodeId, fraction: &mut Fraction) -> Option<Action> {
        let mut crashes = Vec::new();
        self.space.restarts(&self.state, node, &mut crashes);
        crashes.extend((self.actions.is_empty() && self.space.can_rewind(&self.state)).then_some(REWIND));
        fraction.one_of(crashes.into_iter())
    }

    /// If time can pass, it does so every other time. Otherwise, draws the name of the timer first: a timer that runs on
    /// every node must not drown one that runs only on the leader.
    fn timer(&self, fraction: &mut Fraction) -> Option<Action> {
        let can_pass = self.possible.iter().any(|(_, action)| *action == Action::Tick);
        if can_pass && fraction.pick(2) == Some(0) {
            return Some(Action::Tick);
        }
        let by_name = |a: &Action, b: &Action| match (a.stimulus(), b.stimulus()) {
            (Some(a), Some(b)) => self.space.behaviour.compare_timers(a, b),
            (a, b) => a.is_some().cmp(&b.is_some()),
        };
        let mut timers: Vec<_> = self.possible_of(Kind::Timer).collect();
        timers.sort_by(by_name);
        let running = fraction.one_of(timers.chunk_by(|a, b| by_name(a, b).is_eq()))?;
        fraction.one_of(running.iter().copied())
    }

    /// The kind of a possible step.
    fn kind(&self, action: Action) -> Kind {
        match action {
            Action::Step(id) if self.space.behaviour.is_timer(id) => {
                let node = self.space.cell(&self.state, self.space.node_of(id));
                if self.space.offers(node).late.contains(&id) { Kind::Late } else { Kind::Timer }
            }
            Action::Step(id) if self.arrived.contains(&id) => Kind::Duplicate,
            Action::Step(id) if self.space.behaviour.sender(id).is_some() => Kind::Message,
            Action::Step(_) if self.space.acknowledges_in(&self.state, action) => Kind::Message,
            Action::Step(id) if self.space.breaks(&self.state, id) => Kind::Lose,
            Action::Step(id) if self.space.is_reset(id) => Kind::Message,
            Action::Step(_) | Action::Restart(_, FIRST_START) => Kind::Input,
            Action::Duplicate(_) => Kind::Duplicate,
            Action::StepThenCrash(..) => Kind::Crash,
            Action::Restart(..) => Kind::Restart,
            Action::Lose(_) => Kind::Lose,
            Action::Cut(_) => Kind::Cut,
            Action::Heal => Kind::Heal,
            Action::Tick => Kind::Timer,
        }
    }
}

impl Violation {
    /// The violation as a trace with only the steps that are needed. Finding them takes a while.
    pub fn trace(&self, space: &Space) -> Trace {
        let in_state = || space.follow(&self.actions).map_or(Ok(()), |end| declaration::flaw_in(space, &end));
        if let Err(flaw) = declaration::misdeclared(space).and_then(|()| in_state())
            && flaw.property == self.property
        {
            return record::flaw(space, &flaw);
        }
        let actions = space.shrink(self.actions.clone(), |state| space.violates(state, self.property));
        let is_it = |(_, claim): &(usize, &Claim)| claim.name == self.property && !claim.is_witness();
        match space.claims().iter().enumerate().find(is_it) {
            Some((index, _)) => record::counterexample(space, index, &actions),
            None => space.trace(&actions, self.property),
        }
    }

    /// The violation as a story with only the steps that are needed.
    pub fn story(&self, space: &Space) -> String {
        let trace = self.trace(space);
        format!("{self}; {} of them are enough:\n{}", trace.lines.len(), trace.story())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_choices_of_a_seed_never_change() {
        let first: Vec<_> = choices(1).take(3).collect();
        assert_eq!(first, [2_359_561_649, 1_728_662_762, 4_228_812_395]);
        assert_ne!(first, choices(2).take(3).collect::<Vec<_>>());
    }
}
