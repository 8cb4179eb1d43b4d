//! The schemas of the tools keep to what the APIs of Anthropic, Google and OpenAI all accept.

use serde_json::{Value, json};

use super::tools;
use crate::schema::validate;

/// Gemini refuses a keyword that it doesn't know, such as `uniqueItems`, `const`, `$ref` or `additionalProperties`.
const KEYWORDS: [&str; 8] =
    ["type", "description", "properties", "required", "items", "enum", "anyOf", "minimum"];

fn check(schema: &Value, place: &str, is_input: bool) {
    let keywords = schema.as_object().unwrap_or_else(|| panic!("{place} is {schema}"));
    assert!(keywords.keys().all(|keyword| KEYWORDS.contains(&&**keyword)), "{place}: {schema}");
    // Gemini refuses a list of types, and OpenAI a field without any.
    assert_ne!(schema["type"].is_string(), schema["anyOf"].is_array(), "{place}: {schema}");
    // Both refuse a list without `items`. These APIs never get the schemas of answers.
    assert!(!is_input || (schema["type"] == "array") == schema["items"].is_object(), "{place}: {schema}");
    assert!(schema.get("properties").is_none() || schema["type"] == "object", "{place}: {schema}");
    for value in schema["enum"].as_array().into_iter().flatten() {
        assert!(value.is_string() && schema["type"] == "string", "{place}: {schema}");
    }
    for name in schema["required"].as_array().into_iter().flatten().filter_map(Value::as_str) {
        assert!(schema["properties"][name].is_object(), "{place} requires {name}");
    }
    for (name, field) in schema["properties"].as_object().into_iter().flatten() {
        let place = format!("{place}.{name}");
        let is_described = field["description"].as_str().is_some_and(|text| !text.contains('\n'));
        assert_eq!(is_described, is_input, "{place}: {field}");
        check(field, &place, is_input);
    }
    for part in schema["anyOf"].as_array().into_iter().flatten().chain(schema.get("items")) {
        check(part, place, is_input);
    }
}

#[test]
fn every_tool_and_field_is_described_simply() {
    let tools = tools();
    assert_eq!(tools.len(), 9);
    for tool in tools {
        let name = tool["name"].as_str().expect("a name");
        assert!(tool["description"].as_str().is_some_and(|text| (50..1_024).contains(&text.len())), "{name}");
        // Anthropic refuses `anyOf` at the top.
        assert!(
            tool["inputSchema"]["type"] == "object" && tool["outputSchema"]["type"] == "object",
            "{name}"
        );
        check(&tool["inputSchema"], name, true);
        check(&tool["outputSchema"], name, false);
        if let Some(wait) = tool["inputSchema"]["properties"]["wait"]["description"].as_str() {
            assert!(wait.contains("at most 45"), "{wait}");
        }
    }
}

#[test]
fn a_result_may_have_any_type() {
    let tools = tools();
    let tool = tools.iter().find(|tool| tool["name"] == "deliver_result").expect("it exists");
    let schema = &tool["inputSchema"]["properties"]["result"];
    for result in
        json!(["a", 1, 1.5, true, null, { "a": [[[]]] }, [1, ["a", {}]]]).as_array().expect("a list")
    {
        assert_eq!(validate(result, schema, schema), Ok(()));
    }
}
