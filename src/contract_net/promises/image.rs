//! The serialised form of [`Promises`].
//!
//! Formats such as postcard store neither names nor the number of fields, so a further field would make stored disks unreadable.
//! The floor is therefore an entry of the map: a marker under the highest task that was dropped.

use alloc::collections::BTreeMap;

use crate::contract_net::ids::{Epoch, TaskId};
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
    fn from(Promises { mut tasks, floor }: Promises) -> Self {
        if let Some(highest_dropped) = floor.get().checked_sub(1) {
            tasks.insert(TaskId::new(highest_dropped), DROPPED);
        }
        Self { tasks }
    }
}

impl From<Image> for Promises {
    fn from(Image { mut tasks }: Image) -> Self {
        let marker = tasks.first_entry().filter(|first| *first.get() == DROPPED);
        let floor = marker.and_then(|marker| marker.remove_entry().0.next());
        Self { tasks, floor: floor.unwrap_or_default() }
    }
}
