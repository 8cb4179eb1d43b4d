//! Renaming of nodes. A checker uses it to treat states that differ only in their nodes' names as one.
//!
//! `#[derive(Relabel)]` renames the nodes in every field of a type. If a field contains no nodes and its type
//! does not implement [`Relabel`], mark it with `#[relabel(keep)]`:
//!
//! ```
//! use althing::relabel::{Relabel, Renaming};
//! use althing::{NodeId, NodeSet};
//!
//! #[derive(Clone, PartialEq, Debug, Relabel)]
//! struct Ballot<T> {
//!     candidate: NodeId,
//!     voters: NodeSet,
//!     #[relabel(keep)]
//!     text: T,
//! }
//!
//! let [a, b] = [NodeId::new(0)?, NodeId::new(1)?];
//! let swap = Renaming::new(vec![b, a]).expect("a permutation");
//! let ballot = Ballot { candidate: a, voters: NodeSet::only(b), text: "yes" };
//! let swapped = Ballot { candidate: b, voters: NodeSet::only(a), text: "yes" };
//! assert_eq!(ballot.relabel(&swap), swapped);
//! # Ok::<(), althing::node::NodeOutOfRange>(())
//! ```

use alloc::collections::{BTreeMap, BTreeSet, VecDeque};
use alloc::string::String;
use alloc::vec::Vec;
use core::num::NonZeroU32;

/// Renames the nodes in every field.
pub use althing_derive::Relabel;

use crate::node::{NodeId, NodeMap, NodeSet};

/// A permutation of the nodes. A checker uses it for symmetry reduction: if two states differ only in the
/// names of their nodes, then what can follow them differs only in these names too.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Renaming {
    to: Vec<NodeId>,
}

impl Renaming {
    /// Renames node `i` to `to[i]`, and leaves all later nodes as they are.
    ///
    /// Returns `None` unless `to` contains each of the nodes `0..to.len()` exactly once.
    pub fn new(to: Vec<NodeId>) -> Option<Self> {
        let image: NodeSet = to.iter().copied().collect();
        let count = u8::try_from(to.len()).ok()?;
        (count <= NodeId::LIMIT && image == NodeSet::first(count)).then_some(Self { to })
    }

    /// The node's new name.
    pub fn apply(&self, node: NodeId) -> NodeId {
        self.to.get(node.index()).copied().unwrap_or(node)
    }

    /// The renaming that reverses this one.
    #[must_use]
    pub fn inverse(&self) -> Self {
        let mut to = self.to.clone();
        for (from, image) in self.to.iter().enumerate() {
            to[image.index()] = NodeId::new(from as u8).unwrap_or_default();
        }
        Self { to }
    }
}

/// Data in which nodes can be renamed.
pub trait Relabel {
    /// Returns the same data with each node renamed.
    #[must_use]
    fn relabel(&self, renaming: &Renaming) -> Self;
}

impl Relabel for NodeId {
    fn relabel(&self, renaming: &Renaming) -> Self {
        renaming.apply(*self)
    }
}

impl Relabel for NodeSet {
    fn relabel(&self, renaming: &Renaming) -> Self {
        self.iter().map(|node| renaming.apply(node)).collect()
    }
}

impl<T: Relabel> Relabel for NodeMap<T> {
    fn relabel(&self, renaming: &Renaming) -> Self {
        self.iter().map(|(node, value)| (renaming.apply(node), value.relabel(renaming))).collect()
    }
}

impl<T: Relabel> Relabel for Option<T> {
    fn relabel(&self, renaming: &Renaming) -> Self {
        self.as_ref().map(|value| value.relabel(renaming))
    }
}

impl<T: Relabel> Relabel for Vec<T> {
    fn relabel(&self, renaming: &Renaming) -> Self {
        self.iter().map(|value| value.relabel(renaming)).collect()
    }
}

impl<T: Relabel> Relabel for VecDeque<T> {
    fn relabel(&self, renaming: &Renaming) -> Self {
        self.iter().map(|value| value.relabel(renaming)).collect()
    }
}

impl<T: Relabel, const N: usize> Relabel for [T; N] {
    fn relabel(&self, renaming: &Renaming) -> Self {
        self.each_ref().map(|value| value.relabel(renaming))
    }
}

impl<K: Relabel + Ord, V: Relabel> Relabel for BTreeMap<K, V> {
    fn relabel(&self, renaming: &Renaming) -> Self {
        // `collect` would compile a sorting algorithm for each type of map.
        let mut renamed = Self::new();
        renamed.extend(self.iter().map(|(key, value)| (key.relabel(renaming), value.relabel(renaming))));
        renamed
    }
}

impl<T: Relabel + Ord> Relabel for BTreeSet<T> {
    fn relabel(&self, renaming: &Renaming) -> Self {
        let mut renamed = Self::new();
        renamed.extend(self.iter().map(|value| value.relabel(renaming)));
        renamed
    }
}

impl<T: Relabel, const INLINE: usize> Relabel for smallvec::SmallVec<T, INLINE> {
    fn relabel(&self, renaming: &Renaming) -> Self {
        self.iter().map(|value| value.relabel(renaming)).collect()
    }
}

macro_rules! relabel_tuples {
    ($(($($name:ident),+))+) => { $(
        impl<$($name: Relabel),+> Relabel for ($($name,)+) {
            fn relabel(&self, renaming: &Renaming) -> Self {
                #[allow(non_snake_case)]
                let ($($name,)+) = self;
                ($($name.relabel(renaming),)+)
            }
        }
    )+ };
}

relabel_tuples!((A, B)(A, B, C)(A, B, C, D));

/// Types that contain no nodes.
macro_rules! keep {
    ($($type:ty),+) => { $(
        impl Relabel for $type {
            fn relabel(&self, _: &Renaming) -> Self {
                self.clone()
            }
        }
    )+ };
}

keep!((), bool, u8, u16, u32, u64, u128, usize, i8, i16, i32, i64, i128, isize, NonZeroU32, String);

#[cfg(test)]
mod tests {
    use super::*;

    fn node(number: u8) -> NodeId {
        NodeId::new(number).expect("a node")
    }

    fn nodes(numbers: [u8; 3]) -> NodeSet {
        numbers.map(node).into_iter().collect()
    }

    #[test]
    fn a_renaming_is_a_permutation_and_its_inverse_undoes_it() {
        let ids = |numbers: &[u8]| numbers.iter().map(|&n| node(n)).collect::<Vec<_>>();
        assert_eq!(Renaming::new(ids(&[0, 0])), None);
        assert_eq!(Renaming::new(ids(&[1, 2])), None);
        let cycle = Renaming::new(ids(&[1, 2, 0])).expect("a permutation");
        let set = nodes([0, 2, 9]);
        assert_eq!(set.relabel(&cycle), nodes([1, 0, 9]));
        assert_eq!(set.relabel(&cycle).relabel(&cycle.inverse()), set);
    }
}
