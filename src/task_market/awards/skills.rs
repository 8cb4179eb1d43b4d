//! The names of capabilities, as numbers for the ledger.

use alloc::collections::{BTreeMap, BTreeSet};

use crate::capabilities::Capabilities;
use crate::task_market::Text;

/// The capabilities that the tasks in the list need: the number of each one, and how many tasks need it. Agents may have any
/// others, too. A number is used again when no task needs it any more.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub(crate) struct Skills(BTreeMap<Text, (u8, u32)>);

impl Skills {
    /// The numbers of those of these capabilities that any task needs.
    pub(crate) fn numbers(&self, names: &BTreeSet<Text>) -> Capabilities {
        let known = names.iter().filter_map(|name| self.0.get(name));
        Capabilities::of(known.map(|(number, _)| *number)).unwrap_or_default()
    }

    /// How many of these capabilities no task has needed so far.
    pub(crate) fn new_ones<'a>(&self, names: impl IntoIterator<Item = &'a Text>) -> usize {
        names.into_iter().filter(|name| !self.0.contains_key(*name)).collect::<BTreeSet<_>>().len()
    }

    /// How many more capabilities there may be.
    pub(crate) fn free(&self) -> usize {
        usize::from(Capabilities::LIMIT).saturating_sub(self.0.len())
    }

    /// A task needs these.
    pub(crate) fn need(&mut self, names: &BTreeSet<Text>) {
        for name in names {
            if let Some((_, tasks)) = self.0.get_mut(name) {
                *tasks += 1;
                continue;
            }
            let used = |number: &u8| self.0.values().any(|(used, _)| used == number);
            if let Some(number) = (0..Capabilities::LIMIT).find(|number| !used(number)) {
                self.0.insert(name.clone(), (number, 1));
            }
        }
    }

    /// A task that needed these was forgotten.
    pub(crate) fn forget(&mut self, names: &BTreeSet<Text>) {
        for name in names {
            if let Some((_, tasks)) = self.0.get_mut(name) {
                *tasks -= 1;
                if *tasks == 0 {
                    self.0.remove(name);
                }
            }
        }
    }
}
