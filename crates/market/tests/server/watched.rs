//! A server whose agents run programs that note when they run.

use std::path::PathBuf;
use std::process::Command;

use serde_json::{Value, json};
use tempfile::TempDir;

use crate::beats::{BEGIN, Work};
use crate::common::{Server, spawn_logged, until};

/// A server, and the notes of all programs that work for it.
pub(crate) struct Watched {
    pub(crate) server: Server,
    folder: TempDir,
}

impl Watched {
    pub(crate) fn start(arguments: &[&str]) -> Self {
        Self { server: Server::start(arguments), folder: TempDir::new().expect("there is room") }
    }

    pub(crate) fn notes(&self) -> PathBuf {
        self.folder.path().join("beats")
    }

    /// `althing-market work` with these options and this shell script.
    pub(crate) fn command(&self, options: &[&str], script: &str) -> Command {
        let mut command = self.server.command(&[&["work"], options].concat());
        command.args(["--", "sh", "-c", &format!("{BEGIN}{script}")]);
        self.tell(&mut command);
        command
    }

    /// Tells a command where to write notes, and how.
    pub(crate) fn tell(&self, command: &mut Command) {
        command.env("BEATS", self.notes()).env("BEGIN", BEGIN);
    }

    pub(crate) fn work(&self, options: &[&str], script: &str) -> Work {
        Work(spawn_logged(&mut self.command(options, script)))
    }

    /// Posts a task, and returns its number.
    pub(crate) fn post(&self, task: &Value) -> u64 {
        self.server.must("/v1/tasks", task)["tasks"][0].as_u64().expect("a number")
    }

    pub(crate) fn task(&self, number: u64) -> Value {
        self.server.get(&format!("/v1/tasks/{number}")).1
    }

    pub(crate) fn wait_for(&self, number: u64, state: &str) {
        until(state, || self.task(number)["state"] == json!(state));
    }
}
