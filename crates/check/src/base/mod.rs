//! What needs no other part of the kit.

pub mod bounds;
pub(crate) mod claim;
pub(crate) mod dice;
pub(crate) mod erased;
pub(crate) mod graph;
pub mod history;
pub(crate) mod intern;
pub(crate) mod limits;
pub(crate) mod panics;
pub(crate) mod signature;
pub(crate) mod unflushed;
