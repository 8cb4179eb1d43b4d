//! An agent's side of a lease: when its program may run, and when it must be dead.
//!
//! A [`Worker`] handles one award at a time. It counts each lease from when it *asked* for the renewal, so its lease ends
//! before the server's, however long messages take. See [`lease`](crate::contract_net::lease) for the arithmetic, and
//! [`Options::new`](super::server::Options::new) for the assumptions about clocks.
//!
//! # What a host must do
//!
//! - Start a timer before it performs the effects that follow it.
//! - Kill the program when a timer of the latest [`Output::Run`] expires, even if the worker itself is paused, and when the
//!   worker dies. `althing-market work` has a process of its own for this.
//! - To stop a program gently, ask it up to [`Timer::grace`] before the timer expires, or on [`Output::Kill`]. Never wait for
//!   it beyond the timer. Stopping early is safe: in the model, a program may end at any time until its deadline.
//! - Give [`Input::Exited`] only when everything that the program has started is dead.
//! - Deliver or give the task back only after [`Output::Ended`].

use core::time::Duration;

use crate::contract_net::ids::Claim;
use crate::contract_net::rules::{Moment, Published};
use crate::machine::{Durable, Event, Machine};
use crate::outbox::Outbox;
use crate::task_market::rules::Rules;

/// The longest time between two renewals. Only then does a worker hear that its task was cancelled.
const RENEWAL: Duration = Duration::from_secs(2);
/// The pause after a renewal that got no answer.
const RETRY: Duration = Duration::from_millis(500);
/// The longest time that a program gets to clean up before it is killed.
pub const MAX_GRACE: Duration = Duration::from_secs(5);

/// Runs a program for as long as its task belongs to the agent. See the [module](self).
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Worker<R = Published> {
    rules: R,
    /// The latest renewal, of any award.
    claim: Claim,
    attempt: Option<Attempt>,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Attempt {
    /// The length of the lease that the server has told last.
    lease: Duration,
    limit: Option<Timer>,
    /// The renewal that waits for its answer.
    asked: Option<Claim>,
    /// The lease of that renewal, until it expires.
    pending: Option<Timer>,
    /// The lease under which the program runs. `None` before it starts.
    granted: Option<Timer>,
    /// The timer for the next renewal.
    pause: Option<Timer>,
    /// Why the program is being killed.
    ending: Option<Ending>,
}

/// What the host tells a worker.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
#[non_exhaustive]
pub enum Input {
    /// The agent has got a task. This is ignored until the previous attempt has ended.
    Awarded {
        /// The length of the lease, as the server has told it.
        lease: Duration,
        /// How long the attempt may take.
        limit: Option<Duration>,
    },
    /// The server has granted this renewal, for this long.
    Renewed(Claim, Duration),
    /// The server has refused this renewal.
    Refused(Claim),
    /// The host has stopped waiting for the answer to this renewal.
    Unanswered(Claim),
    /// The program is dead, and so is everything that it has started.
    Exited,
    /// The user wants the agent to stop.
    Interrupt,
}

/// What a worker wants of its host.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
#[non_exhaustive]
pub enum Output {
    /// Ask the server to renew the lease.
    Renew(Claim),
    /// Start the program, or let it go on. It may run until one of these timers expires.
    Run {
        /// The lease.
        lease: Timer,
        /// The time limit of the attempt.
        limit: Option<Timer>,
    },
    /// Stop the program. It must be dead when a timer of the latest [`Output::Run`] expires.
    Kill,
    /// No program runs. Deliver its result, or give the task back.
    Ended(Ending),
}

/// How an attempt has ended.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
#[non_exhaustive]
pub enum Ending {
    /// The program has ended by itself.
    Exited,
    /// The task was cancelled, or belongs to somebody else.
    Lost,
    /// No renewal was granted in time.
    Expired,
    /// The time limit has passed.
    TooLong,
    /// The user has stopped the agent.
    Interrupted,
}

/// A timer with its duration.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Timer {
    purpose: Purpose,
    /// The renewal with which it began.
    claim: Claim,
    duration: Duration,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
enum Purpose {
    Limit,
    Lease,
    Pause,
}

impl Timer {
    /// How long it runs.
    pub fn duration(self) -> Duration {
        self.duration
    }

    /// Whether it ends a lease or an attempt, and so must not be late.
    pub fn is_deadline(self) -> bool {
        self.purpose != Purpose::Pause
    }

    /// How long before a deadline the host may ask the program to stop: a tenth of the duration, up to [`MAX_GRACE`].
    pub fn grace(self) -> Duration {
        if self.is_deadline() { MAX_GRACE.min(self.duration / 10) } else { Duration::ZERO }
    }
}

/// The disk of a worker. It stores nothing, because its program dies with it.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
#[non_exhaustive]
pub struct Stateless;

impl Durable for Stateless {
    type Write = !;

    fn apply(&mut self, write: &Self::Write) {
        match *write {}
    }
}

type Out<R> = Outbox<Worker<R>>;

impl<R: Rules> Machine for Worker<R> {
    type Config = R;
    type Durable = Stateless;
    type Input = Input;
    type Message = ();
    type Timer = Timer;
    type Output = Output;

    fn restart(rules: R, _: Stateless, _: &mut Out<R>) -> Self {
        Self { rules, claim: Claim::default(), attempt: None }
    }

    fn durable(&self) -> Stateless {
        Stateless
    }

    fn step(&mut self, event: Event<Self>, out: &mut Out<R>) {
        let Some(attempt) = &mut self.attempt else {
            if let Event::Input(Input::Awarded { lease, limit }) = event {
                self.begin(lease, limit, out);
            }
            return;
        };
        let mut answers = |claim| attempt.asked.take_if(|asked| *asked == claim).is_some();
        match event {
            Event::Input(Input::Renewed(claim, lease)) if answers(claim) => self.renewed(claim, lease, out),
            Event::Input(Input::Refused(claim)) if answers(claim) => self.stop(Ending::Lost, out),
            Event::Input(Input::Unanswered(claim)) if answers(claim) => attempt.pause(claim, RETRY, out),
            Event::Input(Input::Exited) if attempt.granted.is_some() => {
                let ending = attempt.ending.unwrap_or(Ending::Exited);
                self.end(ending, out);
            }
            Event::Input(Input::Interrupt) => self.stop(Ending::Interrupted, out),
            Event::Timer(timer) if attempt.limit == Some(timer) => self.stop(Ending::TooLong, out),
            Event::Timer(timer) if attempt.granted == Some(timer) => self.stop(Ending::Expired, out),
            Event::Timer(timer) if attempt.pending == Some(timer) => attempt.pending = None,
            Event::Timer(timer) if attempt.pause == Some(timer) => self.renew(out),
            Event::Input(_) | Event::Timer(_) | Event::Message { .. } => {}
        }
    }
}

impl<R: Rules> Worker<R> {
    /// The server counts the time limit from the first renewal that it gets, so the worker counts from before that.
    fn begin(&mut self, lease: Duration, limit: Option<Duration>, out: &mut Out<R>) {
        let limit = limit.map(|duration| Timer { purpose: Purpose::Limit, claim: self.claim, duration });
        limit.into_iter().for_each(|limit| out.arm(limit));
        let (asked, pending, granted, pause, ending) = (None, None, None, None, None);
        self.attempt = Some(Attempt { lease, limit, asked, pending, granted, pause, ending });
        self.renew(out);
    }

    fn renew(&mut self, out: &mut Out<R>) {
        let Some(attempt) = &mut self.attempt else { return };
        let claim = self.claim.next().unwrap_or(Claim { start: self.claim.start.wrapping_add(1), number: 0 });
        let lease = Timer { purpose: Purpose::Lease, claim, duration: attempt.lease };
        (self.claim, attempt.asked, attempt.pending, attempt.pause) = (claim, Some(claim), Some(lease), None);
        if self.rules.lease_begins(Moment::Claim) {
            out.arm(lease);
        }
        out.output(Output::Renew(claim));
    }

    /// A grant counts if the lease of its renewal still runs, and isn't longer than the server allows.
    fn renewed(&mut self, claim: Claim, length: Duration, out: &mut Out<R>) {
        let Some(attempt) = &mut self.attempt else { return };
        let lease = Timer { purpose: Purpose::Lease, claim, duration: attempt.lease };
        attempt.lease = length;
        let running = attempt.pending.filter(|pending| pending.duration <= length);
        if !self.rules.go_counts(claim, running.map(|running| running.claim)) {
            return attempt.pause(claim, Duration::ZERO, out);
        }
        if self.rules.lease_begins(Moment::Go) {
            out.arm(lease);
        }
        attempt.pending = None;
        if let Some(earlier) = attempt.granted.replace(lease) {
            out.disarm(earlier);
        }
        out.output(Output::Run { lease, limit: attempt.limit });
        attempt.pause(claim, RENEWAL.min(lease.duration / 2), out);
    }

    /// Kills the program, if there is one. Its deadlines stay until it is dead.
    fn stop(&mut self, ending: Ending, out: &mut Out<R>) {
        let Some(attempt) = self.attempt.as_mut().filter(|attempt| attempt.ending.is_none()) else { return };
        (attempt.ending, attempt.asked) = (Some(ending), None);
        [attempt.pending.take(), attempt.pause.take()]
            .into_iter()
            .flatten()
            .for_each(|timer| out.disarm(timer));
        let is_running = attempt.granted.is_some();
        if is_running {
            out.output(Output::Kill);
        }
        if self.rules.may_report(is_running) {
            self.end(ending, out);
        }
    }

    fn end(&mut self, ending: Ending, out: &mut Out<R>) {
        let timers = self.attempt.take().map(|it| [it.limit, it.pending, it.granted, it.pause]);
        timers.into_iter().flatten().flatten().for_each(|timer| out.disarm(timer));
        out.output(Output::Ended(ending));
    }
}

impl Attempt {
    /// Gives up the pending lease, and renews again after this time.
    fn pause<R: Rules>(&mut self, claim: Claim, duration: Duration, out: &mut Out<R>) {
        self.pending.take().into_iter().for_each(|pending| out.disarm(pending));
        out.arm(*self.pause.insert(Timer { purpose: Purpose::Pause, claim, duration }));
    }
}
