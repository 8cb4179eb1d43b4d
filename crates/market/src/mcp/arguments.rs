//! Reads arguments as models send them. Guided by the tool's schema, this repairs what has only one meaning, and names the
//! field otherwise.
//!
//! | expected | also accepted |
//! |---|---|
//! | an optional field | `null`, which leaves it out |
//! | an integer | `"1"`, `1.0`, `1e3` |
//! | a boolean | `"true"`, `"False"` |
//! | a string, except a key | a number |
//! | a value of an enum | other case or separators; in a list, several with commas between them |
//! | an object | its JSON in a string |
//! | a list | its JSON in a string, or a single item |
//!
//! Inputs and results are never changed. Where a task's number or key is expected, a string is always a key.

use serde_json::Value;

use super::fields::{Fields, items, quote, unquote};
use super::schema::is_any;
use super::shorten::abbreviate;
use crate::payload::Payload;
use crate::wire::whole_number;

/// How much of a wrong value or name an error repeats.
const QUOTED_BYTES: usize = 100;

/// Rewrites the arguments of a call so that they match the schema.
pub(super) fn repair(json: &str, schema: &Value) -> Result<String, String> {
    object(if json == "null" { "{}" } else { json }, schema, "")
}

fn value(json: &str, schema: &Value, path: &str) -> Result<String, String> {
    if is_any(schema) {
        return Payload::parse(json).map(|_| json.into()).map_err(|error| format!("`{path}`: {error}"));
    }
    let is_number = json.starts_with(|first: char| first == '-' || first.is_ascii_digit());
    if let Some(choices) = schema["anyOf"].as_array() {
        let kind = if is_number { "integer" } else { "string" };
        return match choices.iter().find(|choice| choice["type"] == kind) {
            Some(choice) => value(json, choice, path),
            None => Ok(json.into()),
        };
    }
    if let Some(values) = schema["enum"].as_array() {
        return choice(json, values, path);
    }
    match schema["type"].as_str() {
        Some("object") => object(json, schema, path),
        Some("array") => list(json, &schema["items"], path),
        Some("integer") => integer(json, schema, path),
        Some("boolean") => Some(unwrap(json).to_lowercase())
            .filter(|word| word == "true" || word == "false")
            .ok_or_else(|| wrong(path, "true or false", json)),
        Some("number") => Some(unwrap(json))
            .filter(|number| serde_json::from_str::<f64>(number).is_ok())
            .ok_or_else(|| wrong(path, "a number", json)),
        // The same number in `after` would mean another task.
        Some("string") if is_number && !path.ends_with(".key") => Ok(quote(json)),
        Some("string") if unquote(json).is_none() => Err(wrong(path, "a string of valid Unicode", json)),
        _ => Ok(json.into()),
    }
}

/// Finds a value of an enum, in any case and with any separator between its words.
fn choice(json: &str, values: &[Value], path: &str) -> Result<String, String> {
    let name = unwrap(json).to_lowercase().replace([' ', '-'], "_").replace("canceled", "cancelled");
    match values.iter().find(|value| **value == name) {
        Some(value) => Ok(value.to_string()),
        None => Err(wrong(path, &format!("one of {}", Value::from(values)), json)),
    }
}

fn object(json: &str, schema: &Value, path: &str) -> Result<String, String> {
    let place = if path.is_empty() { "arguments" } else { path };
    let given: Fields = serde_json::from_str(&unwrap(json)).map_err(|_| wrong(place, "an object", json))?;
    let (properties, mut repaired) = (&schema["properties"], Fields::default());
    for (name, json) in given.0 {
        let Some(field) = properties.get(&name) else {
            let known = properties.as_object().into_iter().flatten().map(|(name, _)| format!("`{name}`"));
            let (name, known) = (abbreviate(&name, QUOTED_BYTES), known.collect::<Vec<_>>().join(", "));
            return Err(format!(
                "`{place}`: unknown field `{}`, expected one of {known}",
                name.escape_debug()
            ));
        };
        if repaired.get(&name).is_some() {
            return Err(format!("`{place}`: duplicate field `{name}`"));
        }
        if json != "null" || is_any(field) {
            let path = if path.is_empty() { name.clone() } else { format!("{path}.{name}") };
            repaired.set(&name, value(&json, field, &path)?);
        }
    }
    let mut required = schema["required"].as_array().into_iter().flatten().filter_map(Value::as_str);
    match required.find(|name| repaired.get(name).is_none()) {
        Some(name) => Err(format!("`{place}`: missing field `{name}`")),
        None => Ok(repaired.to_string()),
    }
}

fn list(json: &str, item: &Value, path: &str) -> Result<String, String> {
    let mut text = unwrap(json);
    if item.get("enum").is_some() && !text.is_empty() && !text.starts_with('[') {
        text = Value::from_iter(text.split(',')).to_string();
    }
    let is_name = json.starts_with('"') && item["type"] != "object";
    let given = match items(&text) {
        Some(items) => items,
        None if text.is_empty() => Vec::new(),
        // This could be one name or several.
        None if is_name && (text.contains([',', '\n']) || text.starts_with('[') && text.ends_with(']')) => {
            return Err(wrong(path, r#"a list such as ["a", "b"]"#, json));
        }
        None if json.starts_with('"') && text.starts_with('[') && !is_name => {
            return Err(wrong(path, "a list in valid JSON", json));
        }
        None => vec![json],
    };
    let repaired =
        given.iter().enumerate().map(|(index, json)| value(json, item, &format!("{path}[{index}]")));
    Ok(format!("[{}]", repaired.collect::<Result<Vec<_>, _>>()?.join(",")))
}

fn integer(json: &str, schema: &Value, path: &str) -> Result<String, String> {
    let (least, most): (i128, i128) = match schema["format"].as_str() {
        Some("int32") => (i32::MIN.into(), i32::MAX.into()),
        Some("uint32") => (0, u32::MAX.into()),
        Some("int64") => (i64::MIN.into(), i64::MAX.into()),
        _ => (0, u64::MAX.into()),
    };
    let least = schema["minimum"].as_i64().map_or(least, i128::from);
    match whole_number(&unwrap(json)).filter(|number| (least..=most).contains(number)) {
        Some(number) => Ok(number.to_string()),
        None => Err(wrong(path, &format!("a whole number from {least} to {most}"), json)),
    }
}

/// The content of a string without surrounding white space, or any other JSON as it is.
fn unwrap(json: &str) -> String {
    unquote(json).map_or_else(|| json.into(), |text| text.trim().into())
}

fn wrong(path: &str, expected: &str, json: &str) -> String {
    format!("`{path}` must be {expected}, not {}", abbreviate(json, QUOTED_BYTES).replace(['\r', '\n'], " "))
}
