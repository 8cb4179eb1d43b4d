//! What a node finds out about its machine's types when it starts.

use std::any::type_name;

use althing::NodeId;

use super::error::AskError;
use super::packet::PacketOf;
use super::runnable::Runnable;
use crate::log;
use crate::network::{Compatibility, Versions, is_deeper_than};
use crate::round_trip::Portable;
use crate::schema::explore;

/// How deeply a request may be nested. Peers decode 128 levels, which leaves room for the write and the message around it.
const MAX_REQUEST_DEPTH: u8 = 100;
/// A request type with fewer levels than this needs no check. A schema does not count newtypes, so this is far below the limit.
const SHALLOW_LEVELS: usize = 25;

/// Describes everything that this node exchanges with its peers.
pub(super) fn compatibility<M: Runnable>(node: NodeId, versions: Versions) -> Compatibility {
    let explored = explore::<PacketOf<M>>();
    for name in explored.incomplete {
        log::warn!(
            %node,
            "peers cannot compare all of the type {name}, because one of its values rejects made-up samples and hides those \
             after it. Use a struct with named fields there, or raise the version of the data whenever that type changes"
        );
    }

    let mut without_state = explored.schema.clone();
    if let Some(variant) = M::SNAPSHOT_VARIANT {
        without_state.forget_variant(type_name::<M::Message>(), variant);
    }
    Compatibility::new(node, versions, explored.schema, without_state)
}

/// Refuses requests that followers could not decode. A write with such a request would keep them from hearing their leader.
#[derive(Clone, Copy)]
pub(super) struct DepthGuard {
    /// False for most types, whose requests then cost nothing.
    may_be_deep: bool,
}

impl DepthGuard {
    pub(super) fn new<Q: Portable>() -> Self {
        let explored = explore::<Q>();
        let is_shallow = explored.incomplete.is_empty() && explored.schema.is_shallower_than(SHALLOW_LEVELS);
        Self { may_be_deep: !is_shallow }
    }

    pub(super) fn check<Q: Portable>(self, request: &Q) -> Result<(), AskError> {
        if self.may_be_deep && is_deeper_than(request, MAX_REQUEST_DEPTH) {
            return Err(AskError::NotSent(format!("it is nested more than {MAX_REQUEST_DEPTH} levels deep")));
        }
        Ok(())
    }
}
