//! Tests of the parts that all protocols share: the outbox, the serialized forms, and the style of the
//! source code.

mod layers;
mod links;
mod outbox;
mod serde;
mod tidy;
