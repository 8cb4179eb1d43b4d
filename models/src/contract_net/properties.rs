//! The properties of the contract net: invariants, witnesses, and recovery once faults end.

use std::ops::Range;

use althing::contract_net::invariants::{self, Chronicle};
use althing::contract_net::ledger::{Phase, ReleaseReason, UnallocatedReason};
use althing::contract_net::participant::{Input, Participant, Timer};
use althing::contract_net::{Ack, Epoch, Message, Outcome, Rules, TaskId, contractor, manager};
use althing::node::NodeSet;
use althing::observe::{History, Step};

use althing_check::{Cluster, Recovery, Scene};

use super::forgetting::{self, Forgetting};
use super::queueing::{self, Queueing};
use super::{Bids, Bounds, MANAGER, MAX_DOUBLINGS, MAX_ROUNDS, MAX_TASKS, Node, RESULT, new_ledger, tasks};

type Model<R> = Cluster<Node<R>, Past>;
type Look<'a, R> = Scene<'a, Node<R>, Past>;

/// What the invariants remember.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Past {
    /// The awards, their work and their results.
    pub chronicle: Chronicle,
    /// The manager's queue.
    pub queue: Queueing,
    forgetting: Forgetting,
}

impl<R: Rules> History<Node<R>> for Past {
    fn observe(&mut self, step: &Step<'_, Node<R>>) {
        self.chronicle.observe(step);
        self.queue.observe(step);
        self.forgetting.observe(step);
    }
}

/// What must hold of the past.
pub(crate) const OF_PAST: [(&str, fn(&Chronicle) -> bool); 15] = [
    ("SingleAward", invariants::single_award),
    ("EpochsAscend", invariants::epochs_ascend),
    ("AcceptedOnce", invariants::accepted_once),
    ("AcceptedCurrent", invariants::accepted_current),
    ("StartedOnce", invariants::started_once),
    ("AwardOnBid", invariants::award_on_bid),
    ("RejectsLosers", invariants::rejects_losers),
    ("RaiseIsNeeded", invariants::raise_is_needed),
    ("HoldsOnStandingBid", |past| invariants::holds_on_standing_bid(past.hosts())),
    ("WithinCapacity", |past| invariants::within_capacity(past.hosts())),
    ("ReleaseOnDecline", invariants::release_on_decline),
    ("ReleaseOnFailure", invariants::release_on_failure),
    ("ReleaseOnExpiry", invariants::release_on_expiry),
    ("ReleaseBeforeAward", invariants::release_before_award),
    ("Fenced", invariants::fenced),
];

type OfStep<R> = fn(&Step<'_, Node<R>>) -> bool;

/// What must hold of each step.
pub(crate) fn of_steps<R: Rules>() -> [(&'static str, OfStep<R>); 5] {
    [
        ("DurableBeforeAward", invariants::durable_before_award),
        ("DurableBeforeReport", invariants::durable_before_report),
        ("TellsEnds", invariants::tells_ends),
        ("StopsWithReason", invariants::stops_with_reason),
        ("AwardFits", invariants::award_fits),
    ]
}

/// What must hold of each node on its own.
pub(crate) fn is_sound<R: Rules>(node: &Node<R>) -> bool {
    invariants::sound(node) && invariants::within_slots(node)
}

pub(super) fn invariants<R: Rules>(mut cluster: Model<R>, bounds: &Bounds) -> Model<R> {
    for (name, holds) in OF_PAST {
        cluster = cluster.always(name, move |view| holds(&view.history().chronicle));
    }
    for (name, holds) in queueing::INVARIANTS {
        cluster = cluster.always(name, move |view| holds(&view.history().queue));
    }
    for (name, holds) in of_steps() {
        cluster = cluster.each_step(name, holds);
    }
    cluster
        .each_step("FloorIsFinal", |step| invariants::floor_is_final(step) && forgetting::tells_winners(step))
        .each_step("DropsOnlySettled", invariants::drops_only_settled)
        .always("PaidOnce", |view| invariants::paid_once(view.machines(), &view.history().chronicle))
        .always("DependenciesFirst", |view| {
            invariants::dependencies_first(view.machines(), &view.history().chronicle)
                && view.history().forgetting.keeps_only_needed_tasks()
        })
        .each_node("Sound", |node| is_sound(&node.machine))
        .each_node("CompareAndSet", |node| invariants::compare_and_set(&node.machine))
        .each_node("TimersRun", |node| invariants::timers_run(&node.machine, &node.timers))
        .each_node("ResumesOnce", |node| node.disk.promises.iter().all(|(_, promise)| promise.start <= 1))
        .recoverable("Recoverability", recovery(bounds))
}

/// Adds the witnesses: situations that must occur within these bounds. Otherwise, an invariant might hold only because
/// nothing happens.
pub(super) fn witnesses<R: Rules>(mut cluster: Model<R>, bounds: &Bounds) -> Model<R> {
    let all: Vec<_> = tasks(bounds).collect();
    let first = new_ledger::first_epoch(bounds).get();
    let each = |of: fn(&Look<'_, R>, TaskId, u64) -> bool| {
        let all = all.clone();
        move |view: &Look<'_, R>| all.iter().any(|task| of(view, *task, first))
    };
    cluster = cluster
        .sometimes("an award is sent", each(|view, task, first| awarded(view, task, first)))
        .sometimes("a contractor works", |view| executing(view).next().is_some())
        .sometimes(
            "a result is accepted",
            each(|view, task, _| view.history().chronicle.accepted(task).is_some()),
        )
        .sometimes("a result is reported", |view| {
            view.messages().any(|message| matches!(message, Message::Report { .. }))
        });
    if bounds.rounds > 1 && bounds.releases() {
        cluster = cluster
            .sometimes("awards of two epochs", each(|view, task, first| awarded(view, task, first + 1)));
    }
    if bounds.rounds > 1 && bounds.releases() && bounds.contractors > 1 {
        cluster = cluster.sometimes(
            "awards to two contractors",
            each(|view, task, first| {
                let to = |epoch| view.history().chronicle.awarded(task, Epoch::new(epoch));
                to(first + 1).is_some() && to(first) != to(first + 1)
            }),
        );
    }
    if bounds.rounds > 1 && bounds.contractors > 1 && bounds.expiries {
        cluster = cluster.sometimes("two agents work on one task, because there are no clocks", |view| {
            !invariants::exclusive_execution(view.history().chronicle.hosts())
        });
    }
    if bounds.has_too_much() {
        cluster = cluster.sometimes("a contractor without a free slot is asked for a bid", |view| {
            let contractors = view.machines().filter_map(Participant::contractor);
            let full = |it: &&contractor::Contractor<R>| {
                it.works().filter(|(_, work)| work.executing).count() as u64
                    >= u64::from(it.config().capacity().get())
            };
            contractors.filter(full).any(|it| it.calls().next().is_some())
        });
    }
    if bounds.chain || bounds.last_waits {
        let last = TaskId::new(bounds.tasks);
        cluster = cluster
            .sometimes("a task waits for others", move |view| {
                matches!(phase(view, last), Some(Phase::Waiting { .. }))
            })
            .sometimes("a task that waited is awarded", move |view| awarded(view, last, first));
    }
    if bounds.cancels > 0 {
        cluster = cluster.sometimes("an agent works on a cancelled task", |view| {
            let cancelled = |task| phase(view, task) == Some(Phase::Cancelled);
            executing(view).any(cancelled)
        });
    }
    floors(team(queue(releases(cluster, bounds), bounds), bounds), bounds)
}

/// Witnesses for the invariants of the queue.
fn queue<R: Rules>(mut cluster: Model<R>, bounds: &Bounds) -> Model<R> {
    let slots = u64::from(bounds.contractors) * u64::from(bounds.capacity);
    if bounds.open_at_once() > slots || bounds.open_at_once() > 1 && bounds.touches {
        cluster = cluster.sometimes("a task waits for room or a thing, without a timer", |view| {
            auctions(view).any(|auction| !auction.is_running() && auction.backoff().is_none())
        });
    }
    // The prologue of a gap has awarded all tasks but one.
    if bounds.open_at_once() > 1 && !bounds.gap {
        cluster = cluster.sometimes("an older task has its turn", |view| view.history().queue.has_rivals());
    }

    if bounds.cancels > 0 && bounds.touches {
        cluster = cluster.sometimes("a cancelled task keeps its things", |view| {
            view.machines()
                .filter_map(Participant::manager)
                .any(|manager| manager.is_stopping(TaskId::new(1)))
        });
    }

    // A cluster can have only 64 properties, and the proofs add one. So the stronger witness replaces the weaker one.
    if bounds.rounds > 2 && bounds.releases() && bounds.contractors > 1 {
        cluster = cluster.sometimes("a contractor that has not failed waits for a backoff", |view| {
            let mut managers = view.machines().filter_map(Participant::manager);
            managers.any(|manager| view.history().queue.shares_a_backoff(manager.ledger()))
        });
    } else if bounds.rounds > 1 && bounds.releases() {
        cluster = cluster
            .sometimes("a task backs off", |view| auctions(view).any(|auction| auction.backoff().is_some()));
    }
    if bounds.rounds > 1 && bounds.releases() && bounds.contractors > 1 {
        cluster = cluster.sometimes("a task waits for a contractor that has failed less often", |view| {
            let mut managers = view.machines().filter_map(Participant::manager);
            managers.any(|manager| view.history().queue.prefers_a_contractor(manager.ledger()))
        });
    }
    cluster
}

/// Witnesses for contractors that fall silent, pass, die or restart.
fn team<R: Rules>(mut cluster: Model<R>, bounds: &Bounds) -> Model<R> {
    if bounds.absences && bounds.tasks == 1 {
        cluster = cluster.sometimes("a task waits for a silent contractor, and keeps its round", |view| {
            auctions(view).any(|auction| !auction.is_running() && !auction.is_complete())
        });
    }
    if bounds.recalls > 0 && bounds.has_unwilling() {
        cluster = cluster.sometimes("a contractor that has passed is asked again", |view| {
            // The wait doubles with the first recall.
            let mut managers = view.machines().filter_map(Participant::manager);
            managers.any(|manager| view.nodes().any(|(node, _)| manager.recall(node) > Some(0)))
        });
    }
    if bounds.open_at_once() > 1 && bounds.rounds > 1 && bounds.expiries {
        cluster = cluster.sometimes("a dead worker's task is ahead of one that has waited", |view| {
            view.history().queue.has_moved_to_front()
        });
    }
    if bounds.idempotent && bounds.contractor_crashes > 1 {
        cluster = cluster.sometimes("work that has resumed ends as failed", |view| {
            let contractors = view.machines().filter_map(Participant::contractor);
            let mut promises = contractors.flat_map(|contractor| contractor.promises().iter());
            promises.any(|(_, promise)| promise.start > 0 && promise.outcome == Some(Outcome::Failed))
        });
    }
    cluster
}

/// Witnesses for the invariants of forgetting.
fn floors<R: Rules>(mut cluster: Model<R>, bounds: &Bounds) -> Model<R> {
    if !bounds.forgets {
        return cluster;
    }

    if bounds.gap {
        cluster = cluster.sometimes("a gap is sent around a promise that is not settled", |view| {
            sent_gaps(view).any(|gap| unsettled(view).any(|task| gap.contains(&task)))
        });
    } else {
        cluster = cluster.sometimes("a floor is sent above a promise that is not settled", |view| {
            sent_floors(view).any(|floor| unsettled(view).any(|task| task < floor))
        });
    }
    cluster = cluster.sometimes("a contractor that was paid is told that its task is forgotten", |view| {
        view.messages().any(|message| {
            let Message::ReportAck { task, epoch, ack: Ack::Forgotten } = *message else { return false };
            view.history().chronicle.accepted(task).is_some_and(|tenure| tenure.epoch == epoch)
        })
    });
    if bounds.outlives_floor() && bounds.gap {
        cluster = cluster.sometimes("an old announcement, award and grant are in a stored gap", |view| {
            let mut contractors = view.machines().filter_map(Participant::contractor);
            contractors.any(|contractor| has_old_award(view, |task| forgetting::is_in_gap(contractor, task)))
        });
    } else if bounds.outlives_floor() {
        cluster = cluster.sometimes("an old announcement, award and grant are below the floor", |view| {
            let contractors = view.machines().filter_map(Participant::contractor);
            let floor = contractors.map(|contractor| contractor.promises().floor()).max();
            has_old_award(view, |task| Some(task) < floor)
        });
    }
    if bounds.open_at_once() > 1 && bounds.capacity > 1 && !bounds.touches {
        cluster = cluster.sometimes("an older task holds the floor down, so a gap is sent", |view| {
            let is_held = |floor| phase(view, floor) == Some(Phase::Awarded) && floor == TaskId::new(1);
            sent_floors(view).any(is_held) && sent_gaps(view).next().is_some()
        });
    } else if bounds.chain && bounds.tasks == MAX_TASKS && !bounds.last_waits {
        cluster = cluster.sometimes("a chain's first task is forgotten while its last is awarded", |view| {
            let phases = [1, 2, 3].map(|number| phase(view, TaskId::new(number)));
            phases == [None, Some(Phase::Done), Some(Phase::Awarded)]
        });
    }
    cluster
}

/// Whether the network has an announcement, an award and a grant for these tasks.
fn has_old_award<R: Rules>(view: &Look<'_, R>, is_dropped: impl Fn(TaskId) -> bool) -> bool {
    let old = || view.messages().filter(|message| is_dropped(message.task()));

    old().any(|message| matches!(message, Message::Announce { .. }))
        && old().any(|message| matches!(message, Message::Award { .. }))
        && old().any(|message| matches!(message, Message::Go { .. }))
}

fn unsettled<'a, R: Rules>(view: &Look<'a, R>) -> impl Iterator<Item = TaskId> + use<'a, R> {
    let contractors = view.machines().filter_map(Participant::contractor);
    let promises = contractors.flat_map(|contractor| contractor.promises().iter());
    promises.filter(|(_, promise)| !promise.settled).map(|(task, _)| task)
}

fn sent_gaps<'a, R: Rules>(view: &Look<'a, R>) -> impl Iterator<Item = Range<TaskId>> + use<'a, R> {
    view.messages().filter_map(|message| {
        let Message::Gap { start, end } = *message else { return None };
        Some(start..end)
    })
}

fn sent_floors<'a, R: Rules>(view: &Look<'a, R>) -> impl Iterator<Item = TaskId> + use<'a, R> {
    view.messages().filter(|message| matches!(message, Message::Floor { .. })).map(Message::task)
}

fn auctions<'a, R: Rules>(view: &Look<'a, R>) -> impl Iterator<Item = &'a manager::Auction> + use<'a, R> {
    let managers = view.machines().filter_map(Participant::manager);
    managers.flat_map(|manager| manager.ledger().tasks().filter_map(|(task, _)| manager.auction(task)))
}

/// Witnesses for each reason to release an award.
fn releases<R: Rules>(mut cluster: Model<R>, bounds: &Bounds) -> Model<R> {
    if bounds.lapses {
        cluster = cluster.sometimes("an award is declined", |view| {
            view.messages().any(|message| matches!(message, Message::Decline { .. }))
        });
    }
    if bounds.failing() {
        cluster = cluster.sometimes("the last award fails", |view| is_released(view, ReleaseReason::Failed));
    }
    if bounds.expiries {
        cluster =
            cluster.sometimes("the last award expires", |view| is_released(view, ReleaseReason::Expired));
    }
    cluster
}

/// Whether a task was given up because its last award was released for this reason.
fn is_released<R: Rules>(view: &Look<'_, R>, why: ReleaseReason) -> bool {
    let given_up = Phase::Unallocated(UnallocatedReason::Released(why));
    let mut managers = view.machines().filter_map(Participant::manager);
    managers.any(|manager| manager.ledger().tasks().any(|(_, task)| task.phase == given_up))
}

fn awarded<R: Rules>(view: &Look<'_, R>, task: TaskId, epoch: u64) -> bool {
    view.history().chronicle.awarded(task, Epoch::new(epoch)).is_some()
}

fn executing<'a, R: Rules>(view: &Look<'a, R>) -> impl Iterator<Item = TaskId> + use<'a, R> {
    let works = view.machines().filter_map(Participant::contractor).flat_map(|it| it.works());
    works.filter(|(_, work)| work.executing).map(|(task, _)| task)
}

fn phase<R: Rules>(view: &Look<'_, R>, task: TaskId) -> Option<Phase> {
    let manager = view.machines().find_map(Participant::manager)?;
    manager.ledger().task(task).map(|task| task.phase)
}

/// Once faults end, all contractors bid and finish their work, and lost messages are sent again, until every
/// task has ended. No lease expires: a task that is stuck would then just run out of rounds, which counts as
/// an end.
fn recovery<R: Rules>(bounds: &Bounds) -> Recovery<Node<R>> {
    Recovery {
        // Each task may have to wait for the one before, and then ends within its own rounds.
        rounds: (MAX_TASKS * (MAX_ROUNDS + 2)) as usize,
        schedule: |_, nodes| schedule(nodes),
        answers: answer,
        goal: if bounds.forgets_agents() { has_ended_except_at_strangers } else { has_ended },
    }
}

/// The timers that expire in each round of the recovery, and where.
fn schedule(nodes: NodeSet) -> Vec<(Timer, NodeSet)> {
    let managers = NodeSet::first(MANAGER + 1);
    let contractors: NodeSet = nodes.iter().filter(|node| !managers.contains(*node)).collect();

    let mut timers: Vec<_> =
        contractors.iter().map(|node| (manager::Timer::Pause(node).into(), managers)).collect();
    for task in (1..=MAX_TASKS).map(TaskId::new) {
        let of_contractors = [contractor::Timer::Report(task), contractor::Timer::Claim(task)];
        timers.extend(of_contractors.map(|timer| (timer.into(), contractors)));

        let backoffs = (0..=MAX_DOUBLINGS).map(|doublings| manager::Timer::Backoff(task, doublings));
        let others =
            [manager::Timer::Resend(task), manager::Timer::Stopping(task), manager::Timer::Bids(task)];
        timers.extend(backoffs.chain(others).map(|timer| (timer.into(), managers)));
    }
    timers
}

/// What a contractor's host says: that its work is done or stopped, or else its first bid, if it was asked.
fn answer<R: Rules>(node: &Node<R>) -> Option<Input> {
    let contractor = node.contractor()?;
    let bids = (1..=MAX_TASKS).map(TaskId::new).find_map(|task| {
        let call = contractor.call(task).filter(|call| call.bid.is_none())?;
        let bid = Bids { contractors: 0, alike: false, highest: 1 }.of(contractor.id(), 1);
        Some(contractor::Input::Bid { task, round: call.round, bid })
    });
    let done = contractor.works().find_map(|(task, work)| {
        let epoch = work.epoch;
        let finished = contractor::Input::Finished { task, epoch, result: RESULT };
        let stopped = work.stopping.then_some(contractor::Input::Failed { task, epoch });
        if work.executing { Some(finished) } else { stopped }
    });
    done.or(bids).map(Input::Contractor)
}

/// Whether every task has ended or waits for a member to join, and no contractor has an award, work or a report left.
fn has_ended<R: Rules>(nodes: &[&Node<R>]) -> bool {
    let ended = |node: &&Node<R>| match node {
        Participant::Manager(manager) => {
            let has_member = manager.ledger().agents().any(|(_, agent)| agent.is_member);
            let mut phases = manager.ledger().tasks().map(|(_, task)| task.phase);
            phases.all(|phase| phase.is_terminal() || !has_member && phase != Phase::Awarded)
        }
        Participant::Contractor(it) => {
            it.works().next().is_none() && it.promises().iter().all(|(_, promise)| promise.settled)
        }
    };
    nodes.iter().all(ended)
}

/// The manager does not answer a contractor whose account it has forgotten. So that one repeats its claim or report until it joins again.
fn has_ended_except_at_strangers<R: Rules>(nodes: &[&Node<R>]) -> bool {
    let Some(manager) = nodes.iter().find_map(|node| node.manager()) else { return false };
    let is_known = |node: &&Node<R>| {
        node.contractor().is_none_or(|contractor| manager.ledger().agent(contractor.id().into()).is_some())
    };

    let known: Vec<_> = nodes.iter().copied().filter(is_known).collect();
    has_ended(&known)
}
