//! A wire with a fixed delay and a limited bandwidth.

use std::num::NonZeroU64;
use std::sync::Mutex;
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep_until};

use super::{ROOM, Route, Wires};

/// How many packets of a connection can be in flight.
const WINDOW: usize = 1_024;
/// A packet occupies the link for at most this long, so that a large message arrives bit by bit, and connections take turns.
const PACKET_TIME: Duration = Duration::from_millis(10);

/// One direction between two machines. All their connections share it.
pub(super) struct Link {
    pub(super) delay: Duration,
    bytes_per_second: NonZeroU64,
    busy_until: Mutex<Instant>,
}

impl Link {
    pub(super) fn new(delay: Duration, bytes_per_second: NonZeroU64) -> Self {
        Self { delay, bytes_per_second, busy_until: Mutex::new(Instant::now()) }
    }

    /// Carries bytes until either side has closed the connection.
    pub(super) async fn carry(
        &self,
        mut from: impl AsyncRead + Unpin,
        mut to: impl AsyncWrite + Unpin,
        wires: &Wires,
        route: Route,
    ) {
        let (sender, mut in_flight) = mpsc::channel(WINDOW);
        let send = async move {
            let packet_bytes = self.bytes_per_second.get() as f64 * PACKET_TIME.as_secs_f64();
            let mut buffer = vec![0; (packet_bytes as usize).clamp(1, ROOM)];
            loop {
                let length = from.read(&mut buffer).await.unwrap_or(0);
                let departure = self.reserve(length);
                // An empty packet closes the connection.
                if sender.send((departure + self.delay, buffer[..length].to_vec())).await.is_err()
                    || length == 0
                {
                    return;
                }
                if departure >= Instant::now() + PACKET_TIME {
                    sleep_until(departure).await;
                }
            }
        };
        let deliver = async move {
            while let Some((arrival, packet)) = in_flight.recv().await {
                if arrival > Instant::now() {
                    sleep_until(arrival).await;
                }
                wires.until_mended(route).await;
                if to.write_all(&packet).await.is_err() {
                    break;
                }
            }
            let _ = to.shutdown().await; // The other side may be gone.
        };
        tokio::join!(send, deliver);
    }

    /// Returns when the last of these bytes will have left.
    fn reserve(&self, bytes: usize) -> Instant {
        let transmission = Duration::from_nanos(bytes as u64 * 1_000_000_000 / self.bytes_per_second);
        let mut busy_until = crate::lock(&self.busy_until);
        *busy_until = Instant::now().max(*busy_until) + transmission;
        *busy_until
    }
}
