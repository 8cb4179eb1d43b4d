//! Notices a step that leaves writes in a [`Storage`](crate::foreign::Storage) without flushing them. The storages are
//! somewhere inside a foreign node, so they report to the checker through a thread-local counter.

use std::cell::Cell;

thread_local! {
    /// The unflushed writes of all storages that this thread has used since the last [`take`].
    static WRITES: Cell<usize> = const { Cell::new(0) };
}

pub(crate) fn count_write() {
    WRITES.set(WRITES.get() + 1);
}

pub(crate) fn count_flush(writes: usize) {
    // Some may be left from an earlier step, which has been noted already.
    WRITES.set(WRITES.get().saturating_sub(writes));
}

/// Returns the number of unflushed writes, and resets it.
pub(crate) fn take() -> usize {
    WRITES.take()
}
