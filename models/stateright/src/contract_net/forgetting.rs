//! A search for the dangers of forgetting a task.
//!
//! A contractor's promise is what stops it from taking one award twice. Once the manager has forgotten the task, the
//! contractor drops that promise, but old messages may still be in flight:
//!
//! ```text
//! in time   Announce, Award, Go   the contractor works, and reports the result
//!           Floor                 it drops its promise
//! late      Announce, Award, Go   only the floor stops it from working again
//! ```
//!
//! The manager runs a similar risk. If it forgets a cancelled task too early, a restart frees that task's things.

use std::collections::{BTreeMap, BTreeSet};

use althing::contract_net::participant::{Config, Disk, Input, Participant, Timer};
use althing::contract_net::{LowestCost, Message, Phase, Rules, TaskId, contractor, manager};
use althing::{Event, NodeId, Op};
use stateright::{Model, Property};

use super::{History, Market, is_renewal};
use crate::system::{Action, Scenario, StateOf, System};

const FIRST_TASK: TaskId = TaskId::new(1);
const SECOND_TASK: TaskId = TaskId::new(2);

/// A [`Market`] with one contractor, and two tasks that touch the same thing.
///
/// The first task can end in any way, also by a cancellation, and then be forgotten. The second task only waits for the thing
/// and starts, which keeps the search small. No lease is renewed.
#[derive(Clone, Copy, Debug)]
pub struct ForgettingMarket<R> {
    market: Market<R>,
}

impl<R: Rules> ForgettingMarket<R> {
    /// Builds a system with one crash, any number of timeouts, and a network that repeats messages. It forges none.
    pub fn system(rules: R) -> System<Self> {
        let market = Market { contractors: 1, tasks: 2, rounds: 1, awards_only: false, rules };
        System { scenario: Self { market }, max_crashes: 1, max_timeouts: None, duplicates: true }
    }
}

impl<R: Rules> Scenario for ForgettingMarket<R> {
    type Node = Participant<LowestCost, R>;
    type History = History;

    fn properties() -> Vec<Property<System<Self>>> {
        let mut properties = super::invariants();
        properties.push(super::one_worker_per_thing());

        // Without these, a floor that never rises and things that are kept for ever would pass.
        properties.push(Property::sometimes("old messages arrive below the floor", old_messages_can_arrive));
        properties.push(Property::sometimes("a cancelled task's thing is passed on", thing_is_passed_on));
        properties
    }

    fn setup(&self) -> Vec<(NodeId, Input)> {
        let mut setup = self.market.setup();

        for (_, input) in &mut setup {
            if let Input::Manager(manager::Input::Create { terms, .. }) = input {
                terms.touches.insert("file".into());
            }
        }
        setup
    }

    fn inputs(&self, node: &Self::Node) -> Vec<Input> {
        let mut inputs = self.market.inputs(node);
        inputs.retain(|input| !ends_second_task(input));

        let first_task = node.manager().and_then(|manager| manager.ledger().task(FIRST_TASK));
        if first_task.is_some_and(|record| record.phase == Phase::Awarded) {
            inputs.push(manager::Input::Cancel(FIRST_TASK).into());
        }
        inputs
    }

    fn timeouts(&self, node: &Self::Node, armed: &BTreeSet<Timer>) -> Vec<Timer> {
        let mut timers = self.market.timeouts(node, armed);
        timers.retain(|timer| !is_renewal(timer) && !is_deadline_of_second_task(timer));
        timers
    }

    // The rest is the same as in `Market`.

    fn observe_op(history: &mut History, id: NodeId, op: &Op<Self::Node>, disk: &Disk) {
        Market::observe_op(history, id, op, disk);
    }

    fn observe_event(history: &mut History, id: NodeId, event: &Event<Self::Node>) {
        Market::observe_event(history, id, event);
    }

    fn observe_crash(history: &mut History, id: NodeId) {
        Market::<R>::observe_crash(history, id);
    }

    fn describe(history: &History) -> String {
        Market::<R>::describe(history)
    }

    fn configs(&self) -> BTreeMap<NodeId, Config<LowestCost, R>> {
        self.market.configs()
    }
}

/// Whether the contractor can now get an announcement, an award and a grant of a task whose promise it has dropped.
/// A search takes every possible action, so it then delivers them in every order.
fn old_messages_can_arrive<R: Rules>(
    system: &System<ForgettingMarket<R>>,
    state: &StateOf<ForgettingMarket<R>>,
) -> bool {
    let mut contractors = state.machines().filter_map(Participant::contractor);
    if !contractors.any(|contractor| contractor.promises().floor() > FIRST_TASK) {
        return false;
    }

    let mut actions = Vec::new();
    system.actions(state, &mut actions);
    let can_arrive = |is_wanted: fn(&Message) -> bool| {
        actions.iter().any(
            |action| matches!(action, Action::Step(_, Event::Message { message, .. }) if is_wanted(message)),
        )
    };

    can_arrive(|message| matches!(message, Message::Announce { task: FIRST_TASK, .. }))
        && can_arrive(|message| matches!(message, Message::Award { task: FIRST_TASK, .. }))
        && can_arrive(|message| matches!(message, Message::Go { task: FIRST_TASK, .. }))
}

fn thing_is_passed_on<R: Rules>(
    _: &System<ForgettingMarket<R>>,
    state: &StateOf<ForgettingMarket<R>>,
) -> bool {
    let history = &state.history;
    let is_first_cancelled = history.ever_sent().any(|award| history.is_cancelled(award));

    is_first_cancelled
        && history.share_a_thing(FIRST_TASK, SECOND_TASK)
        && history.running().any(|award| award.task == SECOND_TASK)
}

fn ends_second_task(input: &Input) -> bool {
    use contractor::Input::{Failed, Finished};

    matches!(input, Input::Contractor(Finished { task: SECOND_TASK, .. } | Failed { task: SECOND_TASK, .. }))
}

fn is_deadline_of_second_task(timer: &Timer) -> bool {
    matches!(
        timer,
        Timer::Manager(manager::Timer::Bids(SECOND_TASK) | manager::Timer::Lease(SECOND_TASK, ..))
            | Timer::Contractor(
                contractor::Timer::Bid(SECOND_TASK) | contractor::Timer::Lease(SECOND_TASK, _)
            )
    )
}
