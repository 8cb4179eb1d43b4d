//! Which nodes may be down for good at the same time.

use althing::node::NodeSet;
use serde::Serialize;

/// Up to `count` of these nodes may be down.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize)]
pub(crate) struct Group {
    pub(crate) count: u8,
    pub(crate) nodes: NodeSet,
}

/// The sets of nodes that may be down together: see [`Cluster::may_stay_down`](crate::Cluster::may_stay_down). Each subset
/// of such a set is one too.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize)]
pub(crate) struct DownSets(Vec<Group>);

impl DownSets {
    pub(crate) fn add(&mut self, group: Group) {
        if group.count > 0 {
            self.0.push(group);
        }
    }

    /// Adds the nodes of [`Liveness::may_be_down`](crate::Liveness::may_be_down), which have no count of their own. They share
    /// the highest one with all other nodes.
    pub(crate) fn sharing_with(mut self, nodes: NodeSet) -> Self {
        if !nodes.is_empty() {
            let count = self.0.iter().map(|group| group.count).max().unwrap_or(1);
            self.add(Group { count, nodes: nodes.union(self.nodes()) });
        }
        self
    }

    pub(crate) fn groups(&self) -> &[Group] {
        &self.0
    }

    #[inline]
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The nodes that may be down at all.
    pub(crate) fn nodes(&self) -> NodeSet {
        self.0.iter().fold(NodeSet::EMPTY, |nodes, group| nodes.union(group.nodes))
    }

    pub(crate) fn allows(&self, down: NodeSet) -> bool {
        self.allows_apart_from(down, NodeSet::EMPTY)
    }

    /// Whether two nodes may be down together.
    pub(crate) fn allows_several(&self) -> bool {
        let nodes = self.nodes();
        nodes
            .iter()
            .any(|one| nodes.without(one).iter().any(|other| self.allows(NodeSet::only(one).with(other))))
    }

    /// Whether groups that overlap neither each other nor `covered` account for the nodes of `down` outside `covered`.
    fn allows_apart_from(&self, down: NodeSet, covered: NodeSet) -> bool {
        let Some(node) = down.iter().find(|node| !covered.contains(*node)) else {
            return true;
        };

        self.0.iter().any(|group| {
            group.nodes.contains(node)
                && group.nodes.intersection(covered).is_empty()
                && down.intersection(group.nodes).len() <= group.count
                && self.allows_apart_from(down, covered.union(group.nodes))
        })
    }
}
