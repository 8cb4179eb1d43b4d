//! Tests of the journal, the network and the node. They share a binary, so that their waits overlap.

mod journal;
mod network;
mod node;
mod support;
