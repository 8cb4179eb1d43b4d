//! Nodes that were not written for the kit: foreign nodes by their pasts or their digests, and stateright's actors.

mod actors;
mod calls;
mod digests;
mod pasts;
mod wrapped;
