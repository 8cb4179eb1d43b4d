//! Runs scenarios in simulated time, with a subscriber that panics.

use std::fmt::{Debug, Write};
use std::net::SocketAddr;
use std::panic::resume_unwind;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use althing_host::network::Sockets;
use althing_host::network::simulated::Wires;
use tokio::io::AsyncWriteExt;
use tokio::time::{sleep, timeout};
use tracing::field::Field;
use tracing::{Event, Subscriber};
use tracing_subscriber::layer::{Context, Layer, SubscriberExt};

use super::LONG;

/// Panics at the lines for which the function is true. A line has the module that logs it, and then `name=value` for each field.
struct Panicking<F>(F);

impl<S: Subscriber, F: Fn(&str) -> bool + 'static> Layer<S> for Panicking<F> {
    fn on_event(&self, event: &Event<'_>, _: Context<'_, S>) {
        let mut line = event.metadata().target().to_string();
        event.record(&mut |field: &Field, value: &dyn Debug| {
            write!(line, " {field}={value:?}").expect("a string takes any text");
        });

        if (self.0)(&line) {
            resume_unwind(Box::new(line)); // Unlike `panic!`, this prints nothing.
        }
    }
}

/// Runs the scenario once for each of the `own` lines, with a log that breaks for good at that line. Returns their number.
pub(crate) fn break_at_each_line(own: fn(&str) -> bool, scenario: impl AsyncFn()) -> usize {
    (0..).take_while(|healthy| breaks_after(*healthy, own, &scenario)).count()
}

/// Runs the scenario with a log that takes only `healthy` of the `own` lines. Returns whether the scenario has more of them.
pub(crate) fn breaks_after(healthy: usize, own: fn(&str) -> bool, scenario: impl AsyncFn()) -> bool {
    let lines = Arc::new(AtomicUsize::new(0));
    let counted = lines.clone();
    let is_fatal = move |line: &str| own(line) && counted.fetch_add(1, Ordering::Relaxed) >= healthy;

    let runtime = tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build();
    let runtime = runtime.expect("it needs nothing");
    let _guard = super::log::subscribe(tracing_subscriber::registry().with(Panicking(is_fatal)));
    let ended = runtime.block_on(async { timeout(LONG, scenario()).await });
    assert!(ended.is_ok(), "after {healthy} lines, the process no longer works");

    lines.load(Ordering::Relaxed) > healthy
}

/// Sends a node bytes that are no greeting, and gives it time to log that.
pub(crate) async fn call_as_stranger(wires: &Wires, node: SocketAddr) {
    let sockets = wires.machine([127, 0, 0, 100].into());
    // The node may have ended already.
    if let Ok(mut stream) = sockets.connect(&node.to_string()).await {
        let _ = stream.write_all(b"GET / HTTP/1.1\r\n\r\n").await;
        sleep(Duration::from_millis(100)).await;
    }
}
