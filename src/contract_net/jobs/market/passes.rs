//! The jobs on which one contractor has passed. A million in a row take no more memory than one.
//!
//! A contractor may pass because it is loaded. So a pass stands only while the load is at least as high as it was.

use alloc::collections::BTreeMap;

use super::{Job, Place};

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Passes {
    /// For some loads, a place: it has passed on every waiting job up to there, each at that load or a lower one. Higher
    /// loads have later places.
    cursors: BTreeMap<u32, Place>,
    /// Its other passes, each with its load at the time.
    scattered: BTreeMap<Place, u32>,
    /// The highest load at any of these passes.
    pub(super) highest_load: u32,
}

impl Passes {
    pub(super) fn insert(&mut self, place: Place, load: u32, waiting: &BTreeMap<Place, Job>) {
        self.highest_load = self.highest_load.max(load);
        self.scattered.insert(place, load);
        // The cursor takes over all passes that follow it without a gap.
        let cursor = match self.others(load, 0, waiting).next() {
            Some((next, _)) => next - 1,
            None => waiting.last_key_value().map_or(place, |(last, _)| *last),
        };
        if cursor > self.cursor(load) {
            self.cursors.retain(|other_load, other| *other_load < load || *other > cursor);
            self.cursors.insert(load, cursor);
            self.scattered = self.scattered.split_off(&(cursor + 1));
        }
    }

    /// Forgets the pass on a job that waits again. A cursor cannot have a hole, so this forgets its later passes, too.
    pub(super) fn remove(&mut self, place: Place) {
        self.cursors.values_mut().for_each(|cursor| *cursor = (*cursor).min(place - 1));
        self.scattered.remove(&place);
    }

    /// Whether a pass on this job stands at this load.
    pub(super) fn contains(&self, place: Place, load: u32) -> bool {
        place <= self.cursor(load) || self.is_scattered(place, load)
    }

    /// The waiting jobs after this place, without those on which a pass stands at this load.
    pub(super) fn others<'a>(
        &'a self,
        load: u32,
        after: Place,
        waiting: &'a BTreeMap<Place, Job>,
    ) -> impl Iterator<Item = (Place, &'a Job)> {
        let jobs = waiting.range(after.max(self.cursor(load)) + 1..).map(|(place, job)| (*place, job));
        jobs.filter(move |(place, _)| !self.is_scattered(*place, load))
    }

    fn cursor(&self, load: u32) -> Place {
        self.cursors.range(..=load).next_back().map_or(0, |(_, cursor)| *cursor)
    }

    fn is_scattered(&self, place: Place, load: u32) -> bool {
        self.scattered.get(&place).is_some_and(|load_at_pass| *load_at_pass <= load)
    }
}
