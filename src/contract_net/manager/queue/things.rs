//! The order in which tasks get the things that they [touch](crate::contract_net::Terms::touches).

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::sync::Arc;

use crate::contract_net::manager::queue::Place;
use crate::contract_net::rules::Rules;
use crate::relabel::Relabel;

/// A line for each thing, the oldest task first.
///
/// A task lines up only when a contractor first has room for it, so one that waits for a busy specialist blocks nobody. From then
/// on it keeps its place. Otherwise its things and its contractor might never be free at the same moment.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Relabel)]
pub(super) struct Things {
    /// No line is empty.
    #[relabel(keep)]
    lines: BTreeMap<Arc<str>, BTreeSet<Place>>,
}

impl Things {
    pub(super) fn is_empty(&self) -> bool {
        self.lines.is_empty()
    }

    pub(super) fn line_up(&mut self, place: Place, things: &BTreeSet<Arc<str>>) {
        for thing in things {
            self.lines.entry(thing.clone()).or_default().insert(place);
        }
    }

    pub(super) fn leave(&mut self, place: Place, things: &BTreeSet<Arc<str>>) {
        for thing in things {
            if let Some(line) = self.lines.get_mut(thing)
                && line.remove(&place)
                && line.is_empty()
            {
                self.lines.remove(thing);
            }
        }
    }

    pub(super) fn first_in_line(&self, thing: &str) -> Option<Place> {
        self.lines.get(thing)?.first().copied()
    }

    /// Whether no older task has lined up for any of these things.
    pub(super) fn is_first(&self, place: Place, things: &BTreeSet<Arc<str>>, rules: impl Rules) -> bool {
        things.iter().all(|thing| {
            let older = self.first_in_line(thing).filter(|first| *first < place);
            rules.is_next_to_touch(older.map(|older| older.task))
        })
    }
}
