//! The server names its release, which is not the package's version.

use serde_json::json;

use crate::common::{Server, program};

#[test]
fn the_version_is_the_newest_release_in_the_changelog() {
    let changelog = std::fs::read_to_string("../../CHANGELOG.md").expect("there is a changelog");
    let mut headings = changelog.lines().filter_map(|line| line.strip_prefix("## "));
    let release = headings.find(|heading| *heading != "Unreleased").expect("there is a release");
    let printed = program().arg("--version").output().expect("it runs").stdout;
    assert_eq!(String::from_utf8_lossy(&printed), format!("althing-market {release}\n"));

    let server = Server::start(&[]);
    assert_eq!(server.get("/v1/openapi.json").1["info"]["version"], release);
    assert_eq!(server.get("/v1/members").1["members"][0]["program"], format!("althing-market {release}"));

    let client = json!({ "name": "test", "version": "1" });
    let hello = json!({ "protocolVersion": "2025-11-25", "capabilities": {}, "clientInfo": client });
    let request = json!({ "jsonrpc": "2.0", "id": 1, "method": "initialize", "params": hello });
    let head =
        ["POST", "/mcp", "Accept: application/json, text/event-stream", "Content-Type: application/json"];
    let (_, answer) = server.send(&head, &request.to_string());
    let server_info = format!(r#""serverInfo":{{"name":"althing-market","version":"{release}""#);
    assert!(answer.as_str().expect("an event").contains(&server_info), "{answer}");
}
