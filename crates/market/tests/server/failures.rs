//! Servers that are killed, restarted and stopped.

use std::io::{Read, Write};
use std::net::TcpListener;
use std::thread::{scope, sleep, spawn};
use std::time::Duration;

use serde_json::json;

use crate::common::{LIMIT, Server};

#[test]
fn a_killed_server_loses_nothing() {
    let server = Server::start(&[]);
    server.must("/v1/tasks", &json!([{ "title": "a" }, { "title": "b", "after": [1] }, { "title": "c" }]));
    assert_eq!(server.work("ada")["task"], 1);
    server.restart();
    // The task still belongs to ada, and its result counts.
    server.must("/v1/tasks/1/result", &json!({ "agent": "ada", "token": 1, "result": "done" }));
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
    while server.get("/v1/tasks/1").1["why"] == "no agent has asked for work yet" {
        sleep(Duration::from_millis(10)); // Until ada's request has arrived.
    }
    server.let_requests_arrive();
    let (is_well, time) = server.stop();
    assert!(is_well);
    assert!(time < LIMIT / 3, "it took {time:?}");
    let answers = waiting.each_mut().map(|connection| {
        let mut answer = String::new();
        connection.read_to_string(&mut answer).expect("the answer is complete");
        answer.lines().next().unwrap_or_default().to_string()
    });
    assert_eq!(answers, ["HTTP/1.1 204 No Content", "HTTP/1.1 200 OK", "HTTP/1.1 200 OK"]);
    server.restart();
    assert_eq!(server.get("/v1/tasks/1").1["title"], "a", "nothing is lost");
}

/// Starts three servers.
fn cluster(options: &[&str]) -> Vec<Server> {
    cluster_with([options; 3])
}

/// Starts three servers, each with its own options.
pub(crate) fn cluster_with(options: [&[&str]; 3]) -> Vec<Server> {
    let free: Vec<_> = (0..3).map(|_| TcpListener::bind("127.0.0.1:0").expect("a port is free")).collect();
    let places = free.iter().map(|port| port.local_addr().expect("it is bound").to_string());
    let places: Vec<_> = places.collect();
    drop(free);
    let peers: Vec<_> = places.iter().enumerate().map(|(id, place)| format!("{id}={place}")).collect();
    let peers = peers.join(",");
    let start = |(id, place): (usize, &String)| {
        Server::start(
            &[&["--id", &id.to_string(), "--peer-listen", place, "--peers", &peers], options[id]].concat(),
        )
    };
    places.iter().enumerate().map(start).collect()
}

#[test]
#[cfg_attr(not(unix), ignore = "sends Unix signals")]
fn two_of_three_servers_go_on() {
    let mut servers = cluster(&[]);
    // More than fits into a message between servers.
    let (tasks, text) = (72, "x".repeat(250_000));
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
    let leads = |server: &Server| server.get("/metrics").1.to_string().contains("althing_is_leader 1");
    let leader = servers.iter().cycle().take(10_000).position(leads).expect("there is one") % servers.len();
    let mut leader = servers.remove(leader);
    let [one, other] = &servers[..] else { unreachable!("there were three") };
    scope(|scope| {
        let waiting = scope.spawn(|| one.work("ada"));
        while !other.get("/v1/tasks/1").1["why"].to_string().contains("no connected agent offers it") {
            sleep(Duration::from_millis(10)); // Until ada's request has arrived.
        }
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
    assert_eq!(post("http://127.0.0.1:1"), Some(0));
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
    let _work = crate::beats::Work(work.spawn().expect("it starts"));
    assert_eq!(server.get("/v1/tasks/1?wait=20").1["result"], "hello");
}

#[cfg(target_os = "linux")]
#[test]
fn a_program_keeps_its_task_when_its_server_freezes() {
    let servers = cluster(&["--lease", "15s"]);
    servers[0].must("/v1/tasks", &json!({ "title": "longer than a lease", "attempts": 1 }));
    let urls: Vec<_> = servers.iter().map(|server| format!("http://{}", server.address)).collect();
    let mut work =
        servers[0].command(&["work", "--url", &urls.join(","), "--", "sh", "-c", "touch begun; sleep 17"]);
    let folder = servers[0].folder.path();
    let _work = crate::beats::Work(work.current_dir(folder).spawn().expect("it starts"));
    crate::common::until("the program runs", || folder.join("begun").exists());
    servers[0].signal("-STOP");
    assert_eq!(servers[1].get("/v1/tasks/1?wait=28").1["state"], "done");
}
