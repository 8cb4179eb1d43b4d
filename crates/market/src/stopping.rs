//! The signal with which a server or an agent tells its tasks to stop.

use tokio::sync::watch;

/// Waits until the process is about to stop.
pub(crate) async fn stopped(mut stopping: watch::Receiver<bool>) {
    let _ = stopping.wait_for(|stopping| *stopping).await; // Without a sender, it has stopped.
}
