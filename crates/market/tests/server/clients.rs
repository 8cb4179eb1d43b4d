//! Clients that send too much, read too little, or write text that would garble a terminal.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::process::{Command, Output};

use althing_test_support::sized;
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::common::{LIMIT, Server, assert_refused, program, until};
use crate::mcp::call;

const MIB: usize = 1 << 20;

fn connect(server: &Server, text: &str) -> TcpStream {
    let mut connection = TcpStream::connect(server.address).expect("the server listens");
    connection.set_read_timeout(Some(LIMIT)).expect("it is not zero");
    connection.write_all(text.as_bytes()).expect("the server reads");
    connection
}

/// Waits for the status of an answer, and reads nothing else.
fn status(connection: &mut TcpStream) -> u16 {
    let mut line = [0; 12];
    connection.read_exact(&mut line).expect("there is an answer");
    String::from_utf8_lossy(&line[9..]).parse().expect("it is a status")
}

/// A server on which `ada` works on task 1.
fn with_running_task(server: Server) -> Server {
    server.must("/v1/tasks", &json!({ "title": "a" }));
    server.work("ada");
    server
}

/// A server with 64 places for connections, of which two are the reserve.
fn small_server() -> Server {
    let mut shell = Command::new("sh");
    shell.args(["-c", "ulimit -n 164 && exec \"$0\" \"$@\""]).arg(program().get_program());
    Server::start_with(shell)
}

fn assert_task_can_finish(server: &Server) {
    server.must("/v1/tasks/1/renew", &json!({ "agent": "ada", "token": server.token(1) }));
    call(server, "still_working", json!({ "agent": "ada", "task": 1, "token": server.token(1) }));
    // Delivering twice does no harm.
    let result = "x".repeat(200_000);
    server.must("/v1/tasks/1/result", &json!({ "agent": "ada", "token": server.token(1), "result": result }));
    call(
        server,
        "deliver_result",
        json!({ "agent": "ada", "task": 1, "token": server.token(1), "result": result }),
    );
}

#[test]
fn beyond_the_connection_limit_only_running_tasks_are_served() {
    let server = with_running_task(small_server());
    let mut idle: Vec<_> = (0..58).map(|_| connect(&server, "")).collect();
    until("a request is refused", || {
        idle.push(connect(&server, ""));
        let (status, answer) = server.get("/v1/tasks");
        status == 503 && answer.to_string().contains("too many connections")
    });
    assert_task_can_finish(&server);
    let metrics = server.get("/metrics").1.to_string();
    assert!(metrics.contains("althing_http_overloads_total"), "{metrics}");
    drop(idle);
    until("there is room again", || server.get("/v1/tasks").0 == 200);
}

#[test]
fn event_streams_leave_half_of_the_connections_to_others() {
    let server = small_server();
    let mut streams: Vec<_> = (0..32).map(|_| server.open(&["GET", "/v1/events"], "")).collect();
    assert!(streams.iter_mut().all(|stream| status(stream) == 200));
    assert_eq!(status(&mut server.open(&["GET", "/v1/events"], "")), 503);
    server.must("/v1/tasks", &json!({ "title": "a" }));
    streams.pop();
    until("there is room again", || status(&mut server.open(&["GET", "/v1/events"], "")) == 200);
}

#[test]
fn slow_bodies_make_room_for_fast_ones() {
    let server = with_running_task(Server::start(&[]));
    let head =
        format!("POST /v1/tasks/1/result HTTP/1.1\r\nHost: localhost\r\nContent-Length: {MIB}\r\n\r\n");
    let all_but_one_byte = head + &" ".repeat(MIB - 1);
    let mut slow = vec![connect(&server, &all_but_one_byte)];
    until("the first body is the oldest", || has_read_everything(&server));
    slow.extend((1..sized(70, 100)).map(|_| connect(&server, &all_but_one_byte)));
    until("the bodies fill their 64 MiB", || has_read_everything(&server));
    assert_task_can_finish(&server);
    slow[0].write_all(b" ").expect("it is still connected");
    assert_eq!(status(&mut slow[0]), 503);
}

/// Whether the kernel holds no bytes that were sent to this server.
fn has_read_everything(server: &Server) -> bool {
    let port = server.address.port();
    procfs::net::tcp().expect("Linux has it").iter().all(|socket| {
        (socket.remote_address.port() != port || socket.tx_queue == 0)
            && (socket.local_address.port() != port || socket.rx_queue == 0)
    })
}

#[test]
fn large_requests_in_progress_leave_room_for_running_tasks() {
    let server = with_running_task(Server::start(&[]));
    // Each of these waits for a minute, and counts as the largest possible request.
    let body = format!("[{}{{}}]", "{},".repeat(50_000));
    let wait = || server.open(&["GET", "/v1/tasks/1?wait=60"], &body);
    let waiting: Vec<_> = (0..4).map(|_| wait()).collect();
    let large = json!({ "title": "b", "input": "x".repeat(100_000) });
    until("a large request is refused", || server.post("/v1/tasks", &large).0 == 503);
    server.must("/v1/tasks", &json!({ "title": "small" }));
    // Another task is delivered, so that the four requests go on waiting.
    let work = server.work("bob");
    let task = &work["task"];
    let mut delivery = json!({ "agent": "bob", "token": work["token"], "result": "x".repeat(200_000) });
    server.must(&format!("/v1/tasks/{task}/result"), &delivery);
    delivery["task"] = task.clone();
    call(&server, "deliver_result", delivery);
    drop(waiting);
    server.must("/v1/tasks", &large);
}

#[test]
fn only_some_connections_may_have_long_heads() {
    // All tests share this limit, and its usual value is 1024.
    rlimit::increase_nofile_limit(4_096).expect("the limit can be read");
    fill_with_long_heads(&Server::start(&[]), 256);
    fill_with_long_heads(&Server::start(&["--buffer-factor", "2"]), 512);
}

fn fill_with_long_heads(server: &Server, limit: usize) {
    let padding = format!("Padding: {}", "x".repeat(sized(17_000, 40_000)));
    let request = format!("GET /page/icon.svg HTTP/1.1\r\nHost: localhost\r\n{padding}\r\n\r\n");
    let mut open: Vec<_> = (0..limit).map(|_| connect(server, &request)).collect();
    open.iter_mut().for_each(|connection| assert_eq!(status(connection), 200));
    assert_refused(server.send(&["GET", "/v1/tasks", &padding], ""), 503, "long request headers");
    server.must("/v1/tasks", &json!({ "title": "a long body is no head", "input": "x".repeat(200_000) }));
    drop(open);
    until("there is room again", || server.send(&["GET", "/v1/tasks", &padding], "").0 == 200);
}

#[test]
fn answers_that_nobody_reads_are_not_all_kept() {
    let server = with_running_task(Server::start(&[]));
    // A full page of these has 8 MB of JSON, which is more than a socket takes.
    let name = |number: usize| format!("{number}{}", "\"".repeat(990));
    let task = json!({ "title": name(0), "needs": [name(1), name(2), name(3)] });
    (0..sized(1, 10)).for_each(|_| drop(server.must("/v1/tasks", &json!(vec![&task; 100]))));
    let mut deaf = Vec::new();
    // Only the large version fills the 128 MiB. The pool's eviction also has a unit test.
    for _ in 0..sized(2, 22) {
        let mut connection = server.open(&["GET", "/v1/tasks?limit=1000"], "");
        deaf.push((status(&mut connection), connection));
    }
    assert_task_can_finish(&server);
    let is_complete = |connection: TcpStream| {
        let last = BufReader::new(connection).lines().last();
        last.is_some_and(|line| line.is_ok_and(|line| line.ends_with('}')))
    };
    let complete = deaf.into_iter().filter(|(status, _)| *status == 200).map(|(_, it)| is_complete(it));
    assert!((1..=18).contains(&complete.filter(|it| *it).count()));
}

/// Clears the screen in two ways, returns to the start of the line, and reverses the text in two ways.
const GARBLING: &str = "\u{1b}[2J\u{9b}2J\r\u{202e}\u{61c}";

/// All that a command has printed, which must be harmless.
fn harmless(output: &Output) -> String {
    let text = String::from_utf8([&output.stdout[..], &output.stderr].concat()).expect("it is text");
    assert!(!text.contains(['\u{1b}', '\u{9b}', '\r', '\u{202e}', '\u{61c}']), "{text:?}");
    assert!(text.contains("202e"), "{text:?}");
    text
}

#[test]
fn text_from_agents_is_escaped() {
    let server = Server::start(&["--retry-delay", "0s"]);
    let task = json!({ "title": "a\u{202e}b", "input": GARBLING, "key": "k" });
    server.must("/v1/tasks", &task);
    server.work("ada");
    let why = format!("{GARBLING}\n       state: done");
    server.must("/v1/tasks/1/give-back", &json!({ "agent": "ada", "token": server.token(1), "why": why }));
    harmless(&server.run(&["tasks"]));
    assert!(!harmless(&server.run(&["tasks", "1"])).contains("\n       state: done"));
    let parsed: Value =
        serde_json::from_str(&harmless(&server.run(&["tasks", "1", "--json"]))).expect("JSON");
    assert_eq!((&parsed["title"], &parsed["input"]), (&task["title"], &task["input"]));

    // The program's log is passed on, and its last line is quoted as the reason. A character may arrive in two parts.
    let script = "printf '\\303' >&2; sleep 0.1; printf '\\266%s!' \"$0\" >&2; exit 1";
    let log = harmless(&server.run(&["work", "--until-idle", "--", "sh", "-c", script, GARBLING]));
    assert!(log.contains("gave task 1 back") && !log.contains('\u{fffd}'), "{log}");

    let file = server.folder.path().join("task.json");
    std::fs::write(&file, task.to_string()).expect("there is room");
    harmless(&server.run(&["post", "--wait", &file.display().to_string()]));
    std::fs::write(&file, json!({ "title": "a", GARBLING: 1 }).to_string()).expect("there is room");
    harmless(&server.run(&["post", &file.display().to_string()]));
}

#[test]
fn names_of_token_owners_are_escaped() {
    let folder = TempDir::new().expect("there is room");
    for arguments in [&["add", "a\u{202e}b"][..], &["add", "a\u{202e}b"], &["list"]] {
        let output = program().arg("token").args(arguments).current_dir(&folder).output();
        harmless(&output.expect("it runs"));
    }
}
