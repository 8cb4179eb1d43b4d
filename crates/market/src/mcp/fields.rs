//! A JSON object whose values are not parsed, so that they keep their digits and their order.

use std::fmt;

use serde::de::{MapAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::Value;
use serde_json::value::RawValue;

/// The names of an object's fields in their order, each with its value as JSON text.
#[derive(Default)]
pub(super) struct Fields(pub(super) Vec<(String, String)>);

impl Fields {
    /// The fields of a value that is written as an object.
    pub(super) fn of(value: &impl Serialize) -> serde_json::Result<Self> {
        serde_json::from_str(&serde_json::to_string(value)?)
    }

    pub(super) fn get(&self, name: &str) -> Option<&str> {
        self.0.iter().find(|(known, _)| known == name).map(|(_, json)| &**json)
    }

    /// Replaces a field, or adds it at the end.
    pub(super) fn set(&mut self, name: &str, json: String) {
        match self.0.iter_mut().find(|(known, _)| known == name) {
            Some((_, old)) => *old = json,
            None => self.0.push((name.into(), json)),
        }
    }

    pub(super) fn remove(&mut self, name: &str) {
        self.0.retain(|(known, _)| known != name);
    }

    /// The length of the object as JSON, plus one.
    pub(super) fn bytes(&self) -> usize {
        2 + self.0.iter().map(|(name, json)| quote(name).len() + json.len() + 2).sum::<usize>()
    }
}

impl fmt::Display for Fields {
    fn fmt(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        to.write_str("{")?;
        for (index, (name, json)) in self.0.iter().enumerate() {
            write!(to, "{}{}:{json}", if index == 0 { "" } else { "," }, quote(name))?;
        }
        to.write_str("}")
    }
}

impl<'de> Deserialize<'de> for Fields {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        from.deserialize_map(FieldsVisitor)
    }
}

/// Reads the fields in their order. Unlike a map, it keeps a repeated field, so that the tool can refuse it.
struct FieldsVisitor;

impl<'de> Visitor<'de> for FieldsVisitor {
    type Value = Fields;

    fn expecting(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        to.write_str("a map")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut object: A) -> Result<Fields, A::Error> {
        let mut fields = Vec::new();
        while let Some((name, json)) = object.next_entry::<String, &RawValue>()? {
            fields.push((name, json.get().into()));
        }
        Ok(Fields(fields))
    }
}

/// The items of an array as JSON texts, or `None` if this is not an array.
pub(super) fn items(json: &str) -> Option<Vec<&str>> {
    Some(serde_json::from_str::<Vec<&RawValue>>(json).ok()?.into_iter().map(RawValue::get).collect())
}

/// A text as a JSON string.
pub(super) fn quote(text: &str) -> String {
    Value::from(text).to_string()
}

/// The text of a JSON string, or `None` if this is not a string.
pub(super) fn unquote(json: &str) -> Option<String> {
    serde_json::from_str(json).ok()
}
