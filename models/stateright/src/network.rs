//! The messages in flight.

use std::hash::{Hash, Hasher};

use althing::NodeId;

/// A message with its sender and its receiver.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Envelope<Message> {
    /// The sender.
    pub from: NodeId,
    /// The receiver.
    pub to: NodeId,
    /// The message.
    pub message: Message,
}

impl<Message> Envelope<Message> {
    /// Creates an envelope.
    pub fn new(from: NodeId, to: NodeId, message: Message) -> Self {
        Self { from, to, message }
    }
}

/// Adds a message to those in flight. They stay sorted, so that the order of sending does not make two states differ.
pub(crate) fn insert<Message: Hash>(in_flight: &mut Vec<Envelope<Message>>, envelope: Envelope<Message>) {
    let link = (envelope.from, envelope.to);
    let key = SortKey::of(&envelope.message);

    let position = in_flight.partition_point(|sent| {
        (sent.from, sent.to).cmp(&link).then_with(|| SortKey::of(&sent.message).cmp(&key)).is_lt()
    });
    in_flight.insert(position, envelope);
}

/// All the bytes that a value feeds to a hasher. They sort messages that are not `Ord`, such as those with a replica's state.
///
/// A random run picks a message by its position, so saved inputs depend on this order. Integers are big-endian, so
/// enums and structs of unsigned integers sort as with a derived `Ord`, on every platform.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct SortKey(Vec<u8>);

impl SortKey {
    fn of(value: &impl Hash) -> Self {
        let mut key = Self(Vec::with_capacity(64));
        value.hash(&mut key);
        key
    }
}

impl Hasher for SortKey {
    fn write(&mut self, bytes: &[u8]) {
        self.0.extend_from_slice(bytes);
    }

    fn write_u16(&mut self, number: u16) {
        self.write_u64(number.into());
    }

    fn write_u32(&mut self, number: u32) {
        self.write_u64(number.into());
    }

    fn write_usize(&mut self, number: usize) {
        self.write_u64(number as u64);
    }

    fn write_u64(&mut self, number: u64) {
        self.write(&number.to_be_bytes());
    }

    fn write_u128(&mut self, number: u128) {
        self.write(&number.to_be_bytes());
    }

    /// Keys are compared in full, so nobody needs a digest.
    fn finish(&self) -> u64 {
        0
    }
}
