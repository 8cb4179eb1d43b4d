use std::marker::PhantomData;

use althing::machine::Value;
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::journal::error::Error;
use crate::journal::format::Frame;
use crate::schema::{Root, Schema};

/// Writes that become durable together. It holds them as bytes, so it can be filled by one thread and committed by
/// another.
///
/// Reuse it: once its buffer has grown, adding a write allocates only to read that write back.
pub struct Group<W> {
    pub(super) frame: Frame,
    pub(super) writes: u32,
    /// The types of all writes that this group has ever had.
    pub(super) schema: Schema,
    /// The salt of the segment and the size of `schema` at the latest commit. While both stay, that journal has these types.
    pub(super) covered: Option<(u64, usize)>,
    marker: PhantomData<fn(W)>,
}

impl<W> Default for Group<W> {
    fn default() -> Self {
        Self { frame: Frame::new(), writes: 0, schema: Schema::default(), covered: None, marker: PhantomData }
    }
}

impl<W> Group<W> {
    /// How many writes it has.
    pub const fn len(&self) -> u32 {
        self.writes
    }

    /// Whether it has no writes.
    pub const fn is_empty(&self) -> bool {
        self.writes == 0
    }

    /// The size of its writes in bytes.
    pub fn bytes(&self) -> usize {
        self.frame.len()
    }

    /// Removes all writes.
    pub fn clear(&mut self) {
        self.frame.truncate(0);
        self.writes = 0;
    }
}

impl<W: Value + Serialize + DeserializeOwned> Group<W> {
    /// Adds a write.
    ///
    /// # Errors
    /// [`Error::Encode`], [`Error::NotReversible`] or [`Error::TooLarge`]. The group is as it was before. The machine
    /// already relies on the write, so it must stop.
    pub fn push(&mut self, write: &W) -> Result<(), Error> {
        let before = self.frame.len();
        let added = self.try_push(write, before);
        match added {
            Ok(()) => self.writes += 1,
            Err(_) => self.frame.truncate(before),
        }
        added
    }

    fn try_push(&mut self, write: &W, before: usize) -> Result<(), Error> {
        postcard::serialize_with_flavor(write, &mut self.frame).map_err(Error::encode)?;
        if self.writes == u32::MAX || u32::try_from(self.frame.len()).is_err() {
            return Err(Error::TooLarge);
        }
        if !self.schema.reads_back(Root::Write, &self.frame.content()[before..], write) {
            return Err(Error::NotReversible);
        }
        Ok(())
    }
}

/// Checks that a state would read back from the journal, and returns its types.
pub(crate) fn check_state<T: Serialize + DeserializeOwned + PartialEq>(state: &T) -> Result<Schema, Error> {
    let bytes = postcard::to_vec(state).map_err(Error::encode)?;
    let mut schema = Schema::default();
    if schema.reads_back(Root::State, &bytes, state) { Ok(schema) } else { Err(Error::NotReversible) }
}
