//! Tests of what all machines share: the outbox, parts, and the serialized forms of events, operations and disks.

mod outbox;
mod part;
mod serde;
mod timing;
