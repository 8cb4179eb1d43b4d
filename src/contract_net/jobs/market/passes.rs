//! The jobs on which one contractor has passed. A million in a row take no more memory than one.

use alloc::collections::{BTreeMap, BTreeSet};

use super::{Place, Waiting};

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Passes {
    /// It has passed on all waiting jobs up to this place, except those in `gaps`.
    cursor: Place,
    gaps: BTreeSet<Place>,
    /// Its passes after `cursor`.
    later: BTreeSet<Place>,
}

impl Passes {
    pub(super) fn insert(&mut self, place: Place) {
        if place > self.cursor {
            self.later.insert(place);
        }
        self.gaps.remove(&place);
    }

    pub(super) fn remove(&mut self, place: Place) {
        if place <= self.cursor {
            self.gaps.insert(place);
        }
        self.later.remove(&place);
    }

    pub(super) fn contains(&self, place: Place) -> bool {
        place <= self.cursor && !self.gaps.contains(&place) || self.later.contains(&place)
    }

    pub(super) fn latest(&self) -> Place {
        self.later.last().copied().unwrap_or(self.cursor)
    }

    /// The waiting jobs from this place on, without those on which it has passed.
    pub(super) fn others<'a>(
        &'a self,
        waiting: &'a BTreeMap<Place, Waiting>,
        from: Place,
    ) -> impl Iterator<Item = (&'a Place, &'a Waiting)> {
        let gaps = self.gaps.range(from..).filter_map(|place| waiting.get_key_value(place));
        let rest = waiting.range(from.max(self.cursor + 1)..);
        gaps.chain(rest.filter(|(place, _)| !self.later.contains(place)))
    }

    /// The first of those. This also moves the cursor as far as possible.
    pub(super) fn first_other(&mut self, waiting: &BTreeMap<Place, Waiting>) -> Option<Place> {
        self.gaps.retain(|place| waiting.contains_key(place));
        let next = self.others(waiting, self.cursor + 1).next().map(|(place, _)| *place);
        while let Some(&place) = self.later.first().filter(|place| next.is_none_or(|next| **place < next)) {
            self.later.pop_first();
            self.cursor = place;
        }
        self.gaps.first().copied().or(next)
    }
}
