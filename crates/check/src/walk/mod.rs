//! Long random runs, for clusters that are too large to explore.
//!
//! [`Walk::wander`] goes through phases with different faults, which follow from a seed. Invariants are checked
//! after every step. At the end the faults stop, and a fair run must reach the liveness goals.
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
//! come from a seed ([`choices`]). [`testing`](crate::testing) has the same runs for property tests and fuzzers.
//!
//! A [`Model`](crate::Model) can draw the cluster too: see [`Model::drawn`](crate::Model::drawn).
//!
//! # The steps
//!
//! Walks, hunts, proptest and fuzzers take the same kind of run, and differ only in where their random numbers come from.
//!
//! A run changes its machines in place and remembers no states, because they hardly repeat. It has the host and the
//! invariants of the exhaustive search, and asks that search what a crash can do. If something looks wrong, the search
//! replays the run, names the property, and shrinks the counterexample. The first four steps, and every 16th after them,
//! run twice to test that they are deterministic. In larger models, the invariants take most of a step's time.
//!
//! Each *move* is one event, followed by a burst of the messages that it causes. A phase leaves out some faults, timers and
//! inputs, holds back some messages, isolates a node right after its broadcast, or lets timers expire at the worst end of
//! their windows.
//!
//! # The goals
//!
//! The faults end after a run, or one time in three after its first few steps. One fair run follows, under the rules for
//! [liveness](crate::liveness).
//!
//! | if the fair run | then |
//! |---|---|
//! | reaches every goal, and keeps those that must stay for up to 64 ticks | nothing is reported |
//! | repeats a state without a goal in a fair cycle, or nothing can happen any more | the goal is violated |
//! | takes too long, its messages multiply, or it leaves `Liveness::within` | the goal is [`unreached`](Walk::unreached) |
//!
//! A fair run takes too long after 3,000 steps, or 500 with [foreign](crate::foreign) nodes that have no digest. Until 32 ticks
//! have passed, it may take ten times as many. The fuzzer and proptest identify foreign nodes by their pasts even if they
//! have a digest, so they never find a cycle of those.
//!
//! # How this is tested
//!
//! On random machines, each run must be one of the exhaustive search, and runs must find every violation that needs at most
//! four steps. In althing's own models, walks must find every liveness mutant, and no violation in any liveness profile.

mod draw;
mod hunt;
mod scheduler;
mod search;
mod violation;
mod weights;

pub use draw::Draw;
pub(crate) use draw::Purpose;
pub use hunt::Hunt;
#[cfg(feature = "cli")]
pub(crate) use hunt::tell_unreached;
pub(crate) use hunt::walk_briefly;
pub use violation::Violation;
pub use weights::{Kind, Weights};

use std::sync::OnceLock;

use crate::base::dice::Dice;
use crate::base::panics::catch;
use crate::space::Space;
use crate::space::flaw::DECLARATION;
use crate::space::live::{Alarm, LiveRun};
use crate::space::state::{Action, State};
use crate::trace::Trace;
use crate::verify::liveness::sample::{self, Missed, Stop};
use crate::verify::{declaration, digests};
use scheduler::{Halt, Scheduler};

/// One in three fair runs begins within this many steps of the initial state.
const EARLY_STEPS: usize = 24;

/// A run of a cluster, step by step.
pub struct Walk<'a> {
    space: &'a Space,
    run: LiveRun<'a>,
    weights: Weights,
    taken: [usize; Kind::COUNT],
    /// The live run has no [`State`], so that is replayed when someone asks for it.
    state: OnceLock<State>,
    /// An earlier state, and how many actions have led there.
    replayed: Option<(usize, State)>,
    /// The index of the goal that the last fair run has not reached in time, and how many actions came before that run.
    unreached: Option<(usize, usize)>,
}

/// Endless choices from a seed: the same on every machine and in every version.
pub fn choices(seed: u64) -> impl Iterator<Item = u32> {
    let mut draw = Draw::new(seed, Purpose::Choices);
    std::iter::repeat_with(move || draw.bits())
}

impl<'a> Walk<'a> {
    /// A walk at the initial state. The cluster decides which faults can happen, and how often.
    pub fn new(space: &'a Space) -> Self {
        Self {
            space,
            run: LiveRun::new(space),
            weights: Weights::default(),
            taken: [0; Kind::COUNT],
            state: OnceLock::new(),
            replayed: None,
            unreached: None,
        }
    }

    /// Changes how likely each kind of step is in the following calls of [`step`](Self::step).
    pub fn set_weights(&mut self, weights: Weights) {
        self.weights = weights;
    }

    /// The current state. The space has to replay the steps since the last call, which takes several times as long as
    /// walking them.
    pub fn state(&self) -> &State {
        self.state.get_or_init(|| {
            let (done, state) = self.replayed.clone().unwrap_or_else(|| (0, self.space.initial()));
            let actions = self.actions().iter().skip(done);
            actions.fold(state, |state, action| self.space.apply(&state, *action).unwrap_or(state))
        })
    }

    /// The steps taken so far.
    pub fn actions(&self) -> &[Action] {
        self.run.actions()
    }

    /// How many steps of this kind were taken.
    pub fn taken(&self, kind: Kind) -> usize {
        self.taken[kind as usize]
    }

    /// The [transitions](crate::Cluster::transitions) of the cluster, each with how often it was taken.
    pub fn transitions(&self) -> impl Iterator<Item = (&'static str, usize)> {
        self.space.settings.transitions.iter().copied().zip(self.run.transitions().iter().copied())
    }

    /// Takes random steps until the walk has this many. The seed chooses the faults of each phase. The walk
    /// ends earlier if nothing changes any more, or if `stop` returns true.
    ///
    /// Unless it was stopped, it then checks the [liveness goals](crate::Cluster::eventually): the faults end, here or after the
    /// first few steps, and one fair run follows. That run is no part of the walk. If it gives up without a verdict,
    /// [`unreached`](Self::unreached) says so.
    ///
    /// # Errors
    /// The first invariant that is violated, or a goal that the fair run misses for ever.
    pub fn wander(&mut self, seed: u64, steps: usize, stop: impl Fn() -> bool) -> Result<(), Violation> {
        let mut is_stopped = stop();
        if is_stopped {
            return Ok(());
        }
        self.play(&mut choices(seed), steps, &mut |_| {
            is_stopped = stop();
            is_stopped
        })?;
        if is_stopped { Ok(()) } else { self.check_goals(seed, &stop) }
    }

    /// The goal that the fair run after [`wander`](Self::wander) had not reached when it was given up. That proves nothing,
    /// because no state has repeated. But a protocol that needs hundreds of steps without faults deserves a look.
    pub fn unreached(&self) -> Option<&'static str> {
        self.unreached.map(|(goal, _)| self.space.settings.goals[goal].0)
    }

    /// The shrunk run in which the goal is [`unreached`](Self::unreached). Finding it takes a while.
    pub fn unreached_trace(&self) -> Option<Trace> {
        self.tell_unreached(&|| false)
    }

    fn tell_unreached(&self, stop: Stop<'_>) -> Option<Trace> {
        let (goal, steps) = self.unreached?;
        catch(|| sample::tell(self.space, self.actions().get(..steps)?, Missed::InTime(goal), stop))
            .ok()
            .flatten()
    }

    /// Takes one step and returns it, or `None` if it has found none that has a weight and changes something.
    /// `choice` is read as a fraction of 2^32, so choices that are close to each other often pick the same kind of
    /// step.
    ///
    /// # Errors
    /// The first invariant that is violated now. The step is taken all the same, unless the initial state
    /// violates it. Recoverability is checked only every 64 steps.
    pub fn step(&mut self, choice: u32) -> Result<Option<Action>, Violation> {
        let (weights, start) = (self.weights, self.actions().len());
        self.schedule(&mut |_| false, &mut |scheduler| scheduler.step(weights, choice).map(drop))?;
        Ok(self.actions().get(start).copied())
    }

    /// Checks every invariant in the current state, recoverability too. Call it after the last [`step`](Self::step).
    ///
    /// # Errors
    /// The invariant that is violated.
    pub fn end(&self) -> Result<(), Violation> {
        let wrong = violation::wrong_in(self.space, self.state(), Space::violated);
        wrong.map_or(Ok(()), |property| Err(self.violation(property)))
    }

    /// Makes a move for each code, until the walk has this many steps, nothing can change any more, or `stop` returns true.
    /// That sees the run after each step.
    pub(crate) fn play(
        &mut self,
        codes: &mut dyn Iterator<Item = u32>,
        steps: usize,
        stop: &mut dyn FnMut(&LiveRun<'a>) -> bool,
    ) -> Result<(), Violation> {
        let has_room = self.actions().len() < steps;
        let watch = &mut |run: &LiveRun<'a>| stop(run) || run.actions().len() >= steps;
        self.schedule(watch, &mut |scheduler| if has_room { scheduler.play(codes) } else { Ok(()) })?;
        match catch(|| self.run.judge_recovery()) {
            Ok(Ok(())) => Ok(()),
            Ok(Err(Alarm)) | Err(_) => Err(Violation::confirm(self.space, self.run.suspects())),
        }
    }

    /// Ends the faults, and follows a fair run. The seed picks that run, and where it begins.
    pub(crate) fn check_goals(&mut self, seed: u64, stop: Stop<'_>) -> Result<(), Violation> {
        let space = self.space;
        self.unreached = None;
        if sample::asked_goals(space).next().is_none() {
            return Ok(());
        }
        let mut dice = Dice::new(seed);
        let schedule = dice.pick(256) as u8;
        // Some clusters can get stuck only while they start, which a long run has left behind.
        let early = dice.one_in(3).then(|| dice.pick(EARLY_STEPS).min(dice.pick(EARLY_STEPS)));
        let actions = self.run.actions();
        let actions = early.and_then(|steps| actions.get(..steps)).unwrap_or(actions);
        let missed = catch(|| {
            let state =
                if actions.len() < self.actions().len() { space.after(actions)? } else { self.run.state() };
            // A digest that omits something can make different states look like a cycle. The story tests that with real nodes.
            let is_real = |missed| {
                space.settings.digests.is_none() || sample::tell(space, actions, missed, stop).is_some()
            };
            Some(match sample::missed(space, &state, schedule, stop)? {
                missed @ Missed::Forever(goal) if !is_real(missed) => Missed::InTime(goal),
                missed => missed,
            })
        });
        let property = match missed {
            Ok(None) => return Ok(()),
            Ok(Some(Missed::InTime(goal))) => {
                self.unreached = Some((goal, actions.len()));
                return Ok(());
            }
            Ok(Some(Missed::Forever(goal))) => space.settings.goals[goal].0,
            Err(_) => DECLARATION,
        };
        Err(Violation { property, actions: actions.to_vec() })
    }

    fn schedule(
        &mut self,
        watch: &mut dyn FnMut(&LiveRun<'a>) -> bool,
        moves: &mut dyn FnMut(&mut Scheduler<'_, 'a>) -> Result<(), Halt>,
    ) -> Result<(), Violation> {
        let space = self.space;
        if self.actions().is_empty() {
            self.begin()?;
        }
        if let Some(state) = self.state.take() {
            self.replayed = Some((self.actions().len(), state));
        }
        let halt = catch(|| moves(&mut Scheduler::new(&mut self.run, &mut self.taken, watch)));
        if matches!(halt, Ok(Err(Halt::Alarm)) | Err(_)) {
            let violation = Violation::confirm(space, self.run.suspects());
            // A panic of the declaration can be ignored here, because the next step raises it again.
            _ = catch(|| self.run.resume(violation.actions.len()));
            return Err(violation);
        }
        digests::audit_new_digests(space).map_err(|flaw| self.violation(flaw.property))
    }

    /// Judges the declaration and the initial state.
    fn begin(&self) -> Result<(), Violation> {
        let space = self.space;
        let declared = declaration::misdeclared(space).and_then(|()| violation::misnamed(space));
        declared.map_err(|flaw| self.violation(flaw.property))?;
        match catch(|| violation::wrong_in(space, &space.initial(), Space::violated_safety)) {
            Ok(None) => Ok(()),
            Ok(Some(property)) => Err(self.violation(property)),
            Err(_) => Err(Violation::confirm(space, Vec::new())),
        }
    }

    fn violation(&self, property: &'static str) -> Violation {
        Violation { property, actions: self.actions().to_vec() }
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
