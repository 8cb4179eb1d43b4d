//! **No idle wait:** no task waits beside a contractor that would take it, unless a timer is running for it.
//!
//! A manager that awards nothing is safe, so this scenario demands progress. It needs a backlog and a team that changes, which
//! is too much for a search. Take [random runs](crate::check::sample) through it instead.
//!
//! | file | job |
//! |---|---|
//! | this one | says what the hosts do |
//! | `observer` | follows the manager's messages, writes and timers |
//! | `eligibility` | works out from those who may take which task |
//! | `invariants` | compares that with what the manager has done |
//! | `witnesses` | requires the runs to reach the interesting situations |

mod eligibility;
mod invariants;
mod observer;
mod witnesses;

use std::borrow::Borrow;
use std::collections::{BTreeMap, BTreeSet};
use std::iter::repeat_n;
use std::num::NonZeroU32;

use althing::contract_net::ledger::Command;
use althing::contract_net::participant::{Config, Disk, Input, Participant, Timer};
use althing::contract_net::{Contractor, Ledger, LowestCost, Money, Phase, Published, Ratio, Rules};
use althing::contract_net::{TaskId, Terms, contractor, manager};
use althing::{Capabilities, Event, NodeId, Op};
use stateright::Property;

use super::varied::{LARGE_CAPACITY, LARGE_CONTRACTOR, things_of};
use super::{CAPACITY, History, MANAGER, Market, RESERVE, VariedMarket};
use crate::system::{Scenario, StateOf, System};
use observer::Observer;

pub use invariants::{
    ACKS_ARE_TRUE, ASKS_ONLY_WHO_CAN_START, BACKOFFS_HOLD, FEWEST_FAILURES_FIRST, FLOOR_IS_TRUE,
    FORGETS_IN_TIME, NO_IDLE_WAIT, NO_WASTED_BID, OLDEST_FIRST, ONLY_UNWANTED_ROUNDS_END, RECALLS_WAIT,
};

/// All contractors but the first have this capability, and every third task needs it.
const SKILL: Capabilities = Capabilities::from_bits(1);
const ROUNDS: NonZeroU32 = NonZeroU32::new(5).expect("it is not 0");

/// A manager with an endless supply of tasks, and contractors that pass, fail, leave and join.
#[derive(Clone, Copy, Debug)]
pub struct QueueMarket<R> {
    market: Market<R>,
    backlog: usize,
    shares_things: bool,
}

/// What the hosts of a [`QueueMarket`] have seen.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct QueueHistory {
    awards: History,
    queue: Observer,
}

impl Borrow<History> for QueueHistory {
    fn borrow(&self) -> &History {
        &self.awards
    }
}

impl<R> QueueMarket<R> {
    /// The host creates a task whenever fewer than `backlog` tasks have yet to end.
    pub fn new(contractors: u8, backlog: usize, rules: R) -> Self {
        let market = Market { contractors, tasks: 0, rounds: ROUNDS.get(), awards_only: false, rules };
        Self { market, backlog, shares_things: false }
    }

    /// Lets the tasks compete for two things that they touch.
    pub fn sharing_things(self) -> Self {
        Self { shares_things: true, ..self }
    }
}

impl<R: Rules> Scenario for QueueMarket<R> {
    type Node = Participant<LowestCost, R>;
    type History = QueueHistory;

    fn properties() -> Vec<Property<System<Self>>> {
        let mut properties = super::invariants();
        properties.push(super::one_worker_per_thing());
        properties.extend(invariants::all());
        properties.extend(witnesses::all());
        properties
    }

    fn observe_op(history: &mut QueueHistory, id: NodeId, op: &Op<Self::Node>, disk: &Disk) {
        history.awards.observe_op(id, op, disk);
        if id == MANAGER {
            history.queue.observe_op(op, &disk.ledger);
        }
    }

    fn observe_event(history: &mut QueueHistory, id: NodeId, event: &Event<Self::Node>) {
        history.awards.observe_event(id, event);
        history.queue.observe_event(id, event);
    }

    fn observe_crash(history: &mut QueueHistory, id: NodeId) {
        history.awards.observe_crash(id);
        if id == MANAGER {
            history.queue.observe_crash();
        }
    }

    fn describe(history: &QueueHistory) -> String {
        history.queue.describe()
    }

    fn configs(&self) -> BTreeMap<NodeId, Config<LowestCost, R>> {
        VariedMarket::new(self.market).configs()
    }

    fn setup(&self) -> Vec<(NodeId, Input)> {
        self.market.contractor_ids().map(|node| (MANAGER, join(node).into())).collect()
    }

    /// A task's 16th missed deadline moves it to the end of the queue, which the observer does not follow.
    fn timeouts(&self, node: &Self::Node, armed: &BTreeSet<Timer>) -> Vec<Timer> {
        let moves_task = |timer: &Timer| match (node.manager(), *timer) {
            (Some(manager), Timer::Manager(manager::Timer::Bids(task))) => {
                manager.missed_deadlines(task) == 15
            }
            _ => false,
        };
        armed.iter().copied().filter(|timer| !moves_task(timer)).collect()
    }

    /// A random run draws one entry of this list, so an input that is listed more often is more likely.
    fn inputs(&self, node: &Self::Node) -> Vec<Input> {
        match node {
            Participant::Manager(manager) => {
                self.manager_inputs(manager.ledger()).into_iter().map(Input::from).collect()
            }
            Participant::Contractor(contractor) => self.contractor_inputs(contractor),
        }
    }
}

impl<R: Rules> QueueMarket<R> {
    fn manager_inputs(&self, ledger: &Ledger) -> Vec<manager::Input> {
        // The manager refuses most of these, because their tasks have not ended. They keep the other inputs rare.
        let tasks: Vec<_> = ledger.tasks().map(|(task, _)| task).collect();
        let mut inputs: Vec<_> = tasks.into_iter().cycle().take(40).map(manager::Input::Forget).collect();

        let ended = ledger.tasks().filter(|(_, record)| record.phase.is_terminal());
        inputs.extend(repeat_n(manager::Input::ForgetAll(ended.map(|(task, _)| task).collect()), 3));

        if ledger.tasks().filter(|(_, record)| !record.phase.is_terminal()).count() < self.backlog {
            let task = next_task(ledger);
            inputs.extend(repeat_n(manager::Input::Create { task, terms: self.terms(task, ledger) }, 12));
        }

        for node in self.market.contractor_ids() {
            if ledger.agent(node.into()).is_some_and(|agent| agent.is_member) {
                inputs.push(manager::Input::Leave(node));
            } else {
                inputs.extend(repeat_n(join(node), 6));
                inputs.extend(repeat_n(manager::Input::ForgetAgent(node), 3));
            }
        }

        for (task, record) in ledger.tasks() {
            match (task.get() % 4, record.phase) {
                (1, Phase::Awarded) => inputs.extend(repeat_n(manager::Input::Cancel(task), 4)),
                (2, Phase::Bidding | Phase::Waiting { .. }) => inputs.push(manager::Input::Cancel(task)),
                _ => {}
            }
        }
        inputs
    }

    /// A contractor passes on a third of the tasks, and fails at a quarter.
    fn contractor_inputs(&self, contractor: &Contractor<R>) -> Vec<Input> {
        let mut inputs = Vec::new();

        for input in self.market.contractor_inputs(contractor) {
            match input {
                Input::Contractor(contractor::Input::Bid { task, round, .. }) => {
                    inputs.extend(repeat_n(input, 2));
                    inputs.push(contractor::Input::Pass { task, round }.into());
                }
                Input::Contractor(contractor::Input::Finished { .. }) => inputs.extend(repeat_n(input, 3)),
                _ => inputs.push(input),
            }
        }
        inputs
    }

    /// Each feature has its own period, so that the tasks have many combinations of them.
    fn terms(&self, task: TaskId, ledger: &Ledger) -> Terms {
        let number = task.get();
        let mut terms = Terms::new(RESERVE).offered(RESERVE, Ratio::ONE, ROUNDS);

        if number.is_multiple_of(2) {
            // A contractor bids its own number, so at first only contractor 1 is cheap enough.
            terms = terms.offered(Money::new(1), Ratio::new(3, 2).expect("it is above 1"), ROUNDS);
        }
        if number.is_multiple_of(3) {
            terms.needs = SKILL;
        }
        if self.shares_things {
            terms.touches = things_of(task);
        }

        // The chains form a diamond: tasks 4 and 5 wait for task 3, and task 6 waits for both of them.
        let earlier = match number % 7 {
            4 => number - 1..number,
            5 => number - 2..number - 1,
            6 => number - 2..number,
            _ => return terms,
        };
        // The ledger refuses a dependency on a task that has ended without a result.
        let alive =
            ledger.tasks().filter(|(_, record)| !record.phase.is_terminal() || record.result.is_some());
        terms.after(alive.map(|(other, _)| other).filter(|other| earlier.contains(&other.get())))
    }
}

/// The observer, if the manager has just completed a step.
fn after_manager_step<S: Scenario<History = QueueHistory>>(state: &StateOf<S>) -> Option<&Observer> {
    let seen = &state.history.queue;
    (seen.has_news && seen.has_read_disk).then_some(seen)
}

fn join(node: NodeId) -> manager::Input {
    if node == LARGE_CONTRACTOR {
        manager::Input::Join { node, capabilities: Capabilities::NONE, capacity: LARGE_CAPACITY }
    } else {
        manager::Input::Join { node, capabilities: SKILL, capacity: CAPACITY }
    }
}

/// The lowest number that no task has had. The ledger also refuses the numbers of forgotten tasks.
fn next_task(ledger: &Ledger) -> TaskId {
    let is_new = |&task: &TaskId| {
        ledger.decide(Published, &Command::Create { task, terms: Terms::new(RESERVE) }).is_ok()
    };
    (1..).map(TaskId::new).find(is_new).expect("the numbers do not run out")
}
