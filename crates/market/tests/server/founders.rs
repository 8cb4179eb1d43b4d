//! A new cluster keeps all its promises with a majority, once all its founders have met.

use serde_json::json;
use tempfile::TempDir;

use crate::common::{Founders, Server};

/// Runs a test on two of three new servers. Requests go to both, so the leader gets some and the follower others.
fn with_two_of_three(test: impl FnOnce(&Server, &Server)) {
    let mut founders = Founders::new();
    let mut servers = [0, 1, 2].map(|id| founders.start(id, TempDir::new().expect("there is room"), &[]));
    servers.iter().for_each(Server::wait_until_healthy);
    servers[2].stop();
    servers[..2].iter().for_each(Server::wait_until_healthy);
    test(&servers[0], &servers[1]);
}

#[test]
fn a_cancelled_task_keeps_its_file_until_its_agent_has_stopped() {
    with_two_of_three(|first, second| {
        first.must(
            "/v1/tasks",
            &json!([{ "title": "a", "touches": ["x"] }, { "title": "b", "touches": ["x"] }]),
        );
        assert_eq!(first.work("ada")["task"], 1);
        assert_eq!(second.send(&["DELETE", "/v1/tasks/1"], "").0, 204);
        for server in [first, second] {
            assert_eq!(server.post("/v1/work", &json!({ "agent": "bob" })).0, 204);
        }

        first.post("/v1/tasks/1/give-back", &json!({ "agent": "ada", "token": first.token(1) }));
        assert_eq!(second.work("bob")["task"], 2);
    });
}

#[test]
fn declining_uses_no_attempt() {
    with_two_of_three(|first, second| {
        first.must("/v1/tasks", &json!({ "title": "a", "attempts": 1 }));
        first.work("ada");
        second.must("/v1/tasks/1/give-back", &json!({ "agent": "ada", "token": first.token(1) }));
        assert_eq!(first.get("/v1/tasks/1").1["state"], "open");
        assert_eq!(second.work("bob")["attempt"], 1);
    });
}

#[test]
fn a_priority_counts() {
    with_two_of_three(|first, second| {
        first.must("/v1/tasks", &json!({ "title": "low", "priority": 1 }));
        second.must("/v1/tasks", &json!({ "title": "high", "priority": 2 }));
        assert_eq!(first.work("ada")["title"], "high");
    });
}
