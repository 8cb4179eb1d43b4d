//! With default settings, the server loses nothing and lets no stranger in.

use std::fs::{self, Permissions};
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Command, Stdio};

use althing_test_support::process::Process;
use serde_json::json;
use tempfile::TempDir;

use crate::common::{Port, Server, assert_refused, program, spawn_logged};

/// The user `nobody`.
pub(crate) const OTHER_USER: u32 = 65_534;

/// Runs a script that must succeed, without the tester's git settings, and returns its output.
#[track_caller]
pub(crate) fn sh(folder: &Path, script: &str) -> String {
    let mut shell = Command::new("sh");
    shell.args(["-ec", script]).current_dir(folder).env("MARKET", env!("CARGO_BIN_EXE_althing-market"));
    let output = shell.env("GIT_CONFIG_GLOBAL", "/dev/null").output().expect("it runs");
    assert!(output.status.success(), "{script}: {output:?}");
    String::from_utf8_lossy(&output.stdout).trim().into()
}

/// Starts a server in this working directory, posts a task, and kills the server. Returns the task's number.
pub(crate) fn post_in(folder: &Path, arguments: &[&str]) -> String {
    let port = Port::reserve();
    let mut serve = program();
    serve.args(["serve", "--listen", &port.address.to_string()]).args(arguments).current_dir(folder);
    let mut server = Process(spawn_logged(serve.stdout(Stdio::piped())));
    server.first_line().expect("it says where it listens");
    sh(folder, &format!(r#""$MARKET" post --title a --url http://{} | tr -cd 0-9"#, port.address))
}

#[test]
fn git_cannot_clean_or_stash_a_new_default_folder() {
    let parent = TempDir::new().expect("there is room");
    let setup = "git init -q top; cd top; mkdir sub; touch sub/file; git add -A
        git -c user.name=a -c user.email=a@localhost commit -qm first; git worktree add -q ../linked";
    sh(parent.path(), setup);

    for place in ["top", "top/sub", "linked"] {
        let folder = parent.path().join(place);
        assert_eq!(post_in(&folder, &[]), "1", "{place} has its own list");
        assert_eq!(sh(&folder, "git clean -qffdx :/; git stash -q --all; git status --short --ignored"), "");
        assert_eq!(post_in(&folder, &[]), "2", "{place}");
    }

    sh(&parent.path().join("top"), "git worktree remove ../linked; git worktree add -q ../linked");
    assert_eq!(post_in(&parent.path().join("linked"), &[]), "3", "a list outlasts its worktree");

    let greeting =
        sh(&parent.path().join("top"), r#"timeout 3 "$MARKET" serve --listen 127.0.0.1:0 | sed 2q"#);
    assert!(greeting.ends_with("top/.git/althing-servers/althing-data"), "{greeting}");
}

#[test]
fn an_existing_default_folder_and_a_chosen_one_stay_where_they_are() {
    let parent = TempDir::new().expect("there is room");
    let folder = parent.path();
    assert_eq!(post_in(folder, &["--data", "althing-data"]), "1");
    sh(folder, "git init -q");
    assert_eq!(post_in(folder, &[]), "2");

    fs::remove_dir_all(folder.join("althing-data")).expect("it exists");
    assert_eq!(post_in(folder, &["--data", "althing-data"]), "1");
    assert!(folder.join("althing-data").exists() && !folder.join(".git/althing-servers").exists());
}

#[test]
fn without_its_folder_a_server_confirms_nothing_but_can_be_read_and_backed_up() {
    let mut server = Server::start(&[]);
    let folder = server.folder.path().to_owned();
    server.must("/v1/tasks", &json!({ "title": "before" }));
    fs::remove_dir_all(folder.join("data")).expect("it exists");

    // With a key, a repeated post would need no write if the first one had stayed in memory.
    for _ in 0..2 {
        assert_refused(
            server.post("/v1/tasks", &json!({ "title": "after", "key": "k" })),
            503,
            "was deleted",
        );
    }
    let (status, answer) = server.post("/v1/work", &json!({ "agent": "ada" }));
    assert!(!answer.to_string().contains("Try again"), "no repetition can succeed: {answer}");
    assert_refused((status, answer), 503, "was deleted");
    assert_eq!(server.get("/v1/tasks").1["tasks"].as_array().map(Vec::len), Some(1));
    sh(&folder, &format!(r#""$MARKET" backup saved --url http://{}"#, server.address));
    assert!(server.stop().0);

    server.restart();
    assert_eq!(server.get("/v1/tasks").1["tasks"], json!([]), "a restart begins anew");
    server.stop();
    sh(&folder, r#"rm -r data; "$MARKET" restore saved --data data"#);
    server.restart();
    assert_eq!(server.get("/v1/tasks/1").1["title"], "before");
}

#[test]
fn a_new_list_accepts_no_token_of_an_earlier_one() {
    let mut server = Server::start(&[]);
    let mut earlier = Vec::new();
    for _ in 0..3 {
        server.must("/v1/tasks", &json!({ "title": "a" }));
        let token = server.work("ada")["token"].as_u64().expect("it is a number");
        assert!(earlier.iter().all(|old| *old < token) && token < 1 << 53, "{earlier:?} {token}");

        for old in earlier.iter().chain(&[1]) {
            let result = json!({ "agent": "ada", "token": old, "result": "of other work" });
            assert_refused(server.post("/v1/tasks/1/result", &result), 409, "no longer belongs");
        }
        earlier.push(token);

        server.stop();
        fs::remove_dir_all(server.folder.path().join("data")).expect("it exists");
        server.restart();
    }
}

#[test]
fn only_the_owner_can_read_the_files_and_git_stages_none_of_them() {
    let parent = TempDir::new().expect("there is room");
    let folder = parent.path();
    sh(folder, "git init -q; mkdir -m 755 data run own; touch data/notes; echo '*.key' >own/.gitignore");
    sh(folder, r#""$MARKET" certificates --servers 0; "$MARKET" certificates own --servers 0"#);

    for start in 1..=2 {
        assert_eq!(post_in(folder, &["--data", "data", "--record", "run"]), start.to_string());
        assert_eq!(sh(folder, "find data run -type f -perm /077 ! -name notes ! -name .gitignore"), "");
        sh(folder, "chmod 644 data/*.journal"); // As release 0.10.0 has left it.
    }

    let staged = sh(folder, "git add -A; git ls-files | xargs; cat own/.gitignore");
    let expected = "certificates/ca.pem certificates/node-0.pem data/notes own/.gitignore own/ca.pem own/node-0.pem\n*.key";
    assert_eq!(staged, expected);
}

#[test]
fn certificates_that_the_authority_would_not_accept_are_refused() {
    let parent = TempDir::new().expect("there is room");
    let folder = parent.path();
    sh(folder, r#"for name in ours other; do "$MARKET" certificates $name --servers 0; done"#);
    sh(folder, r#"cat other/ca.pem >>ours/ca.pem; "$MARKET" certificates ours --servers 1"#);

    for mistake in ["cp ours/ca.key other", "rm other/ca.pem"] {
        let refusal = sh(folder, &format!(r#"{mistake}; ! "$MARKET" certificates other --servers 1 2>&1"#));
        assert!(refusal.contains("other/ca.pem would not accept"), "{refusal}");
        assert_eq!(sh(folder, "find other -name 'node-1.*'"), "");
    }
}

/// Only root can act as another user. For anybody else, every other test is one of the same user.
pub(crate) fn is_root() -> bool {
    rustix::process::geteuid().is_root()
}

/// Sends a request as the other user, and returns the answer.
fn get_as_other_user(server: &Server, path: &str, header: &str) -> String {
    let request = format!(r"GET {path} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n{header}\r\n");
    let script =
        format!("exec 3<>/dev/tcp/127.0.0.1/{}; printf '{request}' >&3; cat <&3", server.address.port());
    let output = Command::new("bash").args(["-c", &script]).current_dir("/").uid(OTHER_USER).output();
    String::from_utf8_lossy(&output.expect("it runs").stdout).into()
}

#[test]
fn another_user_needs_a_token_or_an_insecure_server() {
    if !is_root() {
        return;
    }
    let server = Server::start(&[]);
    server.wait_until_healthy();
    for path in ["/v1/tasks", "/v1/events", "/v1/backup", "/v1/members", "/mcp"] {
        let answer = get_as_other_user(&server, path, "");
        assert!(answer.starts_with("HTTP/1.1 403") && answer.contains("--tokens"), "{path}: {answer}");
    }
    for path in ["/health", "/metrics"] {
        assert!(get_as_other_user(&server, path, "").starts_with("HTTP/1.1 200"), "{path}");
    }

    server.restart_with(&["--insecure"]);
    assert!(get_as_other_user(&server, "/v1/tasks", "").starts_with("HTTP/1.1 200"));

    let token = sh(server.folder.path(), r#""$MARKET" token add eve"#);
    server.restart_with(&["--tokens", &server.folder.path().join("althing-tokens").to_string_lossy()]);
    let header = format!(r"Authorization: Bearer {token}\r\n");
    assert!(get_as_other_user(&server, "/v1/tasks", &header).starts_with("HTTP/1.1 200"));
}

#[test]
fn a_users_server_lets_in_that_user_and_root_and_a_root_server_refuses_the_user_as_a_peer() {
    if !is_root() {
        return;
    }
    // The other user may not be able to reach the build folder.
    let folder = TempDir::new_in("/tmp").expect("there is room");
    fs::set_permissions(&folder, Permissions::from_mode(0o777)).expect("it is ours");
    sh(folder.path(), r#"cp "$MARKET" program; chmod 755 program"#);
    let as_other_user = || {
        let mut command = Command::new(folder.path().join("program"));
        command.uid(OTHER_USER).current_dir(&folder);
        command
    };
    let data = || {
        let data = TempDir::new_in(&folder).expect("there is room");
        std::os::unix::fs::chown(&data, Some(OTHER_USER), None).expect("root may");
        data
    };

    let server = Server::launch(as_other_user(), data(), &[]);
    assert_eq!(server.folder.path().join("data").metadata().expect("it exists").uid(), OTHER_USER);
    assert_eq!(server.get("/v1/tasks").0, 200);
    assert!(get_as_other_user(&server, "/v1/tasks", "").starts_with("HTTP/1.1 200"));

    let peers = Port::reserve();
    let mut serve = program();
    serve.stderr(fs::File::create(folder.path().join("log")).expect("there is room"));
    serve.args(["serve", "--listen", "127.0.0.1:0", "--peer-listen", &peers.address.to_string()]);
    let mut roots = Process(serve.current_dir(&folder).stdout(Stdio::piped()).spawn().expect("it starts"));
    roots.first_line().expect("it says where it listens");

    let dial = format!("exec 3<>/dev/tcp/127.0.0.1/{}; cat <&3", peers.address.port());
    let output = Command::new("bash").args(["-c", &dial]).current_dir("/").uid(OTHER_USER).output();
    let answer = output.expect("it runs").stdout;
    assert!(
        String::from_utf8_lossy(&answer).ends_with("as one user, or give them certificates"),
        "{answer:?}"
    );
    crate::common::until("it says why", || {
        sh(folder.path(), "cat log").contains("a peer that another user runs")
    });
}
