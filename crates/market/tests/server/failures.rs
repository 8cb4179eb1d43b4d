//! Servers that are killed, restarted and stopped.

use std::io::{Read, Write};
use std::net::TcpListener;
use std::thread::{scope, spawn};

use althing_test_support::sized;
use serde_json::json;

use crate::common::{Port, STOP_LIMIT, Server, until};

#[test]
fn a_killed_server_loses_nothing() {
    let server = Server::start(&[]);
    server.must("/v1/tasks", &json!([{ "title": "a" }, { "title": "b", "after": [1] }, { "title": "c" }]));
    assert_eq!(server.work("ada")["task"], 1);
    server.restart();
    // The task still belongs to ada, and its result counts.
    server.must("/v1/tasks/1/result", &json!({ "agent": "ada", "token": server.token(1), "result": "done" }));
    server.restart();
    let work = server.work("bob");
    assert_eq!((&work["task"], &work["results"]), (&json!(2), &json!({ "1": "done" })));
    assert_eq!(server.get("/v1/tasks/3").1["state"], "open");
}

#[test]
#[cfg_attr(not(unix), ignore = "sends Unix signals")]
fn a_server_that_is_told_to_stop_lets_nobody_wait() {
    let mut server = Server::start(&[]);
    server.must("/v1/tasks", &json!({ "title": "a", "needs": ["python"] }));
    let mut waiting = [
        server.open(&["POST", "/v1/work"], &json!({ "agent": "ada", "wait": 60 }).to_string()),
        server.open(&["GET", "/v1/tasks/1?wait=60"], ""),
        server.open(&["GET", "/v1/events"], ""),
    ];
    until("ada's request arrives", || {
        server.get("/v1/tasks/1").1["why"] != "no agent has asked for work yet"
    });
    server.let_requests_arrive();
    let (is_well, time) = server.stop();
    assert!(is_well);
    assert!(time < STOP_LIMIT, "it took {time:?}");
    let answers = waiting.each_mut().map(|connection| {
        let mut answer = String::new();
        connection.read_to_string(&mut answer).expect("the answer is complete");
        answer.lines().next().unwrap_or_default().to_string()
    });
    assert_eq!(answers, ["HTTP/1.1 204 No Content", "HTTP/1.1 200 OK", "HTTP/1.1 200 OK"]);
    server.restart();
    assert_eq!(server.get("/v1/tasks/1").1["title"], "a", "nothing is lost");
}

#[test]
#[cfg_attr(not(unix), ignore = "sends Unix signals")]
fn two_of_three_servers_go_on() {
    let mut servers = Server::cluster([&[]; 3]);
    // The large version has more than fits into a message between servers.
    let (tasks, text) = (sized(4, 72), "x".repeat(250_000));
    for _ in 0..tasks / 4 {
        servers[0]
            .must("/v1/tasks", &json!(vec![json!({ "title": "long", "needs": ["time"], "input": text }); 4]));
    }
    for server in &servers {
        let mut last = 0;
        loop {
            let (_, page) = server.get(&format!("/v1/tasks?limit=1000&after={last}"));
            let Some(task) = page["tasks"].as_array().and_then(|tasks| tasks.last()) else { break };
            last = task["task"].as_u64().expect("a number");
        }
        assert_eq!(last, tasks);
    }
    let mut leader = None;
    until("a server leads", || {
        leader = servers.iter().position(|server| server.gauge("althing_is_leader") == Some(1.0));
        leader.is_some()
    });
    let mut leader = servers.remove(leader.expect("it was found"));
    let [one, other] = &servers[..] else { unreachable!("there were three") };
    scope(|scope| {
        let waiting = scope.spawn(|| one.work("ada"));
        until("ada's request arrives", || {
            other.get("/v1/tasks/1").1["why"].to_string().contains("no connected agent offers it")
        });
        leader.stop();
        let posted = other.must("/v1/tasks", &json!({ "title": "short" }));
        let work = waiting.join().expect("it waits");
        assert_eq!(work["task"], posted["tasks"][0]);
        let result = json!({ "agent": "ada", "token": work["token"], "result": "done" });
        other.must(&format!("/v1/tasks/{}/result", work["task"]), &result);
    });
}

/// The URL of a server that reads one request after another, and gives these answers in turn.
fn broken(answers: &'static [&str]) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port is free");
    let url = format!("http://{}", listener.local_addr().expect("it is bound"));
    spawn(move || {
        for (mut client, answer) in listener.incoming().flatten().zip(answers.iter().cycle()) {
            let _ = (client.read(&mut [0; 4_096]), client.write_all(answer.as_bytes()));
        }
    });
    url
}

const NO_LEADER: &str = "HTTP/1.1 503 Service Unavailable\r\nContent-Length: 0\r\n\r\n";

#[test]
fn a_task_goes_to_the_next_server_only_if_the_first_cannot_have_it() {
    let server = Server::start(&[]);
    let post = |first: &str| {
        let urls = format!("{first},http://{}", server.address);
        server.run(&["post", "--title", "a", "--url", &urls]).status.code()
    };
    let closed = Port::reserve();
    assert_eq!(post(&format!("http://{}", closed.address)), Some(0));
    assert_eq!(post(&broken(&[NO_LEADER])), Some(0));
    // This one seems to work, takes the task, and hangs up.
    assert_eq!(post(&broken(&["HTTP/1.1 204 No Content\r\n\r\n", ""])), Some(2));
    assert_eq!(server.get("/v1/tasks").1["unfinished"], 2);
}

#[test]
fn a_wrong_url_is_refused_before_it_is_needed() {
    let server = Server::start(&[]);
    for (second, words) in
        [("localhost:7171", "must begin with http"), ("http://tasks.example", "unencrypted")]
    {
        let output =
            server.run(&["tasks", "--token", "a", "--url", &format!("http://{},{second}", server.address)]);
        assert_eq!(output.status.code(), Some(2));
        assert!(String::from_utf8_lossy(&output.stderr).contains(words), "{output:?}");
    }
}

#[cfg(target_os = "linux")]
#[test]
fn an_agent_leaves_servers_that_have_no_answers() {
    let server = Server::start(&[]);
    server.must("/v1/tasks", &json!({ "title": "a" }));
    let urls = format!("{},{},http://{}", broken(&[""]), broken(&[NO_LEADER]), server.address);
    let mut work = server.command(&["work", "--url", &urls, "--", "echo", "hello"]);
    let _work = crate::beats::Work(crate::common::spawn_logged(&mut work));
    assert_eq!(server.get("/v1/tasks/1?wait=60").1["result"], "hello");
}
