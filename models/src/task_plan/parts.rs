//! Sends a state in parts, as to a replica.

use std::sync::LazyLock;

use althing::Durable;
use althing::task_market::Text;
use althing::task_market::server::{Change, State, Write};

use super::plan::PART_BYTES;

/// The state as a replica would receive it. If it differs from the disk, the restart violates `Contract`.
///
/// A model's state fits into one part, and larger ones are slow to hash. So a padded copy makes the trip too.
pub(crate) fn from_parts(disk: State) -> State {
    let padded = padded(&disk);
    let ledger = padded.list().ledger();
    let (copy, parts) = transfer(&padded);
    assert!(copy == padded, "the state has changed on its way in {parts} parts");
    assert!(
        parts >= ledger.tasks().count() + ledger.agents().count() || disk.version() == 1,
        "too few parts"
    );
    transfer(&disk).0
}

fn transfer(state: &State) -> (State, usize) {
    let mut copy = State::default();
    let mut count = 0;
    for part in std::iter::successors(state.part_after(None), |part| state.part_after(Some(part))) {
        copy.add_part(part);
        count += 1;
    }
    (copy, count)
}

/// A copy in which each agent and each task fills a part.
fn padded(state: &State) -> State {
    static PADDING: LazyLock<Text> = LazyLock::new(|| "x".repeat(PART_BYTES).into());
    let mut padded = state.clone();
    for (task, _) in state.list().ledger().tasks() {
        padded.apply(&Change::Kind(task, Some(PADDING.clone())).into());
    }
    for (agent, known) in state.list().ledger().agents() {
        let name = state.list().name_of(agent).cloned().unwrap_or_default();
        padded.apply(&Write::Join { agent, name, can: [PADDING.clone()].into(), capacity: known.capacity });
    }
    padded
}
