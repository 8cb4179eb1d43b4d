//! Lets values without `Eq` and `Hash` be messages, inputs or views.

use std::fmt;
use std::hash::{Hash, Hasher};
use std::ops::Deref;
use std::sync::Arc;

use serde::Serialize;
use serde::de::DeserializeOwned;

/// Any value that is `Send` and `Sync`, compared by its text. It dereferences to the value.
///
/// Two values with the same text count as one, so the text must omit nothing that matters. A derived `Debug` or `Serialize`
/// is fine, except that JSON writes `Some(None)`, `Some(())` and NaN like `None`.
pub struct Opaque<T> {
    value: Arc<T>,
    text: Arc<str>,
}

impl<T> Opaque<T> {
    /// Uses its `Debug` output. That of a `HashMap` changes from run to run, which violates `Contract`.
    pub fn new(value: T) -> Self
    where
        T: fmt::Debug,
    {
        Self { text: format!("{value:?}").into(), value: value.into() }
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
            Err(_) => format!("{:?}", postcard::to_stdvec(&value).expect("the value must be serialisable")),
        };
        Self { text: text.into(), value: value.into() }
    }

    /// Uses a text of your own, for example a sorted one.
    pub fn with_text(value: T, text: impl Into<Arc<str>>) -> Self {
        Self { value: value.into(), text: text.into() }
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
        let by_json = serde_json::to_vec(&*self.value).and_then(|json| serde_json::from_slice(&json));
        let copy = by_json.or_else(|_| postcard::from_bytes(&postcard::to_stdvec(&*self.value)?));
        copy.expect("the value must survive serialisation")
    }
}

impl<T> Deref for Opaque<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.value
    }
}

impl<T> Clone for Opaque<T> {
    fn clone(&self) -> Self {
        Self { value: self.value.clone(), text: self.text.clone() }
    }
}

impl<T> PartialEq for Opaque<T> {
    fn eq(&self, other: &Self) -> bool {
        self.text == other.text
    }
}

impl<T> Eq for Opaque<T> {}

impl<T> Hash for Opaque<T> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.text.hash(hasher);
    }
}

impl<T> fmt::Debug for Opaque<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}
