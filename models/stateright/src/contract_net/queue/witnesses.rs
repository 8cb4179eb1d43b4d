//! Situations that some run must reach. Without them, an invariant of the queue could hold only because too little happens.

use althing::contract_net::ledger::Event as Change;
use althing::contract_net::manager::Timer;
use althing::contract_net::{Ack, Message};
use stateright::Property;

use super::QueueHistory;
use super::observer::{Answer, FRONT, Observer};
use crate::system::{Scenario, StateOf, System};

/// At least one witness for each invariant, in the same order.
pub(super) fn all<S: Scenario<History = QueueHistory>>() -> Vec<Property<System<S>>> {
    let sometimes = Property::<System<S>>::sometimes;

    vec![
        sometimes("a task waits for a recall", |_, state| is_seen::<S>(state, waits_for_recall)),
        sometimes("an award skips a silent member", |_, state| is_seen::<S>(state, skips_silent_member)),
        sometimes("a dead worker's task overtakes", |_, state| is_seen::<S>(state, overtakes)),
        sometimes("a round ends without an award", |_, state| is_seen::<S>(state, Observer::ends_round)),
        sometimes("a dependent task is announced", |_, state| is_seen::<S>(state, announces_dependent)),
        sometimes("a failed contractor is asked again", |_, state| is_seen::<S>(state, asks_after_failure)),
        sometimes("the whole team backs off", |_, state| is_seen::<S>(state, team_backs_off)),
        sometimes("the wait before a recall doubles", |_, state| is_seen::<S>(state, doubles_recall_wait)),
        sometimes("an open task holds the floor down", |_, state| is_seen::<S>(state, holds_floor_down)),
        sometimes("a winner hears of one of several gaps", |_, state| is_seen::<S>(state, rotates_gaps)),
        sometimes("a task waits to be forgotten", |_, state| is_seen::<S>(state, delays_forgetting)),
        sometimes("a chain is cut", |_, state| is_seen::<S>(state, cuts_chain)),
        sometimes("several tasks are forgotten at once", |_, state| is_seen::<S>(state, forgets_several)),
        sometimes("an award keeps an account", |_, state| is_seen::<S>(state, keeps_account)),
        sometimes("an account is forgotten", |_, state| is_seen::<S>(state, forgets_account)),
        sometimes("a forgotten task is reported", |_, state| is_seen::<S>(state, acks_forgotten_task)),
    ]
}

fn is_seen<S: Scenario<History = QueueHistory>>(state: &StateOf<S>, witness: fn(&Observer) -> bool) -> bool {
    super::after_manager_step::<S>(state).is_some_and(witness)
}

fn waits_for_recall(seen: &Observer) -> bool {
    seen.auctions.values().any(|auction| {
        let could_take = |node| seen.free_slots(node) > 0 && seen.is_turn_of(node, auction);
        !seen.is_announced(auction.task) && auction.with(Answer::Passed).any(could_take)
    })
}

fn skips_silent_member(seen: &Observer) -> bool {
    seen.step.expired.is_none()
        && seen.award().is_some_and(|(_, auction)| auction.with(Answer::Pending).count() > 0)
}

fn overtakes(seen: &Observer) -> bool {
    seen.award().is_some_and(|(_, auction)| auction.place == FRONT && !seen.auctions.is_empty())
}

fn announces_dependent(seen: &Observer) -> bool {
    seen.announcements().any(|(_, auction)| !seen.terms(auction.task).after.is_empty())
}

fn asks_after_failure(seen: &Observer) -> bool {
    seen.announcements().any(|(node, auction)| seen.failures_at(auction.task).contains(&node))
}

fn team_backs_off(seen: &Observer) -> bool {
    seen.auctions
        .values()
        .any(|auction| auction.backoff.is_some() && seen.failures_at(auction.task).len() > 1)
}

fn doubles_recall_wait(seen: &Observer) -> bool {
    seen.timers.iter().any(|timer| matches!(timer, Timer::Recall(_, 2..)))
}

fn holds_floor_down(seen: &Observer) -> bool {
    seen.award().is_some() && seen.floor < seen.first_new_task
}

fn rotates_gaps(seen: &Observer) -> bool {
    seen.step.previous_gap.is_some() && seen.gaps().len() > 1
}

fn delays_forgetting(seen: &Observer) -> bool {
    seen.to_forget.iter().any(|task| seen.ledger.task(*task).is_some())
}

fn cuts_chain(seen: &Observer) -> bool {
    seen.detached().next().is_some() && seen.forgotten().next().is_some()
}

fn forgets_several(seen: &Observer) -> bool {
    seen.forgotten().count() > 1
}

fn keeps_account(seen: &Observer) -> bool {
    seen.step.agent_to_forget.is_some_and(|node| seen.is_named(node))
}

fn forgets_account(seen: &Observer) -> bool {
    matches!(seen.step.changes[..], [Change::AgentForgotten { .. }])
}

fn acks_forgotten_task(seen: &Observer) -> bool {
    seen.step
        .sent
        .iter()
        .any(|(_, message)| matches!(message, Message::ReportAck { ack: Ack::Forgotten, .. }))
}
