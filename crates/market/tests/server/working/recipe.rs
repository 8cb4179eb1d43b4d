//! The commands that `docs/task-server/work.md` gives to agents that come over MCP.

use std::path::Path;
use std::process::{Command, Output};
use std::{env, fs};

use serde_json::{Value, json};

use super::assert_contains;
use super::repository::Repository;
use crate::mcp;

/// An agent, and the task that it has got.
struct Agent<'a> {
    repository: &'a Repository,
    name: &'a str,
    task: Value,
}

impl<'a> Agent<'a> {
    /// Asks for work over MCP.
    fn new(repository: &'a Repository, name: &'a str) -> Self {
        let task = mcp::call(&repository.bench.server, "ask_for_work", json!({ "agent": name, "wait": 20 }));
        assert!(task["token"].is_u64(), "{task}");
        Self { repository, name, task }
    }

    /// Runs the recipe's line with these words in a new shell, as an agent's tool does.
    fn run(&self, words: &str, directory: &Path) -> Output {
        let page = fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/task-server/work.md"))
            .expect("it exists");
        let line = page.lines().find(|line| line.starts_with(words)).expect("the recipe has this step");
        let programs = Path::new(env!("CARGO_BIN_EXE_althing-market")).parent().expect("it is in a folder");
        let mut shell = Command::new("sh");
        self.repository.enter(&mut shell).args(["-c", line]).current_dir(directory);
        shell.env("PATH", format!("{}:{}", programs.display(), env::var("PATH").expect("it is set")));
        shell
            .env("ALTHING_URL", format!("http://{}", self.repository.bench.server.address))
            .env("NAME", self.name);
        shell.env("TASK", self.task["task"].to_string()).env("TOKEN", self.task["token"].to_string());
        shell.output().expect("it runs")
    }

    /// Creates the worktree, and writes a file in it.
    fn write(&self, file: &str, text: &str) -> std::path::PathBuf {
        let output = self.run("althing-market worktree", &self.repository.path);
        assert!(output.status.success(), "{output:?}");
        let worktree = Path::new(str::from_utf8(&output.stdout).expect("text").trim()).to_owned();
        fs::write(worktree.join(file), text).expect("there is room");
        worktree
    }

    fn merge(&self, directory: &Path) -> Option<i32> {
        self.run("althing-market merge", directory).status.code()
    }
}

fn start(tasks: usize) -> Repository {
    let repository = Repository::start(&[]);
    repository.commit("check.sh", "! grep -r broken --include '*.txt' .");
    repository.bench.post(&vec![json!({ "title": "write" }); tasks].into());
    repository
}

#[test]
fn the_recipe_merges_and_reports_conflicts_and_failed_checks() {
    let repository = start(2);
    let [ada, bob] = ["ada", "bob"].map(|name| Agent::new(&repository, name));
    let (first, second) = (ada.write("a.txt", "ada"), bob.write("a.txt", "bob"));
    assert_eq!(ada.write("b.txt", "ada"), first, "the command can be repeated");
    assert_eq!(ada.merge(&first), Some(0));
    assert_eq!(repository.bench.task(1)["result"], "What I did");
    assert_eq!(ada.merge(&repository.path), Some(1), "the task is done already");
    assert_eq!(bob.merge(&second), Some(1));

    for (why, text, code) in [("conflict in a.txt", "broken", 1), ("the check failed", "fixed", 0)] {
        let bob = Agent::new(&repository, "bob");
        assert_contains(&bob.task["note"], why);
        bob.write("a.txt", text);
        assert_eq!(bob.merge(&repository.path), Some(code));
    }
    assert_eq!(repository.merged(), [1, 2]);
    assert_eq!(["a.txt", "b.txt"].map(|file| repository.show(file)), ["fixed", "ada"]);
    repository.assert_is_tidy();
}

#[test]
fn an_agent_that_has_lost_its_task_cannot_merge() {
    let repository = start(1);
    let ada = Agent::new(&repository, "ada");
    let late = ada.write("a.txt", "ada");
    repository
        .bench
        .server
        .must("/v1/tasks/1/give-back", &json!({ "agent": "ada", "token": ada.task["token"] }));
    let bob = Agent::new(&repository, "bob");
    assert_eq!(ada.merge(&late), Some(1));
    assert!(repository.merged().is_empty());
    assert_eq!(bob.merge(&bob.write("a.txt", "bob")), Some(0));
    assert_eq!(repository.show("a.txt"), "bob");
    repository.assert_is_tidy();
}

#[test]
fn unmerged_work_is_kept_however_the_attempt_ends_and_whoever_tidies_up() {
    let ends = [
        ("result", json!({ "result": "" })),
        ("split", json!({ "tasks": [{ "title": "a" }] })),
        ("give-back", json!({})),
    ];
    for (index, (end, mut body)) in ends.into_iter().enumerate() {
        let repository = start(1);
        let ada = Agent::new(&repository, "ada");
        ada.write("a.txt", "unmerged");
        (body["agent"], body["token"]) = (json!("ada"), ada.task["token"].clone());
        repository.bench.server.must(&format!("/v1/tasks/1/{end}"), &body);
        if index > 0 {
            repository.drain(&[], ":");
            repository.assert_is_tidy();
        }
        let output = ada.run("althing-market merge", &repository.path);
        let text = String::from_utf8_lossy(&output.stderr);
        let name = text.split("They are kept in ").nth(1).expect("it names a ref").trim();
        assert_eq!(repository.git(&["show", &format!("{name}:a.txt")]), "unmerged", "{end}");
        assert_eq!(output.status.code(), Some(1));
        repository.assert_is_tidy();
    }
}

#[test]
fn next_names_the_recipe_and_merge_takes_a_cost() {
    let repository = start(1);
    let ada = Agent::new(&repository, "ada");
    let token = &ada.task["token"];
    assert_contains(&ada.task["next"], &format!("`althing-market worktree 1 {token}`"));
    assert_contains(&ada.task["next"], &format!("`althing-market merge 1 {token}`"));
    assert!(!ada.task["next"].to_string().contains("--"), "Gemini CLI would refuse these flags");
    ada.write("a.txt", "ada");
    let refusal = repository.sh(&format!(r#"! "$MARKET" merge 1 {token} --name ada --cost 12.5 2>&1"#));
    assert_contains(&refusal.into(), "`12.5` is not a whole number");
    repository.sh(&format!(r#""$MARKET" merge 1 {token} --name ada --cost 12.0"#));
    assert_eq!(repository.bench.task(1)["history"][0]["cost"], 12);
}

#[test]
fn merge_says_where_to_go_exactly_if_it_deletes_the_current_directory() {
    for (text, is_inside) in [("fine", true), ("broken", true), ("fine", false)] {
        let repository = start(1);
        let ada = Agent::new(&repository, "ada");
        let worktree = ada.write("a.txt", text);

        let output = ada.run("althing-market merge", if is_inside { &worktree } else { &repository.path });
        let checkout = repository.git(&["rev-parse", "--show-toplevel"]);
        let log = String::from_utf8_lossy(&output.stderr);
        assert_eq!(log.contains(&format!("deleted. Go back to {checkout}\n")), is_inside, "{log}");
    }
}

#[test]
fn a_reviewer_is_sent_to_a_worktree_and_sees_the_work_since_a_tag() {
    let repository = start(2);
    repository.git(&["tag", "base"]);
    let ada = Agent::new(&repository, "ada");
    assert_eq!(ada.merge(&ada.write("a.txt", "ada")), Some(0));

    let reviewer = Agent::new(&repository, "bob");
    assert_contains(&reviewer.task["next"], "If it reads or changes files");
    let token = &reviewer.task["token"];
    let review =
        format!(r#"cd "$("$MARKET" worktree 2 {token} --name bob)"; git diff --name-only base...HEAD"#);
    assert_eq!(repository.sh(&review), "a.txt");
    assert_eq!(reviewer.merge(&repository.path), Some(0), "a task without changes is done, too");
}

#[test]
fn merged_work_is_not_taken_for_unmerged() {
    let repository = start(1);
    let ada = Agent::new(&repository, "ada");
    assert_eq!(ada.merge(&ada.write("a.txt", "ada")), Some(0));
    assert_eq!(repository.git(&["for-each-ref", "refs/althing/unmerged"]), "");
    repository.assert_is_tidy();
}
