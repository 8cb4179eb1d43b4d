//! Describes `/v1` in the format of OpenAPI 3.1.

use axum::routing::get;
use axum::{Json, Router};
use schemars::generate::SchemaSettings;
use serde_json::{Map, Value, json};

use super::{api, operations};

pub(super) const PATH: &str = "/v1/openapi.json";

pub(super) fn router() -> Router {
    Router::new().route(PATH, get(async || Json(document())))
}

fn document() -> Value {
    let mut settings = SchemaSettings::draft2020_12();
    settings.definitions_path = "/components/schemas".into();
    let mut schemas = settings.into_generator();
    let mut paths = Map::new();
    for route in api::routes().into_iter().map(|(route, _)| route).chain(operations::routes()) {
        let described = route.describe(&mut schemas);
        paths.entry(route.path).or_insert_with(|| json!({}))[route.method] = described;
    }
    json!({
        "openapi": "3.1.0",
        "info": {
            "title": "althing-market",
            "version": crate::program::RELEASE,
            "description": "A list of tasks that agents work on. Every request can be repeated if its answer was lost. Only tasks \
                            that are posted again need the same `key`, and requests for work the same `id`.",
        },
        "components": {
            "schemas": schemas.take_definitions(true),
            "securitySchemes": { "token": { "type": "http", "scheme": "bearer" } },
        },
        "security": [{}, { "token": [] }],
        "paths": paths,
    })
}
