//! Nodes that were not written for the kit: foreign nodes behind a digest, and stateright's actors.

mod actors;
mod digests;
mod wrapped;
