//! Whatever happens to its working directory, a server without `--data` finds its list, or refuses and names it.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::Command;

use tempfile::TempDir;

use crate::defaults::{OTHER_USER, is_root, post_in, sh};

/// Where the list of the directory `top/a/sub` begins.
const LIST: &str = "top/.git/althing-servers/a/sub/althing-data";

/// A checkout `top` with the directories `a/sub` and `other`. Every user can reach it.
fn checkout() -> TempDir {
    let parent = TempDir::new_in("/tmp").expect("there is room");
    fs::set_permissions(&parent, Permissions::from_mode(0o755)).expect("it is ours");
    sh(parent.path(), "git init -q top; cd top; mkdir -p a/sub other; touch a/sub/file; git add -A");
    parent
}

/// The message of a command that must fail. A server that starts instead ends at the timeout, with another exit code.
#[track_caller]
fn refusal(folder: &Path, arguments: &str) -> String {
    sh(folder, &format!(r#"timeout 20 "$MARKET" {arguments} 2>&1 || test $? = 2"#))
}

/// Like [`refusal`], but not as root, whom no permission stops.
#[track_caller]
fn refusal_without_root(parent: &Path, directory: &str, arguments: &str) -> String {
    if !is_root() {
        return refusal(&parent.join(directory), arguments);
    }

    // The other user may not be able to reach the build folder.
    sh(parent, r#"test -e program || ln "$MARKET" program || cp "$MARKET" program"#);
    let mut command = Command::new("timeout");
    command.arg("20").arg(parent.join("program")).args(arguments.split(' '));
    let output = command.current_dir(parent.join(directory)).uid(OTHER_USER).output().expect("it runs");
    assert_eq!(output.status.code(), Some(2), "{output:?}");
    String::from_utf8_lossy(&output.stderr).into()
}

const SERVE: &str = "serve --listen 127.0.0.1:0";

#[test]
fn the_list_is_found_after_changes_in_any_order() {
    let mut changes =
        vec!["git init -q", "git init -q ..", "mkdir althing-data; touch althing-data/.gitkeep"];
    if is_root() {
        changes.push("chown -R 65534 .");
    }

    for first in 0..changes.len() {
        let parent = checkout();
        let folder = parent.path().join("top/a/sub");
        assert_eq!(post_in(&folder, &[]), "1");

        for (task, change) in (2..).zip(changes[first..].iter().chain(&changes[..first])) {
            sh(&folder, change);
            assert_eq!(post_in(&folder, &[]), task.to_string(), "after `{change}`");
        }
        assert_eq!(post_in(&parent.path().join("top/other"), &[]), "1", "another directory has its own list");
    }
}

#[test]
fn after_a_rename_the_server_names_the_list_and_its_advice_works() {
    for (rename, directory) in [("a/sub a/new", "a/new"), ("a b", "b/sub")] {
        let parent = checkout();
        let top = parent.path().join("top");
        assert_eq!(post_in(&top.join("a/sub"), &[]), "1");
        assert_eq!(post_in(&top.join("other"), &[]), "1");

        sh(&top, &format!("git mv {rename}"));
        assert_eq!(post_in(&top.join("other"), &[]), "2", "another directory keeps its list");
        let message = refusal(&top.join(directory), SERVE);
        let new = top.join(".git/althing-servers").join(directory).join("althing-data");
        assert!(message.contains(LIST), "{message}");
        assert!(message.contains(&format!("--data {} once", new.display())), "{message}");
        assert!(!message.contains("other"), "{message}");

        sh(parent.path(), &format!("mkdir -p \"$(dirname {new})\"; mv {LIST} {new}", new = new.display()));
        assert_eq!(post_in(&top.join(directory), &[]), "2");
        assert_eq!(post_in(&top, &[]), "1", "a new directory gets a new list");
    }
}

#[test]
fn a_later_change_does_not_hide_a_rename() {
    for change in ["git init -q a/new", "mkdir a/sub"] {
        let parent = checkout();
        let top = parent.path().join("top");
        assert_eq!(post_in(&top.join("a/sub"), &[]), "1");
        if change.starts_with("mkdir") && top.metadata().expect("it exists").created().is_err() {
            continue; // Only times of creation tell the new directory from the old one.
        }

        sh(&top, &format!("git mv a/sub a/new; sleep 0.02; {change}"));
        let message = refusal(&top.join("a/new"), SERVE);
        assert!(message.contains(LIST), "after `{change}`: {message}");
    }
}

#[test]
fn a_server_with_two_lists_names_both() {
    let parent = checkout();
    let folder = parent.path().join("top/a/sub");
    assert_eq!(post_in(&folder, &[]), "1");
    assert_eq!(post_in(&folder, &["--data", "althing-data"]), "1");

    let message = refusal(&folder, SERVE);
    for words in [" althing-data,", LIST, "--data"] {
        assert!(message.contains(words), "{message}");
    }
}

#[test]
fn a_server_that_cannot_read_the_list_names_it() {
    let parent = checkout();
    assert_eq!(post_in(&parent.path().join("top/a/sub"), &[]), "1");

    let change = if is_root() { "chown -R 65534 top/a/sub" } else { "chmod 0 top/.git/althing-servers" };
    sh(parent.path(), change);
    let message = refusal_without_root(parent.path(), "top/a/sub", SERVE);
    sh(parent.path(), "chmod 700 top/.git/althing-servers");

    assert!(message.contains(LIST), "{message}");
    assert!(message.contains("--data"), "{message}");
}

#[test]
fn with_a_read_only_git_directory_the_error_names_the_flag() {
    let parent = checkout();
    fs::copy("tests/data/backup-1", parent.path().join("top/saved")).expect("there is room");
    sh(parent.path(), "chmod 644 top/saved; chmod a-w top/.git");

    let messages =
        [SERVE, "restore saved"].map(|command| refusal_without_root(parent.path(), "top", command));
    sh(parent.path(), "chmod u+w top/.git");
    for message in messages {
        assert!(message.contains("top/.git/althing-servers"), "{message}");
        assert!(message.contains("another folder with --data"), "{message}");
    }
}
