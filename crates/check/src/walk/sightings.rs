//! Which witnesses have occurred in a series of random runs, and which goals have been false.
//!
//! An exhaustive search fails if one is missing. Random runs may merely have been unlucky, so they only add a note.

use std::collections::BTreeMap;

use parking_lot::Mutex;

use crate::base::panics::catch;
use crate::space::Space;
use crate::space::caveat::{Caveat, CaveatKind};
use crate::space::live::LiveRun;
use crate::space::messages::numbers;
use crate::walk::Walk;

const UNWITNESSED: &str = "no random run has reached these witnesses";
const NEVER_FALSE: &str =
    "these goals were never false after faults had ended, so the random runs show nothing about them";

/// Properties are kept by name, because each run may have a space of its own, with other bounds.
#[derive(Default)]
pub(crate) struct Sightings {
    /// Whether each witness has been true.
    witnesses: Mutex<BTreeMap<&'static str, bool>>,
    /// Whether each goal has been false.
    goals: Mutex<BTreeMap<&'static str, bool>>,
}

impl Sightings {
    /// A walk that looks for the witnesses that are still missing.
    pub(crate) fn walk<'a>(&self, space: &'a Space) -> Walk<'a> {
        let witnesses = self.witnesses.lock();
        let is_missing = |index: &u32| witnesses.get(space.claims()[*index as usize].name) != Some(&true);
        let sought =
            numbers(0, space.witnesses()).filter(is_missing).fold(0, |bits, index| bits | 1 << index);
        Walk { lookout: Lookout { sought, seen: 0 }, ..Walk::new(space) }
    }

    /// Adds what one of [its walks](Self::walk) has seen.
    pub(crate) fn add(&self, walk: &Walk<'_>) {
        self.add_goals(walk.space);
        let mut witnesses = self.witnesses.lock();
        for index in numbers(0, walk.space.witnesses()) {
            let name = walk.space.claims()[index as usize].name;
            *witnesses.entry(name).or_default() |= walk.lookout.seen & 1 << index != 0;
        }
    }

    /// Adds what the fair runs of this space have seen.
    pub(super) fn add_goals(&self, space: &Space) {
        for (name, was_false) in &*space.tables.sampled_goals.lock() {
            *self.goals.lock().entry(name).or_default() |= was_false;
        }
    }

    pub(crate) fn notes(&self) -> Vec<Caveat> {
        let note = |statement, seen: &Mutex<BTreeMap<&str, bool>>| {
            let seen = seen.lock();
            let missing = seen.iter().filter(|(_, was_seen)| !**was_seen).map(|(name, _)| *name);
            let missing: Vec<_> = missing.collect();
            (!missing.is_empty()).then(|| {
                Caveat::new(CaveatKind::WeakProperty, format!("{statement}: {}", missing.join("; ")))
            })
        };
        note(UNWITNESSED, &self.witnesses).into_iter().chain(note(NEVER_FALSE, &self.goals)).collect()
    }
}

/// The witnesses that one walk still looks for, and those that it has seen, as bits.
#[derive(Clone, Copy, Default)]
pub(super) struct Lookout {
    sought: u64,
    seen: u64,
}

impl Lookout {
    pub(super) fn see(&mut self, run: &LiveRun<'_>) {
        for witness in numbers(0, self.sought).map(|index| 1 << index) {
            // A panic must not fail the run: earlier runs decide which witnesses it evaluates, so its seed would not
            // reproduce the failure.
            match catch(|| run.true_now(witness) == Some(witness)) {
                Ok(false) => continue,
                Ok(true) => self.seen |= witness,
                Err(_) => {}
            }
            self.sought &= !witness;
        }
    }
}
