//! Declares ordered links, and connections that break. `space/links.rs` explores them.

use althing::machine::Machine;
use althing::node::NodeId;
use althing::observe::History;

use crate::declare::cluster::Cluster;

/// Links that keep messages in order, as TCP does.
impl<M: Machine, H: History<M>> Cluster<M, H> {
    /// Messages from one node to another arrive in the order in which they were sent, each of them once. This implies
    /// [`Network::InFlight`](crate::Network::InFlight), so the search cannot use symmetry.
    ///
    /// A link holds `capacity` messages, from 1 to 100. A step that would send more must wait, and the
    /// [caveats](crate::Findings::caveats) of a check say if that has happened. A check fails if some step never fits. With
    /// [`timed`](Self::timed), a deadline waits too, so the capacity also limits how long a message can take. Once faults
    /// have ended, a link holds `nodes + 1` times as much, and a check of liveness is incomplete if even that overflows.
    ///
    /// | if your transport | add |
    /// |---|---|
    /// | tells both nodes when their connection breaks | [`breaks`](Self::breaks) |
    /// | reconnects in silence, and drops or resends messages | [`faults`](Self::faults): `losses` or `duplicates` |
    ///
    /// A duplicate is a sender that resends everything from an earlier message on, so `a b` can arrive as `a b a b`. Messages
    /// that will be resent still take room in their link, so that run needs a capacity of 2.
    ///
    /// A [crash](Self::crashes) can lose what is in the node's sockets: the newest of its messages in each link, and the
    /// oldest of those to it, or all of them. Without `breaks`, nobody is told, and messages that are sent later arrive.
    #[must_use]
    pub fn ordered_links(mut self, capacity: u8) -> Self {
        self.options.link_capacity = Some(capacity);
        self.called("ordered_links")
    }

    /// How often a connection between two nodes with [ordered links](Self::ordered_links) may break. They reconnect, and
    /// each gets the input `reset(config, peer)`, which must be different for each peer. `config` is that of the node that is
    /// told: with several [roles](althing::roles), match on it to give each role its own input.
    ///
    /// - Of the messages that were in flight, the oldest few may still arrive before that input. The others are lost.
    /// - Whatever a node sends to the peer before that input may be lost, too.
    /// - Messages of the new connection arrive after that input.
    ///
    /// A crash breaks all connections of its node, and only the peers are told. That does not count towards `breaks`, so 0
    /// makes sense. The environment and the budgets do not apply to these inputs.
    ///
    /// A connection loses no message without a break, so don't combine this with [`Faults::losses`](crate::Faults::losses).
    /// The breaks that are left appear in that field.
    #[must_use]
    pub fn breaks(mut self, breaks: u8, reset: fn(config: &M::Config, peer: NodeId) -> M::Input) -> Self {
        self.options.breaks = Some(breaks);
        self.typed.reset = Some(reset);
        self.called("breaks")
    }
}
