//! Our engine finds as many states as stateright does in the plain model of [`stateright`](crate::stateright).
//!
//! The two share only the machines and their inputs. A crash is left out, because the kit also crashes a node in the
//! middle of a step.

use std::collections::BTreeSet;

use althing::contract_net::{Epoch, Message, Published};
use althing::observe::{History, Step};
use althing::{Event, NodeId};
use althing_check::{Cluster, Faults, Limits, Network};
use stateright::{Checker, Model};

use crate::stateright::{NetModel, Node, bid, configs, may_expire, setup};

/// What the plain model remembers of the past.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct Awards(BTreeSet<(Epoch, NodeId)>);

impl History<Node<Published>> for Awards {
    fn observe(&mut self, step: &Step<'_, Node<Published>>) {
        for (_, to, message) in step.sends() {
            if let Message::Award { epoch, .. } = message {
                self.0.insert((*epoch, to));
            }
        }
    }
}

#[test]
fn the_kit_finds_as_many_states_as_stateright() {
    let cluster = Cluster::<Node<Published>, Awards>::new(configs(Published))
        .network(Network::InFlight)
        .faults(Faults { losses: 1, ..Faults::default() })
        .first(setup().map(|input| (NodeId::outside(0), input)))
        .choices(|node| Vec::from_iter(bid(node)))
        .environment(|node, event| match event {
            Event::Timer(timer) => may_expire(&(node.id(), *timer)),
            Event::Message { .. } | Event::Input(_) => true,
        })
        .sometimes("an award", |view| !view.history().0.is_empty());
    let report = cluster.into_space().verify_in_full(&Limits::default());
    assert!(report.is_ok(), "{report}");
    let checker =
        NetModel { may_crash: false, rules: Published, tamper: |_| {} }.checker().spawn_bfs().join();
    assert_eq!(report.progress.unique_states, checker.unique_state_count());
}
