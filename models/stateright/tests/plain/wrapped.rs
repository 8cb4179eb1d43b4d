//! A user's scenario that wraps a `Market` gets no false alarm, even if its hosts do more than ours.

use std::collections::{BTreeMap, BTreeSet};

use althing::contract_net::participant::{Config, Disk, Input, Participant, Timer};
use althing::contract_net::{Claim, Digest, Published, TaskId, contractor, manager};
use althing::{Event, NodeId, Op};
use althing_stateright::check::fuzz;
use althing_stateright::contract_net::{History, Market};
use althing_stateright::system::{Scenario, StateOf, System};
use proptest::prelude::*;
use stateright::{Expectation, Model, Property};

use crate::properties::seeds;
use crate::size::sized;

proptest! {
    #![proptest_config(ProptestConfig::with_cases(sized(600, 20_000)))]

    #[test]
    fn a_scenario_that_wraps_the_market_gets_no_false_alarm(
        contractors in 1..=3_u8,
        tasks in 1..=3_u8,
        duplicates: bool,
        seed in seeds(),
    ) {
        let market = Market { contractors, tasks, rounds: 4, awards_only: false, rules: Published };
        let system = System { scenario: UnrulyHosts::new(market), max_crashes: 3, max_timeouts: None, duplicates };
        fuzz(&system, &seed)?;
    }
}

/// These hosts also cancel running work, let stopped timers expire, and finish work that must stop.
struct UnrulyHosts {
    market: System<Market<Published>>,
    /// The market's invariants read only the history, so we can put a history into any state to check it.
    blank_state: StateOf<Market<Published>>,
}

impl UnrulyHosts {
    fn new(scenario: Market<Published>) -> Self {
        let market = System { scenario, max_crashes: 0, max_timeouts: None, duplicates: false };
        Self { blank_state: market.init_states().remove(0), market }
    }
}

impl Scenario for UnrulyHosts {
    type Node = Participant;
    type History = History;

    fn inputs(&self, node: &Participant) -> Vec<Input> {
        let mut inputs = self.market.scenario.inputs(node);

        match node {
            Participant::Manager(manager) => {
                let renewed =
                    |(task, _): &(TaskId, _)| manager.lease(*task).is_some_and(|claim| claim.number > 1);
                let tasks = manager.ledger().tasks().filter(renewed);
                inputs.extend(tasks.map(|(task, _)| Input::from(manager::Input::Cancel(task))));
            }
            Participant::Contractor(contractor) => {
                for (task, work) in contractor.works().filter(|(_, work)| work.stopping) {
                    let result = Digest::new(1);
                    inputs.push(contractor::Input::Finished { task, epoch: work.epoch, result }.into());
                }
            }
        }
        inputs
    }

    fn timeouts(&self, node: &Participant, armed: &BTreeSet<Timer>) -> Vec<Timer> {
        let mut timers = self.market.scenario.timeouts(node, armed);

        for (task, _) in node.contractor().into_iter().flat_map(|contractor| contractor.works()) {
            timers.push(contractor::Timer::Lease(task, Claim { start: 0, number: 1 }).into());
        }
        timers
    }

    fn properties() -> Vec<Property<System<Self>>> {
        vec![Property::<System<Self>>::always("the market's invariants", |system, state| {
            let Self { market, blank_state } = &system.scenario;
            let mut carrier = blank_state.clone();
            carrier.history = state.history.clone();

            let mut invariants = market.properties();
            invariants.retain(|property| property.expectation == Expectation::Always);
            invariants.iter().all(|invariant| (invariant.condition)(market, &carrier))
        })]
    }

    fn observe_op(history: &mut History, id: NodeId, op: &Op<Participant>, disk: &Disk) {
        Market::observe_op(history, id, op, disk);
    }

    fn observe_event(history: &mut History, id: NodeId, event: &Event<Participant>) {
        Market::observe_event(history, id, event);
    }

    fn observe_crash(history: &mut History, id: NodeId) {
        Market::<Published>::observe_crash(history, id);
    }

    fn configs(&self) -> BTreeMap<NodeId, Config> {
        self.market.scenario.configs()
    }

    fn setup(&self) -> Vec<(NodeId, Input)> {
        self.market.scenario.setup()
    }
}
