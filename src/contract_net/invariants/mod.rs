//! The guarantees of a contract net, as functions that check them.
//!
//! The model checker, the property tests and the fuzzer call these functions. They do not use the machines'
//! [rules](crate::contract_net::rules), and take the past from records of their own, the [`Chronicle`] and its
//! [`Hosts`]. Otherwise, a wrong rule could hide its own effects. The checker writes their names in camel case, such as
//! `ReleaseBeforeAward`.
//!
//! | invariant | checks |
//! |---|---|
//! | [`single_award`]: each epoch of a task is awarded to at most one agent | the past |
//! | [`epochs_ascend`]: each award of a task has a higher epoch than the one before | the past |
//! | [`accepted_once`]: at most one result of a task is accepted, and the host is told at most once | the past |
//! | [`paid_once`]: each accepted result is paid for exactly once | all nodes and the past |
//! | [`accepted_current`]: a result is accepted only under the award that is in force | the past |
//! | [`started_once`]: an agent starts a task at most once per award, and never under an earlier award | the past |
//! | [`award_on_bid`]: the winner bid in that round, for at most the price | the past |
//! | [`rejects_losers`]: the winner of a round is not rejected | the past |
//! | [`raise_is_needed`]: the price rises only if nobody is willing to do the task for it | the past |
//! | [`holds_on_standing_bid`]: a contractor takes an award only while its bid is valid | the past |
//! | [`within_capacity`]: no host works on more tasks than its contractor has room for | the past |
//! | [`within_slots`]: the same, according to the contractor | one node |
//! | [`durable_before_award`]: an award is durable before it is sent | one step |
//! | [`release_on_decline`]: an award is released as declined only if its holder declined it | the past |
//! | [`release_on_failure`]: an award is released as failed only if its holder reports that | the past |
//! | [`release_on_expiry`]: an award is released as expired only if its latest lease expires | the past |
//! | [`release_before_award`]: an award is released before the task is awarded again | the past |
//! | [`fenced`]: a gate recognises the first change of each award, and refuses earlier awards | the past |
//! | [`dependencies_first`]: a task begins only when all tasks that it depends on are done | all nodes and the past |
//! | [`exclusive_execution`]: at most one agent works on a task at any time, if leases are long enough | the past |
//! | [`award_fits`]: the winner is a member that can do the task and has room, and the price is within the reserve | one step |
//! | [`durable_before_report`]: what a contractor tells the manager about an award is durable | one step |
//! | [`compare_and_set`]: the ledger refuses commands about earlier rounds and awards | one node |
//! | [`timers_run`]: every timer runs that the tables of the machines list | one node and its timers |
//! | [`tells_ends`]: the application is told when a task ends | one step |
//! | [`stops_with_reason`]: a host must stop its work only when the award or its lease is over | one step |
//! | [`floor_is_final`]: no task below the manager's floor, or in one of its gaps, can be awarded again | one step |
//! | [`drops_only_settled`]: a contractor drops only promises that are settled | one step |
//! | [`sound`]: the fields of a machine are consistent | one node |
//!
//! # In a test of your own
//!
//! [Report each step](crate::observe#what-a-host-must-report) of your host. The invariants see neither your workers nor
//! your resources:
//!
//! - **A killed contractor counts as working until you report its crash.** Do so as soon as its work has stopped, or
//!   [`exclusive_execution`] raises a false alarm when the next contractor starts.
//! - **[`exclusive_execution`] assumes that work ends with `Stop`.** To catch a worker that goes on, keep a second [`Hosts`]
//!   for this invariant. Leave `Stop` out of its steps, and show it `Finished` or `Failed` when the work has really stopped.
//! - **[`fenced`] tests a gate of its own,** so it passes even if your resource has none.

mod chronicle;
mod floor;
mod hosts;
mod resource;
mod timers;

pub use chronicle::Chronicle;
pub use floor::{drops_only_settled, floor_is_final};
pub use hosts::Hosts;
pub use timers::timers_run;

use alloc::collections::BTreeSet;

use crate::contract_net::award::AwardRule;
use crate::contract_net::contractor::{self, Contractor};
use crate::contract_net::ids::{AgentId, Digest, Epoch, Round, TaskId, Tenure};
use crate::contract_net::ledger::{Agent, Command, Event, NoAward, Phase, ReleaseReason, Task};
use crate::contract_net::manager::{self, Manager};
use crate::contract_net::message::Message;
use crate::contract_net::participant::{Output, Participant, Timer, Write};
use crate::contract_net::rules::Rules;
use crate::machine;
use crate::observe::{Cause, Step};
use crate::outbox::Op;

/// Each award, identified by its task and epoch, is sent to at most one agent.
pub fn single_award(chronicle: &Chronicle) -> bool {
    !chronicle.broken().single_award
}

/// Each award that is written for a task has a higher epoch than the one before.
pub fn epochs_ascend(chronicle: &Chronicle) -> bool {
    !chronicle.broken().epochs_ascend
}

/// At most one result of a task is accepted, and the manager emits `Accepted` for it at most once.
pub fn accepted_once(chronicle: &Chronicle) -> bool {
    !chronicle.broken().accepted_once
}

/// Each accepted result is paid for exactly once. So an agent's earnings are the sum of the prices of its
/// accepted results.
pub fn paid_once<'a, A: AwardRule, R: Rules>(
    participants: impl Iterator<Item = &'a Participant<A, R>>,
    chronicle: &Chronicle,
) -> bool {
    participants
        .filter_map(Participant::manager)
        .all(|manager| manager.ledger().agents().all(|(id, agent)| agent.earned == chronicle.owed(id)))
}

/// A result is accepted only from the agent and in the epoch of the award that is in force. And an agent is told
/// that its result was accepted if, and only if, it was. For a task that is not in its ledger, the manager may say that it cannot tell.
pub fn accepted_current(chronicle: &Chronicle) -> bool {
    !chronicle.broken().accepted_current
}

/// An agent starts a task at most once per award, and each time under a higher epoch. An idempotent task
/// may start again after a restart.
pub fn started_once(chronicle: &Chronicle) -> bool {
    !chronicle.broken().started_once
}

/// The winner of a task bid in that round, for at most the price. If it has bid several times, its latest
/// bid counts.
pub fn award_on_bid(chronicle: &Chronicle) -> bool {
    !chronicle.broken().award_on_bid
}

/// The winner of a round is not rejected in that round. Otherwise it might decline the award.
pub fn rejects_losers(chronicle: &Chronicle) -> bool {
    !chronicle.broken().rejects_losers
}

/// A round ends without an award only if there is no acceptable bid from an agent that has room. The price rises
/// only if nobody was willing to do the task for it. An agent that merely lacked room was willing.
pub fn raise_is_needed(chronicle: &Chronicle) -> bool {
    !chronicle.broken().raise_is_needed
}

/// A contractor takes an award only if it made the winning bid and that bid has not expired. If so, it declines
/// only if it has no slot.
pub fn holds_on_standing_bid(hosts: &Hosts) -> bool {
    !hosts.breaks_word()
}

/// No host works on more tasks than its contractor has room for. A task counts from when the host is told
/// to start until it reports that it has finished or stopped. A host must also stop the work under an earlier
/// award before it begins the same task again.
pub fn within_capacity(hosts: &Hosts) -> bool {
    !hosts.is_over_capacity()
}

/// [`within_capacity`], according to the contractor's own fields.
pub fn within_slots<A: AwardRule, R: Rules>(participant: &Participant<A, R>) -> bool {
    participant.contractor().is_none_or(|contractor| {
        let busy = contractor.works().filter(|(_, work)| work.executing || work.stopping).count();
        u32::try_from(busy).is_ok_and(|busy| busy <= contractor.config().capacity().get())
    })
}

/// When the manager sends an award, that award is in force on its disk.
pub fn durable_before_award<A: AwardRule, R: Rules>(step: &Step<'_, Participant<A, R>>) -> bool {
    step.sends().all(|(disk, to, message)| match message {
        Message::Award { task, epoch, .. } => disk.ledger.task(*task).is_some_and(|task| {
            let award = task.tenure().is_some_and(|it| it.epoch == *epoch && it.agent == AgentId::from(to));
            task.phase == Phase::Awarded && award
        }),
        Message::Announce { .. } | Message::Bid { .. } | Message::Refuse { .. } => true,
        Message::Reject { .. } | Message::Claim { .. } | Message::Go { .. } => true,
        Message::Decline { .. } | Message::Report { .. } | Message::ReportAck { .. } => true,
        Message::Cancel { .. } | Message::Floor { .. } | Message::Gap { .. } => true,
    })
}

/// What a contractor tells the manager about an award is on its disk: that it holds or declined it, or the
/// outcome.
pub fn durable_before_report<A: AwardRule, R: Rules>(step: &Step<'_, Participant<A, R>>) -> bool {
    step.sends().all(|(disk, _, message)| match message {
        Message::Claim { task, epoch, claim } => disk
            .promises
            .get(*task)
            .is_some_and(|it| it.fence == *epoch && it.start == claim.start && it.outcome.is_none()),
        Message::Report { task, epoch, outcome } => {
            disk.promises.get(*task).is_some_and(|it| it.fence == *epoch && it.outcome == Some(*outcome))
        }
        Message::Decline { task, epoch } => disk.promises.fence(*task) >= *epoch,
        Message::Announce { .. } | Message::Bid { .. } | Message::Refuse { .. } => true,
        Message::Award { .. } | Message::Reject { .. } | Message::Go { .. } => true,
        Message::ReportAck { .. } | Message::Cancel { .. } => true,
        Message::Floor { .. } | Message::Gap { .. } => true,
    })
}

/// An award is released as declined only if its holder declined that award.
pub fn release_on_decline(chronicle: &Chronicle) -> bool {
    !chronicle.broken().release_on_decline
}

/// An award is released as failed only when its holder reports that it has failed.
pub fn release_on_failure(chronicle: &Chronicle) -> bool {
    !chronicle.broken().release_on_failure
}

/// An award is released as expired only when the lease of the latest granted claim expires. A timer that
/// was stopped may still expire late, and must not end a later award.
pub fn release_on_expiry(chronicle: &Chronicle) -> bool {
    !chronicle.broken().release_on_expiry
}

/// An award is released before the task is awarded again.
pub fn release_before_award(chronicle: &Chronicle) -> bool {
    !chronicle.broken().release_before_award
}

/// A [`Gate`](crate::contract_net::fence::Gate) recognises the first change of each award, and admits no change under an
/// earlier award than the latest one that it has admitted.
pub fn fenced(chronicle: &Chronicle) -> bool {
    !chronicle.broken().fenced
}

/// Nobody is asked for bids for a task, is awarded it or starts it before all tasks that it depends on are
/// done. If one of them is cancelled or given up, so is the task. And the ledger counts those that are not done.
pub fn dependencies_first<'a, A: AwardRule, R: Rules>(
    participants: impl Iterator<Item = &'a Participant<A, R>>,
    chronicle: &Chronicle,
) -> bool {
    let has_ended = |task: &Task| match task.phase {
        Phase::Waiting { .. } | Phase::Bidding | Phase::Awarded => false,
        Phase::Done | Phase::Cancelled | Phase::Unallocated(_) => true,
    };
    let mut tasks =
        participants.filter_map(Participant::manager).flat_map(|manager| manager.ledger().tasks());
    let mut visited = BTreeSet::new();
    !chronicle.broken().dependencies_first
        && tasks.all(|(id, task)| {
            let waits = match task.phase {
                Phase::Waiting { on } => usize::try_from(on).unwrap_or(usize::MAX),
                Phase::Bidding | Phase::Awarded | Phase::Done => 0,
                Phase::Cancelled | Phase::Unallocated(_) => return true,
            };
            waits == chronicle.waits_for(id)
                && (has_ended(task) || !chronicle.waits_in_vain(id, &mut visited))
        })
}

/// The ledger refuses every command that names an earlier round or award than the current one. So it does no harm
/// if a command arrives late, or from a second manager.
pub fn compare_and_set<A: AwardRule, R: Rules>(participant: &Participant<A, R>) -> bool {
    let Some(manager) = participant.manager() else { return true };
    let (ledger, rules) = (manager.ledger(), manager.config().rules());
    let refuses = |command: Command| ledger.decide(rules, &command).is_err();
    ledger.tasks().all(|(task, known)| {
        let rounds = (1..known.round.get()).map(Round::new).all(|round| {
            let why = NoAward::NoBid;
            refuses(Command::Reannounce { task, round, why })
                && refuses(Command::GiveUp { task, round, why, lowest: None })
        });
        let Some(current) = known.tenure() else { return rounds };
        let others = ledger.agents().map(|(agent, _)| Tenure { agent, ..current });
        let earlier = Epoch::new(current.epoch.get().saturating_sub(1));
        let mut outdated = others.filter(|it| *it != current).chain([Tenure { epoch: earlier, ..current }]);
        rounds
            && outdated.all(|tenure| {
                refuses(Command::Accept { task, tenure, result: Digest::default() })
                    && refuses(Command::Release { task, tenure, cause: ReleaseReason::Expired })
            })
    })
}

/// The winner of a task is a member, can do the task and has room for it, the price is at most the reserve, and no other
/// task is awarded that touches the same thing. This is counted from the tasks in the ledger before the award, without asking the rules.
pub fn award_fits<A: AwardRule, R: Rules>(step: &Step<'_, Participant<A, R>>) -> bool {
    let Some(ledger) = step.before.manager().map(Manager::ledger) else { return true };
    step.performed.iter().all(|op| match op {
        Op::Write(Write::Manager(Command::Award { task, agent, price, .. })) => {
            let holds =
                |it: &Task| it.phase == Phase::Awarded && it.tenure().is_some_and(|it| it.agent == *agent);
            let load = ledger.tasks().filter(|(id, it)| id != task && holds(it)).count();
            let (Some(known), Some(agent)) = (ledger.task(*task), ledger.agent(*agent)) else { return false };
            let has_room = usize::try_from(agent.capacity.get()).is_ok_and(|capacity| load < capacity);
            let can = known.terms.needs.bits() & agent.capabilities.bits() == known.terms.needs.bits();
            let mut others = ledger.tasks().filter(|(id, it)| id != task && it.phase == Phase::Awarded);
            let is_apart = others.all(|(_, other)| other.terms.touches.is_disjoint(&known.terms.touches));
            agent.is_member && can && has_room && *price <= known.reserve && is_apart
        }
        Op::Write(_) | Op::Sync | Op::Send { .. } | Op::Arm(_) | Op::Disarm(_) | Op::Output(_) => true,
    })
}

/// The manager tells its application whenever a task ends, also if that is because of another task.
pub fn tells_ends<A: AwardRule, R: Rules>(step: &Step<'_, Participant<A, R>>) -> bool {
    let told = |task: TaskId| {
        step.performed.iter().any(|op| match op {
            Op::Output(Output::Manager(manager::Output::Happened(event))) => match event {
                Event::Accepted { task: of, .. } | Event::Cancelled { task: of, .. } => *of == task,
                Event::Released { task: of, next: None, .. } => *of == task,
                Event::Unallocated { task: of, .. } => *of == task,
                Event::Created { .. } | Event::Forgotten { .. } | Event::Detached { .. } => false,
                Event::Joined { .. } | Event::Left { .. } | Event::AgentForgotten { .. } => false,
                Event::Reannounced { .. } | Event::Awarded { .. } | Event::Released { .. } => false,
            },
            Op::Output(_) | Op::Write(_) | Op::Sync | Op::Send { .. } | Op::Arm(_) | Op::Disarm(_) => false,
        })
    };
    let (Some(before), Some(after)) = (step.before.manager(), step.after.manager()) else { return true };
    let ended = |manager: &Manager<A, R>, task| {
        manager.ledger().task(task).is_some_and(|known| known.phase.is_terminal())
    };
    let mut tasks = after.ledger().tasks().map(|(task, _)| task);
    let is_event = matches!(step.cause, Cause::Event(_)) && !step.crashed;
    !is_event || tasks.all(|task| ended(before, task) || !ended(after, task) || told(task))
}

/// A contractor's host must stop its work only if the lease of the latest grant expires, or the manager says that the
/// award is over.
pub fn stops_with_reason<A: AwardRule, R: Rules>(step: &Step<'_, Participant<A, R>>) -> bool {
    let stops = |op: &Op<Participant<A, R>>| match op {
        Op::Output(Output::Contractor(contractor::Output::Stop { task, .. })) => Some(*task),
        Op::Output(_) | Op::Write(_) | Op::Sync | Op::Send { .. } | Op::Arm(_) | Op::Disarm(_) => None,
    };
    let Some(before) = step.before.contractor() else { return true };
    step.performed.iter().filter_map(stops).all(|task| match &step.cause {
        Cause::Event(machine::Event::Timer(Timer::Contractor(contractor::Timer::Lease(_, claim)))) => {
            before.work(task).is_some_and(|work| work.granted == Some(*claim))
        }
        Cause::Event(machine::Event::Message { message, .. }) => match message {
            Message::Award { .. } | Message::ReportAck { .. } | Message::Cancel { .. } => true,
            Message::Announce { .. } | Message::Reject { .. } | Message::Go { .. } => false,
            Message::Bid { .. } | Message::Refuse { .. } | Message::Claim { .. } => false,
            Message::Decline { .. } | Message::Report { .. } => false,
            Message::Floor { .. } | Message::Gap { .. } => false,
        },
        Cause::Event(machine::Event::Timer(_) | machine::Event::Input(_)) | Cause::Restart => false,
    })
}

/// At most one agent works on a task at any time. This needs a manager's lease of at least
/// [`manager_minimum`](crate::contract_net::lease::manager_minimum), so a model without time cannot promise
/// it.
pub fn exclusive_execution(hosts: &Hosts) -> bool {
    hosts.tasks().all(|task| hosts.working_on(task).count() <= 1)
}

/// The fields of a participant are consistent with each other.
pub fn sound<A: AwardRule, R: Rules>(participant: &Participant<A, R>) -> bool {
    match participant {
        Participant::Manager(manager) => is_sound_manager(manager),
        Participant::Contractor(contractor) => is_sound_contractor(contractor),
    }
}

fn is_sound_manager<A: AwardRule, R: Rules>(manager: &Manager<A, R>) -> bool {
    let ledger = manager.ledger();
    let able = |needs| {
        let can = move |it: &Agent| it.is_member && it.capabilities.covers(needs);
        let able = ledger.agents().filter(move |(_, it)| can(it)).map(|(agent, _)| agent.node());
        able.filter(|node| *node != manager.id())
    };
    let load = |agent| {
        let holds = |it: &Task| it.tenure().is_some_and(|it| it.agent == agent);
        ledger.tasks().filter(|(_, it)| it.phase == Phase::Awarded && holds(it)).count()
    };
    ledger.tasks().all(|(id, task)| match (manager.auction(id), task.phase) {
        (Some(auction), Phase::Bidding) => {
            auction.round() == task.round
                && auction.invited().all(|node| able(task.terms.needs).any(|member| member == node))
                && auction.is_complete() == auction.answered().eq(auction.invited())
        }
        (None, phase) => phase != Phase::Bidding,
        (Some(_), _) => false,
    }) && ledger.tasks().all(|(id, it)| manager.lease(id).is_some() == (it.phase == Phase::Awarded))
        && ledger.agents().all(|(id, agent)| usize::try_from(agent.load) == Ok(load(id)))
        && ledger.tasks().filter_map(|(_, task)| task.award).all(|award| ledger.agent(award.agent).is_some())
}

fn is_sound_contractor<R: Rules>(contractor: &Contractor<R>) -> bool {
    let finds_all = contractor.calls().all(|(task, call)| contractor.call(task) == Some(call))
        && contractor.works().all(|(task, work)| contractor.work(task) == Some(work))
        && contractor.promises().iter().all(|(task, it)| contractor.promises().get(task) == Some(it));
    finds_all
        && contractor.works().all(|(task, work)| {
            let promise = contractor.promises().get(task);
            let ascends = work.granted < work.pending || work.pending.is_none();
            let held =
                |it: &contractor::Promise| it.fence == work.epoch && it.outcome.is_none() && !it.settled;
            promise.is_some_and(|it| held(it) || work.stopping && it.fence >= work.epoch)
                && work.executing == work.granted.is_some()
                && !(work.stopping && (work.executing || work.pending.is_some()))
                && ascends
                && work.pending.is_none_or(|pending| pending == work.latest)
                && work.granted.is_none_or(|granted| granted <= work.latest)
        })
}
