//! Encoded data must read back as the same value. `postcard` stores no field names, so several attributes of serde write bytes
//! that it cannot decode, or decodes as something else.

use serde::Serialize;
use serde::de::DeserializeOwned;

/// Data that can be stored and sent.
pub trait Portable: Serialize + DeserializeOwned {}

impl<T: Serialize + DeserializeOwned> Portable for T {}

/// The end of each error message about this.
pub(crate) const LIKELY_CAUSE: &str = "The likely cause is an attribute of serde that the format `postcard` does not support: \
    `skip`, `skip_serializing_if`, `flatten`, `untagged` or `tag`. A `serde_json::Value` has the same effect";
