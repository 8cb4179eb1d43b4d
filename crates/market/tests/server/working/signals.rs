//! SIGTERM comes before SIGKILL, on Linux and with the process groups of other Unix systems.

use std::process::Command;
use std::thread::scope;

use althing_test_support::sized;
use procfs::process::Process;
use rustix::process::Signal;
use serde_json::json;

use super::repository::Repository;
use super::{Bench, finish, spawn};
use crate::beats::Work;
use crate::common::until;

const GROUPS_ONLY: &str = "ALTHING_TEST_PROCESS_GROUPS";

/// A child of the program cleans up on SIGTERM, as git does. The program itself then ends as if it had succeeded.
const POLITE: &str = r#"[ $run = 1 ] || exit 75
    [ -z "$ALTHING_TEST_PROCESS_GROUPS" ] || exec 2>/dev/null
    (trap 'echo cleaning >&2; : >"$SHARED/cleaned"; exit' TERM; mark begun; await never) &
    trap 'wait; exit 0' TERM; mark trapped; await never"#;

fn start(bench: &Bench, has_groups_only: bool, options: &[&str], script: &str) -> Work {
    spawn(bench.command(options, script).envs(has_groups_only.then_some((GROUPS_ONLY, "1"))))
}

/// Whether the process whose ID is in this file runs. A zombie doesn't.
fn is_running(bench: &Bench, name: &str) -> bool {
    let id = bench.read(name).trim().parse().expect("it is a number");
    Process::new(id).and_then(|process| process.stat()).is_ok_and(|stat| stat.state != 'Z')
}

#[test]
fn a_program_can_clean_up_whatever_stops_it() {
    type Cause = fn(&Bench, &Work);
    let causes: [(&str, Cause); 4] = [
        ("Ctrl-C", |_, work| work.signal(Signal::INT)),
        ("cancelled", |bench, _| assert!(bench.server.run(&["cancel", "1"]).status.success())),
        ("work is killed", |_, work| work.signal(Signal::KILL)),
        ("the guard is killed", |_, work| work.signal_guard(Signal::KILL)),
    ];
    let check = |name: &str, cause: Cause, has_groups_only| {
        let bench = Bench::start(&[]);
        bench.post(&json!({ "title": name, "time_limit": 600 }));
        let work = start(&bench, has_groups_only, &[], POLITE);
        ["begun", "trapped"].into_iter().for_each(|mark| bench.await_mark(mark));
        cause(&bench, &work);
        until(&format!("{name}: it cleans up"), || bench.path("cleaned").exists());
        if name != "work is killed" {
            until(&format!("{name}: the attempt ends"), || bench.task(1)["state"] != "in_progress");
        }
        assert_ne!(bench.task(1)["state"], "done", "{name}: a stopped program has no result");
    };
    scope(|scope| {
        for ((name, cause), has_groups_only) in causes.into_iter().flat_map(|it| [(it, false), (it, true)]) {
            scope.spawn(move || check(name, cause, has_groups_only));
        }
    });
}

#[test]
fn a_signal_that_a_launcher_repeats_counts_once() {
    let gives_back = |signal| {
        let bench = Bench::start(&[]);
        bench.post(&json!({ "title": "a" }));
        let script = "trap 'mark stopping; await repeated; exit' TERM; mark begun; await never";
        let work = start(&bench, false, &[], script);
        bench.await_mark("begun");

        work.signal(signal);
        bench.await_mark("stopping");
        work.signal(signal);
        bench.mark("repeated");
        finish(work) == Some(0) && bench.task(1)["state"] == "open"
    };
    for signal in [Signal::INT, Signal::TERM] {
        // On an overloaded machine, the repeated signal can be late enough to count as a second Ctrl-C.
        assert!((0..20).any(|_| gives_back(signal)), "{signal:?}");
    }
}

#[test]
fn a_later_ctrl_c_ends_the_wait_for_the_server() {
    let bench = Bench::start(&[]);
    bench.post(&json!({ "title": "a" }));
    let mut work = start(&bench, false, &[], "mark begun; await never");
    bench.await_mark("begun");

    bench.server.signal("-STOP");
    until("the worker ends", || {
        work.signal(Signal::INT);
        work.0.try_wait().expect("it was started").is_some()
    });
    assert_eq!(finish(work), Some(130));
}

#[test]
fn exit_codes_arrive_although_the_launcher_ignores_sigchld() {
    let repository = Repository::start(&[]);
    let url = format!("http://{}", repository.bench.server.address);
    for (options, code, state) in [(&[][..], 0, "done"), (&[], 3, "failed"), (&["--worktree"], 0, "done")] {
        let posted = repository.bench.server.must("/v1/tasks", &json!({ "title": "a", "attempts": 1 }));
        let mut launcher = Command::new("env");
        launcher.args(["--ignore-signal=CHLD", env!("CARGO_BIN_EXE_althing-market")]);
        launcher.args(["work", "--until-idle", "--url", &url]).args(options);
        launcher.args(["--", "sh", "-c", &format!("exit {code}")]);

        assert_eq!(finish(spawn(repository.enter(&mut launcher))), Some(0), "{options:?}");
        let task = repository.bench.task(posted["tasks"][0].as_u64().expect("it has a number"));
        assert_eq!(task["state"], state, "{task}");
    }
}

#[test]
fn a_program_can_clean_up_before_its_lease_or_its_time_limit_ends() {
    let check = |is_paused, has_groups_only| {
        // A program gets a tenth of the time to clean up. If the machine is too slow for that, the time doubles.
        let times: &[u32] = sized(&[2, 4, 8, 16, 32][..], &[12]);
        assert!(
            times.iter().any(|seconds| cleans_up_within(*seconds, is_paused, has_groups_only)),
            "paused: {is_paused}, only groups: {has_groups_only}"
        );
    };
    scope(|scope| {
        for (is_paused, has_groups_only) in [(false, false), (false, true), (true, false), (true, true)] {
            scope.spawn(move || check(is_paused, has_groups_only));
        }
    });
}

/// Whether a program cleans up before the lease of its paused worker ends, or else before its time limit.
fn cleans_up_within(seconds: u32, is_paused: bool, has_groups_only: bool) -> bool {
    let (lease, limit) = if is_paused { (seconds, 600) } else { (600, seconds) };
    let bench = Bench::start(&["--lease", &format!("{lease}s")]);
    bench.post(&json!({ "title": "a", "time_limit": limit }));
    let work = start(&bench, has_groups_only, &[], POLITE);
    let has_ended = || bench.task(1)["history"][0]["ended"].is_string();
    until("the program runs", || {
        ["begun", "trapped"].iter().all(|it| bench.path(it).exists()) || has_ended()
    });
    if is_paused {
        work.signal(Signal::STOP);
    }
    until("the attempt ends", has_ended);
    assert_ne!(bench.task(1)["state"], "done", "a stopped program has no result");
    bench.path("cleaned").exists()
}

#[test]
fn a_group_that_ignores_sigterm_is_dead_before_the_next_attempt() {
    let bench = Bench::start(&["--lease", sized("2s", "4s")]);
    bench.post(&json!({ "title": "a", "attempts": 100 }));
    let script = r#"trap '' TERM; await never & echo $! >"$SHARED/child"; mark begun; wait"#;
    let work = start(&bench, true, &[], script);
    bench.await_mark("begun");
    work.signal(Signal::STOP);
    assert_eq!(bench.server.work("bob")["task"], 1);
    assert!(!is_running(&bench, "child"));
}

#[test]
fn only_linux_stops_a_process_that_has_left_the_group() {
    for has_groups_only in [false, true] {
        let bench = Bench::start(&[]);
        bench.post(&json!({ "title": "a" }));
        // It keeps the program's output open, and ends with the test.
        let script = r#"setsid sh -c 'echo $$ >"$0/child"; touch "$0/left"; while [ -d "$0" ]; do sleep 0.1; done' "$SHARED" &
            await left; echo result"#;
        assert_eq!(finish(start(&bench, has_groups_only, &["--until-idle"], script)), Some(0));
        assert_eq!(bench.task(1)["result"], "result");
        assert_eq!(is_running(&bench, "child"), has_groups_only);
    }
}
