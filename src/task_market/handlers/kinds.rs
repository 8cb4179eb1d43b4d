//! Checks the kinds of tasks. See [Bids](crate::task_market::server#bids).

use alloc::collections::BTreeSet;

use crate::task_market::rules::Rules;
use crate::task_market::server::{DEFAULT_KIND, MAX_KIND_BYTES, MAX_KINDS};
use crate::task_market::{Refusal, TaskServer, Text};

impl<R: Rules> TaskServer<R> {
    /// Checks the kinds of new or edited tasks. The queue's work grows with the number of kinds, so that is limited.
    pub(crate) fn check_kinds<'a>(&self, kinds: impl Iterator<Item = &'a Text>) -> Result<(), Refusal> {
        let new: BTreeSet<_> = kinds.filter(|kind| !self.queue.kinds().contains_key(*kind)).collect();
        new.iter().try_for_each(|kind| check_name(kind))?;
        if !new.is_empty() && self.queue.kinds().len() + new.len() > MAX_KINDS {
            return Err(Refusal::TooManyKinds);
        }
        Ok(())
    }
}

pub(crate) fn check_name(kind: &str) -> Result<(), Refusal> {
    if (1..=MAX_KIND_BYTES).contains(&kind.len()) { Ok(()) } else { Err(Refusal::KindLength(kind.len())) }
}

/// A kind as the list stores it: the default one takes no room.
pub(crate) fn named(kind: &Text) -> Option<Text> {
    (&**kind != DEFAULT_KIND).then(|| kind.clone())
}
