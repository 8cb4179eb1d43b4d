//! Describes a route for OpenAPI.

use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde_json::{Value, json};

/// Something that the server does.
pub(super) struct Route {
    pub(super) method: &'static str,
    pub(super) path: &'static str,
    summary: &'static str,
    asks: Option<Describe>,
    takes: Option<Describe>,
    gives: Option<Describe>,
}

type Describe = fn(&mut SchemaGenerator) -> Schema;

impl Route {
    pub(super) fn new(method: &'static str, path: &'static str, summary: &'static str) -> Self {
        Self { method, path, summary, asks: None, takes: None, gives: None }
    }

    /// The parameters in the address.
    pub(super) fn asks<T: JsonSchema>(self) -> Self {
        Self { asks: Some(T::json_schema), ..self }
    }

    /// The body of the request.
    pub(super) fn takes<T: JsonSchema>(self) -> Self {
        Self { takes: Some(SchemaGenerator::subschema_for::<T>), ..self }
    }

    /// The answer.
    pub(super) fn gives<T: JsonSchema>(self) -> Self {
        Self { gives: Some(SchemaGenerator::subschema_for::<T>), ..self }
    }

    pub(super) fn describe(&self, schemas: &mut SchemaGenerator) -> Value {
        let mut parameters = Vec::new();
        if self.path.contains("{task}") {
            let schema = json!({ "type": "integer", "minimum": 0 });
            parameters.push(json!({ "name": "task", "in": "path", "required": true, "schema": schema }));
        }
        let query = self.asks.map(|asks| asks(schemas));
        for (name, schema) in query.iter().filter_map(|it| it.get("properties")?.as_object()).flatten() {
            parameters.push(json!({ "name": name, "in": "query", "schema": schema }));
        }
        let answers = match self.gives {
            Some(gives) => json!({ "200": { "description": "Done", "content": content(gives(schemas)) } }),
            None => json!({ "2XX": { "description": "Done" } }),
        };
        let problem = json!({ "type": "object", "properties": { "error": { "type": "string" } } });
        let problem = json!({ "description": "What was wrong, in a line", "content": content(problem) });
        let mut described = json!({
            "summary": self.summary,
            "parameters": parameters,
            "responses": answers,
        });
        described["responses"]["default"] = problem;
        if let Some(takes) = self.takes {
            described["requestBody"] = json!({ "required": true, "content": content(takes(schemas)) });
        }
        described
    }
}

fn content(schema: impl Into<Value>) -> Value {
    json!({ "application/json": { "schema": schema.into() } })
}
