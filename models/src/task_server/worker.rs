//! A worker alone. It must not rely on a lease keeping its length, which a migration changes, for example. So here every
//! answer can come at any moment, with either length.

use std::collections::BTreeSet;
use std::time::Duration;

use althing::contract_net::ids::Claim;
use althing::observe::{Cause, History, Step};
use althing::task_market::Rules;
use althing::task_market::worker::{Ending, Input, Output, Stateless, Timer, Worker};
use althing::{Event, Machine, Op, Outbox};

use althing_check::bounds::BoundsError;
use althing_check::{Cluster, Faults, Mutation, Space, Tamper};

use super::Bounds;
use super::mutants::Broken;
use super::transitions::{OF_LONE_WORKER, of_worker};

type Mutant = Mutation<Bounds, Broken, Traced<Broken>>;

pub(super) const BOUNDS: Bounds = Bounds { worker: true, renewals: 3, late_timers: 1, ..Bounds::DEFAULT };
const LEASES: [Duration; 2] = [Duration::from_secs(1), Duration::from_secs(2)];

pub(super) const MUTANTS: &[Mutant] = &[
    Mutant::of_rules(
        "worker-takes-short-grants",
        "a grant counts although it is shorter than the worker's timer (go_counts)",
        Broken::GoCounts,
        "RunsWithinGrant",
        BOUNDS,
    ),
    Mutant::of_host(
        "worker-never-kills",
        "the host doesn't kill the program of a worker that has to stop",
        || Tamper { performs: no_kills, ..Tamper::default() },
        "StopIsFinal",
        BOUNDS,
    ),
    Mutant::of_host(
        "worker-renews-once",
        "the host never starts the timer for the next renewal",
        || Tamper { performs: no_pauses, ..Tamper::default() },
        "KeepsRenewing",
        BOUNDS,
    ),
];

/// A worker whose runs can be saved. Its own type of writes, `!`, has no encoding.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Traced<R>(Worker<R>);

/// What the worker's host has seen.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct Host {
    timers: BTreeSet<Timer>,
    attempt: Option<Attempt>,
    exceeds_grant: bool,
    stops_wrongly: bool,
    expects_old_length: bool,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct Attempt {
    /// The length of the lease that the server has told last.
    told: Duration,
    /// The renewal that waits for its answer.
    asked: Option<Claim>,
    /// The timer that began with the latest renewal.
    pending: Option<Timer>,
    /// The lease of the program, while that runs.
    program: Option<Timer>,
    /// The first reason to stop.
    ending: Option<Ending>,
    is_killed: bool,
}

pub(super) fn space<R: Rules>(
    bounds: &Bounds,
    rules: R,
    tamper: Tamper<Traced<R>>,
) -> Result<Space, BoundsError> {
    let Bounds { renewals, late_timers, .. } = *bounds;
    if *bounds != (Bounds { renewals, late_timers, ..BOUNDS }) || renewals < 2 {
        return Err(BoundsError::Contradiction(
            "worker=1 needs renewals=2 or more, and otherwise takes only late_timers",
        ));
    }
    let mut inputs = vec![Input::Exited, Input::Interrupt];
    inputs.extend(LEASES.map(|lease| Input::Awarded { lease, limit: None }));
    for claim in (1..=renewals).map(|number| Claim { start: 0, number: number.into() }) {
        inputs.extend([Input::Refused(claim), Input::Unanswered(claim)]);
        inputs.extend(LEASES.map(|lease| Input::Renewed(claim, lease)));
    }
    let cluster = Cluster::<Traced<R>, Host>::new([rules])
        .tamper(tamper)
        .inputs(inputs)
        .budgets([renewals], |event| may_renew(event).then_some(0))
        .crashes(0)
        .faults(Faults { late_timers, ..Faults::default() })
        .transitions(OF_LONE_WORKER.into(), transition)
        .always("RunsWithinGrant", |view| !view.history().exceeds_grant)
        .always("StopIsFinal", |view| view.history().stops_properly())
        .always("KeepsRenewing", |view| view.history().keeps_renewing())
        .sometimes("a grant is shorter than the lease of the program", |view| {
            view.history().attempt.iter().any(|it| it.program.is_some_and(|lease| lease.duration() > it.told))
        })
        .sometimes("a worker is interrupted while it renews", |view| {
            view.history()
                .attempt
                .iter()
                .any(|it| it.ending == Some(Ending::Interrupted) && it.asked.is_some())
        });
    Ok(cluster.traceable().into_space())
}

fn transition<R: Rules>(step: &Step<'_, Traced<R>>) -> &'static str {
    let last = step.performed.iter().rev().find_map(|op| if let Op::Output(it) = op { *it } else { None });
    last.map_or("other", of_worker)
}

fn may_renew<R: Rules>(event: &Event<Traced<R>>) -> bool {
    matches!(event, Event::Input(Input::Awarded { .. }))
        || matches!(event, Event::Timer(it) if !it.is_deadline())
}

fn no_kills(mut ops: Vec<Op<Traced<Broken>>>) -> Vec<Op<Traced<Broken>>> {
    ops.retain(|op| !matches!(op, Op::Output(Some(Output::Kill))));
    ops
}

fn no_pauses(mut ops: Vec<Op<Traced<Broken>>>) -> Vec<Op<Traced<Broken>>> {
    ops.retain(|op| !matches!(op, Op::Arm(timer) if !timer.is_deadline()));
    ops
}

impl<R: Rules> History<Traced<R>> for Host {
    fn observe(&mut self, step: &Step<'_, Traced<R>>) {
        let mut grant = None;
        match (&step.cause, &mut self.attempt) {
            (Cause::Event(Event::Input(Input::Awarded { lease, .. })), None) => {
                self.attempt = Some(Attempt { told: *lease, ..Attempt::default() });
            }
            (Cause::Event(Event::Input(input)), Some(attempt)) => grant = attempt.hear(*input),
            (Cause::Event(Event::Timer(timer)), Some(attempt)) => {
                self.timers.remove(timer);
                attempt.ending =
                    attempt.ending.or((attempt.program == Some(*timer)).then_some(Ending::Expired));
            }
            _ => {}
        }
        let mut armed = None;
        for op in step.performed {
            match op {
                Op::Arm(timer) => _ = self.timers.insert(*armed.insert(*timer)),
                Op::Disarm(timer) => _ = self.timers.remove(timer),
                Op::Output(Some(output)) => self.obey(*output, armed, grant),
                Op::Output(None) | Op::Write(_) | Op::Sync | Op::Send { .. } => {}
            }
        }
    }
}

impl Host {
    /// `armed` is the latest timer of this step, and `grant` the length that its input has granted.
    fn obey(&mut self, output: Output, armed: Option<Timer>, grant: Option<Duration>) {
        let Some(attempt) = &mut self.attempt else {
            self.stops_wrongly = true;
            return;
        };
        self.stops_wrongly |= attempt.ending.is_some() != matches!(output, Output::Kill | Output::Ended(_));
        match output {
            Output::Renew(claim) => {
                attempt.asked = Some(claim);
                attempt.pending = armed;
                self.expects_old_length |= armed.map(Timer::duration) != Some(attempt.told);
            }
            Output::Run { lease, .. } => {
                let is_timed =
                    attempt.pending == Some(lease) && self.timers.contains(&lease) && armed != Some(lease);
                self.exceeds_grant |= !is_timed || grant < Some(lease.duration());
                attempt.program = Some(lease);
            }
            Output::Kill => attempt.is_killed = true,
            Output::Ended(ending) => {
                self.stops_wrongly |= attempt.program.is_some() || attempt.ending != Some(ending);
                self.attempt = None;
            }
            _ => {}
        }
    }

    fn stops_properly(&self) -> bool {
        let is_waiting_for_exit = |it: &Attempt| it.program.is_some() && it.is_killed;
        !self.stops_wrongly
            && self
                .attempt
                .as_ref()
                .map_or(self.timers.is_empty(), |it| it.ending.is_none() || is_waiting_for_exit(it))
    }

    fn keeps_renewing(&self) -> bool {
        let is_pausing = self.timers.iter().any(|timer| !timer.is_deadline());
        !self.expects_old_length
            && self.attempt.iter().all(|it| it.ending.is_some() || it.asked.is_some() || is_pausing)
    }
}

impl Attempt {
    /// Returns the length of the lease, if the input grants the awaited renewal.
    fn hear(&mut self, input: Input) -> Option<Duration> {
        let mut answers = |claim| self.asked.take_if(|asked| *asked == claim).is_some();
        let ending = match input {
            Input::Renewed(claim, length) if answers(claim) => {
                self.told = length;
                return Some(length);
            }
            Input::Unanswered(claim) if answers(claim) => None,
            Input::Refused(claim) if answers(claim) => Some(Ending::Lost),
            Input::Exited => self.program.take().map(|_| Ending::Exited),
            Input::Interrupt => Some(Ending::Interrupted),
            _ => None,
        };
        self.ending = self.ending.or(ending);
        None
    }
}

impl<R: Rules> Machine for Traced<R> {
    type Config = R;
    type Durable = ();
    type Input = Input;
    type Message = ();
    type Timer = Timer;
    type Output = Option<Output>;

    fn restart(rules: R, _: (), _: &mut Outbox<Self>) -> Self {
        Self(Worker::restart(rules, Stateless::default(), &mut Outbox::new()))
    }

    fn durable(&self) {}

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        // A history sees no step without effects, but it has to know of events that the worker ignores.
        out.output(None);
        let mut ops = Outbox::new();
        match event {
            Event::Input(input) => self.0.step(Event::Input(input), &mut ops),
            Event::Timer(timer) => self.0.step(Event::Timer(timer), &mut ops),
            Event::Message { .. } => {}
        }
        for op in ops.drain() {
            match op {
                Op::Arm(timer) => out.arm(timer),
                Op::Disarm(timer) => out.disarm(timer),
                Op::Output(output) => out.output(Some(output)),
                Op::Write(_) | Op::Sync | Op::Send { .. } => {}
            }
        }
    }
}
