//! Wakes the calls that wait for the end of a job.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use tokio::sync::watch;

use crate::lock;

/// Has a channel for each job that is awaited, which closes when the job may have ended. Clones are the same.
#[derive(Clone, Default)]
pub(super) struct Waiters(Arc<Mutex<BTreeMap<Arc<str>, watch::Sender<()>>>>);

/// A call that waits for a job. Dropping the last waiter of a key removes that key's channel.
pub(super) struct Waiter<'a> {
    waiters: &'a Waiters,
    key: &'a str,
    ended: watch::Receiver<()>,
}

impl Waiters {
    pub(super) fn subscribe<'a>(&'a self, key: &'a str) -> Waiter<'a> {
        let ended = lock(&self.0).entry(key.into()).or_default().subscribe();
        Waiter { waiters: self, key, ended }
    }

    pub(super) fn is_empty(&self) -> bool {
        lock(&self.0).is_empty()
    }

    pub(super) fn wake(&self, key: &str) {
        lock(&self.0).remove(key);
    }

    pub(super) fn wake_all(&self) {
        lock(&self.0).clear();
    }
}

impl Waiter<'_> {
    pub(super) async fn woken(&mut self) {
        let _ = self.ended.changed().await; // Nothing is ever sent, so this waits until the channel closes.
    }
}

impl Drop for Waiter<'_> {
    fn drop(&mut self) {
        let mut channels = lock(&self.waiters.0);
        // Once this channel has closed, the key may have the channel of a later call.
        let is_open = self.ended.has_changed().is_ok();
        if is_open && channels.get(self.key).is_some_and(|sender| sender.receiver_count() == 1) {
            channels.remove(self.key);
        }
    }
}
