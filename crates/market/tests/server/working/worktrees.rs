//! `work --worktree` with all sorts of agents, repositories and users.

use std::fs;
use std::os::unix::fs::PermissionsExt;

use serde_json::json;

use super::repository::Repository;
use super::{assert_contains, assert_fails, finish, spawn};

/// Each task writes a file of its own.
pub(super) const WRITE: &str = "echo $task >file-$task";

impl Repository {
    pub(super) fn do_one_task(&self) {
        self.bench.post(&json!({ "title": "write", "attempts": 1 }));
        self.drain(&[], WRITE);
    }
}

#[test]
fn all_changes_are_merged_and_the_checkout_is_untouched() {
    const TITLE: &str = "--amend $(touch pwned) `x` 'quoted'";
    let repository = Repository::start(&[]);
    fs::write(repository.path.join("staged"), "mine").expect("there is room");
    repository.git(&["add", "staged"]);
    for hook in ["post-checkout", "pre-merge-commit", "reference-transaction"] {
        let path = repository.path.join(".git/hooks").join(hook);
        fs::create_dir_all(repository.path.join(".git/hooks")).expect("there is room");
        fs::write(&path, "#!/bin/sh\nexit 1\n").expect("there is room");
        fs::set_permissions(path, fs::Permissions::from_mode(0o755)).expect("it is ours");
    }
    let checkout =
        || [&["status", "--short", "--branch"][..], &["rev-parse", "HEAD"]].map(|it| repository.git(it));
    let before = checkout();
    repository
        .bench
        .post(&json!([{ "title": TITLE }, { "title": "b", "after": [1] }, { "title": "c", "after": [2] }]));
    let script = "set -e; case $task in
        1) echo a >a; git add a; git -c core.hooksPath=/dev/null commit -qm 'By the agent'; echo b >b; touch ignored;;
        2) cat a b;;
        3) rm a ../.git;;
        esac";
    let mut work = repository.command(&["--until-idle", "--check", "test -e b && ! test -e ignored"], script);
    // As in a hook of the user's checkout.
    work.env("GIT_DIR", repository.path.join(".git")).env("GIT_WORK_TREE", &repository.path);
    work.env("GIT_INDEX_FILE", repository.path.join(".git/index")).current_dir(repository.path.join("sub"));
    assert_eq!(finish(spawn(&mut work)), Some(0));
    assert_eq!(repository.bench.task(2)["result"], "a\nb");
    assert_eq!(repository.merged(), [1, 3]);
    assert_eq!(repository.git(&["ls-tree", "-r", "--name-only", "althing"]), ".gitignore\nsub/b");
    let log = json!(repository.git(&["log", "--format=%s", "althing", "--"]));
    [&format!("Merge task 1: {TITLE}"), "By the agent"].into_iter().for_each(|it| assert_contains(&log, it));
    assert_eq!(checkout(), before);
    repository.assert_is_tidy();
}

#[test]
fn a_failed_check_merges_nothing_and_the_next_attempt_sees_why() {
    let repository = Repository::start(&[]);
    repository.bench.post(&json!({ "title": "a" }));
    repository.drain(&["--check", r#"echo "found $(cat file)"; grep -q 2 file"#], "echo $run >>file");
    let previous = &repository.bench.input(1, 2)["previous"];
    assert_contains(&previous["note"], "the check failed");
    assert_eq!(previous["stdout"], "found 1\n");
    assert_eq!((repository.merged(), repository.show("file")), (vec![1], "2".into()));
}

#[test]
fn a_check_is_stopped_like_the_agent() {
    let repository = Repository::start(&[]);
    let bench = &repository.bench;
    bench.post(&json!({ "title": "a" }));
    let check = r#"[ -e file-1 ] || exit 0; trap 'touch "$SHARED/stopped"; exit 0' TERM; touch "$SHARED/checking"; sleep 600"#;
    let work = spawn(&mut repository.command(&["--until-idle", "--check", check], WRITE));
    bench.await_mark("checking");
    assert!(bench.server.run(&["cancel", "1"]).status.success());
    assert_eq!(finish(work), Some(0));
    assert!(bench.path("stopped").exists());
    assert!(repository.merged().is_empty());
    repository.assert_is_tidy();
}

#[test]
fn a_checked_out_branch_stays_put_and_the_users_commits_are_merged() {
    let repository = Repository::start(&[]);
    repository.do_one_task();
    repository.git(&["switch", "--quiet", "althing"]);
    repository.do_one_task();
    assert_eq!((repository.merged(), repository.git(&["status", "--short"])), (vec![1], String::new()));
    repository.commit("diverged", "mine");
    repository.git(&["switch", "--quiet", "main"]);
    repository.do_one_task();
    repository.git(&["switch", "--quiet", "althing"]);
    repository.commit("ahead", "mine");
    repository.git(&["switch", "--quiet", "main"]);
    repository.do_one_task();
    assert_eq!(repository.merged(), [1, 2, 3, 4]);
    assert_eq!(["diverged", "ahead"].map(|file| repository.show(file)), ["mine"; 2]);
}

#[test]
fn a_users_conflicting_commit_stops_the_worker_and_uses_no_attempt() {
    let repository = Repository::start(&[]);
    repository.do_one_task();
    repository.git(&["switch", "--quiet", "-C", "althing", "main"]);
    repository.commit("file-1", "mine");
    repository.bench.post(&json!({ "title": "write", "attempts": 1 }));
    assert_fails(&mut repository.command(&[], WRITE), "git merge refs/althing/heads/althing");
    repository.git(&["merge", "--quiet", "--no-edit", "-X", "ours", "refs/althing/heads/althing"]);
    repository.git(&["switch", "--quiet", "main"]);
    repository.drain(&[], WRITE);
    assert_eq!((repository.merged(), repository.show("file-1")), (vec![1, 2], "mine".into()));
}

#[test]
fn the_work_on_a_deleted_branch_is_set_aside_even_after_garbage_collection() {
    let repository = Repository::start(&[]);
    repository.do_one_task();
    let kept = format!("refs/althing/deleted/althing/{:.12}", repository.git(&["rev-parse", "althing"]));
    repository.git(&["branch", "-D", "althing"]);
    repository.git(&["gc", "--quiet", "--prune=now"]);
    assert_contains(&repository.attempt(&[], WRITE).1, &kept);
    assert_eq!(repository.merged(), [2]);
    repository.git(&["branch", "-f", "althing", &kept]);
    repository.do_one_task();
    assert_eq!(repository.files(), ".gitignore file-1 file-2 file-3");
}

#[test]
fn repositories_on_one_server_have_their_own_heads() {
    let mut repository = Repository::start(&[]);
    repository.do_one_task();
    repository.switch_to_new("second");
    repository.do_one_task();
    assert_eq!(repository.merged(), [2]);
}

#[test]
fn a_server_with_older_data_loses_no_commit() {
    let mut repository = Repository::start(&[]);
    repository.do_one_task();
    let backup = tempfile::TempDir::new().expect("there is room");
    repository.bench.server.signal("-STOP");
    let mut copy = std::process::Command::new("cp");
    copy.arg("-R").arg(repository.bench.server.folder.path().join("data")).arg(backup.path());
    assert!(copy.status().expect("it runs").success());
    repository.bench.server.signal("-CONT");
    repository.do_one_task();
    repository.bench.server = crate::common::Server::start_in(backup, &[]);
    repository.bench.post(&json!({ "title": "after the restore" }));
    repository.drain(&[], "cat file-1 file-2 >both");
    assert_eq!(repository.show("both"), "1\n2");
}

#[test]
fn the_changes_of_a_splitting_attempt_are_kept_and_named() {
    let repository = Repository::start(&[]);
    repository.bench.post(&json!({ "title": "whole" }));
    let script = r#"case $task-$run in
        1-1) echo draft >draft; echo '{"title":"part"}' >"$ALTHING_SUBTASKS";;
        1-2) name=${work#*git merge }; git merge -q --no-edit "${name%%\`*}";;
        *) echo part >part;;
        esac"#;
    repository.drain(&[], script);
    assert_eq!(repository.merged(), [2, 1]);
    assert_eq!(repository.show("draft"), "draft");
}

#[test]
fn a_nested_repository_is_a_failure_and_not_an_empty_folder() {
    let repository = Repository::start(&[]);
    repository.bench.post(&json!({ "title": "a", "attempts": 1 }));
    repository.drain(&[], "git init -q inner; cd inner; touch a; git add a; git commit -qm a");
    assert_contains(&repository.bench.task(1)["note"], "a repository inside the worktree");
}

#[test]
fn a_misspelt_check_script_uses_no_attempt_but_removing_the_script_does() {
    let repository = Repository::start(&[]);
    repository.bench.post(&json!({ "title": "a", "attempts": 1 }));
    let script = "echo true >check; chmod +x check";
    let mut misspelt = repository.command(&["--until-idle", "--check", "./chek now"], script);
    assert_fails(&mut misspelt, "`./chek` is missing");
    assert_fails(
        &mut repository.command(&["--until-idle", "--check", "sh chek.sh"], script),
        "`chek.sh` is missing",
    );
    assert_eq!(repository.bench.task(1)["state"], "open");
    repository.drain(&["--check", "./check now"], script);
    assert_eq!(repository.merged(), [1]);

    repository.bench.post(&json!({ "title": "b", "attempts": 1 }));
    let output =
        repository.command(&["--until-idle", "--check", "./check"], "rm check").output().expect("it runs");
    assert_eq!(output.status.code(), Some(0));
    assert_contains(&repository.bench.task(2)["note"], "the check failed");
    assert_contains(&String::from_utf8_lossy(&output.stderr).into(), "1 done, 1 failed, 0 unfinished");
}

#[test]
fn the_next_attempt_can_use_the_changes_of_one_that_failed_or_said_later() {
    let repository = Repository::start(&[]);
    repository.bench.post(&json!({ "title": "a" }));
    let script = r#"name=${work#*work is commit }; [ $run = 1 ] || git merge -q "${name%%)*}"
        echo $run >>file
        case $run in 1) exit 75;; 2) exit 1;; esac"#;
    repository.drain(&[], script);
    assert_eq!(repository.show("file"), "1\n2\n3");
}

#[test]
fn wrong_usage_is_refused_before_any_task_is_taken() {
    let repository = Repository::start(&[]);
    repository.bench.post(&json!({ "title": "a" }));
    assert_fails(&mut repository.command(&["--branch", "a..b"], ":"), "not a valid name");
    assert_fails(&mut repository.command(&["--check", "crago test"], ":"), "no command `crago`");
    assert_fails(&mut repository.bench.command(&["--check", "true"], ":"), "--worktree");
    let mut outside = repository.command(&[], ":");
    outside
        .current_dir(repository.bench.path("tmp"))
        .env("GIT_CEILING_DIRECTORIES", repository.bench.shared.path());
    assert_fails(&mut outside, "need a git repository");
    repository.git(&["switch", "--quiet", "--orphan", "empty"]);
    assert_fails(&mut repository.command(&[], ":"), "needs a commit");
    let task = repository.bench.task(1);
    assert_eq!((&task["state"], task.get("note")), (&json!("open"), None));
}
