//! A real git repository, for a user who has configured nothing.

use std::fs;
use std::path::PathBuf;
use std::process::Command;

use serde_json::{Value, json};

use super::{Bench, finish, spawn};
use crate::common::speed_up_start;

const IDENTITY: [&str; 4] = ["-c", "user.name=User", "-c", "user.email=user@localhost"];

pub(super) struct Repository {
    pub(super) bench: Bench,
    pub(super) path: PathBuf,
}

impl Repository {
    /// Starts a server with these arguments. The branch `main` has one commit.
    pub(super) fn start(arguments: &[&str]) -> Self {
        let mut repository = Self { bench: Bench::start(arguments), path: PathBuf::new() };
        repository.switch_to_new("repository");
        repository
    }

    /// Goes on in a new repository, with the same server.
    pub(super) fn switch_to_new(&mut self, name: &str) {
        self.path = self.bench.path(name);
        fs::create_dir_all(self.path.join("sub")).expect("there is room");
        self.git(&["init", "--quiet", "--initial-branch", "main"]);
        self.git(&["config", "user.useConfigOnly", "true"]);
        self.commit(".gitignore", "ignored\n");
    }

    /// Makes a command run in the repository, with none of the tester's git settings.
    pub(super) fn enter<'a>(&self, command: &'a mut Command) -> &'a mut Command {
        speed_up_start(command);
        std::env::vars()
            .filter(|(name, _)| name.starts_with("GIT_") || name.starts_with("CARGO_"))
            .for_each(|(name, _)| _ = command.env_remove(name));
        command.current_dir(&self.path).env("GIT_CONFIG_GLOBAL", "/dev/null").env("GIT_CONFIG_NOSYSTEM", "1");
        command.env("TMPDIR", self.bench.path("tmp")).env("SHARED", self.bench.shared.path())
    }

    /// `althing-market work --worktree` with these options and this shell script.
    pub(super) fn command(&self, options: &[&str], script: &str) -> Command {
        let mut command = self.bench.command(&[&["--worktree"], options].concat(), script);
        self.enter(&mut command);
        command
    }

    pub(super) fn drain(&self, options: &[&str], script: &str) {
        assert_eq!(finish(spawn(&mut self.command(&[&["--until-idle"], options].concat(), script))), Some(0));
    }

    /// Runs the script on a new task that has one attempt. Returns that attempt, and the worker's log.
    pub(super) fn attempt(&self, options: &[&str], script: &str) -> (Value, Value) {
        let posted = self.bench.server.must("/v1/tasks", &json!({ "title": "a", "attempts": 1 }));
        let output = self.command(&[&["--until-idle"], options].concat(), script).output().expect("it runs");
        assert!(output.status.success(), "{output:?}");
        let task = self.bench.task(posted["tasks"][0].as_u64().expect("it has a number"));
        (task["history"][0].clone(), String::from_utf8_lossy(&output.stderr).into())
    }

    /// The user runs a script in the checkout.
    #[track_caller]
    pub(super) fn sh(&self, script: &str) -> String {
        let script = format!("git() {{ command git {} \"$@\"; }}\n{script}", IDENTITY.join(" "));
        let mut shell = Command::new("sh");
        shell.args(["-ec", &script]).env("MARKET", env!("CARGO_BIN_EXE_althing-market"));
        shell.env("ALTHING_URL", format!("http://{}", self.bench.server.address));
        let output = self.enter(&mut shell).output().expect("it runs");
        assert!(output.status.success(), "{output:?}");
        String::from_utf8_lossy(&output.stdout).trim().into()
    }

    /// The files on the integration branch, with spaces between them.
    pub(super) fn files(&self) -> String {
        self.git(&["ls-tree", "-r", "--name-only", "althing"]).replace('\n', " ")
    }

    #[track_caller]
    pub(super) fn git(&self, arguments: &[&str]) -> String {
        let output =
            self.enter(&mut Command::new("git")).args(IDENTITY).args(arguments).output().expect("it runs");
        assert!(output.status.success(), "{arguments:?}: {output:?}");
        String::from_utf8(output.stdout).expect("text").trim().into()
    }

    /// The user commits a file.
    pub(super) fn commit(&self, file: &str, text: &str) {
        fs::write(self.path.join(file), text).expect("there is room");
        self.git(&["add", file]);
        self.git(&["commit", "--quiet", "--message", file]);
    }

    /// The content of a file on the integration branch.
    pub(super) fn show(&self, file: &str) -> String {
        self.git(&["show", &format!("althing:{file}")])
    }

    /// The tasks that were merged into the integration branch, the first one first.
    pub(super) fn merged(&self) -> Vec<u64> {
        let log = self.git(&["log", "--reverse", "--topo-order", "--format=%B", "althing", "--"]);
        log.lines().filter_map(|line| line.strip_prefix("Althing-Task: ")?.parse().ok()).collect()
    }

    /// No worktree or private ref is left.
    #[track_caller]
    pub(super) fn assert_is_tidy(&self) {
        assert_eq!(self.git(&["worktree", "list"]).lines().count(), 1);
        assert_eq!(self.git(&["for-each-ref", "refs/althing/merges", "refs/althing/starts"]), "");
        let left =
            fs::read_dir(self.bench.path("tmp")).expect("it exists").flatten().map(|entry| entry.path());
        assert_eq!(left.filter(|path| path.is_dir()).collect::<Vec<_>>(), [] as [PathBuf; 0]);
    }
}
