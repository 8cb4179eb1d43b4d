//! Notices a step that leaves writes in a [`Storage`](crate::foreign::Storage) without flushing them. The storage is
//! somewhere inside a foreign node, so it reports to the checker through a thread-local flag.

use std::cell::Cell;

thread_local! {
    static HAS_UNFLUSHED: Cell<bool> = const { Cell::new(false) };
}

/// Records whether the storage that this thread has just used has unflushed writes. Returns the previous value.
pub(crate) fn replace(has_unflushed: bool) -> bool {
    HAS_UNFLUSHED.replace(has_unflushed)
}
