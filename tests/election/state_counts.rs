//! Our engine finds as many states as stateright does in the plain model of [`stateright`](crate::stateright).
//!
//! The two share only the machine. A crash is left out, because the kit also crashes a server in the middle of a step.

use std::collections::BTreeSet;

use althing::observe::{History, Step};
use althing::raft::election::{Election, Published, Term, Timer};
use althing::{Event, NodeId, NodeSet};
use althing_check::{Cluster, Faults, Limits, Network};
use stateright::{Checker, Model};

use crate::stateright::{ElectionModel, three_servers};

/// What the plain model remembers of the past.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct Leaders(BTreeSet<(Term, NodeId)>);

impl History<Election> for Leaders {
    fn observe(&mut self, step: &Step<'_, Election>) {
        self.0.extend(step.after.is_leader().then_some((step.after.term(), step.node)));
    }
}

#[test]
fn the_kit_finds_as_many_states_as_stateright() {
    for (servers, last_term, losses) in [(3, 1, 1), (2, 2, 2)] {
        let servers = NodeSet::first(servers);
        let last_term = Term::new(last_term);
        let model = ElectionModel { servers, last_term, losses, crashes: 0, ..three_servers(Published) };
        let cluster = Cluster::<Election, Leaders>::new(servers.iter().map(|id| model.config(id)))
            .network(Network::InFlight)
            .faults(Faults { losses, ..Faults::default() })
            .environment(move |server, event| match event {
                Event::Timer(timer) => *timer == Timer::Election && server.term() < last_term,
                Event::Message { .. } | Event::Input(_) => true,
            })
            .sometimes("a leader", |view| !view.history().0.is_empty());
        let report = cluster.into_space().verify_in_full(&Limits::default());
        assert!(report.is_ok(), "{report}");
        let states = model.checker().spawn_bfs().join().unique_state_count();
        assert_eq!(report.progress.unique_states, states, "{servers:?}");
    }
}
