//! Values of a machine without their types.

use std::fmt::{self, Debug};

use serde::de::DeserializeOwned;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::value::{RawValue, to_raw_value};

/// A message, timer, input, output or write of a machine, as text and as JSON.
#[derive(Clone)]
pub struct Datum {
    words: String,
    json: Box<RawValue>,
}

impl Datum {
    /// The value as JSON.
    pub fn json(&self) -> &str {
        self.json.get()
    }

    /// Strips this variant from the text, so `Contractor(Bid)` becomes `Bid`. The JSON is unchanged.
    pub(super) fn inside(&self, variant: &str) -> Self {
        let inner =
            self.words.strip_prefix(variant).and_then(|rest| rest.strip_prefix('(')?.strip_suffix(')'));
        Self { words: inner.unwrap_or(&self.words).to_owned(), json: self.json.clone() }
    }

    /// Without `json`, the value's text is written as a JSON string.
    fn new(value: &dyn Debug, json: Option<serde_json::Result<Box<RawValue>>>) -> Self {
        let words = format!("{value:?}");
        let json = json.unwrap_or_else(|| to_raw_value(&words));
        // Plain data can always be written as JSON.
        let json = json.unwrap_or_else(|_| RawValue::NULL.to_owned());
        Self { words, json }
    }
}

impl PartialEq for Datum {
    fn eq(&self, other: &Self) -> bool {
        self.json() == other.json() && self.words == other.words
    }
}

impl Eq for Datum {}

impl fmt::Display for Datum {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.words)
    }
}

impl Debug for Datum {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.words)
    }
}

impl Serialize for Datum {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.json.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Datum {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let json = <Box<RawValue>>::deserialize(deserializer)?;
        Ok(Self { words: json.get().to_owned(), json })
    }
}

/// How values of a type are written and read. `None` writes text for people, which cannot be read back.
pub(crate) struct Codec<T>(Option<Json<T>>);

struct Json<T> {
    write: fn(&T) -> serde_json::Result<Box<RawValue>>,
    read: fn(&str) -> serde_json::Result<T>,
}

impl<T: Debug> Codec<T> {
    pub(crate) const WORDS: Self = Self(None);

    pub(crate) fn write(&self, value: &T) -> Datum {
        match &self.0 {
            Some(json) => Datum::new(value, Some((json.write)(value))),
            None => Datum::new(value, None),
        }
    }

    pub(crate) fn read(&self, datum: &Datum) -> Result<T, String> {
        let Some(json) = &self.0 else {
            return Err(
                "traces of this cluster cannot be replayed: it was declared without `Cluster::traceable`"
                    .into(),
            );
        };
        (json.read)(datum.json()).map_err(describe)
    }

    pub(crate) fn rewrite(&self, datum: &Datum) -> Result<Datum, String> {
        Ok(self.write(&self.read(datum)?))
    }
}

impl<T: Serialize + DeserializeOwned> Codec<T> {
    pub(crate) const JSON: Self =
        Self(Some(Json { write: to_raw_value, read: |json| serde_json::from_str(json) }));
}

fn describe(error: serde_json::Error) -> String {
    error.to_string()
}
