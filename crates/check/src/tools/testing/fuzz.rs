//! Runs the bytes of a fuzzer as steps of a cluster.

use std::any::TypeId;
use std::cell::RefCell;

use althing::machine::Machine;
use althing::observe::History;

use crate::base::dice::mix;

use crate::declare::cluster::Cluster;
use crate::record;
use crate::space::Space;
use crate::space::flaw::Flaw;
use crate::space::gaps;
use crate::tools::testing::{Failure, notes};
use crate::trace::Trace;
use crate::verify::declaration;
use crate::verify::liveness::verdict::Verdict;
use crate::walk::{Sightings, Violation, Walk, choices};

/// A short input is continued at random, once to each of these numbers of steps. A fuzzer begins with a few bytes and lengthens
/// them only slowly, so it would otherwise spend its first minutes on runs that are too short for most bugs. And its own work
/// for each input takes longer than one such run.
const CONTINUATIONS: [usize; 4] = [128, 192, 256, 448];

/// A move has a few steps, or many where time passes. The moves of an input end after this many on average.
const STEPS_PER_MOVE: usize = 64;

/// The goals are checked after one in this many runs, because a fair run takes as long as several others.
const RUNS_PER_FAIR_RUN: u64 = 16;

/// [`fuzz`] begins with a new space after this many messages and crashes have got numbers. A larger one would be slower, too.
const MAX_VALUES: usize = 8000;

/// A fuzzer has no last input, so [`fuzz`] says after this many which witnesses are missing, and stops looking for them.
const WATCHED_INPUTS: u64 = 1000;

thread_local! {
    static KEPT: RefCell<Option<Kept>> = const { RefCell::new(None) };
}

/// What [`fuzz`] keeps between inputs.
struct Kept {
    /// The function that has declared the space.
    owner: TypeId,
    space: Space,
    sightings: Sightings,
    inputs: u64,
}

/// The body of a fuzz target: `fuzz_target!(|bytes: &[u8]| fuzz(cluster, bytes))`.
///
/// It does what [`cluster().fuzz(bytes)`](Space::fuzz) does, but it declares the cluster only once, which is faster. Its memory
/// is bounded. After 1,000 inputs, a note names the witnesses that have not occurred and the goals that were never false.
///
/// `cluster` must always declare the same cluster. So it is a function or a closure that captures nothing; anything else does
/// not compile.
///
/// # Panics
/// If an invariant is violated. The message tells the story, with only the steps that are needed.
#[track_caller]
pub fn fuzz<M: Machine, H: History<M>, F: Fn() -> Cluster<M, H> + 'static>(cluster: F, bytes: &[u8]) {
    const { assert!(size_of::<F>() == 0, "pass a function, or a closure that captures nothing") };
    let owner = TypeId::of::<F>();
    let mut kept = KEPT.take().filter(|kept| kept.owner == owner).unwrap_or_else(|| {
        let space = cluster().into_space().without_digests();
        Kept { owner, space, sightings: Sightings::default(), inputs: 0 }
    });
    if kept.space.behaviour.size() > MAX_VALUES {
        kept.space = kept.space.anew();
    }
    kept.inputs += 1;
    let sightings = (kept.inputs <= WATCHED_INPUTS).then_some(&kept.sightings);
    if let Err(failure) = run_bytes(&kept.space, bytes, sightings) {
        panic!("{failure}");
    }
    if kept.inputs == WATCHED_INPUTS {
        for note in kept.sightings.notes() {
            notes::show(&format!("in the first {WATCHED_INPUTS} inputs, {note}"));
        }
    }
    KEPT.set(Some(kept));
}

/// Fuzzes the cluster.
impl<M: Machine, H: History<M>> Cluster<M, H> {
    /// Runs the bytes of a fuzzer: see [`Space::fuzz`]. If the cluster is always the same, [`fuzz`](fn@fuzz) is faster.
    ///
    /// # Panics
    /// With the story, if an invariant is violated.
    #[track_caller]
    pub fn fuzz(self, bytes: &[u8]) {
        self.into_space().fuzz(bytes);
    }

    /// Like [`fuzz`](Self::fuzz), but without a panic.
    ///
    /// # Errors
    /// The story, if an invariant is violated.
    pub fn try_fuzz(self, bytes: &[u8]) -> Result<(), Failure> {
        self.into_space().try_fuzz(bytes)
    }
}

impl Space {
    /// Runs the bytes of a fuzzer. Each four bytes are one *move*: an event, and some of the messages that follow from it. A
    /// short run is then continued at random, up to four times and to at most 448 steps, with the bytes as a seed. The invariants
    /// are checked after each step, and the [liveness goals](crate::walk#the-goals) after one run in 16. Witnesses are not checked.
    ///
    /// Each [caveat](Walk::caveats) is written to standard error once.
    ///
    /// The same bytes give the same run and the same story in every process, whatever this space was used for before. The
    /// exception is that once an input has failed for [skipped runs](crate::walk#skipped-runs), every later input fails too.
    ///
    /// # Panics
    /// If an invariant is violated. The message tells the story, with only the steps that are needed.
    #[track_caller]
    pub fn fuzz(&self, bytes: &[u8]) {
        if let Err(failure) = self.try_fuzz(bytes) {
            panic!("{failure}");
        }
    }

    /// Like [`fuzz`](Self::fuzz), but without a panic.
    ///
    /// # Errors
    /// The story, if an invariant is violated.
    pub fn try_fuzz(&self, bytes: &[u8]) -> Result<(), Failure> {
        run_bytes(self.by_pasts().as_ref().unwrap_or(self), bytes, None)
    }
}

fn run_bytes(space: &Space, bytes: &[u8], sightings: Option<&Sightings>) -> Result<(), Failure> {
    let codes: Vec<_> = bytes.as_chunks().0.iter().map(|code| u32::from_le_bytes(*code)).collect();
    let hash = bytes.iter().fold(0, |hash, byte| mix(hash, (*byte).into()));
    let mut script = Script { max_steps: codes.len() * STEPS_PER_MOVE, codes, ..Script::default() };
    let mut given = 0;
    for steps in CONTINUATIONS {
        if steps <= given {
            continue;
        }
        let seed = mix(hash, steps as u64);
        script.continuation = Some((seed, steps));
        script.fair_run = seed.is_multiple_of(RUNS_PER_FAIR_RUN).then_some(seed);
        let walk = script.run(space, sightings).map_err(|defect| {
            let trace = script.tell(space, &defect);
            Failure::new(trace.to_string(), Some(trace))
        })?;
        // Collecting the caveats takes as long as many steps.
        if script.fair_run.is_some() {
            notes::show_new(walk.caveats());
        }
        // If the moves alone take more steps than this, shorter continuations would add nothing.
        given = walk.steps();
    }
    Ok(())
}

/// Everything that decides a run.
#[derive(Clone, Default, PartialEq)]
pub(super) struct Script {
    pub(super) codes: Vec<u32>,
    pub(super) max_steps: usize,
    /// The seed of further moves, and the number of steps at which they end.
    pub(super) continuation: Option<(u64, usize)>,
    /// The seed of the fair run. `None` if the goals are not checked.
    pub(super) fair_run: Option<u64>,
}

impl Script {
    pub(super) fn run<'a>(
        &self,
        space: &'a Space,
        sightings: Option<&Sightings>,
    ) -> Result<Walk<'a>, Defect> {
        declaration::misdeclared(space).map_err(Defect::Flaw)?;
        let mut walk = sightings.map_or_else(|| Walk::new(space), |sightings| sightings.walk(space));
        // The first code only draws a style.
        let has_moves = self.codes.len() > 1;
        if has_moves || self.continuation.is_none() {
            walk.play(&mut self.codes.iter().copied(), self.max_steps, &mut |_| false)?;
        }
        if let Some((seed, steps)) = self.continuation {
            walk.play(&mut choices(seed), steps, &mut |_| false)?;
        }
        if walk.actions().is_empty() && (has_moves && self.max_steps > 0 || self.continuation.is_some()) {
            declaration::idle_at_first(space).map_err(Defect::Flaw)?;
        }
        match self.fair_run.map_or(Ok(()), |seed| walk.check_goals(seed, &|| false)) {
            Ok(()) => {
                gaps::refuse_met(space).map_err(Defect::Flaw)?;
                if let Some(sightings) = sightings {
                    sightings.add(&walk);
                }
                Ok(walk)
            }
            Err(violation) if matches!(walk.verdict(), Some(Verdict::ViolatedBySchedules(_))) => {
                Err(Defect::OfSchedules(violation))
            }
            Err(violation) => Err(Defect::Violation(violation)),
        }
    }

    /// The shrunk trace of the defect that it leads to. Shrinking depends on how values are numbered, so it happens in
    /// a new space, unless the defect does not show there.
    pub(super) fn tell(&self, space: &Space, defect: &Defect) -> Trace {
        let anew = space.anew();
        self.run(&anew, None).map_or_else(|again| again.trace(&anew), |_| defect.trace(space))
    }
}

/// What is wrong with a run.
pub(super) enum Defect {
    Violation(Violation),
    /// Many random schedules have shown it, so it takes long to show again.
    OfSchedules(Violation),
    Flaw(Flaw),
}

impl From<Violation> for Defect {
    fn from(violation: Violation) -> Self {
        Self::Violation(violation)
    }
}

impl Defect {
    /// The property that is violated.
    #[cfg(feature = "proptest")]
    pub(super) fn property(&self) -> &'static str {
        match self {
            Self::Violation(violation) | Self::OfSchedules(violation) => violation.property,
            Self::Flaw(flaw) => flaw.property,
        }
    }

    pub(super) fn trace(&self, space: &Space) -> Trace {
        match self {
            Self::Violation(violation) | Self::OfSchedules(violation) => violation.trace(space),
            Self::Flaw(flaw) => record::flaw(space, flaw),
        }
    }
}
