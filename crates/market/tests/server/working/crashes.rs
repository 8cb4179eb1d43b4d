//! Workers that are late, or die around their delivery: each task is merged exactly once.

use std::path::Path;
use std::{fs, thread};

use althing_test_support::sized;
use rustix::process::Signal;
use serde_json::json;

use super::proxy::Proxy;
use super::repository::Repository;
use super::{finish, spawn};
use crate::common::until;

const APPEND: &str = "echo $run >>file-$task";

/// A proxy that marks `held` at the first delivery, and holds that back until `release` is marked. It holds later
/// requests, too, or the worker would repeat its delivery after a timeout and could win the task again.
fn hold_delivery(repository: &Repository, is_forwarded_first: bool) -> Proxy {
    let folder = repository.bench.shared.path().to_owned();
    Proxy::start(&repository.bench.server, move |request| {
        let is_first = !folder.join("held").exists();
        if is_first && !request.line.ends_with("/result") {
            return request.forward();
        }
        let answer = (is_first && is_forwarded_first).then(|| request.forward());
        fs::write(folder.join("held"), "").ok()?;
        while !folder.join("release").exists() {
            Path::exists(&folder).then(|| thread::sleep(std::time::Duration::from_millis(20)))?;
        }
        answer.unwrap_or_else(|| request.forward())
    })
}

#[test]
fn a_crash_after_the_delivery_is_repaired_by_the_next_worker() {
    let repository = Repository::start(&[]);
    let (bench, proxy) = (&repository.bench, hold_delivery(&repository, true));
    bench.post(&json!({ "title": "a" }));
    let work = spawn(&mut repository.command(&["--url", &proxy.url], APPEND));
    bench.await_mark("held");
    drop(work);
    assert_eq!((&bench.task(1)["state"], repository.merged()), (&json!("done"), vec![]));
    // The machine restarts with an empty temporary directory, and git collects its garbage.
    fs::remove_dir_all(bench.path("tmp"))
        .and_then(|()| fs::create_dir(bench.path("tmp")))
        .expect("it is ours");
    repository.git(&["worktree", "prune"]);
    repository.git(&["gc", "--quiet", "--prune=now"]);
    repository.drain(&[], APPEND);
    assert_eq!((repository.merged(), repository.show("file-1")), (vec![1], "1".into()));
    repository.assert_is_tidy();
}

#[test]
fn a_crash_between_merge_and_delivery_does_not_merge_twice() {
    let repository = Repository::start(&["--lease", sized("2s", "5s")]);
    let (bench, proxy) = (&repository.bench, hold_delivery(&repository, false));
    bench.post(&json!({ "title": "a", "attempts": 100 }));
    let work = spawn(&mut repository.command(&["--url", &proxy.url], APPEND));
    bench.await_mark("held");
    drop(work);
    assert_ne!(repository.git(&["for-each-ref", "refs/althing/merges"]), "");
    bench.set_lease("1h");
    bench.wait_for(1, "open");
    repository.drain(&[], "echo second >>file-1");
    assert_eq!((repository.merged(), repository.show("file-1")), (vec![1], "second".into()));
    repository.assert_is_tidy();
}

#[test]
fn a_late_agent_never_merges() {
    let repository = Repository::start(&["--lease", sized("2s", "5s")]);
    let (bench, proxy) = (&repository.bench, hold_delivery(&repository, false));
    bench.post(&json!({ "title": "a", "attempts": 100 }));
    let late = spawn(&mut repository.command(&["--until-idle", "--url", &proxy.url], "echo late >late"));
    bench.await_mark("held");
    bench.set_lease("1h");
    bench.wait_for(1, "open");
    // The late delivery arrives while its base is still the head, so only its token is wrong.
    let next =
        spawn(&mut repository.command(&["--until-idle"], "mark begun; await refused; echo next >next"));
    bench.await_mark("begun");
    bench.mark("release");
    until("the late worker has cleaned up", || {
        repository.git(&["for-each-ref", "refs/althing/merges"]).is_empty()
    });
    assert!(repository.merged().is_empty());
    bench.mark("refused");
    assert_eq!([late, next].map(finish), [Some(0); 2]);
    assert_eq!(repository.git(&["ls-tree", "--name-only", "althing"]), ".gitignore\nnext");
    repository.assert_is_tidy();
}

#[test]
fn a_paused_worker_is_passed_and_merges_again_without_using_an_attempt() {
    let repository = Repository::start(&[]);
    let bench = &repository.bench;
    bench.post(&json!({ "title": "slow", "attempts": 1 }));
    let check = r#"[ -e file-1 ] || exit 0; ls >"$SHARED/checked"; until [ -e "$SHARED/go" ]; do [ -d "$SHARED" ] || exit; sleep 0.05; done"#;
    let slow = spawn(&mut repository.command(&["--until-idle", "--check", check], APPEND));
    bench.await_mark("checked");
    slow.signal(Signal::STOP);
    bench.post(&json!({ "title": "fast" }));
    let _fast = spawn(&mut repository.command(&[], APPEND));
    until("the other task is merged", || repository.merged() == [2]);
    bench.mark("go");
    slow.signal(Signal::CONT);
    assert_eq!(finish(slow), Some(0));
    assert_eq!((repository.merged(), repository.show("file-1")), (vec![2, 1], "1".into()));
    assert_eq!(bench.read("checked"), "file-1\nfile-2\n");
}

#[test]
fn workers_that_share_a_repository_merge_everything_without_a_failure() {
    let repository = Repository::start(&[]);
    let tasks = sized(5, 12);
    repository.bench.post(&vec![json!({ "title": "a", "attempts": 1 }); tasks as usize].into());
    let options = ["--until-idle", "--capacity", "3", "--check", "true"];
    let workers = [(); 3].map(|()| spawn(&mut repository.command(&options, APPEND)));
    (1..=tasks).for_each(|task| repository.bench.wait_for(task, "done"));
    assert_eq!(workers.map(finish), [Some(0); 3]);
    let mut merged = repository.merged();
    merged.sort_unstable();
    assert_eq!(merged, (1..=tasks).collect::<Vec<_>>());
    repository.assert_is_tidy();
}
