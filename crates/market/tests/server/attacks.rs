//! Bad input, and clients that want what they may not.

use std::fs;
use std::io::Read;

use serde_json::{Value, json};
use tempfile::TempDir;

use crate::common::{Server, assert_refused, program};

#[test]
fn pages_of_others_are_refused() {
    let server = Server::start(&["--name", "tasks.example"]);
    let port = server.address.port();
    let own = format!("Origin: http://{}", server.address);
    for right in
        [&["GET", "/v1/tasks"][..], &["GET", "/v1/tasks", &own], &["GET", "/v1/tasks", "Host: tasks.example"]]
    {
        assert_eq!(server.send(right, "").0, 200, "{right:?}");
    }
    let named = format!("Host: localhost:{port}");
    assert_eq!(server.send(&["GET", "/v1/tasks", &named], "").0, 200);

    let refused = |path: &str, headers: &[&str], words: &str| {
        assert_refused(server.send(&[&["GET", path], headers].concat(), ""), 403, words);
    };
    for path in ["/v1/tasks", "/v1/events", "/metrics", "/health", "/nothing"] {
        refused(path, &[&format!("Host: evil.example:{port}")], "`evil.example:");
    }
    refused("/v1/tasks", &["Host: localhost.evil.example"], "not a name of this server");
    refused("/v1/tasks", &["Host: 10.0.0.1"], "not a name of this server");
    refused("/v1/tasks", &["Host: "], "not a name of this server");
    for origin in
        ["http://evil.example", "null", "http://localhost:1", &format!("http://{}0", server.address)]
    {
        refused("/v1/tasks", &[&format!("Origin: {origin}")], "may not use this server");
    }
    let twice = ["GET", "/v1/tasks", "Host: localhost", "Host: evil.example"];
    assert_refused(server.send(&twice, ""), 400, "host");
}

#[test]
fn bad_input_is_refused_with_the_reason_and_changes_nothing() {
    let server = Server::start(&[]);
    let post = |path: &str, body: &str| server.send(&["POST", path], body);
    for (body, words) in [
        ("", "EOF"),
        ("{\"title\": \"a\"", "EOF"),
        ("7", "expected a task"),
        ("{}", "missing field `title`"),
        ("{\"title\": \"a\", \"titel\": 1}", "unknown field `titel`, expected one of `title`, `input`"),
        ("[{\"title\": \"a\"}, {\"title\": \"b\", \"after\": [[]]}]", "the number of a task, or its key"),
        ("{\"title\": \"a\", \"attempts\": 0}", "nonzero"),
        ("{\"title\": \" \"}", "the title is empty"),
        ("{\"title\": \"\\u001b[2J\"}", "control character"),
        ("{\"title\": \"a\", \"key\": \"\\u0000a\"}", "control character"),
    ] {
        assert_refused(post("/v1/tasks", body), 400, words);
    }
    assert_refused(
        post("/v1/tasks", "[{\"title\": \"a\"}, {\"title\": \"b\", \"after\": [9]}]"),
        409,
        "task 9",
    );
    for length in [(1 << 20) + 1, 20 << 20] {
        assert_refused(post("/v1/tasks", &"x".repeat(length)), 413, "1048576 bytes");
    }
    let long = json!({ "title": "a", "input": "x".repeat(300_000) }).to_string();
    assert_refused(post("/v1/tasks", &long), 413, "bytes are too many");
    assert_refused(post("/v1/work", "{}"), 400, "`agent` is missing");
    assert_refused(post("/v1/work", "{\"agent\": \"a\", \"wait\": -1}"), 400, "expected u32");
    assert_refused(
        post("/v1/tasks/1/result", "{\"agent\": \"a\", \"token\": 1}"),
        400,
        "missing field `result`",
    );
    assert_refused(server.get("/v1/tasks?limit=1001"), 400, "1000 at most");
    assert_refused(server.get("/v1/tasks?first=1"), 400, "unknown field `first`");
    assert_refused(server.get("/v1/tasks/1"), 404, "task 1 does not exist");
    assert_refused(server.get("/v1/tasks/one"), 400, "`one` is not the number of a task");
    let counts = json!({ "waiting": 0, "open": 0, "in_progress": 0, "done": 0, "cancelled": 0, "failed": 0 });
    assert_eq!(
        server.get("/v1/tasks").1,
        json!({ "tasks": [], "unfinished": 0, "counts": counts, "last": 0, "version": 0 })
    );
}

#[test]
fn an_agent_needs_its_own_token() {
    let folder = TempDir::new().expect("there is room");
    let file = folder.path().join("tokens");
    let change = |arguments: &[&str]| {
        let output =
            program().arg("token").args(arguments).arg("--tokens").arg(&file).output().expect("it runs");
        (output.status.success(), String::from_utf8(output.stdout).expect("text").trim().to_string())
    };
    let token = |arguments: &[&str]| format!("Authorization: Bearer {}", change(arguments).1);
    let (ada, bob) = (token(&["add", "ada"]), token(&["add", "bob"]));
    let file = file.display().to_string();
    assert!(
        !fs::read_to_string(&file).expect("it exists").contains(ada.rsplit('_').next().expect("a token"))
    );
    assert!(!change(&["add", "ada"]).0, "each name has one token");

    let server = Server::start_in(folder, &["--tokens", &file]);
    let send = |method: &str, path: &str, header: &str, body: Value| {
        server.send(&[method, path, header], &body.to_string())
    };
    for path in ["/v1/tasks", "/v1/events", "/v1/tasks/1"] {
        assert_refused(server.get(path), 401, "needs a token");
    }
    assert_refused(send("GET", "/v1/tasks", "Authorization: Bearer althing_0", json!(null)), 401, "unknown");
    assert_eq!(server.get("/health").0, 200);

    assert_eq!(send("POST", "/v1/tasks", &ada, json!({ "title": "a" })).0, 200);
    assert_refused(send("POST", "/v1/work", &bob, json!({ "agent": "ada" })), 403, "belongs to `bob`");
    assert_eq!(send("POST", "/v1/work", &ada, json!({})).1["task"], 1);
    for path in ["renew", "result", "give-back"] {
        let mut body = json!({ "agent": "ada", "token": server.token(1) });
        if path == "result" {
            body["result"] = json!("stolen");
        }
        assert_refused(send("POST", &format!("/v1/tasks/1/{path}"), &bob, body), 403, "cannot act as `ada`");
    }
    let stolen = json!({ "token": server.token(1), "result": "stolen" });
    assert_refused(send("POST", "/v1/tasks/1/result", &bob, stolen), 409, "no longer belongs to `bob`");
    assert_refused(send("DELETE", "/v1/tasks/1", &ada, json!(null)), 403, "may not cancel");

    // The server is running all the time.
    let eve = token(&["add", "eve", "--manager"]);
    assert_eq!(change(&["list"]).1, "ada\nbob\neve (manager)");
    let waiting = server.open(&["GET", "/v1/tasks/1?wait=20", &ada], "");
    let mut events = server.open(&["GET", "/v1/events", &ada], "");
    let mut status = [0; 12];
    events.read_exact(&mut status).expect("the stream begins");
    assert_eq!(&status, b"HTTP/1.1 200");
    server.let_requests_arrive();
    assert!(change(&["remove", "ada"]).0);
    assert_refused(send("GET", "/v1/tasks", &ada, json!(null)), 401, "was removed");
    assert_eq!(send("DELETE", "/v1/tasks/1", &eve, json!(null)).0, 204);
    for heard in [events, waiting].map(|it| std::io::read_to_string(it).expect("the answer ends")) {
        assert!(!heard.contains("cancelled"), "{heard}");
    }
}

#[test]
fn other_machines_need_tokens_and_encryption() {
    let folder = TempDir::new().expect("there is room");
    let mut serve = program();
    serve.args(["serve", "--listen", "0.0.0.0:0", "--data"]).arg(folder.path());
    let output = serve.output().expect("it runs");
    assert!(!output.status.success());
    let text = String::from_utf8(output.stderr).expect("text");
    assert!(text.contains("set --certificates and --tokens, or --insecure"), "{text}");
}

#[test]
fn connections_can_be_encrypted() {
    let folder = TempDir::new().expect("there is room");
    let created = program().arg("certificates").arg(folder.path()).output().expect("it runs");
    assert!(created.status.success(), "{created:?}");
    let ca = folder.path().join("ca.pem");
    let certificates = folder.path().display().to_string();
    let server = Server::start_in(folder, &["--certificates", &certificates]);
    let (url, ca) = (format!("https://localhost:{}", server.address.port()), ca.display().to_string());
    let post = ["post", "--title", "a", "--url", &url];
    let refused = server.run(&post);
    assert!(String::from_utf8_lossy(&refused.stderr).contains("set --ca"), "{refused:?}");
    assert_eq!(server.run(&[&post[..], &["--ca", &ca]].concat()).stdout, b"1\n");
    // Somebody else's server has another authority.
    let other = TempDir::new().expect("there is room");
    let created = program().arg("certificates").arg(other.path()).output().expect("it runs");
    assert!(created.status.success(), "{created:?}");
    let ca = other.path().join("ca.pem").display().to_string();
    let refused = server.run(&["tasks", "--url", &url, "--ca", &ca]);
    assert!(String::from_utf8_lossy(&refused.stderr).contains("cannot trust"), "{refused:?}");
}
