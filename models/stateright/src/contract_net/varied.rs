//! The contract net of the random runs and the fuzzer, with cases that would make a search too large.

use std::collections::{BTreeMap, BTreeSet};
use std::num::NonZeroU32;
use std::sync::Arc;

use althing::contract_net::participant::{Config, Disk, Input, Participant, Timer};
use althing::contract_net::{Claim, LowestCost, Manager, Rules, TaskId, contractor, manager};
use althing::{Event, NodeId, Op};
use stateright::Property;

use super::{History, MANAGER, Market};
use crate::system::{Scenario, System};

pub(super) const LARGE_CONTRACTOR: NodeId = NodeId::outside(1);
pub(super) const LARGE_CAPACITY: NonZeroU32 = NonZeroU32::new(2).expect("it is not 0");

/// A [`Market`] with three differences:
///
/// - The first contractor has two slots.
/// - Every second task is idempotent, so its work resumes after a crash.
/// - Once all tasks have ended, the manager's host tries to create them again, also those that it has forgotten.
#[derive(Clone, Copy, Debug)]
pub struct VariedMarket<R> {
    market: Market<R>,
    shares_things: bool,
}

impl<R> VariedMarket<R> {
    /// Wraps this market. Work can resume only if the market has at least two tasks, and is not `awards_only`.
    pub fn new(market: Market<R>) -> Self {
        Self { market, shares_things: false }
    }

    /// Lets the tasks compete for two things that they touch, and lets the host cancel those with odd numbers.
    pub fn sharing_things(self) -> Self {
        Self { shares_things: true, ..self }
    }
}

impl<R: Rules> Scenario for VariedMarket<R> {
    type Node = Participant<LowestCost, R>;
    type History = History;

    fn configs(&self) -> BTreeMap<NodeId, Config<LowestCost, R>> {
        let mut configs = self.market.configs();

        if let Some(config) = configs.get_mut(&LARGE_CONTRACTOR) {
            let large = contractor::Config::new(LARGE_CONTRACTOR, MANAGER, LARGE_CAPACITY);
            *config = Config::Contractor(large.expect("it is not the manager").with_rules(self.market.rules));
        }
        configs
    }

    fn setup(&self) -> Vec<(NodeId, Input)> {
        let mut setup = self.market.setup();

        for (_, input) in &mut setup {
            match input {
                Input::Manager(manager::Input::Join { node: LARGE_CONTRACTOR, capacity, .. }) => {
                    *capacity = LARGE_CAPACITY;
                }
                Input::Manager(manager::Input::Create { task, terms }) => {
                    terms.idempotent = task.get().is_multiple_of(2);
                    if self.shares_things {
                        terms.touches = things_of(*task);
                    }
                }
                _ => {}
            }
        }
        setup
    }

    fn inputs(&self, node: &Self::Node) -> Vec<Input> {
        let mut inputs = self.market.inputs(node);
        let Participant::Manager(manager) = node else { return inputs };

        if self.shares_things {
            inputs.extend(cancellations(manager));
        }

        // If the host did not wait for all tasks, its refused requests would fill a random run.
        if manager.ledger().tasks().all(|(_, record)| record.phase.is_terminal()) {
            for (_, input) in self.setup() {
                if matches!(input, Input::Manager(manager::Input::Create { .. })) {
                    inputs.push(input);
                }
            }
        }
        inputs
    }

    fn properties() -> Vec<Property<System<Self>>> {
        let mut properties = super::properties();
        properties.push(super::one_worker_per_thing());
        properties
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

    fn timeouts(&self, node: &Self::Node, armed: &BTreeSet<Timer>) -> Vec<Timer> {
        self.market.timeouts(node, armed)
    }

    fn may_crash(&self, id: NodeId) -> bool {
        self.market.may_crash(id)
    }
}

/// The first two tasks can run together, and the third waits for both.
pub(super) fn things_of(task: TaskId) -> BTreeSet<Arc<str>> {
    let things: &[&str] = match task.get() % 5 {
        1 | 4 => &["left"],
        2 => &["right"],
        3 => &["left", "right"],
        _ => &[],
    };
    things.iter().copied().map(Arc::from).collect()
}

/// The host cancels tasks only while some claim is granted. Otherwise most random runs would lose them before any work.
fn cancellations<R: Rules>(manager: &Manager<LowestCost, R>) -> Vec<Input> {
    let is_granted = |task| manager.lease(task).is_some_and(|claim| claim > Claim::default());
    let mut inputs = Vec::new();

    if manager.ledger().tasks().any(|(task, _)| is_granted(task)) {
        for (task, record) in manager.ledger().tasks() {
            if !task.get().is_multiple_of(2) && !record.phase.is_terminal() {
                inputs.push(manager::Input::Cancel(task).into());
            }
        }
    }
    inputs
}
