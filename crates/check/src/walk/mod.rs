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
//! A run changes its machines in place and remembers no states, because they hardly repeat. It shares the code for disks,
//! timers, crashes and invariants with the exhaustive search. If something looks wrong, that search
//! replays the run, names the property, and shrinks the counterexample. The first four steps, and every 16th after them,
//! run twice to test that they are deterministic. In larger models, the invariants take most of a step's time.
//!
//! Each *move* is one event, followed by a burst of the messages that it causes. A phase leaves out some faults, timers and
//! inputs, holds back some messages, isolates a node right after its broadcast, or lets timers expire at the worst end of
//! their windows. Up to 1,024 ticks in a row count as one step.
//!
//! # Skipped runs
//!
//! Some declarations make the checker skip runs that the cluster allows, such as a wrong [`dead`](crate::Cluster::dead).
//! A random run that notices this fails with the property `Declaration` and says what to change, as a [search](crate::Findings)
//! does. All later runs of the same [`Space`] fail too. If [`Model::omits`](crate::Model::omits) acknowledges the omission,
//! none fails.
//!
//! A run tests only a sample of the messages that it drops as dead, and of the events that a node ignores. So it can take many
//! runs to notice a wrong `dead`, or a history that reacts to an ignored event.
//!
//! # The goals
//!
//! The faults end at the end of a run or, in a third of the runs, after its first few steps. Some nodes may then
//! [stay down](crate::Cluster::may_stay_down). One fair run follows, under the rules for [liveness](crate::liveness). It
//! checks the goals and `Contract`, but no other invariant.
//!
//! | if the fair run | then |
//! |---|---|
//! | reaches every goal | it passes. The run goes on for up to 64 ticks, so a goal that is lost later goes unnoticed. For `eventually_always`, a note says so |
//! | has a step that panics, or violates `Contract` in another way | `Contract` is violated |
//! | comes to a standstill or into a cycle while a goal is false | the goal is violated, except in the next two cases |
//! | has a cycle that takes no time, or one with several timers whose durations are not declared | random schedules start in the cycle, and decide |
//! | has left out a copy of a message, or takes 3,000 steps or enters an unfair cycle while a goal is false | random schedules start where the faults ended, and decide |
//!
//! A *schedule* is a run with random durations: messages take time, a timer can expire while they are in flight, and time
//! jumps to the next event. Timers keep their [windows](crate::Cluster::timed). Those of [`live`](crate::Cluster::live) take
//! up to twice as long as declared. Otherwise, each kind of timer gets a random duration, so that some schedules have short
//! heartbeats and long timeouts. These durations differ by a factor of up to 32, or in a few schedules up to 2,048.
//!
//! There are 73 schedules: 64 of 1,000 steps, 8 of 10,000 and [one of 100,000](crate::Cluster::fair_steps), which takes
//! turns with the others. If one of them reaches the goal, nothing is reported.
//! A goal counts if it is true when nothing can happen any more, or at some step after
//! the first 500. A goal of [`eventually_always`](crate::Cluster::eventually_always) has to stay true for 500 steps. **If no
//! schedule reaches the goal, it is reported as violated.** Without a cycle that is evidence and no proof, and the story says so.
//!
//! The states of [foreign](crate::foreign) nodes never repeat, so their first fair run is given up after 500 steps. Hunts, the
//! command line, the fuzzer and proptest ignore a digest here. A [`Walk`] of your own does not, and a digest makes schedules
//! too slow. So such a walk tries none, and only says that the goal is [`unreached`](Walk::unreached).
//!
//! # How this is tested
//!
//! On random machines, the exhaustive search must be able to take each run, and runs must find every violation that needs at most
//! four steps. No goal that the exhaustive search confirms may be accused. In althing's own models, walks must find every liveness mutant, and no violation in any liveness profile.

mod draw;
mod hunt;
mod scheduler;
mod search;
mod sightings;
mod violation;
mod weights;

pub use draw::Draw;
pub(crate) use draw::Purpose;
pub use hunt::Hunt;
pub(crate) use hunt::walk_briefly;
pub(crate) use sightings::Sightings;
pub use violation::Violation;
pub use weights::{Kind, Weights};

use std::sync::OnceLock;

use crate::base::dice::Dice;
use crate::base::panics::catch;
use crate::space::Space;
use crate::space::caveat::Caveat;
use crate::space::flaw::DECLARATION;
use crate::space::gaps;
use crate::space::live::{Alarm, LiveRun};
use crate::space::state::{Action, State};
use crate::trace::Trace;
use crate::verify::caveats::limits_so_far;
use crate::verify::liveness::sample::{self, Stop};
use crate::verify::liveness::verdict::{self, Verdict};
use crate::verify::liveness::{caveats_of_fair_runs, retell};
use crate::verify::{declaration, digests};
use scheduler::{Halt, Scheduler};
use sightings::Lookout;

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
    /// The last check of the goals.
    checked: Option<GoalCheck>,
    lookout: Lookout,
}

#[derive(Clone, Copy)]
struct GoalCheck {
    /// How many actions came before the faults ended.
    actions: usize,
    variant: u8,
    verdict: Verdict,
}

/// What the random runs of this space have left out so far.
fn caveats(space: &Space) -> Vec<Caveat> {
    catch(|| [limits_so_far(space), caveats_of_fair_runs(space)].concat()).unwrap_or_default()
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
            checked: None,
            lookout: Lookout::default(),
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

    /// Takes random steps until the walk has this many, where ticks in a row count as one. The seed chooses the faults of
    /// each phase. The walk ends earlier if nothing changes any more, or if `stop` returns true.
    ///
    /// Unless it was stopped, it then [checks the liveness goals](self#the-goals): the faults end, here or after the first
    /// few steps, and fair runs follow. Those are no part of the walk.
    ///
    /// # Errors
    /// The first invariant that is violated, or a goal that the fair runs miss. Otherwise `Declaration`, if the walks of this
    /// space have [skipped runs](self#skipped-runs).
    pub fn wander(&mut self, seed: u64, steps: usize, stop: impl Fn() -> bool) -> Result<(), Violation> {
        let mut is_stopped = stop();
        if is_stopped {
            return Ok(());
        }
        self.play(&mut choices(seed), steps, &mut |_| {
            is_stopped = stop();
            is_stopped
        })?;
        if !is_stopped {
            self.check_goals(seed, &stop)?;
        }
        self.refuse_gaps()
    }

    /// A goal on which [`wander`](Self::wander) has no verdict: the first fair run has not reached it, and not all random
    /// schedules were tried. Either `stop` has ended them, or the nodes are [foreign](crate::foreign) and have a digest.
    pub fn unreached(&self) -> Option<&'static str> {
        let Verdict::Undecided(goal) = self.checked?.verdict else { return None };
        Some(self.space.settings.goals[goal].0)
    }

    /// The beginning of a run in which the goal is [`unreached`](Self::unreached).
    pub fn unreached_trace(&self) -> Option<Trace> {
        let GoalCheck { actions, variant, verdict: Verdict::Undecided(goal) } = self.checked? else {
            return None;
        };
        catch(|| retell::tell_undecided(self.space, self.actions().get(..actions)?, variant, goal)).ok()?
    }

    /// What the declaration has kept the walks of this space from doing so far, such as delivering a third copy of a message.
    /// These are the [caveats](crate::Findings::caveats) of a search that also apply to random runs, and one for the goals that
    /// must stay true. A single walk does not look for witnesses; a [hunt](Space::hunt) does.
    pub fn caveats(&self) -> Vec<Caveat> {
        caveats(self.space).into_iter().chain(sample::watched_briefly(self.space)).collect()
    }

    /// The number of steps that count towards the limit of [`wander`](Self::wander).
    pub(crate) fn steps(&self) -> usize {
        self.run.steps()
    }

    /// The verdict of the last check of the goals.
    pub(crate) fn verdict(&self) -> Option<Verdict> {
        self.checked.map(|check| check.verdict)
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
    /// The invariant that is violated. Otherwise `Declaration`, if the walks of this space have [skipped runs](self#skipped-runs).
    pub fn end(&self) -> Result<(), Violation> {
        let wrong = violation::wrong_in(self.space, self.state(), Space::violated);
        wrong.map_or_else(|| self.refuse_gaps(), |property| Err(self.violation(property)))
    }

    /// Makes a move for each code, until the walk has this many steps, nothing can change any more, or `stop` returns true.
    /// That sees the run after each step.
    pub(crate) fn play(
        &mut self,
        codes: &mut dyn Iterator<Item = u32>,
        steps: usize,
        stop: &mut dyn FnMut(&LiveRun<'a>) -> bool,
    ) -> Result<(), Violation> {
        let has_room = self.run.steps() < steps;
        let mut lookout = self.lookout;
        lookout.see(&self.run);
        let watch = &mut |run: &LiveRun<'a>| {
            lookout.see(run);
            stop(run) || run.steps() >= steps
        };
        let played =
            self.schedule(watch, &mut |scheduler| if has_room { scheduler.play(codes) } else { Ok(()) });
        self.lookout = lookout;
        played?;
        match catch(|| self.run.judge_recovery()) {
            Ok(Ok(())) => Ok(()),
            Ok(Err(Alarm)) | Err(_) => Err(Violation::confirm(self.space, self.run.suspects())),
        }
    }

    /// Ends the faults, and checks the goals. The seed picks the first fair run, and where it begins.
    pub(crate) fn check_goals(&mut self, seed: u64, stop: Stop<'_>) -> Result<(), Violation> {
        let space = self.space;
        self.checked = None;
        if sample::asked_goals(space).next().is_none() {
            return Ok(());
        }
        let mut dice = Dice::new(seed);
        let variant = dice.pick(256) as u8;
        // Some clusters can get stuck only while they start, which a long run has left behind.
        let early = dice.one_in(3).then(|| dice.pick(EARLY_STEPS).min(dice.pick(EARLY_STEPS)));
        let actions = self.run.actions();
        let actions = early.and_then(|steps| actions.get(..steps)).unwrap_or(actions);
        let verdict = catch(|| {
            let state =
                if actions.len() < self.actions().len() { space.after(actions)? } else { self.run.state() };
            Some(verdict::judge(space, (actions, &state), variant, stop))
        });
        let verdict = verdict.unwrap_or(Some(Verdict::Violated(DECLARATION))).unwrap_or(Verdict::Passed);
        self.checked = Some(GoalCheck { actions: actions.len(), variant, verdict });
        let (Verdict::Violated(property) | Verdict::ViolatedBySchedules(property)) = verdict else {
            return Ok(());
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

    fn refuse_gaps(&self) -> Result<(), Violation> {
        gaps::refuse_met(self.space).map_err(|flaw| self.violation(flaw.property))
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
