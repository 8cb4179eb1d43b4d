//! Collects the log lines and counters of the run on this thread, as an operator would see them.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::fmt::{Debug, Write};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Once};

use metrics::{Counter, Gauge, Histogram, Key, KeyName, Metadata, Recorder, SharedString, Unit};
use tracing::field::Field;
use tracing_subscriber::layer::{Context, SubscriberExt};
use tracing_subscriber::util::SubscriberInitExt;

thread_local! {
    static LINES: RefCell<Vec<(tokio::time::Instant, String)>> = RefCell::default();
    static COUNTERS: RefCell<BTreeMap<String, Arc<AtomicU64>>> = RefCell::default();
}

#[derive(Default)]
pub(crate) struct Telemetry {
    /// Each field of a line is followed by a space.
    pub(crate) lines: Vec<(tokio::time::Instant, String)>,
    counters: BTreeMap<String, Arc<AtomicU64>>,
}

impl Telemetry {
    /// Takes what was collected since the previous call on this thread.
    pub(crate) fn take() -> Self {
        static INSTALL: Once = Once::new();
        INSTALL.call_once(|| {
            tracing_subscriber::registry().with(Collector).init();
            metrics::set_global_recorder(Collector).expect("there is no other recorder");
        });
        Self { lines: LINES.take(), counters: COUNTERS.take() }
    }

    pub(crate) fn counter(&self, name: &str) -> u64 {
        self.counters.get(name).map_or(0, |counter| counter.load(Ordering::Relaxed))
    }
}

struct Collector;

impl<S: tracing::Subscriber> tracing_subscriber::Layer<S> for Collector {
    fn on_event(&self, event: &tracing::Event<'_>, _: Context<'_, S>) {
        let mut line = String::new();
        event.record(&mut |field: &Field, value: &dyn Debug| _ = write!(line, "{field}={value:?} "));
        LINES.with_borrow_mut(|lines| lines.push((tokio::time::Instant::now(), line)));
    }
}

impl Recorder for Collector {
    fn describe_counter(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}

    fn describe_gauge(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}

    fn describe_histogram(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}

    fn register_counter(&self, key: &Key, _: &Metadata<'_>) -> Counter {
        Counter::from_arc(COUNTERS.with_borrow_mut(|all| all.entry(key.name().into()).or_default().clone()))
    }

    fn register_gauge(&self, _: &Key, _: &Metadata<'_>) -> Gauge {
        Gauge::noop()
    }

    fn register_histogram(&self, _: &Key, _: &Metadata<'_>) -> Histogram {
        Histogram::noop()
    }
}
