//! The OpenAPI document.

use serde_json::{Value, json};

use crate::common::Server;

#[test]
fn the_description_is_complete() {
    let server = Server::start(&[]);
    server.must("/v1/tasks", &json!({ "title": "a" }));
    let (_, document) = server.get("/v1/openapi.json");
    let mut methods = Vec::new();
    for (path, operations) in document["paths"].as_object().expect("it has paths") {
        for (method, operation) in operations.as_object().expect("it has methods") {
            methods.push(format!("{method} {path}"));
            assert!(operation["summary"].is_string(), "{method} {path}");
            if path == "/v1/events" || path == "/v1/backup" {
                continue; // One would go on for ever, and the other is not text.
            }
            let method = method.to_uppercase();
            let (status, answer) = server.send(&[&method, &path.replace("{task}", "1")], "");
            assert_ne!((status, &answer["error"]), (404, &answer["error"]), "{method} {path}");
            assert_ne!(status, 405, "{method} {path}");
        }
    }
    let expected = [
        "delete /v1/tasks/{task}",
        "get /v1/backup",
        "get /v1/events",
        "get /v1/members",
        "get /v1/tasks",
        "get /v1/tasks/{task}",
        "post /v1/members",
        "post /v1/tasks",
        "post /v1/tasks/{task}/give-back",
        "post /v1/tasks/{task}/renew",
        "post /v1/tasks/{task}/result",
        "post /v1/work",
    ];
    methods.sort();
    assert_eq!(methods, expected);
    assert!(check_references(&document, &document) > 10);
}

/// Checks that each reference leads somewhere, and counts them.
fn check_references(document: &Value, part: &Value) -> usize {
    let here = part.get("$ref").and_then(Value::as_str).map(|reference| {
        let target = reference.strip_prefix('#').and_then(|target| document.pointer(target));
        assert!(target.is_some(), "{reference} leads nowhere");
    });
    let parts = part.as_object().into_iter().flat_map(|object| object.values());
    let parts = parts.chain(part.as_array().into_iter().flatten());
    parts.map(|part| check_references(document, part)).sum::<usize>() + here.iter().len()
}
