//! Serves stateright's Explorer, a web page for stepping through the states of a cluster.

use std::fmt;
use std::net::SocketAddr;

use stateright::Model;

use crate::base::claim::Claim;
use crate::base::graph::Graph;
use crate::record;
use crate::space::Space;
use crate::space::state::{Action, State};
use crate::tools::stateright::Checked;

impl Space {
    /// Serves stateright's Explorer at this address until the process ends. Open the address in a
    /// browser to step through the states.
    pub fn serve(self, address: SocketAddr) {
        Checked::new(Explored { space: self }).checker().serve(address);
    }
}

/// A space whose states and actions print as readable text.
struct Explored {
    space: Space,
}

#[derive(Clone, PartialEq, Eq, Hash)]
struct Shown {
    state: State,
    words: String,
}

impl fmt::Debug for Shown {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.words)
    }
}

#[derive(Clone, PartialEq, Eq)]
struct Named {
    action: Action,
    words: String,
}

impl fmt::Debug for Named {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.words)
    }
}

impl Explored {
    fn show(&self, state: State) -> Shown {
        let (space, behaviour) = (&self.space, &self.space.behaviour);
        let mut words = String::new();
        for cell in &space.cells(&state)[..space.settings.nodes] {
            words += &format!("{}\n", behaviour.describe_fully(*cell));
        }
        words += "network:\n";
        for message in state.network.iter() {
            words += &format!("  to {}: {:?}\n", space.node_of(message), behaviour.event(message));
        }
        let history = behaviour.describe_observers(space.history(&state));
        words += &format!("faults left: {:?}\nhistory: {history}\n", state.left);
        if space.settings.has_budgets {
            words += &format!("budgets left: {:?}\n", state.budgets);
        }
        Shown { state, words }
    }
}

impl Graph for Explored {
    type State = Shown;
    type Action = Named;

    fn initial(&self) -> Vec<Shown> {
        Graph::initial(&self.space).into_iter().map(|state| self.show(state)).collect()
    }

    fn actions(&self, state: &Shown, actions: &mut Vec<Named>) {
        let mut plain = Vec::new();
        self.space.actions(&state.state, &mut plain);
        actions.extend(plain.into_iter().map(|action| {
            let line = record::line(&self.space, 0, &state.state, action);
            Named { action, words: format!("{}: {}", line.node, line.summary()) }
        }));
    }

    fn next(&self, state: &Shown, action: &Named) -> Option<Shown> {
        Some(self.show(self.space.next(&state.state, &action.action)?))
    }

    fn claims(&self) -> Vec<Claim> {
        Graph::claims(&self.space)
    }

    fn decide(&self, state: &Shown, asked: u64) -> u64 {
        self.space.decide(&state.state, asked)
    }

    fn represent(&self, state: &Shown) -> Option<Shown> {
        self.space.represent(&state.state).map(|state| self.show(state))
    }
}
