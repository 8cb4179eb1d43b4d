//! Looks for a violation at random.

use std::collections::HashSet;
use std::hash::BuildHasher;
use std::time::Duration;

use foldhash::quality::FixedState;
use rustc_hash::FxBuildHasher;

use crate::base::limits::{Cut, LOOK, Limits, Progress, memory_held};
use crate::base::panics::catch;
use crate::search::Exploration;
use crate::search::watch::Watcher;
use crate::space::Space;
use crate::space::caveat::CaveatKind;
use crate::space::live::LiveRun;
use crate::space::messages::numbers;
use crate::space::state::Action;
use crate::verify::findings::Findings;
use crate::verify::{Searched, Verifier, blame, guarded};
use crate::walk::{Violation, Walk, choices};

impl Space {
    /// Takes up to this many random walks, until an invariant is violated. Use it if a complete search would take too
    /// long to find the violation. It finds the same one each time, unless a limit ends it early. The counterexample has
    /// only the steps that are needed, but a shorter one may exist.
    ///
    /// Each walk has at most `steps` steps. Short walks find more if the [prologue](crate::Cluster::prologue) leads to
    /// an interesting moment. Walks don't use symmetry. They prove no invariant, but they can find witnesses. Each distinct
    /// state takes about 16 bytes. It leaves out liveness goals; [`hunt`](Self::hunt) checks them too.
    pub fn verify_at_random(&self, walks: u64, steps: usize, limits: &Limits) -> Findings {
        if let Some(space) = self.by_pasts() {
            return space.verify_at_random(walks, steps, limits);
        }
        let Ok(findings) = guarded(self, limits, || {
            let watcher = Watcher::new(self, limits);
            let mut sample = Sample::new(self, &watcher);
            let mut seen = HashSet::with_hasher(FxBuildHasher);
            let mut violation = None;
            for seed in 0..walks {
                let see = &mut |run: &LiveRun<'_>| {
                    usize::from(seen.insert(FixedState::default().hash_one(run.fingerprint())))
                };
                violation = sample.take(&mut Walk::new(self), seed, steps, see).err();
                if violation.is_some() || sample.is_cut() {
                    break;
                }
            }
            Ok::<_, !>(sample.conclude(violation))
        });
        findings
    }
}

/// What some walks have met so far.
pub(super) struct Sample<'a> {
    space: &'a Space,
    watcher: &'a Watcher,
    pub(super) progress: Progress,
    /// For each witness, a run that makes it true.
    pub(super) found: Vec<Option<Vec<Action>>>,
    /// The witnesses to look for, as bits.
    pub(super) unwitnessed: u64,
    cut: Option<Cut>,
    next_look: Duration,
}

impl<'a> Sample<'a> {
    pub(super) fn new(space: &'a Space, watcher: &'a Watcher) -> Self {
        Self {
            space,
            watcher,
            progress: Progress::default(),
            found: vec![None; space.claims().len()],
            unwitnessed: space.witnesses(),
            cut: None,
            next_look: Duration::ZERO,
        }
    }

    /// Whether a limit is reached.
    pub(super) fn is_cut(&self) -> bool {
        self.cut.is_some()
    }

    /// Takes a walk of at most this many steps. `count` sees each state, and returns 1 if it is new.
    pub(super) fn take(
        &mut self,
        walk: &mut Walk<'a>,
        seed: u64,
        steps: usize,
        count: &mut dyn FnMut(&LiveRun<'a>) -> usize,
    ) -> Result<(), Violation> {
        let mut see = |run: &LiveRun<'a>| {
            self.progress.unique_states += count(run);
            self.see(run);
            self.is_cut()
        };
        match catch(|| see(&walk.run)) {
            Ok(true) => Ok(()),
            Ok(false) => walk.play(&mut choices(seed), steps, &mut see),
            Err(_) => Err(Violation::confirm(walk.space, Vec::new())),
        }
    }

    fn see(&mut self, run: &LiveRun<'a>) {
        let is_open = self.unwitnessed != 0;
        let witnessed = is_open.then(|| run.true_now(self.unwitnessed)).flatten().unwrap_or(0);
        for index in numbers(0, witnessed).map(|index| index as usize) {
            // The run may have given up a message that the witness would see.
            if self.space.after(run.actions()).is_some_and(|end| self.space.is_true(index, &end)) {
                self.unwitnessed &= !(1 << index);
                self.found[index] = Some(run.actions().to_vec());
            }
        }
        let progress = &mut self.progress;
        progress.states += 1;
        progress.depth = progress.depth.max(run.actions().len());
        if self.watcher.elapsed() >= self.next_look {
            progress.elapsed = self.watcher.elapsed();
            progress.memory = progress.memory.max(memory_held());
            self.next_look = progress.elapsed + LOOK;
            self.cut = self.cut.or(self.watcher.limits.look(progress));
        }
    }

    /// The findings, with the violation that has ended the last walk.
    pub(super) fn conclude(self, violation: Option<Violation>) -> Findings {
        let Self { space, watcher, mut progress, mut found, cut, .. } = self;
        progress.elapsed = watcher.elapsed();
        progress.memory = progress.memory.max(memory_held());
        let invariant = violation.as_ref().and_then(|it| it.invariant(space));
        if let Some((index, violation)) = invariant.zip(violation.as_ref()) {
            found[index] = Some(violation.actions.clone());
        }
        // Walks prove nothing.
        let cut = violation.as_ref().map(|_| Cut::Found).or(cut).or(Some(Cut::Sampled));
        let exploration = Exploration { progress, cut, found, table_bytes: 0 };
        let mut findings = Verifier::new(space, watcher).conclude(exploration, Searched::AtRandom);
        if let Some(violation) = violation.filter(|_| !findings.is_violated()) {
            let has_checked_goals = space.is_goal(violation.property) || violation.is_in_fair_run(space);
            if has_checked_goals {
                findings.drop_caveats(CaveatKind::GoalsUnchecked);
            }
            blame(&mut findings.report, violation.property, violation.trace(space));
        }
        findings
    }
}
