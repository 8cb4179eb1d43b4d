//! Runs the bytes of a fuzzer as steps of a cluster.

use std::any::TypeId;
use std::cell::RefCell;

use althing::machine::Machine;
use althing::observe::History;

use crate::base::panics::catch;
use crate::declare::cluster::Cluster;
use crate::record;
use crate::space::Space;
use crate::space::flaw::Flaw;
use crate::space::state::Action;
use crate::tools::testing::Failure;
use crate::trace::Trace;
use crate::verify::declaration;
use crate::walk::{CodedWalk, Violation, choices};

/// A shorter input is continued at random. A fuzzer begins with a few bytes and lengthens them only slowly, so it would
/// otherwise spend its first minutes on runs that are too short for most bugs.
const MIN_STEPS: usize = 64;

/// [`fuzz`] begins with a new space after this many states of single nodes, or this many combinations of them.
const MAX_CELLS: usize = 50_000;
const MAX_COMBINATIONS: usize = 500_000;

thread_local! {
    /// The space that [`fuzz`] keeps, and the function that has declared it.
    static KEPT: RefCell<Option<(TypeId, Space)>> = const { RefCell::new(None) };
}

/// The body of a fuzz target: `fuzz_target!(|bytes: &[u8]| fuzz(cluster, bytes))`.
///
/// It does what [`cluster().fuzz(bytes)`](Space::fuzz) does, but it remembers the steps of earlier inputs, which is several
/// times faster. It forgets them from time to time, so that its memory is bounded.
///
/// `cluster` must always declare the same cluster. So it is a function or a closure that captures nothing; anything else does
/// not compile.
///
/// # Panics
/// If an invariant is violated. The message tells the story, with only the steps that are needed.
#[track_caller]
pub fn fuzz<M: Machine, H: History<M>, F: Fn() -> Cluster<M, H> + 'static>(cluster: F, bytes: &[u8]) {
    const { assert!(size_of::<F>() == 0, "pass a function, or a closure that captures nothing") };
    let is_small =
        |space: &Space| space.behaviour.counts().0 < MAX_CELLS && space.tables.nodes.len() < MAX_COMBINATIONS;
    let kept = KEPT.take().filter(|(owner, space)| *owner == TypeId::of::<F>() && is_small(space));
    let space = kept.map_or_else(|| cluster().into_space().without_digests(), |(_, space)| space);
    space.fuzz(bytes);
    KEPT.set(Some((TypeId::of::<F>(), space)));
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
    /// Runs the bytes of a fuzzer. It takes one step for each two bytes, and checks the invariants after each. If that makes
    /// fewer than 64 steps, the others are drawn with the bytes as a seed. Witnesses and liveness goals are not checked.
    ///
    /// The same bytes give the same run and the same story in every process, whatever this space was used for before.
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
        if let Some(space) = self.by_pasts() {
            return space.try_fuzz(bytes);
        }
        let codes = codes(bytes);
        run_codes(self, &codes).map(drop).map_err(|defect| {
            let trace = tell(self, &codes, &defect);
            Failure::new(trace.to_string(), Some(trace))
        })
    }
}

/// Takes a step for each code, and returns the steps.
pub(super) fn run_codes(space: &Space, codes: &[u16]) -> Result<Vec<Action>, Defect> {
    declaration::misdeclared(space).map_err(Defect::Flaw)?;
    let mut walk = CodedWalk::new(space);
    match catch(|| walk.follow(codes)) {
        Ok(Ok(is_over)) if is_over && walk.actions().is_empty() => {
            declaration::idle(space).map_err(Defect::Flaw)?
        }
        Ok(Ok(_)) => {}
        Ok(Err(violation)) => return Err(Defect::Violation(violation)),
        Err(panic) => {
            let flaw = declaration::panic_in(space, walk.state());
            let flaw = flaw.unwrap_or_else(|| Flaw::of_declaration(format!("the cluster {panic}")));
            return Err(Defect::Panic(flaw.after(walk.actions().to_vec()), walk.actions().to_vec()));
        }
    }
    Ok(walk.actions().to_vec())
}

/// The shrunk trace of a defect that these codes lead to. Shrinking depends on how values are numbered, so it happens in
/// a new space, unless the defect does not show there.
pub(super) fn tell(space: &Space, codes: &[u16], defect: &Defect) -> Trace {
    let anew = space.anew();
    run_codes(&anew, codes).map_or_else(|again| again.trace(&anew), |_| defect.trace(space))
}

fn codes(bytes: &[u8]) -> Vec<u16> {
    let mut codes: Vec<_> = bytes.as_chunks().0.iter().map(|code| u16::from_le_bytes(*code)).collect();
    if let Some(missing) = MIN_STEPS.checked_sub(codes.len()) {
        // FNV-1a, which is the same on every machine.
        let mix = |hash: u64, byte: &u8| (hash ^ u64::from(*byte)).wrapping_mul(0x100_0000_01b3);
        codes.extend(
            choices(bytes.iter().fold(0xcbf2_9ce4_8422_2325, mix)).take(missing).map(|bits| bits as u16),
        );
    }
    codes
}

/// What is wrong with a run.
pub(super) enum Defect {
    Violation(Violation),
    Flaw(Flaw),
    /// A function of the declaration panics after these steps.
    Panic(Flaw, Vec<Action>),
}

impl Defect {
    /// The property that is violated.
    #[cfg(feature = "proptest")]
    pub(super) fn property(&self) -> &'static str {
        match self {
            Self::Violation(violation) => violation.property,
            Self::Flaw(flaw) | Self::Panic(flaw, _) => flaw.property,
        }
    }

    /// Shrinking tries other runs, in which the declaration may panic. The run is then told as it is.
    fn trace(&self, space: &Space) -> Trace {
        match self {
            Self::Violation(violation) => catch(|| violation.trace(space))
                .unwrap_or_else(|_| space.trace(&violation.actions, violation.property)),
            Self::Flaw(flaw) => record::flaw(space, flaw),
            Self::Panic(flaw, actions) => {
                let shrunk = catch(|| {
                    let actions =
                        space.shrink(actions.clone(), |state| declaration::panic_in(space, state).is_some());
                    Some(record::flaw(
                        space,
                        &declaration::panic_in(space, &space.follow(&actions)?)?.after(actions),
                    ))
                });
                shrunk.ok().flatten().unwrap_or_else(|| record::flaw(space, flaw))
            }
        }
    }
}
