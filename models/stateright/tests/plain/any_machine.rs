//! A scenario can run any machine, also one whose messages are not `Ord`.

use std::collections::BTreeMap;

use althing::raft::{self, Command, Index, Membership, Raft};
use althing::replicated::Replicated;
use althing::{Machine, NodeId, NodeSet, Op};
use althing_stateright::check::{Failure, search};
use althing_stateright::system::{Scenario, System};
use stateright::Property;

#[test]
fn a_search_checks_the_replicated_log() {
    let voters = NodeSet::first(2);
    let members = Membership::new(voters, NodeSet::EMPTY).unwrap();

    let servers = |is_good| {
        let scenario = Nodes::<Raft<Unordered>> {
            configs: voters.iter().map(|id| (id, raft::Config::new(id, members))).collect(),
            is_good,
        };
        System { scenario, max_crashes: 0, max_timeouts: Some(1), duplicates: false }
    };

    search(servers(|server| server.commit() <= server.log().last().index)).unwrap();

    // The same search gets as far as a commit.
    let result = search(servers(|server| server.commit() == Index::default()));
    assert!(matches!(result, Err(Failure::Violated { .. })), "{result:?}");
}

/// The compiler is the test: a replica's messages contain the state and the writes of `M`, which need not be `Ord`.
#[expect(dead_code)]
fn a_search_accepts_any_replicated_machine<M>(system: System<Nodes<Replicated<M>>>) -> Result<usize, Failure>
where
    M: Machine<Durable: althing::Durable<Write: Command>>,
{
    search(system)
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Unordered;

impl Command for Unordered {
    fn bytes(&self) -> u64 {
        1
    }
}

struct Nodes<M: Machine> {
    configs: BTreeMap<NodeId, M::Config>,
    is_good: fn(&M) -> bool,
}

impl<M: Machine> Scenario for Nodes<M> {
    type Node = M;
    type History = ();

    fn properties() -> Vec<Property<System<Self>>> {
        vec![Property::<System<Self>>::always("every node is good", |system, state| {
            state.machines().all(system.scenario.is_good)
        })]
    }

    fn observe_op((): &mut (), _id: NodeId, _op: &Op<M>, _disk: &M::Durable) {}

    fn configs(&self) -> BTreeMap<NodeId, M::Config> {
        self.configs.clone()
    }
}
