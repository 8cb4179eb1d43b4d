//! Lets values without `Eq` and `Hash` be messages.

use std::cell::Cell;
use std::fmt;
use std::hash::{BuildHasher, Hash, Hasher};
use std::ops::Deref;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::Arc;

use foldhash::quality::FixedState;
use serde::Serialize;
use serde::de::DeserializeOwned;

thread_local! {
    /// The origin of the next value, while a node that is identified by its past takes a step.
    static NEXT_ORIGIN: Cell<Option<Origin>> = const { Cell::new(None) };
}

/// The hash of the past that ends with a step, and the number of a value within that step.
type Origin = (u64, u32);

/// A message of any type that is `Send` and `Sync`. It dereferences to the value, and prints as a text.
///
/// It is identified by its text and a 64-bit hash of the past that has made it, so the text may omit anything. In a
/// property, compare the values and not their wrappers.
///
/// In a search with a [digest](super#digests), and outside of `start` and `step`, two values with the same text count as one. Then
/// the text must omit nothing, not even in a nested type.
pub struct Opaque<T> {
    value: Arc<T>,
    text: Arc<str>,
    origin: Option<Origin>,
    /// A hash of the serialised value, because JSON has the same text for `None`, `Some(None)` and `Some(NAN)`.
    content: Option<u64>,
}

impl<T> Opaque<T> {
    /// Uses its `Debug` output. That of a `HashMap` changes from run to run, which violates `Contract`.
    pub fn new(value: T) -> Self
    where
        T: fmt::Debug,
    {
        let text = format!("{value:?}");
        Self::with_text(value, text)
    }

    /// Uses its JSON, with sorted keys. If JSON cannot express it, it uses a binary encoding.
    ///
    /// # Panics
    /// If it cannot be serialised. In a step, that violates `Contract`.
    pub fn serialized(value: T) -> Self
    where
        T: Serialize,
    {
        let text = match serde_json::to_value(&value) {
            Ok(mut json) => {
                json.sort_all_objects();
                json.to_string()
            }
            Err(_) => format!("{:?}", postcard::to_vec(&value).expect("the value must be serialisable")),
        };
        let content = serde_value::to_value(&value).ok().map(|it| FixedState::default().hash_one(it));
        Self { content, ..Self::with_text(value, text) }
    }

    /// Uses a text of your own, for example a sorted one.
    pub fn with_text(value: T, text: impl Into<Arc<str>>) -> Self {
        let origin = NEXT_ORIGIN.get();
        NEXT_ORIGIN.set(origin.map(|(step, number)| (step, number + 1)));
        Self { value: value.into(), text: text.into(), origin, content: None }
    }

    /// A clone of the value.
    pub fn get(&self) -> T
    where
        T: Clone,
    {
        T::clone(self)
    }

    /// A copy of a value that is not `Clone`, made by serialising it.
    ///
    /// # Panics
    /// If it cannot be read back. In a step, that violates `Contract`.
    pub fn decoded(&self) -> T
    where
        T: Serialize + DeserializeOwned,
    {
        let value = &*self.value;
        let encoded = |value: &T| postcard::to_vec(value).ok();
        // This keeps all of serde's data model, except for integers of 128 bits.
        let by_value = || serde_value::to_value(value).ok()?.deserialize_into().ok();
        // JSON can turn a `Some` into `None`, and round a float. The bytes are sorted, because a `HashMap` has no order.
        let sorted = |value: &T| {
            let mut bytes = encoded(value)?;
            bytes.sort_unstable();
            Some(bytes)
        };
        let is_same = |copy: &T| sorted(copy) == sorted(value);
        let by_json = || serde_json::from_slice(&serde_json::to_vec(value).ok()?).ok().filter(is_same);
        let copy = by_value().or_else(by_json).or_else(|| postcard::from_bytes(&encoded(value)?).ok());
        copy.expect("the value must survive serialisation")
    }
}

/// Runs the step that ends the past with this hash.
pub(super) fn within_step<T>(past: u64, step: impl FnOnce() -> T) -> T {
    let outer = NEXT_ORIGIN.replace(Some((past, 0)));
    let result = catch_unwind(AssertUnwindSafe(step));
    NEXT_ORIGIN.set(outer);
    result.unwrap_or_else(|panic| resume_unwind(panic))
}

impl<T> Deref for Opaque<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.value
    }
}

impl<T> Clone for Opaque<T> {
    fn clone(&self) -> Self {
        Self { value: self.value.clone(), text: self.text.clone(), ..*self }
    }
}

impl<T> PartialEq for Opaque<T> {
    fn eq(&self, other: &Self) -> bool {
        self.origin == other.origin && self.content == other.content && self.text == other.text
    }
}

impl<T> Eq for Opaque<T> {}

impl<T> Hash for Opaque<T> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        match self.origin {
            Some(origin) => origin.hash(hasher),
            None => self.text.hash(hasher),
        }
    }
}

impl<T> fmt::Debug for Opaque<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}
