//! Drops the promises for tasks that the manager will never award again (state table, contractor, Floor and Gap).

use core::ops::Range;

use crate::contract_net::contractor::{Contractor, Write};
use crate::contract_net::ids::TaskId;
use crate::contract_net::rules::Rules;
use crate::outbox::Effects;

impl<R: Rules> Contractor<R> {
    /// Handles a Floor: drops the promises below it, up to the first one that is still needed.
    pub(super) fn raise_floor(&mut self, announced: TaskId, out: &mut impl Effects<Self>) {
        let unneeded = self.unneeded_part(TaskId::default()..announced);

        // A write that drops nothing would only cost a sync.
        if self.promises.within(unneeded.clone()).next().is_some() {
            self.promises.record(Write::Floor(unneeded.end), out);
        }
    }

    /// Handles a Gap: drops the promises in it, up to the first one that is still needed.
    pub(super) fn store_gap(&mut self, announced: Range<TaskId>, out: &mut impl Effects<Self>) {
        let unneeded = self.unneeded_part(announced);

        // A gap is an entry on the disk too, so it is worth a sync only if it replaces two.
        if self.promises.count_replaced_by(unneeded.clone()) >= 2 {
            self.promises.record(Write::Gap { start: unneeded.start, end: unneeded.end }, out);
        }
    }

    /// The part of the range before the first promise that is still needed.
    fn unneeded_part(&self, range: Range<TaskId>) -> Range<TaskId> {
        let mut promises = self.promises.within(range.clone());
        let needed =
            promises.find(|(task, promise)| self.rules().keeps_promise(promise, self.work(*task).is_some()));
        range.start..needed.map_or(range.end, |(task, _)| task)
    }
}
