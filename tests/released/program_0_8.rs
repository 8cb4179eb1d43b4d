//! A program written against what release 0.8.0 added. **Never adapt it:** if it fails, a user's program fails too.
//!
//! Nothing calls these functions. The compiler type-checks them without generating code, which keeps the build fast.
#![allow(deprecated)]
#![expect(dead_code)]

use std::borrow::Borrow;
use std::collections::BTreeMap;

use althing::coordination::usl::{Fit, ThroughputLaw};
use althing::{Machine, NodeId, Op};
use althing_stateright::check::{self, Failure};
use althing_stateright::contract_net;
use althing_stateright::election::{self, Servers};
use althing_stateright::forging::{ForgingMarket, ForgingServers};
use althing_stateright::mutants::{ContractNetMutant, ElectionMutant};
use althing_stateright::system::{Envelope, Scenario, System};
use stateright::{Model, Property};

const PROPERTIES: [&str; 2] = [contract_net::ONLY_HOLDERS_WORK, contract_net::NO_EARLY_RELEASE];

fn chosen_law(fit: &Fit) -> ThroughputLaw {
    fit.chosen_law()
}

fn forging_election(servers: Servers<ElectionMutant>) -> Result<usize, Failure> {
    let system: System<ForgingServers<ElectionMutant>> = ForgingServers::system(servers);
    let _: &election::History = &system.init_states()[0].history;
    let _: &Servers<ElectionMutant> = system.scenario.borrow();

    search_with_progress(system)
}

fn forging_market(contractors: u8, rounds: u8, rules: ContractNetMutant) -> Result<usize, Failure> {
    let system: System<ForgingMarket<ContractNetMutant>> = ForgingMarket::system(contractors, rounds, rules);
    let _: &contract_net::History = &system.init_states()[0].history;

    search_with_progress(system)
}

/// The callback borrows a local variable mutably, so it is neither `Fn` nor `'static`.
fn search_with_progress<S>(system: System<S>) -> Result<usize, Failure>
where
    S: Scenario + Clone + Send + Sync + 'static,
{
    let mut counts: Vec<usize> = Vec::new();
    check::search_on_all_cores(system, |states| counts.push(states))
}

fn envelope<Message>(from: NodeId, to: NodeId, message: Message) -> Envelope<Message> {
    Envelope::new(from, to, message)
}

/// A scenario that overrides every new method.
struct Forging<M: Machine> {
    configs: BTreeMap<NodeId, M::Config>,
    forged: Vec<Envelope<M::Message>>,
}

impl<M: Machine<Message: Ord>> Scenario for Forging<M> {
    type Node = M;
    type History = Option<NodeId>;

    fn properties() -> Vec<Property<System<Self>>> {
        Vec::new()
    }

    fn observe_op(_: &mut Option<NodeId>, _: NodeId, _: &Op<M>, _: &M::Durable) {}

    fn observe_crash(last_crashed: &mut Option<NodeId>, id: NodeId) {
        *last_crashed = Some(id);
    }

    fn configs(&self) -> BTreeMap<NodeId, M::Config> {
        self.configs.clone()
    }

    fn counts_crashes(&self) -> bool {
        false
    }

    fn forged(&self) -> &[Envelope<M::Message>] {
        &self.forged
    }
}
