//! The right outcome for agents that put the laws at risk. The laws alone would also allow failing every attempt.

use std::fs;

use althing_test_support::sized;
use serde_json::{Value, json};

use super::repository::Repository;
use super::worktrees::WRITE;
use super::{assert_contains, finish, spawn};
use crate::common::{Server, assert_refused};

#[test]
fn the_result_is_what_the_agent_has_changed_wherever_it_leaves_head() {
    let repository = Repository::start(&[]);
    repository.commit("f", "f");
    repository.sh("git branch old; echo mine >f; git stash");
    for (script, files) in [
        ("git rm f; git commit --amend --allow-empty -m x", ".gitignore"),
        ("git switch althing; echo a >a; git add a; git commit -m a", ".gitignore a"),
        ("git switch -c new old; echo b >b", ".gitignore a b"),
        (
            "git stash; git stash pop; git config user.name x; git reset --soft HEAD~; echo c >c",
            ".gitignore a b c",
        ),
    ] {
        let (attempt, _) = repository.attempt(&[], script);
        assert_eq!((&attempt["outcome"], repository.files()), (&json!("done"), files.into()), "{attempt}");
    }
    assert_eq!(repository.sh("git show stash:f; ! command git config user.name"), "mine");
    let (attempt, _) = repository.attempt(&[], "echo stashed >a; git stash");
    assert_contains(
        &attempt["note"],
        "changed nothing; its stashes and other branches are not merged, but kept in",
    );
    assert_eq!(
        repository.sh("git show $(git for-each-ref --format='%(refname)' refs/althing/unmerged):a"),
        "stashed"
    );
}

#[test]
fn an_agent_that_restores_a_file_from_main_keeps_the_accepted_work() {
    let repository = Repository::start(&[]);
    repository.commit("f", "old");
    let main = repository.git(&["rev-parse", "main"]);
    repository.attempt(&[], "echo accepted >f");
    let sees_users_main = format!("test $(git rev-parse main) = {main}");
    repository.attempt(&["--check", &sees_users_main], "echo oops >f; git checkout main -- f; touch g");
    assert_eq!(repository.files(), ".gitignore f g");
    assert_eq!(repository.show("f"), "accepted");
    assert_eq!(repository.git(&["rev-parse", "main"]), main);

    // A branch with commits of its own stays, so that an agent can take them.
    repository.commit("h", "new");
    repository.attempt(&[], "git merge --no-edit main");
    assert_eq!(repository.files(), ".gitignore f g h");
}

/// The rebase ends at a commit that only the worktree's own repository has.
#[test]
fn an_agent_may_amend_the_commit_at_which_its_rebase_has_ended() {
    let repository = Repository::start(&[]);
    repository.sh("git switch -c side; touch side; git add side; git commit -m side; git switch main");
    repository.commit("f", "f");
    let (attempt, _) = repository.attempt(&[], "git rebase side; echo g >f; git commit -a --amend -m better");
    assert_contains(&attempt["note"], "it has moved HEAD away from the accepted work");
    let (attempt, _) =
        repository.attempt(&[], "git rebase side; touch g; git add g; git commit --amend -m better");
    assert_eq!((&attempt["outcome"], repository.files()), (&json!("done"), ".gitignore f g side".into()));
}

/// The amend replaces the target of the last `git switch`, so only the worktree's private repository has that commit.
/// `work` must look it up there, or it exits with a git error.
#[test]
fn a_switch_to_a_private_commit_without_the_accepted_work_fails_only_the_attempt() {
    let repository = Repository::start(&[]);
    repository.commit("f", "f");
    let script = "git switch -c old HEAD~; touch g; git add g; git commit -m g; \
                  git switch main; git switch old; git commit --amend -m better";
    let (attempt, _) = repository.attempt(&[], script);
    assert_contains(&attempt["note"], "its files lack some of that work");
}

/// Both tasks move a file, and the second writes a new one at the old path. Git takes that for an edit of the moved file.
#[test]
fn a_merge_does_not_change_a_file_that_both_sides_have_alike() {
    let repository = Repository::start(&[]);
    repository.commit("old", "code");
    let bench = &repository.bench;
    bench.post(&json!([{ "title": "a" }, { "title": "b" }]));
    let script = "[ -e new ] || mv old new
        if [ $task = 1 ]; then await begun; else echo stub >old; mark begun; await merged; fi";
    let work = spawn(&mut repository.command(&["--until-idle", "--capacity", "2"], script));
    bench.wait_for(1, "done");
    bench.mark("merged");
    assert_eq!(finish(work), Some(0));
    assert_eq!(repository.show("new"), "code");
    assert_eq!(repository.show("old"), "stub");
    assert_contains(&bench.task(2)["history"][0]["note"], "conflict in new");
}

/// The user commits while the agent has a worktree, and the agent then fetches that commit as `ahead`.
fn with_a_colleague(change: &str, script: &str) -> (Repository, Value) {
    let repository = Repository::start(&[]);
    repository.commit("both", "1\n2\n3\n");
    let colleague = format!(r#"(cd "$SHARED/repository"; {change}; git add -A; git commit -m colleague)"#);
    let fetch = r#"git fetch "$SHARED/repository" main:ahead"#;
    let (attempt, _) =
        repository.attempt(&[], &format!("set -e; {colleague}; {fetch}; touch mine; {script}"));
    (repository, attempt)
}

/// The law: whatever the colleague has changed, and however `HEAD` gets there without the files, the attempt fails.
#[test]
fn work_that_undoes_a_foreign_commit_by_a_reset_fails() {
    const CHANGES: [&str; 4] =
        ["echo 1 >theirs; echo 2 >too", "rm both", "echo theirs >>both", "chmod +x both"];
    const BEFORE: [&str; 2] = ["git add -A; git commit -m a", "echo mine >>both"];
    const RESETS: [&str; 3] = ["git reset --soft ahead", "git reset ahead", "git update-ref HEAD ahead"];
    const AFTER: [&str; 3] = [
        ":",
        "git add mine; git commit -m part mine",
        "git add -A; git commit -m squash; echo 1 >mine; git commit -am more",
    ];
    let mut cases = vec![("echo theirs >both", format!("echo mine >both; {}; {}", BEFORE[0], RESETS[0]))];
    cases.push((CHANGES[0], format!("git switch -c own; {}", RESETS[0])));
    cases.push((CHANGES[0], format!("git config core.hooksPath elsewhere; {}", RESETS[0])));
    for change in CHANGES {
        for (before, reset) in BEFORE.iter().flat_map(|before| RESETS.map(|reset| (before, reset))) {
            cases.extend(AFTER.map(|after| (change, format!("{before}; {reset}; {after}"))));
        }
    }
    for (change, script) in cases.into_iter().step_by(sized(17, 1)) {
        let (repository, attempt) = with_a_colleague(change, &script);
        assert_eq!(attempt["outcome"], "failed", "{change}: {script}: {attempt}");
        let files = repository.git(&["diff", "--name-only", "main~", "main"]).replace('\n', ", ");
        assert_contains(
            &attempt["note"],
            &format!("undo their changes to these files: {files}. Take commits with"),
        );
        assert_contains(&attempt["note"], "refs/althing/unmerged/");
    }
}

/// The law: however an agent takes a commit with its files, it may then do anything to those files.
#[test]
fn the_way_an_agent_takes_a_commit_does_not_limit_its_edits() {
    const WAYS: [&str; 5] = ["reset --hard", "reset --keep", "reset --merge", "merge", "rebase"];
    const EDITS: [&str; 5] = [
        "git mv theirs moved",
        "rm theirs",
        "git checkout HEAD~ both",
        "git rm theirs; git commit -m removed",
        "git revert -n HEAD",
    ];
    let cases = WAYS.iter().flat_map(|way| EDITS.map(|edit| format!("git {way} ahead; {edit}")));
    for script in cases.step_by(sized(6, 1)) {
        let script = format!(r#"{script}; git add -A; git write-tree >"$SHARED/tree""#);
        let (repository, attempt) = with_a_colleague("echo 1 >theirs; echo 4 >>both", &script);
        let tree = repository.git(&["rev-parse", "althing^{tree}"]);
        assert_eq!(tree, repository.bench.read("tree").trim(), "{script}: {attempt}");
    }
}

#[test]
fn a_retry_may_reset_to_the_kept_work_and_repair_it() {
    for repair in ["rm bad", "seq 6 >bad"] {
        let repository = Repository::start(&[]);
        let check = ["--check", "! grep -s wrong bad"];
        repository.attempt(&check, "echo right >good; seq 5 >bad; echo wrong >>bad");
        let kept = repository.git(&["for-each-ref", "--format=%(refname)", "refs/althing/unmerged"]);
        let (attempt, _) = repository.attempt(&check, &format!("git reset --hard {kept}; {repair}"));
        assert_eq!(attempt["outcome"], "done", "{attempt}");
        assert_eq!(repository.show("good"), "right");
    }
}

#[test]
fn an_agent_may_take_a_foreign_commit_and_undo_it_on_purpose() {
    for (script, files) in [
        ("git add -A; git commit -m a; git rebase ahead; git reset --soft ahead", "mine theirs"),
        ("git merge --no-edit ahead; git rm theirs", "mine"),
        ("git reset; git switch -c own; git reset --hard ahead; git rm theirs; git branch other", "mine"),
        ("git reset --hard ahead; echo 2 >>theirs", "mine theirs"),
        ("git reset --hard ahead; git revert -n HEAD; git commit --no-edit", "mine"),
        ("git reset --hard ahead; git revert --no-edit HEAD", "mine"),
        ("git reset --soft ahead; git add -A; git commit -m oops; git checkout ahead theirs", "mine theirs"),
    ] {
        let (repository, attempt) = with_a_colleague("echo 1 >theirs", script);
        assert_eq!(repository.files(), format!(".gitignore both {files}"), "{script}: {attempt}");
    }
}

#[test]
fn doubtful_work_fails_with_its_cause_and_is_kept() {
    const CONFLICT: &str = "echo 1 >f; git stash; echo 2 >f; git commit -am 2; git stash pop";
    let repository = Repository::start(&[]);
    repository.sh("mkdir ignored lib; git update-index --add --cacheinfo 160000,$(git rev-parse HEAD),lib");
    repository.commit("check.sh", "test ! -e work");
    repository.commit("f", "f\n");
    for (script, cause) in [
        ("git reset --hard HEAD~", "its files lack some of that work"),
        (CONFLICT, "unresolved conflict in f"),
        (&format!("{CONFLICT}; git commit -am 3"), "conflict markers in f"),
        ("echo true >check.sh", "rewritten the check's script check.sh"),
        ("ln -s \"$SHARED/repository/ignored\" link", "a symbolic link"),
        ("find . -mindepth 1 -delete", "has vanished"),
        ("echo 1 >lib/file", "changed the submodule lib"),
        ("tree=$PWD; rm -r \"$tree\"*; mkdir \"$tree\"; cd \"$tree\"", "has vanished"),
    ] {
        let (attempt, _) =
            repository.attempt(&["--check", "sh check.sh"], &format!("{script}; echo kept >work"));
        assert_eq!(attempt["outcome"], "failed", "{script}");
        assert_contains(&attempt["note"], cause);
        let note = attempt["note"].as_str().unwrap_or_default();
        let place =
            note.split("kept in ").nth(1).and_then(|it| it.split(';').next()).expect("it names a place");
        assert_eq!(repository.sh(&format!("git prune; git show {place}:work || cat {place}/work")), "kept");
    }
    assert!(repository.merged().is_empty());
    repository.assert_is_tidy();
}

#[test]
fn an_attempt_without_changes_is_checked_and_changes_outside_touches_are_named() {
    let repository = Repository::start(&[]);
    for (check, outcome) in [("false", "failed"), ("true", "done")] {
        let (attempt, _) = repository.attempt(&["--check", check], ":");
        assert_eq!((&attempt["outcome"], attempt.get("stderr")), (&json!(outcome), None));
        assert_contains(&attempt["note"], "it changed nothing");
    }
    repository.commit("check.sh", "false");
    repository.bench.post(&json!({ "title": "a", "touches": ["*.rs", "docs", "check.sh"] }));
    repository.drain(
        &["--check", "sh check.sh"],
        "mkdir docs src; touch docs/a src/b.rs src/c.md LICENSE; echo : >check.sh",
    );
    assert_eq!(
        repository.bench.task(3)["history"][0]["note"],
        "it changed files that the check uses: check.sh; it changed files outside its touches: LICENSE, src/c.md"
    );
}

#[test]
fn a_program_cannot_deliver_its_own_task() {
    let repository = Repository::start(&[]);
    let bench = &repository.bench;
    bench.post(&json!({ "title": "a" }));
    let script =
        format!(r#"{WRITE}; mark written; await refused; ! "$MARKET" merge 1 $token --name ada 2>&1"#);
    let mut work = repository.command(&["--until-idle", "--name", "ada"], &script);
    let work = spawn(work.env("MARKET", env!("CARGO_BIN_EXE_althing-market")));
    bench.await_mark("written");
    bench.server.restart();
    let delivery = json!({ "agent": "ada", "token": bench.token(1), "result": "early" });
    assert_refused(bench.server.post("/v1/tasks/1/result", &delivery), 400, "Print your result and exit");
    bench.mark("refused");
    assert_eq!((finish(work), repository.show("file-1")), (Some(0), "1".into()));
    assert_contains(&bench.task(1)["result"], "merges it when you exit");
}

#[test]
fn a_worktree_survives_a_copy_of_the_repository_and_comes_back_after_a_reboot() {
    let repository = Repository::start(&[]);
    repository.do_one_task();
    repository.bench.post(&json!({ "title": "a" }));
    let token = repository.bench.server.work("ada")["token"].take();
    repository.sh(&format!(
        r#"tree=$("$MARKET" worktree 2 {token} --name ada)
        cp -R . ../copy
        (cd "$tree"; touch staged; git add staged)
        rm -r "$SHARED"/tmp/*
        tree=$("$MARKET" worktree 2 {token} --name ada)
        touch "$tree/new"
        "$MARKET" merge 2 {token} --name ada
        cd ../copy; "$MARKET" work --worktree --until-idle -- true"#
    ));
    assert_eq!(repository.files(), ".gitignore file-1 new staged");
    repository.assert_is_tidy();
}

#[test]
fn a_new_list_builds_on_the_work_that_a_checked_out_branch_lacks() {
    let mut repository = Repository::start(&[]);
    repository.git(&["switch", "-c", "althing"]);
    repository.do_one_task();
    repository.bench.server = Server::start(&[]);
    repository.attempt(&[], "cp file-1 second");
    assert_eq!(repository.git(&["show", "refs/althing/heads/althing:second"]), "1");
}

#[test]
fn files_that_only_look_changed_or_missing_stay_in_a_sparse_and_shallow_clone() {
    let mut repository = Repository::start(&[]);
    repository.commit("sub/dos", "line\r\n");
    repository.commit(".gitattributes", "* text\n");
    repository.sh("git clone --sparse --depth 1 \"file://$PWD\" ../clone");
    repository.path = repository.bench.path("clone");
    repository.attempt(
        &["--check", "test -e sub/dos"],
        "git symbolic-ref refs/remotes/origin/HEAD && touch sub/dos sub/new",
    );
    assert_eq!(repository.git(&["diff", "--name-only", "main", "althing"]), "sub/new");
}

/// The "racy git" problem: each file is rewritten in the same second and with the same size, so its stat data does not change.
/// The commit writes the index a second later, and from then on git trusts the stat data instead of reading the files.
#[test]
fn a_quick_edit_of_a_file_that_git_is_told_to_overlook_is_merged() {
    let repository = Repository::start(&[]);

    repository.attempt(
        &[],
        "echo old | tee assumed skipped deleted absent; git add --all
        git update-index --assume-unchanged assumed deleted absent
        git update-index --skip-worktree skipped absent
        echo new | tee assumed skipped; rm deleted absent
        sleep 1; touch later; git commit --all -m later",
    );

    assert_eq!(repository.files(), ".gitignore absent assumed later skipped");
    assert_eq!(["assumed", "skipped"].map(|file| repository.show(file)), ["new", "new"]);
}

#[test]
fn a_worktree_of_release_0_2_0_is_merged() {
    let repository = Repository::start(&[]);
    repository.bench.post(&json!({ "title": "a" }));
    let token = repository.bench.server.work("ada")["token"].take();
    repository.sh("git worktree add --detach ../tmp/althing-1-0; mkdir -p .git/althing/worktrees");
    let record = json!({
        "path": repository.bench.path("tmp/althing-1-0"),
        "branch": "althing",
        "prefix": "",
        "start": repository.git(&["rev-parse", "HEAD"]),
        "holder": { "task": 1, "token": token, "agent": "ada" },
    });
    fs::write(repository.path.join(".git/althing/worktrees/althing-1-0"), record.to_string())
        .expect("there is room");
    repository.sh(&format!(r#"cd ../tmp/althing-1-0; touch new; "$MARKET" merge 1 {token} --name ada"#));
    assert_eq!(repository.files(), ".gitignore new");
    repository.assert_is_tidy();
}
