//! Tests of what all machines share: the outbox, and the serialized forms of events, operations and disks.

mod outbox;
mod serde;
mod timing;
