//! With default settings, tokens never repeat, and a program neither fails to start nor outlives its guard.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::process::Command;
use std::time::{Duration, UNIX_EPOCH};

use crate::group::{Group, PLAIN, until};

const LEASE: Duration = Duration::from_millis(500);

#[tokio::test]
async fn tokens_keep_growing_after_all_folders_are_deleted() {
    let mut group = Group::new(2, LEASE).await;
    for _ in 0..2 {
        let now = UNIX_EPOCH.elapsed().expect("it is after 1970").as_micros() as u64;
        let earlier = group.actions().len();
        group.start(0, &[], PLAIN);
        group.start(1, &[], "");

        let first = until(|| group.actions().into_iter().nth(earlier)).await;
        assert!(first.token > now, "{} is not above {now}", first.token);

        for id in 0..2 {
            group.signal(id, "-TERM");
            group.exit_code(id).await;
        }
        fs::remove_dir_all(group.folder.path("althing-lead-data")).expect("it exists");
    }
    assert!(group.actions().is_sorted_by_key(|action| action.token));
}

#[tokio::test]
async fn a_program_dies_with_its_voter_and_its_guard() {
    let mut group = Group::new(1, LEASE * 2).await;
    let stubborn = "trap '' TERM HUP; act $$; while [ -e actions ]; do sleep 0.05; done";
    group.start(0, &[], stubborn);
    let program = group.leader_after(0).await.text;

    // A paused voter cannot do the job of its guard.
    group.signal(0, "-STOP");
    group.signal_guard(0, "-KILL");
    group.signal(0, "-KILL");

    // Nobody may be left to reap the program.
    let is_running = || {
        fs::read_to_string(format!("/proc/{program}/status")).is_ok_and(|status| !status.contains("(zombie)"))
    };
    until(|| (!is_running()).then_some(())).await;
}

/// Returns the exit code and the log of a voter whose program is the script `~/bin/agent`.
async fn run_from_home(script: &str) -> (Option<i32>, String) {
    let mut group = Group::new(1, LEASE).await;
    let agent = group.folder.path("home/bin/agent");
    fs::create_dir_all(group.folder.path("home/bin")).expect("there is room");
    // If this process wrote the file, a child that another test forks meanwhile would keep it busy.
    let written = Command::new("sh").args(["-c", r#"printf %s "$1" >"$0""#, &agent, script]).status();
    assert!(written.expect("there is a shell").success());
    fs::set_permissions(&agent, Permissions::from_mode(0o755)).expect("it is ours");

    let mut voter = Command::new(env!("CARGO_BIN_EXE_althing-lead"));
    voter.env("HOME", group.folder.path("home")).env("PATH", "~/bin");
    group.start_with(voter, 0, &["--lease", "1s", "--", "agent"], "");
    (group.exit_code(0).await, group.log(0))
}

#[tokio::test]
async fn a_program_that_was_found_through_a_tilde_runs() {
    // The variables of the guard would turn a guard below the program into a launcher.
    let (code, log) = run_from_home("#!/bin/sh\n[ -z \"$ALTHING_GUARD_ID\" ] && exit 7\n").await;
    assert_eq!(code, Some(7), "{log}");
}

#[tokio::test]
async fn a_program_that_cannot_start_is_explained() {
    let check = async |file: &str, explanation: &str| {
        let (code, log) = run_from_home(file).await;
        assert_eq!(code, Some(2), "{log}");
        assert!(log.contains(&format!("althing-lead: cannot start agent{explanation}")), "{log}");
    };
    tokio::join!(check("#!/bin/sh\r\n", " (check its #! line"), check("\x7fELF", ": Exec format error"));
}
