//! Each version opens the data of earlier ones, or says why not. `tests/data` has a folder for each version.

use std::fs;
use std::path::Path;

use althing::replicated::Disk;
use althing::task_market::server::State;
use althing_host::journal::Journal;
use althing_market::tokens::Tokens;
use serde_json::json;
use tempfile::TempDir;

use crate::common::{Server, program};

const OWNER: &str = "althing-market on servers 0, n0";
const KEPT: &str = "tests/data/version-1";
const KEPT_2: &str = "tests/data/version-2";
const KEPT_2_PLANS: &str = "tests/data/version-2-plans";

fn copy(from: &Path, to: &Path) {
    fs::create_dir_all(to).expect("there is room");
    for file in fs::read_dir(from).expect("it is there").map(|file| file.expect("it can be read")) {
        if file.path().extension().is_some() {
            fs::copy(file.path(), to.join(file.file_name())).expect("there is room");
        }
    }
}

#[test]
fn data_of_version_1_opens() {
    let folder = TempDir::new().expect("there is room");
    copy(Path::new(KEPT), &folder.path().join("data"));
    let server = Server::start_in(folder, &[]);
    assert_eq!(server.get("/v1/tasks/1").1["result"], "done");
    server.must("/v1/tasks/2/result", &json!({ "agent": "ada", "token": 1, "result": "this, too" }));
    let work = server.work("bob");
    assert_eq!((&work["title"], &work["results"]), (&json!("c"), &json!({ "2": "this, too" })));
}

#[test]
fn data_of_version_2_opens_with_its_promises() {
    let folder = TempDir::new().expect("there is room");
    copy(Path::new(KEPT_2), &folder.path().join("data"));
    let server = Server::start_in(folder, &[]);
    assert_eq!(server.must("/v1/tasks/1/renew", &json!({ "agent": "ada", "token": 1 }))["seconds"], 100);
    assert_eq!(server.must("/v1/tasks/4/renew", &json!({ "agent": "dan", "token": 1 }))["seconds"], 200);
    assert_eq!(server.get("/v1/tasks/5").1["why"], "waits for task 2, which touches `b`, too");
    let work = server.work("eve");
    assert_eq!((&work["task"], &work["price"]), (&json!(6), &json!(9)));
}

/// The first goal is in the checkpoint, and the second one in the journal.
#[test]
fn data_of_version_2_opens_with_its_attempts_subtasks_and_merges() {
    let folder = TempDir::new().expect("there is room");
    copy(Path::new(KEPT_2_PLANS), &folder.path().join("data"));
    let server = Server::start_in(folder, &[]);
    for goal in [1, 4] {
        let task = server.get(&format!("/v1/tasks/{goal}")).1;
        assert_eq!(
            [&task["title"], &task["state"], &task["kind"], &task["history"][0]["stdout"]],
            ["goal", "waiting", "lead", "quota"]
        );
        let outcomes =
            Vec::from_iter(task["history"].as_array().into_iter().flatten().map(|it| &it["outcome"]));
        assert_eq!(outcomes, ["failed", "declined", "split"]);
        assert_eq!([&task["priority"], &task["attempts"]], [3, 2]);
        assert_eq!(server.get(&format!("/v1/head?branch={goal}")).1["head"], "abc");
        let result = json!({ "agent": format!("dan {}", goal - 1), "token": 1, "result": "" });
        server.must(&format!("/v1/tasks/{}/result", goal + 2), &result);
        assert_eq!(server.work(&format!("eve {goal}"))["results"][(goal + 1).to_string()], json!([1.5]));
    }
    let agents = server.get("/v1/agents").1;
    assert_eq!(
        agents["agents"].as_array().into_iter().flatten().filter(|it| it["spent"] == 7).count(),
        2,
        "{agents}"
    );
}

/// Tasks 2 to 6 were a chain that listed dependents first. The journal forgets them with `Change::Forget`.
#[test]
fn data_of_version_2_opens_without_a_plan_that_it_has_forgotten() {
    let folder = TempDir::new().expect("there is room");
    copy(Path::new("tests/data/version-2-forget"), &folder.path().join("data"));
    let server = Server::start_in(folder, &[]);
    let tasks = server.get("/v1/tasks").1["tasks"].take();
    assert_eq!((tasks.as_array().map(Vec::len), &tasks[0]["title"]), (Some(1), &json!("stays")));
    assert_eq!(server.must("/v1/tasks", &json!({ "title": "new", "key": "k4" }))["tasks"], json!([7]));
}

#[test]
fn tokens_of_version_1_keep_their_owners_and_roles() {
    let tokens = Tokens::new("tests/data/tokens-1".into());
    for (token, name, is_manager) in [
        ("althing_ec8083ab9beee469436fc78d6e986a2afbb05f48f2a5d6dff47747e164e47002", "ada", false),
        ("althing_00fb63e9c8fdefb5ae8f61cad02e29591dc37da27d6bd0ad9c6e202b23d83a59", "boss", true),
    ] {
        let owner = tokens.find(token).expect("the file can be read").expect("the token is known");
        assert_eq!((&*owner.name, owner.is_manager), (name, is_manager));
    }
}

#[test]
fn data_of_another_version_is_refused() {
    for version in ["version 0", "version 3"] {
        let folder = TempDir::new().expect("there is room");
        drop(Journal::<Disk<State>>::open(folder.path(), &format!("{OWNER}, {version}")).expect("it is new"));
        let output =
            program().args(["serve", "--listen", "127.0.0.1:0", "--data"]).arg(folder.path()).output();
        let output = output.expect("it runs");
        let text = String::from_utf8_lossy(&output.stderr);
        assert_eq!((output.status.code(), text.lines().count()), (Some(2), 1), "{text}");
        assert!(text.contains(version) && text.contains("version 1 to version 2"), "{text}");
    }
}

/// Run this before a release that changes what is on disk, with a new folder, and add a test for it.
#[test]
#[ignore = "writes data for tests of later versions"]
fn write_data() {
    assert!(!Path::new(KEPT_2_PLANS).exists(), "released data never changes: choose a new folder");
    let flags =
        ["--lease", "100years", "--keep", "100years", "--award", "expected-cost", "--award-wait", "0s"];
    let mut server = Server::start(&flags);
    write_plan(&server, 0);
    server.stop();
    let data = server.folder.path().join("data");
    let opened = Journal::<Disk<State>>::open(&data, &format!("{OWNER}, version 2"));
    let (state, mut journal) = opened.map(|it| (it.state, it.journal)).expect("it was just written");
    journal.checkpoint(state).and_then(|checkpoint| checkpoint.write()).expect("there is room");
    drop(journal);
    server.restart();
    write_plan(&server, 3);
    server.stop();
    copy(&data, Path::new(KEPT_2_PLANS));
}

/// A goal that is edited, fails, is retried, declined and split. One subtask is merged, and the other is in progress.
fn write_plan(server: &Server, last: u64) {
    let (goal, agent) = (last + 1, |name: &str| format!("{name} {last}"));
    let report = |name: &str, action: &str, mut body: serde_json::Value| {
        let work = server.work(&agent(name));
        (body["agent"], body["token"]) = (json!(agent(name)), work["token"].clone());
        server.must(&format!("/v1/tasks/{}/{action}", work["task"]), &body);
    };
    server.must("/v1/tasks", &json!({ "title": "draft", "priority": 3, "kind": "lead", "attempts": 1 }));
    assert!(server.run(&["edit", &goal.to_string(), "--title", "goal"]).status.success());
    report("ada", "give-back", json!({ "failed": true, "why": "no", "stdout": "quota", "cost": 2 }));
    assert!(server.run(&["retry", &goal.to_string()]).status.success());
    report("ada", "give-back", json!({}));
    report("bob", "split", json!({ "tasks": [{ "title": "merged", "kind": "code" }, { "title": "held" }] }));
    let merge = json!({ "branch": goal.to_string(), "base": "", "commit": "abc" });
    report("cleo", "result", json!({ "result": [1.5], "merge": merge, "cost": 7 }));
    server.work(&agent("dan"));
}
