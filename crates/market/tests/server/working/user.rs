//! The right outcome when the user resets, switches, squashes or collects garbage.

use serde_json::json;

use super::repository::Repository;
use super::worktrees::WRITE;
use super::{assert_contains, finish, spawn};

impl Repository {
    /// Runs the user's script while an agent has written its file and is still at work.
    fn interrupt(&self, script: &str) {
        self.bench.post(&json!({ "title": "a", "attempts": 1 }));
        let work = spawn(&mut self.command(&["--until-idle"], &format!("{WRITE}; mark begun; await resume")));
        self.bench.await_mark("begun");
        self.sh(script);
        self.bench.mark("resume");
        assert_eq!(finish(work), Some(0));
    }

    fn subjects(&self) -> String {
        self.git(&["log", "--no-merges", "--topo-order", "--format=%s", "althing", "--"]).replace('\n', ", ")
    }
}

#[test]
fn a_removed_commit_leaves_the_branch_if_no_work_builds_on_it() {
    let repository = Repository::start(&[]);
    for removal in ["git reset --hard HEAD~", "git switch -c other HEAD~", "git commit --amend -m better"] {
        repository.commit("mistake", "");
        repository.sh("git branch -f althing");
        repository.drain(&[], WRITE);
        repository.sh(&format!("{removal}; git reflog expire --expire=now --all; git gc --prune=now"));
        repository.drain(&[], WRITE);
        assert_eq!(repository.subjects(), ".gitignore", "{removal}");
    }
}

#[test]
fn the_branch_takes_the_users_commits_only_with_accepted_work() {
    let repository = Repository::start(&[]);
    repository.drain(&[], WRITE);
    repository.commit("mistake", "");
    let (failed, _) = repository.attempt(&[], "touch draft; test ! -e mistake");
    assert_eq!(repository.subjects(), ".gitignore");
    repository.interrupt("git reset --hard HEAD~");
    assert_eq!(
        (repository.subjects(), repository.files()),
        ("Task 2: a, .gitignore".into(), ".gitignore file-2".into())
    );
    let kept = failed["note"].as_str().and_then(|note| note.rsplit(' ').next()).expect("it names a ref");
    let (_, log) = repository.attempt(&[], &format!("git merge --no-edit {kept}"));
    assert_contains(&log, "once had, and lacks now");
}

#[test]
fn tasks_that_changed_nothing_dont_hold_a_removed_commit() {
    let repository = Repository::start(&[]);
    repository.commit("mistake", "");
    repository.attempt(&[], ":");
    repository.sh("git reset --hard HEAD~; git reflog expire --expire=now --all");
    assert_contains(&repository.attempt(&[], ":").1, "once had, and lacks now");
    repository.attempt(&[], WRITE);
    assert_eq!(repository.subjects(), "Task 3: a, .gitignore");
}

#[test]
fn a_removed_commit_stays_known_when_the_user_removes_the_one_before_it() {
    let repository = Repository::start(&[]);
    repository.commit("first", "");
    repository.commit("second", "");
    repository.attempt(&[], ":");
    for _ in 0..2 {
        repository.sh("git reset --hard HEAD~; git reflog expire --expire=now --all");
        assert_contains(&repository.attempt(&[], ":").1, " second");
    }
    repository.attempt(&[], WRITE);
    assert_eq!(repository.subjects(), "Task 4: a, .gitignore");
}

#[test]
fn work_warns_if_accepted_work_builds_on_a_removed_commit_and_the_manuals_advice_works() {
    let repository = Repository::start(&[]);
    repository.do_one_task();
    repository.sh("git merge althing");
    repository.commit("mistake", "");
    repository.do_one_task();
    let mistake = repository.git(&["rev-parse", "--short=12", "HEAD"]);
    for removal in ["git commit --amend -m reworded", "git reset --hard HEAD~"] {
        repository.sh(removal);
        let (_, log) = repository.attempt(&[], ":");
        assert_contains(&log, &format!("once had, and lacks now: {mistake:.7} mistake"));
    }
    let advice = "git cherry-pick -m 1 --keep-redundant-commits \
        $(git rev-list --reverse --topo-order --merges --grep=Althing-Task: HEAD..althing)";
    repository.sh("git reset --hard HEAD~");
    assert_eq!(repository.sh(&format!("{advice} >&2; git ls-files")), ".gitignore\nfile-1\nfile-2");
    repository.sh("git branch -D althing");
    let (attempt, _) = repository.attempt(&[], "test -e file-1 && test ! -e mistake");
    assert_eq!(attempt["outcome"], "done");
}

#[test]
fn amending_a_commit_stops_no_agent() {
    let repository = Repository::start(&[]);
    repository.commit("draft", "1");
    repository.do_one_task();
    repository.interrupt("echo 2 >draft; git commit -a --amend -m final");
    assert_eq!(repository.merged(), [1, 2]);
}

#[test]
fn after_a_squash_with_a_fix_work_goes_on_and_a_deleted_branch_starts_afresh() {
    let repository = Repository::start(&[]);
    repository.git(&["switch", "-c", "feature"]);
    repository.commit("draft", "1");
    repository.do_one_task();
    repository.sh("git merge althing; echo fixed | tee draft >file-1; git commit -am review
        git switch main; git merge --squash feature; git commit -m squash; git branch -D feature");
    assert_contains(&repository.attempt(&[], WRITE).1, "or delete that branch to start afresh");
    repository.sh("git branch -D althing");
    assert_contains(&repository.attempt(&[], WRITE).1, "starts afresh");
    let (_, log) = repository.attempt(&[], WRITE);
    assert!(!log.to_string().contains("WARN"), "{log}");
    assert_eq!(repository.subjects(), "Task 4: a, Task 3: a, squash, .gitignore");
}

#[test]
fn the_user_hears_of_a_removed_commit_on_a_branch_of_their_own() {
    let repository = Repository::start(&[]);
    repository.commit("moved", "");
    repository.sh("git branch own; git reset --hard HEAD~");
    assert_contains(&repository.attempt(&["--branch", "own"], "test -e moved").1, "once had, and lacks now");
}

#[test]
fn the_current_branch_takes_the_place_of_one_that_is_deleted() {
    let repository = Repository::start(&[]);
    repository.git(&["switch", "-c", "experiment"]);
    repository.commit("mistake", "");
    repository.interrupt("git switch main; git branch -D experiment");
    assert_eq!(repository.subjects(), "Task 1: a, .gitignore");
}

#[test]
fn a_squash_that_the_user_undoes_stays_on_the_branch() {
    let repository = Repository::start(&[]);
    repository.do_one_task();
    repository.sh("git merge --squash althing; git commit -m squash");
    repository.attempt(&[], ":");
    repository.sh("git reset --hard HEAD~");
    assert_contains(&repository.attempt(&[], ":").1, "once had, and lacks now");
    assert_eq!(repository.files(), ".gitignore file-1");
}

#[test]
fn accepted_work_stays_if_the_user_undoes_a_merge() {
    let repository = Repository::start(&[]);
    repository.do_one_task();
    repository.sh("git merge althing; git reset --hard HEAD~");
    let (_, log) = repository.attempt(&[], WRITE);
    assert_contains(&log, "Merge task 1");
    assert_eq!(repository.merged(), [1, 2]);
}

#[test]
fn after_a_squash_agents_start_on_the_users_commit() {
    let repository = Repository::start(&[]);
    repository.commit("long", "1\n2\n3\n4\n5\n");
    for (round, squash) in [
        "git merge --squash althing; git commit -m squash",
        "git merge --squash althing; git commit -m squash; git branch -D althing; git gc --prune=now",
        "git cherry-pick --no-merges HEAD..althing",
        // The user changes the same file before, and the same line afterwards.
        "(echo 0; tail -n +2 long) >new; mv new long; git commit -am before; git merge --squash althing
        git commit -m squash; sed '$d' long >new; mv new long; git commit -am after",
    ]
    .into_iter()
    .enumerate()
    {
        repository.attempt(&[], "echo $task >>long");
        let accepted = repository.git(&["rev-parse", "althing"]);
        // Otherwise, a cherry-pick in the same second would be the same commit.
        repository.commit(&format!("mine-{round}"), "");
        repository.sh(squash);
        let (_, log) = repository.attempt(&[], &format!("cp mine-{round} seen-{round}"));
        assert!(!log.to_string().contains("WARN"), "{log}");
        assert_eq!(
            repository.git(&["rev-parse", "althing~"]),
            repository.git(&["rev-parse", "HEAD"]),
            "{squash}"
        );
        assert_ne!(repository.git(&["for-each-ref", "--contains", &accepted]), "");
        repository.sh("git merge --ff-only althing");
    }
}

#[test]
fn work_that_began_before_a_squash_goes_on_top_of_it() {
    let repository = Repository::start(&[]);
    repository.do_one_task();
    repository.interrupt("git merge --squash althing; git commit -m squash");
    assert_eq!(repository.subjects(), "Task 2: a, squash, .gitignore");
}

#[test]
fn a_squash_of_a_part_leaves_the_rest_on_the_branch() {
    let repository = Repository::start(&[]);
    repository.attempt(&[], "echo 1 >a; echo 1 >b");
    repository.sh("git merge --squash althing; echo 2 >b; git commit -am squash");
    let (_, log) = repository.attempt(&[], WRITE);
    assert_contains(&log, "agents work without them");
    assert_eq!(repository.merged(), [1, 2]);
}

#[test]
fn garbage_collection_during_a_check_loses_nothing() {
    let repository = Repository::start(&[]);
    repository.bench.post(&vec![json!({ "title": "a", "attempts": 1 }); 2].into());
    // The other task has a ticket, so it writes no objects, and only waits.
    let check = r#"ls file-* || exit 0
        cd "$ALTHING_CHECKOUT"
        until [ -e "$SHARED/collected" ] || [ $(ls .git/althing/queue | wc -l) = 2 ]; do sleep 0.05; done
        touch "$SHARED/collected"; git gc --prune=now"#;
    repository
        .drain(&["--capacity", "2", "--check", check], &format!("{WRITE}; mark $task; await 1; await 2"));
    assert_eq!(repository.files(), ".gitignore file-1 file-2");
    repository.git(&["fsck"]);
    repository.assert_is_tidy();
}
