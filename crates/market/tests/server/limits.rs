//! The limits on the size of the list.

use althing_test_support::sized;
use serde_json::{Value, json};

use crate::common::{Server, assert_refused, program, until};

fn large() -> Value {
    json!({ "title": "large", "input": "x".repeat(250_000) })
}

fn deliver(server: &Server, agent: &str, work: &Value, bytes: usize) {
    let result = json!({ "agent": agent, "token": work["token"], "result": "x".repeat(bytes) });
    server.must(&format!("/v1/tasks/{}/result", work["task"]), &result);
}

#[test]
fn a_full_list_names_the_flag_and_lets_its_tasks_finish() {
    let server = Server::start(&["--max-bytes", "1MiB"]);
    (0..4).for_each(|_| drop(server.must("/v1/tasks", &large())));
    assert_refused(server.post("/v1/tasks", &large()), 409, "more than 1.0 MiB");
    assert_refused(server.post("/v1/tasks", &large()), 409, "--max-bytes");
    assert_eq!(server.gauge("althing_list_max_bytes"), Some(1_048_576.0));
    assert!(server.gauge("althing_list_bytes").is_some_and(|bytes| (1e6..1_048_576.0).contains(&bytes)));
    let running = server.work("ada");

    server.restart_with(&["--max-bytes", "512KiB"]);
    server.must("/v1/tasks/1/renew", &json!({ "agent": "ada", "token": running["token"] }));
    deliver(&server, "ada", &running, 250_000);
    (2..=4).for_each(|_| deliver(&server, "bob", &server.work("bob"), 10));
    assert_eq!(server.get("/v1/tasks").1["unfinished"], 0);
    assert_refused(server.post("/v1/tasks", &json!({ "title": "small" })), 409, "--max-bytes");

    server.restart_with(&["--max-bytes", "2MB"]).must("/v1/tasks", &large());
}

#[test]
fn every_server_tells_why_the_leader_awards_nothing() {
    let servers = Server::cluster([&["--max-bytes", "500kB"]; 3]);
    servers[0].must("/v1/tasks", &json!(vec![json!({ "title": "small" }); 3]));
    (0..2).for_each(|_| deliver(&servers[1], "ada", &servers[1].work("ada"), 250_000));
    for server in &servers {
        assert_refused(server.post("/v1/work", &json!({ "agent": "ada" })), 409, "--max-bytes");
        for task in [&server.get("/v1/tasks/3").1, &server.get("/v1/tasks").1["tasks"][2]] {
            assert!(task["why"].to_string().contains("--max-bytes"), "{task}");
        }
        until("the gauges tell it", || {
            server.gauge("althing_list_awards_paused") == Some(1.0)
                && server.gauge("althing_list_result_bytes") == Some(500_000.0)
        });
    }
}

#[test]
fn agents_have_a_limit_of_their_own() {
    let server = Server::start(&["--max-agent-bytes", "64KiB"]);
    let ask = json!({ "agent": "ada", "can": (0..1_000).map(|name| name.to_string()).collect::<Vec<_>>() });
    assert_refused(server.post("/v1/work", &ask), 409, "--max-agent-bytes");
    assert_eq!(server.post("/v1/work", &json!({ "agent": "ada" })).0, 204);
    assert_eq!(server.restart_with(&["--max-agent-bytes", "1MiB"]).post("/v1/work", &ask).0, 204);
}

#[test]
fn a_size_that_makes_no_sense_is_refused() {
    for (size, words) in
        [("100", "at least 64.0 KiB"), ("2 gigs", "a number and a unit"), ("99999999TiB", "too large")]
    {
        let output =
            program().args(["serve", "--max-bytes", size, "--listen", "nowhere"]).output().expect("it runs");
        assert!(String::from_utf8_lossy(&output.stderr).contains(words), "{output:?}");
    }
}

#[test]
#[cfg_attr(not(unix), ignore = "sends Unix signals")]
fn a_server_catches_up_after_agents_with_huge_capabilities() {
    let mut servers = Server::cluster([&[]; 3]);
    servers[2].stop();
    // The large version has more than fits into a message, and then enough entries that the log no longer has these.
    let (agents, names) = sized((2, 100), (18, 1_000));
    let can: Vec<_> = (0..names).map(|name| format!("{name:0>990}")).collect();
    // A busy leader may be deposed. It does no harm if a repeated request adds its tasks twice.
    let post = |path: &str, body: &Value| until(path, || servers[0].post(path, body).0 < 300);
    (0..agents).for_each(|agent| post("/v1/work", &json!({ "agent": agent.to_string(), "can": can })));
    let tasks = json!(vec![json!({ "title": "small", "needs": ["other"] }); sized(100, 1_000)]);
    (0..sized(2, 11)).for_each(|_| post("/v1/tasks", &tasks));
    servers[2].restart();
    servers[1].stop();
    // The only majority now includes the server that was behind.
    until("it has caught up", || servers[2].post("/v1/tasks", &json!({ "title": "late" })).0 < 300);
    servers[0].stop();
    servers[1].restart();
    // Only that server has the latest task, so it leads.
    until("it leads", || servers[2].gauge("althing_is_leader") == Some(1.0));
    until("it has the agents", || {
        servers[2].gauge("althing_list_agent_bytes") > Some(f64::from(agents * names) * 1e3)
    });
}
