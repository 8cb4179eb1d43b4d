//! The signals that ask a voter to stop: SIGTERM, SIGINT and SIGHUP.

use std::io;

use tokio::signal::unix::{Signal, SignalKind, signal};

pub(crate) struct Signals {
    terminate: Signal,
    interrupt: Signal,
    /// `None` if SIGHUP is left as this process has inherited it.
    hangup: Option<Signal>,
}

impl Signals {
    /// From now on, these signals no longer end the process, even after this value and its runtime are dropped.
    pub(crate) fn listen() -> io::Result<Self> {
        Ok(Self {
            terminate: signal(SignalKind::terminate())?,
            interrupt: signal(SignalKind::interrupt())?,
            // A handler would undo `nohup`, also for the program.
            hangup: (ignores_hangup() == Some(false)).then(|| signal(SignalKind::hangup())).transpose()?,
        })
    }

    /// Waits for a signal. One that arrives between two calls ends the next call.
    pub(crate) async fn told_to_stop(&mut self) {
        tokio::select! {
            biased;
            _ = self.terminate.recv() => {}
            _ = self.interrupt.recv() => {}
            Some(()) = async { self.hangup.as_mut()?.recv().await } => {}
        }
    }
}

/// Lets the guard survive a supervisor that signals all processes, so that it can still report the program's exit code.
///
/// This uses handlers, because `exec` resets them. If the guard ignored or blocked the signals, the program would too.
pub(crate) fn survive() -> io::Result<()> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_io().build()?;
    runtime.block_on(async { Signals::listen().map(drop) })
}

#[cfg(target_os = "linux")]
fn ignores_hangup() -> Option<bool> {
    let status = procfs::process::Process::myself().ok()?.status().ok()?;
    // SIGHUP is signal 1, and has the lowest bit.
    Some(status.sigign & 1 == 1)
}

/// On other systems, only unsafe code could ask.
#[cfg(not(target_os = "linux"))]
fn ignores_hangup() -> Option<bool> {
    None
}
