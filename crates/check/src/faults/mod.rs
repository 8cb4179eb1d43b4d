//! The fault model: a node, its host, its time and its network.

pub(crate) mod budget;
pub(crate) mod cell;
pub(crate) mod crash_point;
pub(crate) mod down;
pub mod host;
pub(crate) mod network;
pub mod time;
