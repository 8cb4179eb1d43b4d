//! Handles SIGINT and SIGTERM. A signal that arrives between two calls of `told_to_stop` is kept for the next one.

use std::io;
use std::sync::{Mutex, OnceLock};

use tokio::sync::watch;

/// Exists from the first call of [`told_to_stop`] on.
static SIGNALS: OnceLock<watch::Sender<Counts>> = OnceLock::new();

#[derive(Clone, Copy, Default)]
struct Counts {
    received: u64,
    /// How many of those were Ctrl-C.
    interrupts: u64,
    /// How many of those [`told_to_stop`] has returned for: `delivered <= received`.
    delivered: u64,
}

/// Waits for Ctrl-C or SIGTERM. Once such a future has been polled, these signals no longer end the process.
///
/// A signal ends all calls that are waiting. If there is none, it ends the next call. So you can drop this future and call again,
/// as in a loop around `select!`. Under a launcher such as `timeout` or npm, one Ctrl-C can arrive as two signals.
///
/// # Errors
/// If the system doesn't tell this process about signals.
pub async fn told_to_stop() -> io::Result<()> {
    let signals = listen()?;
    let awaited = signals.borrow().delivered + 1;
    drop(signals.subscribe().wait_for(|counts| counts.received >= awaited).await);
    signals.send_modify(|counts| counts.delivered = counts.delivered.max(awaited));
    Ok(())
}

/// A future for a further Ctrl-C, if this process has been [told to stop](told_to_stop) before. SIGTERM does not count,
/// because supervisors such as `timeout` send it twice.
///
/// The future ignores Ctrl-C for half a second after its first poll. Then it calls `on_listening`, and waits.
#[cfg(feature = "jobs")]
pub(crate) fn another_interrupt(
    on_listening: impl FnOnce() + Send + Sync,
) -> Option<impl Future<Output = ()> + Send + Sync> {
    /// Launchers such as `timeout` and npm pass on a Ctrl-C that the terminal has also sent here. It arrives within this time.
    const REPEAT_WINDOW: std::time::Duration = std::time::Duration::from_millis(500);

    let mut counts = SIGNALS.get()?.subscribe();
    let is_stopping = counts.borrow().delivered > 0;

    is_stopping.then_some(async move {
        tokio::time::sleep(REPEAT_WINDOW).await;
        let earlier = counts.borrow().interrupts;
        on_listening();
        drop(counts.wait_for(|counts| counts.interrupts > earlier).await);
    })
}

/// Starts the thread that counts. It has a runtime of its own, because the caller's may end before the next call.
fn listen() -> io::Result<&'static watch::Sender<Counts>> {
    static STARTING: Mutex<()> = Mutex::new(());
    let _starting = crate::lock(&STARTING);
    if let Some(signals) = SIGNALS.get() {
        return Ok(signals);
    }
    let signals = watch::Sender::new(Counts::default());
    let counted = signals.clone();
    let (started, start) = std::sync::mpsc::channel();
    std::thread::Builder::new().name("signals".into()).spawn(move || {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_io().build();
        let ended =
            runtime.and_then(|runtime| runtime.block_on(count(&counted, || drop(started.send(Ok(()))))));
        drop(started.send(ended));
    })?;
    start.recv().map_err(io::Error::other)??;
    Ok(SIGNALS.get_or_init(|| signals))
}

/// Returns only if it cannot begin.
async fn count(signals: &watch::Sender<Counts>, on_listening: impl FnOnce()) -> io::Result<()> {
    #[cfg(unix)]
    let (mut interrupt, mut terminate) = {
        use tokio::signal::unix::{SignalKind, signal};
        (signal(SignalKind::interrupt())?, signal(SignalKind::terminate())?)
    };
    #[cfg(not(unix))]
    let mut interrupt = tokio::signal::windows::ctrl_c()?;
    on_listening();
    loop {
        #[cfg(unix)]
        let is_interrupt = tokio::select! {
            _ = interrupt.recv() => true,
            _ = terminate.recv() => false,
        };
        #[cfg(not(unix))]
        let is_interrupt = interrupt.recv().await.is_some();
        signals.send_modify(|counts| {
            counts.received += 1;
            counts.interrupts += u64::from(is_interrupt);
        });
    }
}
