//! Tests of the journal, the network, the node and the runner. They share a binary, so that their waits overlap.

mod journal;
mod network;
mod node;
mod runner;
mod support;
