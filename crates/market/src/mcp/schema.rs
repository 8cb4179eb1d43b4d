//! Describes tools in the subset of JSON Schema that the large model APIs share. One schema that an API refuses makes every
//! request of an agent fail.
//!
//! Each field has one `type`, or an `anyOf` of typed choices. Lists in arguments have `items`, and there are no references.

use schemars::JsonSchema;
use schemars::generate::SchemaSettings;
use serde_json::{Map, Value, json};

const KEYWORDS: [&str; 8] =
    ["type", "description", "properties", "required", "items", "enum", "anyOf", "minimum"];
/// How many levels of lists in lists the schema of an input or result spells out. The server accepts more.
const LIST_LEVELS: u8 = 2;

/// Whether a schema describes arguments or an answer.
#[derive(Clone, Copy)]
pub(super) enum Direction {
    Input,
    Output,
}

/// The schema of a type, without references and `null`. It still has the formats of integers, and untyped fields.
pub(super) fn exact<T: JsonSchema>(direction: Direction) -> Value {
    let settings = SchemaSettings::draft2020_12().with(|settings| settings.inline_subschemas = true);
    let settings = match direction {
        Direction::Input => settings,
        Direction::Output => settings.for_serialize(),
    };
    let mut schema = settings.into_generator().into_root_schema_for::<T>().to_value();
    visit(&mut schema, &collapse);
    schema
}

/// An [`exact`] schema as clients get it.
pub(super) fn portable(mut schema: Value, direction: Direction) -> Map<String, Value> {
    visit(&mut schema, &|schema| restrict(schema, direction));
    let mut schema = schema.as_object().cloned().unwrap_or_default();
    schema.remove("description");
    schema
}

/// Whether an [`exact`] schema allows any JSON.
pub(super) fn is_any(schema: &Value) -> bool {
    schema.get("type").is_none() && schema.get("anyOf").is_none()
}

/// Changes all parts of a schema, the innermost first.
fn visit(schema: &mut Value, change: &impl Fn(&mut Map<String, Value>)) {
    if *schema == true {
        *schema = json!({});
    }
    let Some(schema) = schema.as_object_mut() else { return };
    for (keyword, part) in schema.iter_mut() {
        match (&**keyword, part) {
            ("properties", Value::Object(fields)) => fields.values_mut().for_each(|it| visit(it, change)),
            ("anyOf", Value::Array(choices)) => choices.iter_mut().for_each(|it| visit(it, change)),
            ("items", item) => visit(item, change),
            _ => {}
        }
    }
    change(schema);
}

/// Gives optional fields and enums a single type.
fn collapse(schema: &mut Map<String, Value>) {
    if let Some(Value::Array(types)) = schema.get("type")
        && let Some(only) = types.iter().find(|it| *it != "null").cloned()
    {
        schema.insert("type".into(), only);
    }
    if let Some(Value::Array(values)) = schema.get_mut("enum") {
        values.retain(|value| !value.is_null());
    }
    if let Some(Value::Array(choices)) = schema.get_mut("anyOf") {
        choices.retain(|choice| choice["type"] != "null");
        if let [Value::Object(only)] = choices.as_slice() {
            let mut only = only.clone();
            schema.remove("anyOf");
            only.append(schema);
            *schema = only;
        }
    }
    if let Some(Value::Array(variants)) = schema.remove("oneOf") {
        schema.insert("type".into(), "string".into());
        schema.insert("enum".into(), variants.iter().map(|variant| variant["const"].clone()).collect());
    }
}

fn restrict(schema: &mut Map<String, Value>, direction: Direction) {
    let default = schema.remove("default").filter(|it| it.as_u64() > Some(0));
    schema.retain(|keyword, _| KEYWORDS.contains(&&**keyword));
    // Codex shows models the schemas of answers, too. Their comments would take more tokens than all arguments.
    if matches!(direction, Direction::Output) {
        schema.remove("description");
    }
    if let Some(Value::String(text)) = schema.get_mut("description") {
        *text = text.replace('\n', " ");
        text.extend(default.map(|default| format!(" The default is {default}.")));
    }
    if !schema.contains_key("type") && !schema.contains_key("anyOf") {
        let choices = match direction {
            Direction::Input => any_input(LIST_LEVELS),
            // Clients validate answers, so this must allow lists of any depth.
            Direction::Output => any_with(Some(json!({ "type": "array" }))),
        };
        schema.insert("anyOf".into(), choices);
    }
}

fn any_input(levels: u8) -> Value {
    any_with(
        levels.checked_sub(1).map(|rest| json!({ "type": "array", "items": { "anyOf": any_input(rest) } })),
    )
}

fn any_with(list: Option<Value>) -> Value {
    let others = ["string", "number", "boolean", "object", "null"].map(|kind| json!({ "type": kind }));
    others.into_iter().chain(list).collect()
}
