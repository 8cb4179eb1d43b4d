//! SIGTERM comes before SIGKILL, on Linux and with the process groups of other Unix systems.

use std::path::Path;
use std::thread::scope;

use althing_test_support::sized;
use rustix::process::Signal;
use serde_json::json;

use super::{Bench, finish, spawn};
use crate::beats::Work;
use crate::common::until;

const GROUPS_ONLY: &str = "ALTHING_TEST_PROCESS_GROUPS";

/// A child of the program cleans up on SIGTERM, as git does. The program itself then ends as if it had succeeded.
const POLITE: &str = r#"[ $token = 1 ] || exit 75
    [ -z "$ALTHING_TEST_PROCESS_GROUPS" ] || exec 2>/dev/null
    (trap 'echo cleaning >&2; : >"$SHARED/cleaned"; exit' TERM; mark begun; await never) &
    trap 'wait; exit 0' TERM; mark trapped; await never"#;

fn start(bench: &Bench, has_groups_only: bool, options: &[&str], script: &str) -> Work {
    spawn(bench.command(options, script).envs(has_groups_only.then_some((GROUPS_ONLY, "1"))))
}

/// Whether the process whose ID is in this file runs. A zombie doesn't.
fn is_running(bench: &Bench, name: &str) -> bool {
    let status = std::fs::read_to_string(Path::new("/proc").join(bench.read(name).trim()).join("stat"));
    status.is_ok_and(|status| !status.contains(") Z "))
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
