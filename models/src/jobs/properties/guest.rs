//! The promises of a contractor that one step or one state can show.

use std::collections::BTreeSet;

use althing::contract_net::TaskId;
use althing::contract_net::jobs::session::{self, Input, Order, Reply, Report};
use althing::contract_net::jobs::{ContractorInput, ContractorOutput, Message, Timer};
use althing::observe::Step;
use althing::{Event, NodeId};
use althing_check::Cell;

use super::links::messages;
use crate::effects::{STRANGER, event, outputs, sent, try_step};
use crate::jobs::Node;
use crate::jobs::environment::result;
use crate::jobs::guest::Guest;

/// A live contractor before and after an event that no crash has interrupted.
fn handled<'a>(step: &Step<'a, Node>) -> Option<(&'a Guest, &'a Event<Node>, &'a Guest)> {
    let live = |node: &'a Node| node.as_session().filter(|it| it.inner.is_some());
    Some((live(step.before)?, event(step).filter(|_| !step.crashed)?, live(step.after)?))
}

fn received(event: &Event<Node>) -> Option<&session::Message> {
    if let Event::Message { message: Message::Session(message), .. } = event { Some(message) } else { None }
}

fn replies<'a>(step: &Step<'a, Node>) -> impl Iterator<Item = &'a Reply> + use<'a> {
    messages(step).flat_map(|(_, it)| {
        if let session::Message::Replies { replies, .. } = it { &replies[..] } else { &[] }
    })
}

fn unreported(guest: &Guest) -> BTreeSet<TaskId> {
    guest.inner.iter().flat_map(|it| it.unreported()).collect()
}

fn lease(guest: &Guest) -> Option<Timer> {
    guest.inner.as_ref()?.lease()
}

/// If the step has opened a link, returns the awards that are still in force.
fn welcome<'a>(step: &Step<'a, Node>, event: &'a Event<Node>) -> Option<&'a [TaskId]> {
    let session::Message::Welcome { attempts, .. } = received(event)? else { return None };
    messages(step).any(|(_, it)| matches!(it, session::Message::Renew { .. })).then_some(attempts)
}

/// A result is kept if and only if its work was not told to stop. Its report says whether threads may be left.
pub(super) fn only_leased_work_counts(step: &Step<'_, Node>) -> bool {
    let Some((before, Event::Input(Node::Session(input)), after)) = handled(step) else { return true };
    let (attempt, has_result, has_stopped) = match *input {
        Input::Answer(ContractorInput::Ended(attempt, ref result)) => {
            (attempt, result.is_some(), result.is_some())
        }
        Input::Answer(ContractorInput::Stopping(attempt, _)) => (attempt, true, false),
        Input::Stopped(attempt) => (attempt, false, true),
        Input::Retry(attempt, _) => (attempt, false, false),
        _ => return true,
    };
    unreported(after).contains(&attempt) == (has_result && before.running.contains_key(&attempt))
        && replies(step).all(|reply| match reply {
            Reply::Report(_, Report::Done { is_stopping, .. } | Report::Returned { is_stopping }) => {
                *is_stopping != has_stopped
            }
            _ => true,
        })
}

/// A contractor sends only the results that it keeps, each for its own attempt.
pub(super) fn only_kept_results_are_sent(step: &Step<'_, Node>) -> bool {
    let Some((_, _, after)) = handled(step) else { return true };
    replies(step).all(|reply| match reply {
        Reply::Report(attempt, Report::Done { result: reported, .. }) => {
            unreported(after).contains(attempt) && *reported == result(*attempt)
        }
        _ => true,
    })
}

/// A result stays until the manager has answered, and each new link carries it again.
pub(super) fn results_wait(step: &Step<'_, Node>) -> bool {
    let Some((before, event, after)) = handled(step) else { return true };
    let is_sent =
        |id| replies(step).any(|it| matches!(it, Reply::Report(said, Report::Done { .. }) if *said == id));
    let is_acknowledged = |id| matches!(received(event), Some(session::Message::Orders { orders, .. }) if orders.contains(&Order::Ack(id)));
    unreported(before).into_iter().all(|id| match welcome(step, event) {
        Some(in_force) => [unreported(after).contains(&id), is_sent(id)] == [in_force.contains(&id); 2],
        None => unreported(after).contains(&id) || is_acknowledged(id),
    })
}

/// Work is stopped exactly when its lease ends, its award is over, or the contractor gives it back. No report comes before
/// its end.
pub(super) fn work_stops_for_cause(step: &Step<'_, Node>) -> bool {
    let Some((before, event, after)) = handled(step) else { return true };
    let ends = |attempt: &TaskId| match (event, received(event)) {
        (Event::Input(Node::Session(Input::GiveBack)), _) => true,
        (Event::Timer(Node::Session(timer)), _) => lease(before) == Some(*timer),
        (_, Some(session::Message::Grant { revoked, .. })) => {
            lease(before) != lease(after) && revoked.contains(attempt)
        }
        _ => welcome(step, event).is_some_and(|in_force| !in_force.contains(attempt)),
    };
    let stopped = outputs(step.performed).filter_map(|output| match output {
        Node::Session(ContractorOutput::Stop(attempt)) => Some(*attempt),
        _ => None,
    });
    let goes_on = |id| after.running.contains_key(id) || after.stopping.contains(id);
    stopped.eq(before.running.keys().copied().filter(ends))
        && !replies(step).any(|reply| matches!(reply, Reply::Report(id, _) if goes_on(id)))
}

/// A contractor passes on its application's answer. It starts no work beyond its capacity, and none once it is leaving.
pub(super) fn bids_are_faithful(step: &Step<'_, Node>, capacity: u8) -> bool {
    let Some((before, event, after)) = handled(step) else { return true };
    let has_started =
        outputs(step.performed).any(|it| matches!(it, Node::Session(ContractorOutput::Start(..))));
    let is_answer = |said| matches!(event, Event::Input(Node::Session(Input::Answer(ContractorInput::Bid(_, cost)))) if cost == said);
    replies(step).all(|reply| if let Reply::Bid(_, cost) = reply { is_answer(cost) } else { true })
        && after.running.len() + after.stopping.len() <= capacity.into()
        && !(has_started && before.is_leaving)
}

/// Work starts only if the application has priced it beside all other running work, and has not passed on it since.
pub(super) fn bids_are_true(step: &Step<'_, Node>) -> bool {
    let Some((before, event, after)) = handled(step) else { return true };
    outputs(step.performed).all(|output| {
        let Node::Session(ContractorOutput::Start(attempt, task)) = output else { return true };
        let has_passed = matches!(event, Event::Input(Node::Session(Input::Answer(ContractorInput::Bid(question, None))))
            if before.questions.get(question) == Some(task));
        let beside = after.running.keys().rfind(|other| *other < attempt);
        !has_passed && beside <= before.asked_beside.get(task)
    })
}

/// Work whose award is over takes room until it has stopped, and only the contractor knows of it. So this grants the first
/// lease of each new link on a copy, and reads the capacity that the manager would be told.
pub(super) fn orphans_take_room(step: &Step<'_, Node>, capacity: u8) -> bool {
    let Some((_, event, after)) = handled(step) else { return true };
    let Some(in_force) = welcome(step, event) else { return true };
    let orphans = after.stopping.iter().filter(|attempt| !in_force.contains(attempt)).count();
    messages(step).all(|(manager, request)| {
        let session::Message::Renew { number, link } = *request else { return true };
        let grant = Message::Session(session::Message::Grant { number, link, revoked: Vec::new() });
        let (_, ops) = try_step(after, Event::Message { from: manager, message: grant });
        sent(&ops).all(|(_, message)| {
            let Message::Session(session::Message::Replies { replies, .. }) = message else { return true };
            let [Reply::Capacity(told, _)] = replies[..] else { return true };
            told as usize + orphans == usize::from(capacity)
        })
    })
}

/// Work has the timer of a lease. A contractor either asks for a link or renews, and has at most one request pending.
pub(super) fn timers_run(cell: &Cell<Node>) -> bool {
    let Some(guest) = cell.machine.as_session().filter(|it| it.inner.is_some()) else { return true };
    let count = |is_chosen: fn(Timer) -> bool| {
        cell.timers.iter().filter(|it| it.as_session().is_some_and(|it| is_chosen(*it))).count()
    };
    let renews = count(|it| matches!(it, Timer::Session(session::Timer::Renew, _)));
    let leases = count(|it| matches!(it, Timer::Session(session::Timer::Lease(_), _)));
    lease(guest).map_or(guest.running.is_empty(), |timer| cell.timers.contains(&Node::Session(timer)))
        && count(|it| it == Timer::Hello) + renews == 1
        && leases <= usize::from(lease(guest).is_some()) + renews
}

/// A contractor that has left in touch with its manager holds no award, so no job waits for its lease.
pub(super) fn leaves_nothing_behind(nodes: &[&Node]) -> bool {
    let has_left = |it: &&Guest| it.inner.as_ref().is_some_and(|it| it.has_left() && it.lease().is_some());
    let holds =
        |node: NodeId| nodes.iter().filter_map(|it| it.as_manager()).any(|it| !it.awards_of(node).is_empty());
    nodes
        .iter()
        .filter_map(|node| node.as_session())
        .filter(has_left)
        .all(|it| !holds(it.id) && it.running.is_empty())
}

/// The same message would do nothing if it did not come from the manager.
pub(super) fn strangers_are_harmless(step: &Step<'_, Node>) -> bool {
    let Some((before, Event::Message { message, .. }, _)) = handled(step) else { return true };
    let (after, ops) = try_step(before, Event::Message { from: STRANGER, message: message.clone() });
    after == *before && ops.is_empty()
}
