//! Protects a shared resource, such as a store, from contractors whose award is over (Gray and Cheriton 1989;
//! Kleppmann, "How to do distributed locking", 2016).
//!
//! A contractor may notice too late that its lease has expired. If it then changed the resource, it could
//! overwrite the result of the next award. So each change names its task and epoch, and the resource asks a
//! [`Gate`] whether to accept it. Make every change that the gate admits. Ask the gate, make the change and store the
//! gate in one transaction.
//!
//! A gate only orders the awards of one task. Each task counts its own epochs, so a gate does not order the changes of
//! different tasks. Nor does it notice a repeated or reordered change within one award: number your changes for that.
//!
//! ```
//! use althing::contract_net::fence::{Fenced, Gate};
//! use althing::contract_net::{Epoch, TaskId};
//!
//! let mut gate = Gate::default();
//! let mut rows = Vec::new();
//! let mut store = |task, epoch, row| -> Result<(), Fenced> {
//!     gate.admit(task, epoch)?;
//!     rows.push(row);
//!     Ok(())
//! };
//!
//! let task = TaskId::new(1);
//! for row in 0..10 {
//!     store(task, Epoch::new(2), row)?;
//! }
//! assert!(store(task, Epoch::new(1), 99).is_err(), "the award of epoch 1 is over");
//! assert_eq!(rows.len(), 10);
//!
//! assert!(gate.admit(TaskId::new(2), Epoch::new(1)).is_ok(), "another task has its own epochs");
//! # Ok::<(), althing::contract_net::fence::Fenced>(())
//! ```

use alloc::collections::BTreeMap;

use crate::contract_net::ids::{Epoch, TaskId};
use crate::contract_net::rules::{Published, Rules};
use crate::relabel::Relabel;

/// Remembers, for each task, the latest epoch that changed the resource.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Relabel)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "arbitrary", derive(arbitrary::Arbitrary))]
pub struct Gate {
    latest: BTreeMap<TaskId, Epoch>,
}

/// Whether an accepted change is the first of its award.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Admitted {
    /// Make the change: it is the first under this award.
    First,
    /// Make the change: this award has changed the resource before, and no later award has.
    ///
    /// The gate cannot tell a further change from a repeated one. You may skip this change only if your work makes exactly
    /// one change for each award.
    Again,
}

/// The change belongs to an award that is over.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
#[error("the award of task {task} in epoch {epoch} is over: epoch {latest} has changed the resource since")]
pub struct Fenced {
    /// The task.
    pub task: TaskId,
    /// The epoch of the change.
    pub epoch: Epoch,
    /// The latest epoch that changed the resource.
    pub latest: Epoch,
}

impl Gate {
    /// Decides whether to make a change under this award.
    ///
    /// # Errors
    /// [`Fenced`] if a later award of the task has already changed the resource.
    pub fn admit(&mut self, task: TaskId, epoch: Epoch) -> Result<Admitted, Fenced> {
        self.admit_by(Published, task, epoch)
    }

    /// Like [`Gate::admit`], with other rules. Tests use this to show what each rule is for.
    ///
    /// # Errors
    /// [`Fenced`] if these rules refuse the change.
    pub fn admit_by<R: Rules>(&mut self, rules: R, task: TaskId, epoch: Epoch) -> Result<Admitted, Fenced> {
        match self.latest.get(&task) {
            Some(&latest) if !rules.passes_gate(epoch, latest) => Err(Fenced { task, epoch, latest }),
            Some(&latest) if epoch == latest => Ok(Admitted::Again),
            Some(_) | None => {
                self.latest.insert(task, epoch);
                Ok(Admitted::First)
            }
        }
    }

    /// The latest epoch of this task that changed the resource.
    pub fn latest(&self, task: TaskId) -> Option<Epoch> {
        self.latest.get(&task).copied()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_change_is_made_once_and_never_under_an_earlier_award() {
        let (mut gate, task) = (Gate::default(), TaskId::new(1));
        let mut admit = |epoch| gate.admit(task, Epoch::new(epoch));
        assert_eq!(admit(2), Ok(Admitted::First));
        assert_eq!(admit(2), Ok(Admitted::Again));
        assert_eq!(admit(5), Ok(Admitted::First));
        let fenced = admit(2).expect_err("it is over");
        let text = "the award of task 1 in epoch 2 is over: epoch 5 has changed the resource since";
        assert_eq!(alloc::format!("{fenced}"), text);
        assert_eq!(gate.latest(task), Some(Epoch::new(5)));
        assert_eq!(gate.latest(TaskId::new(2)), None);
    }
}
