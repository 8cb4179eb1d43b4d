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

/// What may become of a process whose log panics. Anything else fails the test.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Fate {
    Works,
    EndsWithError,
}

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

/// Runs the scenario with a log that breaks for good after it has taken `healthy` of the `own` lines. Returns `None` if the
/// scenario has no more of them.
pub(crate) fn fate_after(
    healthy: usize,
    own: fn(&str) -> bool,
    scenario: impl AsyncFn() -> Fate,
) -> Option<Fate> {
    let lines = Arc::new(AtomicUsize::new(0));
    let counted = lines.clone();
    let is_fatal = move |line: &str| own(line) && counted.fetch_add(1, Ordering::Relaxed) >= healthy;

    let runtime = tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build();
    let runtime = runtime.expect("it needs nothing");
    let _guard = super::log::subscribe(tracing_subscriber::registry().with(Panicking(is_fatal)));
    let Ok(fate) = runtime.block_on(async { timeout(LONG, scenario()).await }) else {
        panic!("after {healthy} lines, the process neither works nor ends")
    };

    if lines.load(Ordering::Relaxed) <= healthy {
        assert_eq!(fate, Fate::Works, "its log is healthy");
        return None;
    }
    Some(fate)
}

/// Breaks the log at each of a process's lines in turn. The process must then work or end with an error.
pub(crate) fn fates(own: fn(&str) -> bool, scenario: impl AsyncFn() -> Fate) -> Vec<Fate> {
    (0..).map_while(|healthy| fate_after(healthy, own, &scenario)).collect()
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
