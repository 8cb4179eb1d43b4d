//! Limits the bytes on their way, so that an urgent message does not wait in the buffers of a slow link.
//!
//! TCP fills every buffer that it finds. This window grows only while that adds little delay, as in LEDBAT (RFC 6817).

use std::collections::VecDeque;
use std::time::Duration;

use tokio::time::Instant;

/// The unit of the window, in bytes.
pub(super) const CHUNK: usize = 4 << 10;
const MIN_CHUNKS: usize = 2;
const MAX_CHUNKS: usize = 1_024;
/// How much longer than its shortest round trip a chunk may take.
const TARGET_DELAY: Duration = Duration::from_millis(20);

pub(super) struct Window {
    chunks: usize,
    /// When each unacknowledged chunk was sent, and whether half the window was in use then.
    in_flight: VecDeque<(Instant, bool)>,
    shortest: Duration,
}

impl Window {
    pub(super) fn new() -> Self {
        Self { chunks: MIN_CHUNKS, in_flight: VecDeque::new(), shortest: Duration::MAX }
    }

    pub(super) fn has_room(&self) -> bool {
        self.in_flight.len() < self.chunks
    }

    pub(super) fn send(&mut self) {
        self.in_flight.push_back((Instant::now(), 2 * (self.in_flight.len() + 1) > self.chunks));
    }

    pub(super) fn acknowledge(&mut self) {
        let Some((sent, was_used)) = self.in_flight.pop_front() else { return };
        let round_trip = sent.elapsed();
        self.shortest = self.shortest.min(round_trip);
        if round_trip > self.shortest + TARGET_DELAY {
            self.chunks = MIN_CHUNKS.max(self.chunks - 1);
        } else if was_used {
            // Otherwise, a trickle would open the window for a later burst.
            self.chunks = MAX_CHUNKS.min(self.chunks + 1);
        }
    }
}
