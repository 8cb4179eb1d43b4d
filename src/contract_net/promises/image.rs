//! The serialised form of [`Promises`].
//!
//! Formats such as postcard store neither names nor the number of fields, so a further field would make stored disks unreadable.
//! Each range of dropped tasks is therefore an entry of the map: a marker under its highest task. The marker of a gap has the gap's
//! start as its result, and that of the floor has no result.

use alloc::collections::BTreeMap;
use core::ops::Range;

use crate::contract_net::ids::{Digest, Epoch, TaskId};
use crate::contract_net::message::Outcome;
use crate::contract_net::promises::{Promise, Promises};

/// No real promise looks like this, because epochs begin at 1.
const DROPPED: Promise =
    Promise { fence: Epoch::new(0), idempotent: false, start: u32::MAX, outcome: None, settled: true };

#[derive(serde::Serialize, serde::Deserialize)]
#[serde(rename = "Promises", deny_unknown_fields)]
pub(super) struct Image {
    tasks: BTreeMap<TaskId, Promise>,
}

impl From<Promises> for Image {
    fn from(Promises { mut tasks, dropped }: Promises) -> Self {
        for range in dropped.iter() {
            // No range is empty, so none ends at 0.
            tasks.insert(TaskId::new(range.end.get() - 1), marker(range.start));
        }
        Self { tasks }
    }
}

impl From<Image> for Promises {
    fn from(Image { tasks }: Image) -> Self {
        let mut promises = Self::default();
        for (task, promise) in tasks {
            // A range with a promise in it cannot have been stored. Its marker stays a promise, so that nothing is lost.
            match range_of(task, promise).filter(|range| promises.within(range.clone()).next().is_none()) {
                Some(range) => promises.dropped.insert(range),
                None => {
                    promises.tasks.insert(task, promise);
                }
            }
        }
        promises
    }
}

fn marker(start: TaskId) -> Promise {
    let is_gap = start > TaskId::default();
    Promise { outcome: is_gap.then_some(Outcome::Done(Digest::new(start.get()))), ..DROPPED }
}

/// The range that this entry stands for, if it is a marker.
fn range_of(task: TaskId, promise: Promise) -> Option<Range<TaskId>> {
    let start = match promise.outcome {
        Some(Outcome::Done(start)) => TaskId::new(start.get()),
        Some(Outcome::Failed) | None => TaskId::default(),
    };
    (promise == marker(start) && start <= task).then_some(start..task.next()?)
}
