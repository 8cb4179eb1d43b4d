//! An orchestrator's process is killed or paused at each point of a split, and another one finishes its goal.

use std::io::Write;
use std::process::{Command, Stdio};
use std::sync::LazyLock;
use std::sync::mpsc::{Receiver, channel};

use althing_test_support::process::{Process, for_each_line};
use serde_json::{Value, json};

use crate::common::{LIMIT, Server, spawn_logged, until};

/// The interpreter itself. `python3` is often a version manager's script, which takes longer than the orchestrator.
static PYTHON: LazyLock<String> = LazyLock::new(|| {
    let found = Command::new("python3").args(["-c", "import sys; print(sys.executable)"]).output();
    String::from_utf8(found.expect("there is Python").stdout).expect("it is text").trim().into()
});

#[test]
fn killed_before_the_request() {
    kill_at("before", "new");
}

#[test]
fn killed_in_the_middle_of_the_request() {
    kill_at("sending", "new");
}

#[test]
fn killed_before_it_reads_the_answer() {
    kill_at("unanswered", "old");
}

#[test]
fn killed_after_the_answer() {
    kill_at("answered", "old");
}

#[test]
fn killed_while_it_continues_the_goal() {
    kill_at("continuing", "old");
}

#[test]
fn a_late_split_is_refused_while_the_successor_holds_the_goal() {
    assert_eq!(pause_at("before", "before", "new"), "409");
}

#[test]
fn a_late_split_is_refused_after_the_successor_has_posted_the_same() {
    assert_eq!(pause_at("before", "answered", "successor"), "409");
}

#[test]
fn a_late_repetition_of_a_split_posts_nothing() {
    assert_eq!(pause_at("unanswered", "continuing", "old"), "200");
}

#[test]
fn a_late_result_is_refused_while_the_successor_holds_the_goal() {
    assert_eq!(pause_at("continuing", "continuing", "old"), "409");
}

fn kill_at(point: &str, splitter: &str) {
    let (server, _coder) = start();
    let old = Agent::orchestrator(&server, "old", point);
    assert_eq!(old.line(), "halted");
    drop(old);
    finish(&server, splitter);
}

/// Pauses the old orchestrator until its successor has halted, too. Returns the status of its late request.
fn pause_at(point: &str, successor_point: &str, splitter: &str) -> String {
    let (server, _coder) = start();
    let mut old = Agent::orchestrator(&server, "old", point);
    assert_eq!(old.line(), "halted");
    old.process.signal("-STOP");
    let successor = Agent::orchestrator(&server, "successor", successor_point);
    assert_eq!(successor.line(), "halted");

    old.process.signal("-CONT");
    writeln!(old.process.0.stdin.as_mut().expect("it is piped")).expect("it reads");
    let status = old.line();
    drop(successor);
    finish(&server, splitter);
    status
}

/// A server with a goal, and an agent for its subtasks. A lease that is lost on a busy machine only costs an attempt.
fn start() -> (Server, Agent) {
    let server = Server::start(&["--lease", "1s", "--retry-delay", "0s"]);
    server.must("/v1/tasks", &json!({ "title": "goal", "needs": ["lead"], "attempts": 100 }));
    let coder = server.command(&["work", "--can", "code", "--", "echo", "done"]);
    (server, Agent::start(coder))
}

/// Lets a new orchestrator finish the goal, and checks that everything happened once.
fn finish(server: &Server, splitter: &str) {
    assert_eq!(Agent::orchestrator(server, "new", "nowhere").line(), "200");
    until("all tasks end", || server.get("/v1/tasks").1["unfinished"] == 0);
    let list = server.get("/v1/tasks").1;
    let titles: Vec<_> = list["tasks"].as_array().into_iter().flatten().map(|task| &task["title"]).collect();
    assert_eq!(titles, ["goal", "first", "second", "third"]);

    let agents = |task: u64, outcome: &str| -> Vec<Value> {
        let history = server.get(&format!("/v1/tasks/{task}")).1["history"].take();
        let attempts = history.as_array().into_iter().flatten().filter(|it| it["outcome"] == outcome);
        attempts.map(|attempt| attempt["agent"].clone()).collect()
    };
    assert_eq!(agents(1, "split"), [splitter]);
    assert_eq!(agents(1, "done"), ["new"]);
    (2..=4).for_each(|subtask| assert_eq!(agents(subtask, "done").len(), 1));
    let result = json!({ "by": "new", "subtasks": ["first", "second", "third"], "results": 3 });
    assert_eq!(server.get("/v1/tasks/1").1["result"], result);
}

/// An orchestrator or a coder, and the lines that it prints.
struct Agent {
    process: Process,
    lines: Receiver<Vec<u8>>,
}

impl Agent {
    fn orchestrator(server: &Server, name: &str, point: &str) -> Self {
        let mut command = Command::new(&*PYTHON);
        command.args(["-I", "-S"]); // It needs no installed packages, and starts faster without them.
        command.arg(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/clients/orchestrator.py"));
        command.args([&server.address.to_string(), name, point]);
        Self::start(command)
    }

    fn start(mut command: Command) -> Self {
        let mut child = spawn_logged(command.stdin(Stdio::piped()).stdout(Stdio::piped()));
        let (sender, lines) = channel();
        for_each_line(child.stdout.take(), move |line| _ = sender.send(line));
        Self { process: Process(child), lines }
    }

    fn line(&self) -> String {
        String::from_utf8(self.lines.recv_timeout(LIMIT).expect("it prints a line")).expect("it is text")
    }
}
