//! `work --worktree` in repositories with secrets, caches, hooks, signatures, and a user who goes on working.

use std::collections::BTreeSet;

use serde_json::json;

use super::repository::Repository;
use super::worktrees::WRITE;
use super::{assert_contains, assert_fails, finish, spawn};
use crate::common::until;

#[test]
fn setup_provides_what_the_check_needs_and_is_not_merged() {
    let repository = Repository::start(&[]);
    repository.sh("echo secret >ignored");
    let check = ["--check", "grep secret ignored && test -s .gitignore"];
    let (attempt, log) = repository.attempt(&check, WRITE);
    assert_contains(&log, "already fails before any work");
    assert_contains(&attempt["note"], "already failed before any work");

    let setup =
        r#"cp "$ALTHING_CHECKOUT/ignored" .; ln -s "$ALTHING_CHECKOUT/sub" link; touch lock; : >.gitignore"#;
    let script = "test -d link && echo edited >lock && touch new && git add -A && git commit -m all";
    let (_, log) = repository.attempt(&[check, ["--setup", setup]].concat(), script);
    assert_contains(&log, "changed tracked files, which is undone: .gitignore");
    assert_eq!(repository.files(), ".gitignore lock new");

    repository.bench.post(&json!({ "title": "a", "attempts": 1 }));
    assert_fails(&mut repository.command(&["--setup", "exit 3"], WRITE), "--setup failed, with exit code 3");
    assert_eq!(repository.bench.task(3)["state"], "open");
}

#[test]
fn a_setup_that_fails_for_a_while_uses_no_attempt_and_stops_no_other_agent() {
    let repository = Repository::start(&[]);
    let bench = &repository.bench;
    bench.post(&json!({ "title": "slow", "attempts": 1 }));
    let setup = r#"echo >>"$SHARED/runs"; case $(($(wc -l <"$SHARED/runs"))) in [1345]) exit 3;; esac"#;
    let script = format!("{WRITE}; mark $task; await 2");
    let _work = spawn(&mut repository.command(&["--capacity", "2", "--setup", setup], &script));
    bench.await_mark("1");
    bench.post(&json!({ "title": "unlucky", "attempts": 1 }));
    (1..=2).for_each(|task| bench.wait_for(task, "done"));
    let attempts = |task| bench.task(task)["history"].as_array().map(Vec::len);
    assert_eq!([1, 2].map(attempts), [Some(2), Some(4)]);
    assert_contains(&bench.task(2)["history"][0]["note"], "--setup failed, with exit code 3");
}

#[test]
fn agents_follow_head_or_the_user_hears_what_they_lack() {
    let repository = Repository::start(&[]);
    repository.do_one_task();
    repository.sh(
        "git branch release; git merge althing; touch draft; mkdir -p .git/hooks; touch .git/hooks/pre-push",
    );
    repository.commit("today", "today");
    let (_, log) = repository.attempt(&[], "cp today seen");
    assert_eq!(repository.show("seen"), "today");
    assert_contains(&log, "uncommitted changes: draft");
    assert_eq!(log.to_string().matches("hooks don't run").count(), 1);
    repository.commit("diverged", "");
    for branch in ["althing", "release"] {
        let (attempt, log) = repository.attempt(&["--branch", branch], "test ! -e diverged");
        assert_eq!(attempt["outcome"], "done");
        assert_eq!(log.to_string().matches("agents work without them").count(), 1, "{log}");
    }
}

#[test]
fn a_conflict_uses_no_attempt_and_the_next_one_touches_its_files() {
    let repository = Repository::start(&[]);
    let bench = &repository.bench;
    bench.post(&json!([{ "title": "a" }, { "title": "b", "attempts": 1, "touches": ["b"] }]));
    let script = "echo $task >>both; if [ $task = 1 ]; then await begun; else mark begun; await merged; fi";
    let work = spawn(&mut repository.command(&["--until-idle", "--capacity", "2"], script));
    bench.wait_for(1, "done");
    // A stranger cannot change what a task touches.
    bench.server.post(
        "/v1/tasks/2/give-back",
        &json!({ "agent": "eve", "token": bench.token(1), "conflicts": ["other"] }),
    );
    bench.mark("merged");
    assert_eq!((finish(work), repository.show("both")), (Some(0), "1\n2".into()));
    assert_eq!(bench.input(2, 2)["touches"], json!(["b", "both"]));
}

#[test]
fn a_hung_check_has_a_time_limit_and_costs_other_tasks_no_attempt() {
    const HANG: &str = r#"[ ! -e hang ] || { touch "$SHARED/hanging"; sleep 600; }"#;
    let repository = Repository::start(&[]);
    let bench = &repository.bench;
    let (attempt, _) = repository.attempt(&["--check", HANG, "--check-time-limit", "100ms"], "touch hang");
    assert_contains(&attempt["note"], "took longer than 100ms");
    repository.sh("rm -f ../hanging");
    bench.post(&json!({ "title": "hangs" }));
    let _work = spawn(&mut repository.command(&["--check", HANG, "--capacity", "2"], "touch hang"));
    bench.await_mark("hanging");
    // On a slow machine, a short limit passes before the task is in the queue.
    let mut task = 2;
    let attempt = loop {
        task += 1;
        bench.post(&json!({ "title": "waits", "attempts": 1, "time_limit": 1 << (task - 2) }));
        until("its attempt ends", || bench.task(task)["history"][0].is_object());
        let attempt = bench.task(task)["history"][0].clone();
        if attempt["queued_ms"].is_u64() {
            break attempt;
        }
    };
    assert_eq!(attempt["outcome"], "postponed");
    assert_contains(&attempt["note"], "waited for another check");
}

#[test]
fn no_two_programs_share_a_target_directory_and_later_ones_reuse_it() {
    const SAY: &str = r#"echo "${CARGO_TARGET_DIR#"$SHARED"}" >>"$SHARED/folders""#;
    let repository = Repository::start(&[]);
    repository.bench.post(&vec![json!({ "title": "a" }); 3].into());
    let script = format!("{SAY}; mark $task; await 1; await 2");
    let mut work = repository.command(&["--until-idle", "--capacity", "2", "--check", SAY], &script);
    assert_eq!(finish(spawn(work.env("CARGO_TARGET_DIR", repository.bench.path("target")))), Some(0));
    let folders: BTreeSet<_> = repository.bench.read("folders").lines().map(String::from).collect();
    assert_eq!(folders, ["agent-1", "agent-2", "check-1"].map(|it| format!("/target/althing/{it}")).into());
}

#[test]
fn commits_name_the_agent_carry_its_summary_and_are_signed() {
    let repository = Repository::start(&[]);
    repository.sh("git config commit.gpgSign true; git config gpg.program \"$SHARED/gpg\"");
    let (attempt, log) = repository.attempt(&[], "touch old; git add old; git commit -m unsigned");
    assert_eq!(attempt["outcome"], "done");
    assert_eq!(log.to_string().matches("git cannot sign, so commits stay unsigned").count(), 1, "{log}");
    repository.sh(r#"printf '#!/bin/sh\ncat >/dev/null; printf "\\n[GNUPG:] SIG_CREATED " >&2; echo seal' >../gpg; chmod +x ../gpg"#);
    repository.attempt(&["--name", "ada"], r#"touch new; echo '{"result": "Added a file", "turns": 3}'"#);
    for commit in ["althing", "althing^2"] {
        let text = json!(repository.git(&["cat-file", "commit", commit]));
        assert_contains(&text, "gpgsig seal");
        assert_contains(&text, "\n\nAdded a file\n\nAlthing-Agent: ada");
    }
}

#[test]
#[cfg(target_os = "linux")]
fn a_key_cannot_ask_for_its_passphrase_on_the_terminal() {
    let repository = Repository::start(&[]);
    repository.bench.post(&json!({ "title": "a" }));
    repository.sh(r#"printf '#!/bin/sh\nread passphrase </dev/tty' >../gpg; chmod +x ../gpg
        git config commit.gpgSign true; git config gpg.program "$SHARED/gpg"
        timeout 60 script -qec '"$MARKET" work --worktree --until-idle -- touch new' /dev/null"#);
    assert_eq!(repository.files(), ".gitignore new");
}

#[test]
fn ctrl_c_ends_the_wait_for_a_signature() {
    let repository = Repository::start(&[]);
    repository.sh(r#"printf '#!/bin/sh\ntouch "$SHARED/asking"; sleep 600' >../gpg; chmod +x ../gpg
        git config commit.gpgSign true; git config gpg.program "$SHARED/gpg""#);
    let work = spawn(&mut repository.command(&[], WRITE));
    repository.bench.await_mark("asking");
    repository.sh(&format!("kill -INT {}", work.0.id()));
    assert_eq!(finish(work), Some(0));
}

#[test]
fn the_data_folder_ignores_itself() {
    let repository = Repository::start(&[]);
    let folder = repository.bench.server.folder.path().display();
    assert_eq!(repository.sh(&format!("cd '{folder}'; git init -q; ls; git status --short")), "data");
}
