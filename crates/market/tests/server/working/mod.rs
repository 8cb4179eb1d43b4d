//! `althing-market work` with real agents' troubles: retries, signals, large data, and git.

mod bids;
mod coding;
mod connections;
mod crashes;
mod data;
mod environment;
mod everyday;
mod laws;
mod plan;
mod proxy;
mod random;
mod recipe;
mod repository;
mod retries;
mod secrets;
mod signals;
mod tools;
mod user;
mod worktrees;

use std::fs;
use std::path::PathBuf;
use std::process::Command;

use serde_json::{Value, json};
use tempfile::TempDir;

use crate::beats::Work;
use crate::common::{Server, spawn_logged, until};

/// What each script begins with. It saves its input in `$SHARED`, where `mark` and `await` also meet. `$run` counts the
/// task's scripts from 1.
const PRELUDE: &str = r#"
read -r work
task=${work#*'"task":'} token=${work#*'"token":'}
task=${task%%[,\}]*} token=${token%%[,\}]*}
run=1
while [ -e "$SHARED/input-$task-$run" ]; do run=$((run + 1)); done
printf '%s\n' "$work" >"$SHARED/input-$task-$run"
mark() { touch "$SHARED/$1"; }
await() { until [ -e "$SHARED/$1" ]; do [ -d "$SHARED" ] || exit 1; sleep 0.05; done; }
"#;

const QUICK_RETRIES: [&str; 2] = ["--retry-delay", "10ms"];

/// A server, and a folder that the test shares with its scripts.
struct Bench {
    server: Server,
    shared: TempDir,
}

impl Bench {
    fn start(arguments: &[&str]) -> Self {
        Self::with(Server::start(&[&QUICK_RETRIES, arguments].concat()))
    }

    fn with(server: Server) -> Self {
        let shared = TempDir::new().expect("there is room");
        fs::create_dir(shared.path().join("tmp")).expect("there is room");
        Self { server, shared }
    }

    /// Restarts the server with this lease for later awards. Tasks in progress keep theirs.
    fn set_lease(&self, lease: &str) {
        self.server.restart_with(&[QUICK_RETRIES, ["--lease", lease]].concat());
    }

    /// `althing-market work` with these options and this shell script.
    fn command(&self, options: &[&str], script: &str) -> Command {
        let mut command = self.server.command(&[&["work"], options].concat());
        command.args(["--", "sh", "-c", &format!("{PRELUDE}{script}")]);
        command.env("SHARED", self.shared.path()).env("TMPDIR", self.path("tmp"));
        command
    }

    /// Runs the script until the list is idle.
    fn drain(&self, options: &[&str], script: &str) {
        assert_eq!(finish(spawn(&mut self.command(&[&["--until-idle"], options].concat(), script))), Some(0));
    }

    fn post(&self, tasks: &Value) {
        self.server.must("/v1/tasks", tasks);
    }

    fn task(&self, number: u64) -> Value {
        self.server.get(&format!("/v1/tasks/{number}")).1
    }

    fn wait_for(&self, number: u64, state: &str) {
        until(&format!("task {number} is {state}"), || self.task(number)["state"] == json!(state));
    }

    fn path(&self, name: &str) -> PathBuf {
        self.shared.path().join(name)
    }

    fn mark(&self, name: &str) {
        fs::write(self.path(name), "").expect("there is room");
    }

    fn await_mark(&self, name: &str) {
        until(name, || self.path(name).exists());
    }

    fn read(&self, name: &str) -> String {
        fs::read_to_string(self.path(name)).unwrap_or_default()
    }

    /// What the script got on its standard input.
    fn input(&self, task: u64, run: u64) -> Value {
        serde_json::from_str(&self.read(&format!("input-{task}-{run}"))).unwrap_or_default()
    }

    /// The token of the task's first script.
    fn token(&self, task: u64) -> Value {
        self.input(task, 1)["token"].take()
    }
}

fn spawn(command: &mut Command) -> Work {
    Work(spawn_logged(command))
}

/// Waits for the end of a worker, and returns its exit code.
fn finish(mut work: Work) -> Option<i32> {
    until("the worker ends", || work.0.try_wait().expect("it was started").is_some());
    work.0.wait().expect("it has ended").code()
}

#[track_caller]
fn assert_contains(text: &Value, words: &str) {
    assert!(text.as_str().is_some_and(|text| text.contains(words)), "no `{words}` in {text}");
}

/// Runs a command that must end with exit code 2 and these words.
#[track_caller]
fn assert_fails(command: &mut Command, words: &str) {
    let output = command.output().expect("it runs");
    assert_eq!(output.status.code(), Some(2), "{output:?}");
    assert_contains(&String::from_utf8_lossy(&output.stderr).into(), words);
}
