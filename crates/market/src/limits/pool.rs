//! A budget of bytes that makes room for new claims by evicting the oldest.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use tokio::sync::Notify;

pub(crate) struct Pool {
    max_bytes: usize,
    state: Mutex<State>,
}

struct State {
    /// In the order of their age.
    holders: BTreeMap<u64, Holder>,
    /// The sum over all holders.
    bytes: usize,
    next: u64,
}

struct Holder {
    bytes: usize,
    since: Instant,
    evicted: Arc<Notify>,
}

/// Bytes of a pool, until this is dropped or evicted.
pub(crate) struct Claim {
    pool: &'static Pool,
    number: u64,
}

impl Pool {
    pub(crate) fn new(max_bytes: usize) -> Self {
        Self { max_bytes, state: Mutex::new(State { holders: BTreeMap::new(), bytes: 0, next: 0 }) }
    }

    /// Claims bytes, and evicts claims older than `grace` if necessary. Returns `None` if that makes too little room.
    /// Once `evicted` is notified, the caller must free its bytes.
    pub(crate) fn claim(
        &'static self,
        bytes: usize,
        grace: Duration,
        evicted: &Arc<Notify>,
    ) -> Option<Claim> {
        let mut state = self.lock();
        while state.bytes + bytes > self.max_bytes {
            let Some(oldest) = state.holders.first_entry() else { break };
            if oldest.get().since.elapsed() < grace {
                return None;
            }
            let oldest = oldest.remove();
            state.bytes -= oldest.bytes;
            oldest.evicted.notify_one();
        }
        let number = state.next;
        (state.next, state.bytes) = (number + 1, state.bytes + bytes);
        state.holders.insert(number, Holder { bytes, since: Instant::now(), evicted: evicted.clone() });
        Some(Claim { pool: self, number })
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for Claim {
    fn drop(&mut self) {
        let mut state = self.pool.lock();
        state.bytes -= state.holders.remove(&self.number).map_or(0, |holder| holder.bytes);
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt;

    use super::*;

    #[test]
    fn a_full_pool_evicts_its_oldest_claim_only_after_the_grace_period() {
        static POOL: std::sync::LazyLock<Pool> = std::sync::LazyLock::new(|| Pool::new(10));
        let day = Duration::from_secs(86_400);
        let holders = [(); 3].map(|()| Arc::new(Notify::new()));
        let evicted = || holders.each_ref().map(|holder| holder.notified().now_or_never().is_some());
        let oldest = POOL.claim(5, day, &holders[0]).expect("there is room");
        let second = POOL.claim(5, day, &holders[1]).expect("there is room");
        assert!(POOL.claim(1, day, &holders[2]).is_none());
        assert_eq!(evicted(), [false; 3]);

        let _newest = POOL.claim(1, Duration::ZERO, &holders[2]).expect("it makes room");
        assert_eq!(evicted(), [true, false, false]);
        drop(oldest);
        assert!(POOL.claim(5, day, &holders[0]).is_none(), "an evicted claim frees its bytes only once");
        drop(second);
        assert!(POOL.claim(9, day, &holders[0]).is_some());
    }
}
