//! Runs the program under one lease, below a [guard](althing_guard).
//!
//! The guard's deadline never lies beyond what the election allows: a quarter of a lease after the lease's end. So the program
//! stops in time even if this process never runs again. Nobody hands over until `run` has returned.

use std::cell::Cell;
use std::ffi::OsString;
use std::path::Path;
use std::time::Duration;
use std::{env, io};

use althing_guard::{Deadline, End, Guarded, Orders, children, now};
use althing_host::{Lease, Timing};
use anyhow::{Result, anyhow, bail, ensure};
use tokio::signal::unix::{SignalKind, signal};
use tokio::time::sleep;

use crate::signals::Signals;

/// What a shell reports for a program that dies of each signal.
const TERMINATED: i32 = 128 + 15;
const KILLED: i32 = 128 + 9;
/// The guard gets each renewal within this time, or within a twentieth of a shorter lease.
const UPDATE_INTERVAL: Duration = Duration::from_millis(50);
/// Launchers such as `timeout` and npm pass on a Ctrl-C that the terminal has also sent here. It arrives within this time.
const REPEAT_WINDOW: Duration = Duration::from_millis(500);

pub(crate) struct Program<'a> {
    words: &'a [OsString],
    lease: Duration,
    stop_timeout: Duration,
    is_single_child: bool,
}

/// What the operator's signals have asked for.
#[derive(Clone, Copy, PartialEq)]
enum Request {
    Run,
    Finish,
    Kill,
}

/// One run of the program.
struct Term<'a> {
    lease: &'a Lease,
    /// From SIGTERM to SIGKILL when the lease ends.
    grace: Duration,
    /// The latest end of the lease, by the guard's clock.
    end: Cell<Duration>,
    request: Cell<Request>,
    /// Whether a request to finish goes only to the program, and not to its descendants.
    is_single_child: bool,
}

impl<'a> Program<'a> {
    /// A standby may not lead for months, so a program that cannot start is refused now.
    pub(crate) fn new(
        words: &'a [OsString],
        timing: Timing,
        stop_timeout: Duration,
        is_single_child: bool,
    ) -> Result<Self> {
        let name = Path::new(&words[0]);
        let is_found = which::which(name).is_ok();
        if name.as_os_str().as_encoded_bytes().contains(&b'/') {
            ensure!(is_found, "cannot start {name:?}: it is not an executable file");
        } else if env::var_os("PATH").is_some() {
            // Without that variable, the system searches folders of its own choice.
            ensure!(is_found, "cannot start {name:?}: there is no such program in PATH");
        }
        // The value may be a secret, so the warning leaves it out.
        if env::var_os("ALTHING_TOKEN").is_some_and(|value| !value.is_empty()) {
            tracing::warn!(
                "ALTHING_TOKEN is set, but the program gets the fencing token in its place. \
                 If it is a secret for althing-market, set ALTHING_MARKET_TOKEN instead"
            );
        }
        children::adopt_orphans()?;
        Ok(Self { words, lease: timing.lease(), stop_timeout, is_single_child })
    }

    /// Returns when all processes of the program are gone: with the exit code, or `None` if this voter should campaign again.
    pub(crate) async fn run(&self, lease: &Lease, signals: &mut Signals) -> Result<Option<u8>> {
        let mut command = althing_guard::command()?;
        command
            .args(["guard", &humantime::format_duration(self.stop_timeout).to_string(), "--"])
            .args(self.words);
        command.env("ALTHING_TOKEN", lease.token().to_string());
        let (guard, orders) =
            Guarded::spawn(command).map_err(|error| anyhow!("cannot start a process: {error}"))?;
        // Of the quarter that the election allows, a twentieth is left for SIGKILL to take effect.
        let term = Term {
            lease,
            grace: self.lease / 5,
            end: Cell::default(),
            request: Cell::new(Request::Run),
            is_single_child: self.is_single_child,
        };
        let instruct = term.instruct(orders, UPDATE_INTERVAL.min(self.lease / 20));
        let end = tokio::select! {
            biased;
            never = term.follow_signals(signals, self.stop_timeout) => never,
            end = guard.wait(instruct, || term.deadline(), self.stop_timeout) => end,
        };
        let code = match end {
            Some(End::NotStarted(why)) => bail!(why),
            Some(End::Exited(code)) if term.request.get() == Request::Run => {
                tracing::info!("the program has exited with code {code}, so this voter hands over");
                code
            }
            _ if term.request.get() == Request::Run => {
                let cause = if end.is_none() { "its guard was killed" } else { "its lease has ended" };
                tracing::warn!(
                    "the program was stopped because {cause}. This voter stands for election again"
                );
                return Ok(None);
            }
            Some(End::Exited(TERMINATED) | End::Terminated(TERMINATED)) | None => 0,
            Some(End::Exited(code) | End::Terminated(code)) => code,
            Some(_) => {
                tracing::warn!("the program was killed before it had finished");
                KILLED
            }
        };
        Ok(Some(u8::try_from(code).unwrap_or(u8::MAX)))
    }
}

impl Term<'_> {
    fn deadline(&self) -> Deadline {
        // The clock is read first, so a pause in between can only make the deadline earlier.
        let now = now();
        let remaining = self.lease.remaining();
        // A lease can also end before its deadline, when the voter steps down.
        self.end.set(if remaining.is_zero() { self.end.get().min(now) } else { now + remaining });
        let end = self.end.get();
        match self.request.get() {
            Request::Run => Deadline::new(end, end + self.grace),
            Request::Finish if self.is_single_child => {
                Deadline::new(end, end + self.grace).asking_to_finish()
            }
            Request::Finish => Deadline::new(Duration::ZERO, end + self.grace),
            Request::Kill => Deadline::default(),
        }
    }

    async fn instruct(&self, mut orders: Orders, interval: Duration) -> io::Result<()> {
        orders.send_input("").await?;
        loop {
            orders.send_deadline(self.deadline()).await?;
            sleep(interval).await;
        }
    }

    async fn follow_signals<T>(&self, signals: &mut Signals, stop_timeout: Duration) -> T {
        signals.told_to_stop().await;
        self.request.set(Request::Finish);
        tracing::info!("stopping: the program has {stop_timeout:?} to finish");

        sleep(REPEAT_WINDOW).await;
        // Not SIGTERM, which supervisors such as `timeout` send twice.
        if let Ok(mut interrupt) = signal(SignalKind::interrupt()) {
            tracing::info!("the program is still running. Press Ctrl-C to kill it now");
            interrupt.recv().await;
            self.request.set(Request::Kill);
        }
        std::future::pending().await
    }
}
