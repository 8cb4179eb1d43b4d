//! Bounds on states and messages, like a state constraint in TLA+.

use althing::machine::Machine;
use althing::observe::History;
use althing::outbox::Op;

use crate::declare::cluster::Cluster;

/// Bounds that keep a search finite, without a limit in the code that ships.
impl<M: Machine, H: History<M>> Cluster<M, H> {
    /// Ends a run when a node is no longer within this bound. Use it for a counter that messages drive, such as a fencing
    /// token: a message can arrive for ever, and neither the [environment](Self::environment) nor a budget applies to it.
    ///
    /// The step that exceeds the bound is still judged, and so is the state after it. No crash interrupts that step. The
    /// [scope](crate::Scope::bounds) of a check names every bound, and a caveat says if one has ended a run. Each call adds
    /// a bound. Once faults have ended, only [`Liveness::within`](crate::Liveness::within) applies.
    #[must_use]
    pub fn bound_states(
        mut self,
        name: &'static str,
        is_within: impl Fn(&M) -> bool + Send + Sync + 'static,
    ) -> Self {
        self.options.bounds.push(name);
        self.typed.constraints.push(Box::new(move |machine, _| is_within(machine)));
        self
    }

    /// Like [`bound_states`](Self::bound_states), but ends a run when a node sends a message that is not within the bound.
    #[must_use]
    pub fn bound_messages(
        mut self,
        name: &'static str,
        is_within: impl Fn(&M::Message) -> bool + Send + Sync + 'static,
    ) -> Self {
        let exceeds = move |op: &Op<M>| matches!(op, Op::Send { message, .. } if !is_within(message));
        self.options.bounds.push(name);
        self.typed.constraints.push(Box::new(move |_, ops| !ops.iter().any(&exceeds)));
        self
    }
}
