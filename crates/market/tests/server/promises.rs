//! No flag of any server changes what was promised, and a cancelled task keeps what it touches.

use std::time::Instant;

use serde_json::{Value, json};

use crate::common::{Server, assert_lease, assert_refused, program};

fn ask(server: &Server, agent: &str, cost: u64, wait: u64) -> Value {
    server.must("/v1/work", &json!({ "agent": agent, "cost": cost, "wait": wait }))
}

#[test]
fn a_shorter_lease_applies_only_to_later_awards() {
    let server = Server::start(&[]);
    server.must("/v1/tasks", &json!({ "title": "a" }));
    let asked = Instant::now();
    assert_lease(&server.work("ada"), 600, asked);
    server.restart_with(&["--lease", "1s", "--retry-delay", "0s"]);
    server.must("/v1/tasks", &json!({ "title": "b", "attempts": 100 }));
    let asked = Instant::now();
    let mut earlier = server.work("bob");
    assert_lease(&earlier, 1, asked);
    // Ada's task outlasts a new lease, both before and after her first renewal.
    for agent in ["cleo", "dan"] {
        let work = server.work(agent);
        assert!(work["task"] == 2 && work["token"].as_u64() > earlier["token"].as_u64(), "{work}");
        assert_eq!(
            server.must("/v1/tasks/1/renew", &json!({ "agent": "ada", "token": server.token(1) }))["seconds"],
            600
        );
        earlier = work;
    }
}

#[test]
fn every_server_tells_the_leaders_lease_and_the_next_leader_keeps_it() {
    let mut servers = Server::cluster([&["--lease", "1000s"], &["--lease", "2000s"], &["--lease", "3000s"]]);
    servers[0].must("/v1/tasks", &json!({ "title": "a" }));
    let asked = Instant::now();
    let work = servers[0].work("ada");
    let told = work["seconds"].as_u64().expect("it has a deadline").next_multiple_of(1_000);
    assert_lease(&work, told, asked);
    let renew = |server: &Server| {
        server.must("/v1/tasks/1/renew", &json!({ "agent": "ada", "token": work["token"] }))["seconds"]
            .as_u64()
    };
    assert_eq!(servers.iter().map(renew).collect::<Vec<_>>(), [Some(told); 3]);
    drop(servers.remove(told as usize / 1_000 - 1));
    assert_eq!(servers.iter().map(renew).collect::<Vec<_>>(), [Some(told); 2]);
}

#[test]
fn a_task_keeps_the_pricing_with_which_it_was_posted() {
    for windows in [&[][..], &["--windows"]] {
        let server = Server::start(windows);
        server.must("/v1/tasks", &json!([{ "title": "a", "key": "a" }, { "title": "b", "price_limit": 9 }]));
        server.restart_with(&[windows, &["--pricing", "second-price"]].concat());
        assert_eq!(server.must("/v1/tasks", &json!({ "title": "a", "key": "a" }))["tasks"], json!([1]));
        server.must("/v1/tasks", &json!({ "title": "c", "price_limit": 9 }));
        let price = |server: &Server| {
            let work = ask(server, "ada", 7, 60);
            let result = json!({ "agent": "ada", "token": work["token"], "result": "" });
            assert_eq!(
                server.must(&format!("/v1/tasks/{}/result", work["task"]), &result)["paid"],
                work["price"]
            );
            work["price"].as_u64()
        };
        assert_eq!([price(&server), price(&server)], [Some(7), Some(7)], "{windows:?}");
        assert_eq!(price(server.restart_with(windows)), Some(9), "{windows:?}");
    }
}

/// Ada's task is cancelled, and another one touches the same file.
fn cancelled(arguments: &[&str]) -> Server {
    let server = Server::start(arguments);
    server.must(
        "/v1/tasks",
        &json!([{ "title": "a", "touches": ["file"] }, { "title": "b", "touches": ["file"] }]),
    );
    server.work("ada");
    assert!(server.run(&["cancel", "1"]).status.success());
    server
}

#[test]
fn a_cancelled_task_keeps_what_it_touches_until_its_agent_confirms() {
    for (route, field, status) in [("give-back", "why", 204), ("result", "result", 409)] {
        let server = cancelled(&[]);
        let token = server.token(1);
        let confirm = |agent: &str, token: u64| {
            server
                .post(&format!("/v1/tasks/1/{route}"), &json!({ "agent": agent, "token": token, field: "" }))
                .0
        };
        assert_refused(
            server.post("/v1/tasks/1/renew", &json!({ "agent": "ada", "token": token })),
            409,
            "give it back",
        );
        assert_eq!(ask(&server, "bob", 0, 0).get("task"), None);
        server.restart();
        assert_eq!([confirm("bob", token), confirm("ada", token + 1)], [status; 2]);
        assert_eq!(ask(&server, "bob", 0, 0).get("task"), None);
        assert_eq!(server.get("/v1/tasks/1").1["state"], "cancelled");
        assert_eq!(server.get("/v1/tasks/2").1["why"], "waits for task 1, which touches `file`, too");
        assert_eq!(confirm("ada", token), status);
        server.restart();
        assert_eq!(ask(&server, "bob", 0, 0)["task"], 2);
    }
}

#[test]
fn a_cancelled_task_frees_what_it_touches_when_its_lease_ends() {
    assert_eq!(cancelled(&["--lease", "1s"]).work("bob")["task"], 2);
}

#[cfg(target_os = "linux")]
#[test]
fn work_confirms_a_cancellation_when_its_program_is_dead() {
    let server = Server::start(&[]);
    let next = json!({ "title": "b", "touches": ["file"], "needs": ["bob"] });
    server.must("/v1/tasks", &json!([{ "title": "a", "touches": ["file"] }, next]));
    let file = server.folder.path().join("pid");
    let script = format!("echo $$ >{0}.new; mv {0}.new {0}; exec sleep 600", file.display());
    let mut work = crate::common::spawn_logged(&mut server.command(&["work", "--", "sh", "-c", &script]));
    crate::common::until("the program runs", || file.exists());
    let pid = std::fs::read_to_string(&file).expect("it exists");
    assert!(server.run(&["cancel", "1"]).status.success());
    let next = server.must("/v1/work", &json!({ "agent": "bob", "can": ["bob"], "wait": 60 }));
    let is_alive = std::path::Path::new("/proc").join(pid.trim()).exists();
    work.kill().and_then(|()| work.wait()).expect("it runs");
    assert_eq!((&next["task"], is_alive), (&json!(2), false));
}

#[test]
fn a_lease_whose_deadline_has_no_date_is_refused() {
    let output = program().args(["serve", "--lease", "9000years"]).output().expect("it runs");
    assert_eq!(output.status.code(), Some(2));
    assert!(String::from_utf8_lossy(&output.stderr).contains("up to 7000 years"), "{output:?}");
}
