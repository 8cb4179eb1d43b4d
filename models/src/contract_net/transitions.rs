//! The transitions of a manager and of a contractor: their names, and which of them an exploration must take.

use althing::contract_net::award::Pricing;
use althing::contract_net::contractor::{self, Contractor};
use althing::contract_net::ledger::{self, Phase};
use althing::contract_net::manager::{self, Manager};
use althing::contract_net::participant::{Input, Output, Participant, Timer};
use althing::contract_net::{Epoch, Message, Outcome, Rules, TaskId};
use althing::machine::Event;
use althing::observe::{Cause, Step};
use althing::outbox::Op;

use super::forgetting::is_in_gap;
use super::{Bounds, Node};

/// Each transition, and the bounds that allow it. A check that allows one but never takes it fails.
///
/// The checker follows at most 64 at once, so the queue and the floor have witnesses instead. No bounds allow both "create" and
/// "gap: drops promises", or both "leave" and "forget an agent".
static TRANSITIONS: [(&str, fn(&Bounds) -> bool); 67] = [
    ("create", |b| !b.created),
    ("join", |b| !b.created || b.forgets_agents()),
    ("leave", |b| b.leaves && !b.forgets),
    ("forget an agent", |b| b.forgets_agents()),
    ("bid: collected", |b| b.contractors >= 2),
    ("bid: the last, award", |_| true),
    ("bid: too late", |b| b.lossy()),
    ("refusal: collected", |b| b.refusals()),
    ("refusal: the last, award", |b| b.contractors >= 2 && b.refusals()),
    ("refusal: too late", |b| b.rounds >= 2 && b.refusals() && b.lossy()),
    ("time for bids is up: award", |b| b.contractors >= 2),
    ("time for bids is up: next round", |b| b.rounds >= 2 && b.has_unwilling()),
    ("time for bids is up: given up", |b| b.passes || b.bids > 1 && (b.rounds == 1 || b.releases())),
    ("window: no award", |b| b.windows),
    ("window: an award", |b| b.contractors >= 2 && b.windows),
    ("window: awards", |b| b.contractors >= 2 && b.windows && b.several()),
    ("claim: granted", |_| true),
    ("claim: stale", |b| b.expiries),
    ("decline: next round", |b| b.rounds >= 2 && b.declines()),
    ("decline: given up", |b| b.declines()),
    ("decline: stale", |b| b.declines() && b.expiries && b.lossy()),
    ("result: accepted", |_| true),
    ("result: known", |b| b.lossy()),
    ("result: stale", |b| b.expiries),
    ("failure: next round", |b| b.rounds >= 2 && b.failing()),
    ("failure: given up", |b| b.failing()),
    ("failure: stale", |b| b.failing() && b.expiries),
    ("award again", |_| true),
    ("lease ran out: next round", |b| b.rounds >= 2 && b.expiries),
    ("lease ran out: given up", |b| b.expiries),
    ("lease ran out: stale", |b| b.expiries && b.late_timers > 0),
    ("cancel: open for bids", |b| b.cancels > 0),
    ("cancel: awarded", |b| b.cancels > 0),
    ("manager restarts: announces", |b| b.manager_crashes > 0),
    ("manager restarts: awarded", |b| b.manager_crashes > 0),
    ("manager restarts: nothing to do", |b| b.manager_crashes > 0),
    ("announcement: asked", |_| true),
    ("announcement: no slot", |b| b.has_too_much()),
    ("announcement: bid again", |b| b.lossy()),
    ("announcement: of an earlier round", |b| b.rounds >= 2 && b.lossy()),
    ("floor: drops promises", |b| b.forgets),
    ("gap: drops promises", |b| b.gap),
    ("bids", |_| true),
    ("passes", |b| b.passes),
    ("bid lapses", |b| b.lapses),
    ("rejected", |b| b.contractors >= 2),
    ("award: held", |_| true),
    ("award: declined", |b| b.declines()),
    ("award: of a later epoch", |b| b.rounds >= 2 && b.expiries && b.capacity > 1),
    ("award: outcome again", |_| true),
    ("award: of an earlier epoch", |b| b.rounds >= 2 && b.expiries && b.lossy()),
    ("go: starts", |_| true),
    ("go: goes on", |b| b.claims > 1),
    ("go: lapsed", |b| b.lost_leases),
    ("claims anew", |b| b.claims > 1),
    ("claims again", |_| true),
    ("claim lapses", |b| b.lost_leases),
    ("lease ran out: work stops", |b| b.lost_leases),
    ("work is done", |_| true),
    ("work fails", |b| b.failures),
    ("reports again", |_| true),
    ("settled", |_| true),
    ("settled: stops", |b| b.expiries),
    ("contractor restarts: reports", |b| b.contractor_crashes > 0),
    ("contractor restarts: goes on", |b| b.contractor_crashes > 0 && b.idempotent),
    ("contractor restarts: has failed", |b| b.contractor_crashes > 0 && !b.idempotent),
    ("contractor restarts: nothing to do", |b| b.contractor_crashes > 0),
];

/// What several transitions depend on.
impl Bounds {
    /// How many tasks may be open at the same time.
    pub(super) fn open_at_once(&self) -> u64 {
        match self.tasks {
            _ if self.chain => 1,
            tasks if self.last_waits => (tasks - 1).max(1),
            tasks => tasks,
        }
    }

    /// Whether a contractor may be asked for more tasks than it has room for.
    pub(super) fn has_too_much(&self) -> bool {
        self.open_at_once() > u64::from(self.capacity)
    }

    fn refusals(&self) -> bool {
        self.has_too_much() || self.passes
    }

    /// Whether a contractor may pass, or bid above the reserve.
    pub(super) fn has_unwilling(&self) -> bool {
        self.passes || self.bids > 1
    }

    fn declines(&self) -> bool {
        self.lapses || self.contractor_crashes > 0
    }

    /// Whether an award may be taken back.
    pub(super) fn releases(&self) -> bool {
        self.expiries || self.declines() || self.failing()
    }

    /// Whether a message may arrive after the floor has risen above its task. With `reduce`, it is dropped as dead.
    pub(super) fn outlives_floor(&self) -> bool {
        self.forgets && !self.reduce && self.lossy()
    }

    /// Whether the account of a contractor that has left may be forgotten.
    pub(super) fn forgets_agents(&self) -> bool {
        self.forgets && self.leaves
    }

    pub(super) fn failing(&self) -> bool {
        self.failures || self.lost_leases || self.contractor_crashes > 0 && !self.idempotent
    }

    /// Whether a message may arrive twice, or late even though it was not sent again.
    fn lossy(&self) -> bool {
        !self.in_flight || self.duplicates > 0
    }

    fn several(&self) -> bool {
        self.open_at_once() > 1
    }
}

/// The transitions that an exploration of these bounds must take.
pub fn expected(bounds: &Bounds) -> Vec<&'static str> {
    TRANSITIONS.iter().filter(|(_, occurs)| occurs(bounds)).map(|(name, _)| *name).collect()
}

/// The name of the transition that the step takes.
pub fn name<R: Rules>(step: &Step<'_, Node<R>>) -> &'static str {
    match (step.before, step.after) {
        (Participant::Manager(before), Participant::Manager(after)) => of_manager(step, before, after),
        (Participant::Contractor(before), Participant::Contractor(after)) => {
            of_contractor(step, before, after)
        }
        (Participant::Manager(_), Participant::Contractor(_)) => "becomes a contractor",
        (Participant::Contractor(_), Participant::Manager(_)) => "becomes a manager",
    }
}

fn of_manager<R: Rules>(
    step: &Step<'_, Node<R>>,
    before: &Manager<Pricing, R>,
    after: &Manager<Pricing, R>,
) -> &'static str {
    match &step.cause {
        Cause::Restart => of_restart(step, after),
        Cause::Event(Event::Message { message, .. }) => of_answer(message, before, after),
        Cause::Event(Event::Timer(Timer::Manager(timer))) => of_manager_timer(*timer, before, after),
        Cause::Event(Event::Input(Input::Manager(input))) => match input {
            manager::Input::Create { .. } => "create",
            manager::Input::Join { node, .. } if before.ledger().agent((*node).into()).is_some() => {
                "join: has an account"
            }
            manager::Input::Join { .. } => "join",
            manager::Input::Leave(_) => "leave",
            manager::Input::Forget(task) if phase(after, *task).is_some() => "forget: still needed",
            manager::Input::Forget(_) => "forget",
            manager::Input::ForgetAll(_) => "forget several",
            manager::Input::ForgetAgent(_) if before == after => "forget an agent: still needed",
            manager::Input::ForgetAgent(_) => "forget an agent",
            manager::Input::Clear(_) if before == after => "window: nothing to clear",
            manager::Input::Clear(_) => of_window(before, after),
            manager::Input::Cancel(task) => match phase(before, *task) {
                Some(Phase::Awarded) => "cancel: awarded",
                Some(Phase::Bidding) => "cancel: open for bids",
                Some(Phase::Waiting { .. }) => "cancel: waiting",
                Some(Phase::Done | Phase::Cancelled | Phase::Unallocated(_)) | None => "cancel: too late",
            },
        },
        Cause::Event(Event::Timer(Timer::Contractor(_)) | Event::Input(Input::Contractor(_))) => {
            "misdirected"
        }
    }
}

/// The end of a window, by how many tasks it awards.
fn of_window<R: Rules>(before: &Manager<Pricing, R>, after: &Manager<Pricing, R>) -> &'static str {
    let awarded = |(id, task): (TaskId, &ledger::Task)| {
        task.phase == Phase::Awarded && phase(before, id) != Some(Phase::Awarded)
    };
    match after.ledger().tasks().filter(|task| awarded(*task)).count() {
        0 => "window: no award",
        1 => "window: an award",
        _ => "window: awards",
    }
}

fn phase<R: Rules>(manager: &Manager<Pricing, R>, task: TaskId) -> Option<Phase> {
    manager.ledger().task(task).map(|task| task.phase)
}

/// A restart, by what the manager goes on with. If it has several tasks, one that is open for bids decides.
fn of_restart<R: Rules>(step: &Step<'_, Node<R>>, after: &Manager<Pricing, R>) -> &'static str {
    let any = |wanted| after.ledger().tasks().any(|(_, task)| task.phase == wanted);
    match () {
        () if says(step, |message| matches!(message, Message::Announce { .. })) => {
            "manager restarts: announces"
        }
        () if any(Phase::Bidding) => "manager restarts: a task waits",
        () if any(Phase::Awarded) => "manager restarts: awarded",
        () => "manager restarts: nothing to do",
    }
}

fn of_answer<R: Rules>(
    message: &Message,
    before: &Manager<Pricing, R>,
    after: &Manager<Pricing, R>,
) -> &'static str {
    let task = message.task();
    let (was, is) = (phase(before, task), phase(after, task));
    let released = |next, given_up, stale| match is {
        Some(Phase::Bidding) if was == Some(Phase::Awarded) => next,
        Some(Phase::Unallocated(_)) if was == Some(Phase::Awarded) => given_up,
        Some(_) | None => stale,
    };
    match message {
        Message::Bid { .. } | Message::Refuse { .. } => {
            let bids = matches!(message, Message::Bid { .. });
            match (before == after, was != is) {
                (true, _) if bids => "bid: too late",
                (true, _) => "refusal: too late",
                (false, true) if bids => "bid: the last, award",
                (false, true) => "refusal: the last, award",
                (false, false) if bids => "bid: collected",
                (false, false) => "refusal: collected",
            }
        }
        Message::Claim { epoch, .. } => match was {
            Some(Phase::Awarded) if epoch_of(before, task) == Some(*epoch) => "claim: granted",
            Some(_) | None => "claim: stale",
        },
        Message::Decline { .. } => released("decline: next round", "decline: given up", "decline: stale"),
        Message::Report { outcome: Outcome::Failed, .. } => {
            released("failure: next round", "failure: given up", "failure: stale")
        }
        Message::Report { epoch, outcome: Outcome::Done(_), .. } => match (was, is) {
            (Some(Phase::Awarded), Some(Phase::Done)) => "result: accepted",
            (Some(Phase::Done), _) if epoch_of(before, task) == Some(*epoch) => "result: known",
            (Some(_), _) | (None, _) => "result: stale",
        },
        Message::Announce { .. } | Message::Award { .. } | Message::Reject { .. } => "misdirected",
        Message::Go { .. } | Message::ReportAck { .. } | Message::Cancel { .. } => "misdirected",
        Message::Floor { .. } | Message::Gap { .. } => "misdirected",
    }
}

fn epoch_of<R: Rules>(manager: &Manager<Pricing, R>, task: TaskId) -> Option<Epoch> {
    manager.ledger().task(task).map(|task| task.epoch)
}

fn of_manager_timer<R: Rules>(
    timer: manager::Timer,
    before: &Manager<Pricing, R>,
    after: &Manager<Pricing, R>,
) -> &'static str {
    let phases = |task| (phase(before, task), phase(after, task));
    let round = |manager: &Manager<Pricing, R>, task| manager.ledger().task(task).map(|task| task.round);
    match timer {
        manager::Timer::Resend(_) => "award again",
        manager::Timer::Backoff(..) => "backoff ends",
        manager::Timer::Pause(_) => "pause ends",
        manager::Timer::Recall(..) => "recall is due",
        manager::Timer::Stopping(_) => "a cancelled task frees its things",
        manager::Timer::Bids(task) => match phases(task) {
            (Some(Phase::Bidding), Some(Phase::Bidding)) if round(before, task) == round(after, task) => {
                "time for bids is up: waits"
            }
            (Some(Phase::Bidding), Some(Phase::Awarded)) => "time for bids is up: award",
            (Some(Phase::Bidding), Some(Phase::Bidding)) => "time for bids is up: next round",
            (Some(Phase::Bidding), Some(Phase::Unallocated(_))) => "time for bids is up: given up",
            (_, _) => "time for bids is up: stale",
        },
        manager::Timer::Lease(task, ..) => match phases(task) {
            (Some(Phase::Awarded), Some(Phase::Bidding)) => "lease ran out: next round",
            (Some(Phase::Awarded), Some(Phase::Unallocated(ledger::UnallocatedReason::Released(_)))) => {
                "lease ran out: given up"
            }
            (_, _) => "lease ran out: stale",
        },
    }
}

fn of_contractor<R: Rules>(
    step: &Step<'_, Node<R>>,
    before: &Contractor<R>,
    after: &Contractor<R>,
) -> &'static str {
    match &step.cause {
        Cause::Restart => {
            let writes = |wanted: fn(&contractor::Write) -> bool| {
                step.performed.iter().any(|op| {
                    matches!(op, Op::Write(althing::contract_net::participant::Write::Contractor(it)) if wanted(it))
                })
            };
            match () {
                () if writes(|it| matches!(it, contractor::Write::Resume(_))) => {
                    "contractor restarts: goes on"
                }
                () if writes(|it| matches!(it, contractor::Write::Finish { .. })) => {
                    "contractor restarts: has failed"
                }
                () if says(step, |message| matches!(message, Message::Report { .. })) => {
                    "contractor restarts: reports"
                }
                () => "contractor restarts: nothing to do",
            }
        }
        Cause::Event(Event::Message { message, .. }) => of_order(message, step, before, after),
        Cause::Event(Event::Timer(Timer::Contractor(timer))) => of_contractor_timer(*timer, before, after),
        Cause::Event(Event::Input(Input::Contractor(input))) => match input {
            contractor::Input::Bid { .. } => "bids",
            contractor::Input::Pass { .. } => "passes",
            contractor::Input::Finished { .. } => "work is done",
            contractor::Input::Failed { .. } => "work fails",
        },
        Cause::Event(Event::Timer(Timer::Manager(_)) | Event::Input(Input::Manager(_))) => "misdirected",
    }
}

fn says<R: Rules>(step: &Step<'_, Node<R>>, wanted: fn(&Message) -> bool) -> bool {
    step.performed.iter().any(|op| matches!(op, Op::Send { message, .. } if wanted(message)))
}

fn of_order<R: Rules>(
    message: &Message,
    step: &Step<'_, Node<R>>,
    before: &Contractor<R>,
    after: &Contractor<R>,
) -> &'static str {
    match message {
        Message::Floor { .. } if before == after => "floor: nothing to drop",
        Message::Floor { .. } => "floor: drops promises",
        Message::Gap { .. } if before == after => "gap: not stored",
        Message::Gap { .. } => "gap: drops promises",
        _ if message.task() < before.promises().floor() => "below the floor",
        _ if is_in_gap(before, message.task()) => "in a gap",
        Message::Announce { .. } => of_announcement(step),
        Message::Reject { .. } if before == after => "rejected: without a bid",
        Message::Reject { .. } => "rejected",
        Message::Award { task, epoch, .. } => {
            let (was, is) = (before.promises().fence(*task), after.promises().fence(*task));
            let declines = says(step, |message| matches!(message, Message::Decline { .. }));
            match () {
                () if declines && was < is => "award: declined",
                () if declines => "award: declined again",
                () if was < is && before.work(*task).is_some() => "award: of a later epoch",
                () if was < is => "award: held",
                () if *epoch < was => "award: of an earlier epoch",
                () if *epoch > is => "award: waits for a slot",
                () if says(step, |message| matches!(message, Message::Report { .. })) => {
                    "award: outcome again"
                }
                () => "award: known",
            }
        }
        Message::Go { task, .. } => match (before.work(*task), after.work(*task)) {
            (Some(was), Some(is)) if !was.executing && is.executing => "go: starts",
            (Some(was), Some(is)) if was.granted != is.granted => "go: goes on",
            (Some(was), Some(_)) if was.granted.is_some() => "go: known",
            (Some(_), _) => "go: lapsed",
            (None, _) => "go: too late",
        },
        Message::Cancel { .. } | Message::ReportAck { .. } => {
            let stops = has(step, |it| matches!(it, contractor::Output::Stop { .. }));
            match (before == after, stops) {
                (true, _) => "settled already",
                (false, true) => "settled: stops",
                (false, false) => "settled",
            }
        }
        Message::Bid { .. } | Message::Refuse { .. } | Message::Claim { .. } => "misdirected",
        Message::Decline { .. } | Message::Report { .. } => "misdirected",
    }
}

fn of_announcement<R: Rules>(step: &Step<'_, Node<R>>) -> &'static str {
    match () {
        () if has(step, |it| matches!(it, contractor::Output::Asked { .. })) => "announcement: asked",
        () if has(step, |it| matches!(it, contractor::Output::Refused(_))) => {
            "announcement: of an earlier round"
        }
        () if says(step, |message| matches!(message, Message::Bid { .. })) => "announcement: bid again",
        () if says(step, |message| matches!(message, Message::Refuse { .. })) => "announcement: no slot",
        () => "announcement: known",
    }
}

fn has<R: Rules>(step: &Step<'_, Node<R>>, wanted: fn(&contractor::Output) -> bool) -> bool {
    step.performed.iter().any(|op| matches!(op, Op::Output(Output::Contractor(output)) if wanted(output)))
}

fn of_contractor_timer<R: Rules>(
    timer: contractor::Timer,
    before: &Contractor<R>,
    after: &Contractor<R>,
) -> &'static str {
    match timer {
        contractor::Timer::Bid(_) => "bid lapses",
        contractor::Timer::Report(_) => "reports again",
        contractor::Timer::Claim(_) if before == after => "claims again",
        contractor::Timer::Claim(_) => "claims anew",
        contractor::Timer::Lease(task, claim) => match before.work(task) {
            Some(work) if work.granted == Some(claim) => "lease ran out: work stops",
            Some(_) => "claim lapses",
            None => "lease ran out: without work",
        },
    }
}
