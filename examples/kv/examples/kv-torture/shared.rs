//! What the clients of a run share.

use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};

use althing_torture::control::Control;
use fastrand::Rng;
use kv::history::History;

/// How many keys are in use at a time. There are few, so that clients often want the same one.
const KEYS: u32 = 4;

pub struct Shared {
    /// Where the servers listen.
    pub ports: Vec<u16>,
    /// A bug: clients repeat requests that may have been carried out.
    pub repeats_requests: bool,
    pub control: Control,
    history: Mutex<History>,
    first_key: AtomicU32,
}

impl Shared {
    pub fn new(ports: Vec<u16>, repeats_requests: bool) -> Self {
        let (control, history, first_key) = (Control::default(), Mutex::default(), AtomicU32::new(0));
        Self { ports, repeats_requests, control, history, first_key }
    }

    pub fn history(&self) -> MutexGuard<'_, History> {
        self.history.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// One of the keys that are in use.
    pub fn any_key(&self, random: &mut Rng) -> u32 {
        self.first_key.load(Ordering::Relaxed) + random.u32(..KEYS)
    }

    /// Puts new keys into use, and returns the old ones.
    pub fn change_keys(&self) -> impl Iterator<Item = u32> + use<> {
        let first = self.first_key.fetch_add(KEYS, Ordering::Relaxed);
        first..first + KEYS
    }
}
