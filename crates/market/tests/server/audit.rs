//! `audit` replays the recordings of earlier releases where it can, and never accuses a release of following its own rules.
//!
//! Release 0.10.0 wrote `tests/data/recordings-0.10.0`. `leader-1.jsonl` and `follower-1.jsonl` are from two of three
//! founders, whose list stayed in version 1. `single-2.jsonl` is from a single server that restarted in version 2.
//!
//! `tests/data/recordings-0.11.0/single-2.jsonl` is a recording of one server with small limits, made with release 0.11.0.
//! It covers every kind of request and answer, and most of the refusals that need a translation.

use std::fs;
use std::path::{Path, PathBuf};

use serde_json::json;
use tempfile::TempDir;

use crate::common::{Server, program};

const RELEASED: &str = "tests/data/recordings-0.10.0";

/// The exit code, and everything that the command has printed.
pub(crate) fn audit(files: &[PathBuf]) -> (Option<i32>, String) {
    let output = program().arg("audit").args(files).output().expect("it runs");
    (output.status.code(), String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into())
}

/// The recordings in a folder.
pub(crate) fn recordings(folder: &Path) -> Vec<PathBuf> {
    fs::read_dir(folder).expect("it exists").map(|file| file.expect("it can be read").path()).collect()
}

fn released(name: &str) -> PathBuf {
    Path::new(RELEASED).join(name)
}

#[test]
fn a_leader_in_version_1_is_left_to_its_own_release() {
    let (code, text) = audit(&[released("follower-1.jsonl"), released("leader-1.jsonl")]);
    assert_eq!(code, Some(2), "{text}");
    assert!(
        text.contains("leader-1.jsonl, because althing-market 0.10.0 or earlier has recorded it"),
        "{text}"
    );
    assert!(!text.contains("violates"), "{text}");
}

#[test]
fn a_follower_in_version_1_and_a_leader_in_version_2_are_replayed() {
    for name in ["follower-1.jsonl", "single-2.jsonl"] {
        let (code, text) = audit(&[released(name)]);
        assert_eq!(code, Some(0), "{name}: {text}");
        assert!(text.contains("no rule is violated"), "{name}: {text}");
    }
}

#[test]
fn the_requests_and_answers_of_release_0_11_0_are_replayed_and_compared() {
    let file = PathBuf::from("tests/data/recordings-0.11.0/single-2.jsonl");
    let original = fs::read_to_string(&file).expect("it is text");
    let (code, text) = audit(&[file]);
    assert_eq!(code, Some(0), "{text}");

    let folder = TempDir::new().expect("there is room");
    let forged = folder.path().join("forged.jsonl");
    for (fact, lie) in [
        (r#""head":"c1""#, r#""head":"c2""#),
        (r#""is_pending":true"#, r#""is_pending":false"#),
        (r#""rejection":"subtask_count""#, r#""rejection":"too_many_kinds""#),
    ] {
        let line = 1 + original.lines().position(|line| line.contains(fact)).expect("it is recorded");
        fs::write(&forged, original.replace(fact, lie)).expect("there is room");
        let (code, text) = audit(std::slice::from_ref(&forged));
        assert_ne!(code, Some(0), "{lie}: {text}");
        assert!(text.contains(&format!("line {line} of {}", forged.display())), "{lie}: {text}");
    }
}

#[test]
fn only_a_server_of_this_release_violates_the_contract_by_a_difference() {
    let folder = TempDir::new().expect("there is room");
    let server = Server::start(&["--record", folder.path().to_str().expect("it is UTF-8")]);
    server.must("/v1/tasks", &json!({ "title": "a" }));
    drop(server);
    let mut files = recordings(folder.path());
    files.retain(|file| !file.ends_with(".gitignore"));
    assert_eq!(audit(&files).0, Some(0));

    let original = fs::read_to_string(&files[0]).expect("it is text");
    let forged = original.replace(r#"{"posted":{"tasks":[1]"#, r#"{"posted":{"tasks":[2]"#);
    fs::write(&files[0], &forged).expect("there is room");
    let (code, text) = audit(&files);
    assert_eq!(code, Some(1), "{text}");
    assert!(text.contains("violates Contract"), "{text}");

    let of_another_release =
        forged.replace(r#""program":"althing-market "#, r#""program":"althing-market 9"#);
    fs::write(&files[0], of_another_release).expect("there is room");
    let (code, text) = audit(&files);
    assert_eq!(code, Some(2), "{text}");
    assert!(text.contains("because althing-market 9"), "{text}");
}
