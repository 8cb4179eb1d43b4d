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
    assert!(!Path::new(KEPT_2).exists(), "released data never changes: choose a new folder");
    let mut server = Server::start(&["--lease", "100s"]);
    server.must("/v1/tasks", &json!([{ "title": "held" }, { "title": "stopping", "touches": ["b"] }]));
    server.must("/v1/tasks", &json!({ "title": "stopped", "touches": ["c"] }));
    for agent in ["ada", "bob", "cleo"] {
        server.work(agent);
    }
    assert!(server.run(&["cancel", "2", "3"]).status.success());
    server.stop();
    let data = server.folder.path().join("data");
    let opened = Journal::<Disk<State>>::open(&data, &format!("{OWNER}, version 2"));
    let (state, mut journal) = opened.map(|it| (it.state, it.journal)).expect("it was just written");
    journal.checkpoint(state).and_then(|checkpoint| checkpoint.write()).expect("there is room");
    drop(journal);
    let mut server = server.restart_with(&["--lease", "200s", "--pricing", "second-price"]);
    server.must("/v1/tasks/3/give-back", &json!({ "agent": "cleo", "token": 1, "why": "" }));
    let task = |touches: &str| json!({ "title": "later", "touches": [touches], "price_limit": 9 });
    server.must("/v1/tasks", &json!([task("a"), task("b"), task("c")]));
    server.work("dan");
    server.stop();
    copy(&data, Path::new(KEPT_2));
}
