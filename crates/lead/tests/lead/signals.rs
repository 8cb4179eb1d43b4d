//! Which processes get which signals, and in which order.

use std::fs;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use althing_test_support::process::kill_command;

use crate::group::{Group, until};

/// `idle` ends with the test's folder, so a failed test leaves no process behind. `await FILE` also ends with that file.
const WAITS: &str =
    "await() { while [ -e actions ] && [ ! -e $1 ]; do sleep 0.05; done; }; idle() { await never; }";

/// Starts a single voter through the command `wrapper`, and waits for its program's first action.
async fn start(lease: Duration, wrapper: &[&str], flags: &[&str], script: &str) -> Group {
    let mut group = Group::new(1, lease).await;
    // The tests themselves may run under `nohup`.
    let mut command = Command::new("env");
    command.arg("--default-signal=HUP").args(wrapper).arg(env!("CARGO_BIN_EXE_althing-lead"));
    group.start_with(command, 0, flags, &format!("{WAITS}\n{script}"));
    group.leader_after(0).await;
    group
}

/// The program's actions so far, and the voter's exit code.
async fn outcome(group: &mut Group) -> String {
    let code = group.exit_code(0).await;
    let actions: Vec<_> = group.actions().into_iter().map(|action| action.text).collect();
    format!("{}: {code:?}", actions.join(", "))
}

/// An overloaded machine can cost the voter its lease, which stops the program in another way. Then a longer lease is tried.
async fn assert_outcome(expected: &str, run: impl AsyncFn(Duration) -> String) {
    let mut outcomes = Vec::new();
    for millis in [500, 2_000, 10_000] {
        match run(Duration::from_millis(millis)).await {
            outcome if outcome == expected => return,
            outcome => outcomes.push(outcome),
        }
    }
    panic!("expected {expected:?}, but got {outcomes:?}");
}

/// The IDs that the program has written to the file `processes`.
fn processes(group: &Group) -> Vec<String> {
    let ids = fs::read_to_string(group.folder.path("processes")).expect("the program has written it");
    ids.split_whitespace().map(String::from).collect()
}

#[tokio::test]
async fn processes_that_proc_hides_are_stopped_too() {
    // In a private namespace, an empty folder over a process's entry has the effect of `hidepid`.
    const PRIVATE: [&str; 3] = ["unshare", "--map-root-user", "--mount"];
    const HIDE: &str = "hide() { mount -n -t tmpfs none /proc/$1 && echo $1 >>processes; }";
    let probe =
        Command::new("env").args(PRIVATE).args(["sh", "-c", "mount -n -t tmpfs none /proc/$$"]).output();
    if !probe.is_ok_and(|probe| probe.status.success()) || !Path::new("/proc/thread-self/children").exists() {
        return eprintln!("skipped: this needs user namespaces and CONFIG_PROC_CHILDREN");
    }
    let check = async |script: &str, timeout: &str, kills_guard: bool, expected: &str| {
        let script = format!(
            "{HIDE}\n[ ! -e processes ] || {{ act again; exit 5; }}; {script}; hide $$; act ready; idle"
        );
        assert_outcome(expected, async |lease| {
            let mut group = start(lease, &PRIVATE, &["--stop-timeout", timeout], &script).await;
            if kills_guard {
                group.signal_guard(0, "-KILL")
            } else {
                group.signal(0, "-TERM")
            }
            let outcome = outcome(&mut group).await;
            for process in processes(&group) {
                assert!(!Path::new("/proc").join(process).exists(), "a process survives: {script}");
            }
            outcome
        })
        .await;
    };
    let stubborn = format!("trap '' TERM; setsid sh -c '{WAITS}; idle' & hide $!");
    tokio::join!(
        check("trap 'act stops; exit 7' TERM", "30s", false, "ready, stops: Some(7)"),
        check("trap 'act stops; exit 7' TERM", "30s", true, "ready, again: Some(5)"),
        check(&stubborn, "100ms", false, "ready: Some(137)"),
        check(&stubborn, "100ms", true, "ready, again: Some(5)"),
    );
}

#[tokio::test]
async fn sighup_is_a_request_to_stop() {
    assert_outcome("ready, stops: Some(7)", async |lease| {
        let mut group = start(lease, &[], &[], "trap 'act stops; exit 7' TERM; act ready; idle").await;
        group.signal(0, "-HUP");
        outcome(&mut group).await
    })
    .await;
}

#[tokio::test]
async fn a_ctrl_c_that_a_launcher_repeats_counts_once() {
    let script = "trap 'await repeated; sleep 0.3; act cleans; exit 7' TERM; act ready; idle";
    let mut outcomes = Vec::new();
    // On an overloaded machine, the lease can end, or the repeated signal can be late enough to count as a second Ctrl-C.
    for seconds in 1..=10 {
        let mut group = start(Duration::from_secs(seconds), &[], &[], script).await;
        group.signal(0, "-INT");
        until(|| group.log(0).find("stopping")).await;
        group.signal(0, "-INT");
        fs::write(group.folder.path("repeated"), "").expect("there is room");

        match outcome(&mut group).await {
            outcome if outcome == "ready, cleans: Some(7)" => return,
            outcome => outcomes.push(outcome),
        }
    }
    panic!("the program never cleans up: {outcomes:?}");
}

#[tokio::test]
async fn the_exit_code_arrives_although_the_launcher_ignores_sigchld() {
    assert_outcome("ready: Some(7)", async |lease| {
        outcome(&mut start(lease, &["env", "--ignore-signal=CHLD"], &[], "act ready; exit 7").await).await
    })
    .await;
}

#[tokio::test]
async fn under_nohup_all_processes_ignore_sighup() {
    assert_outcome("ready, goes on: Some(3)", async |lease| {
        let script = "act ready; await sent; kill -HUP $PPID $$; sleep 0.3; act 'goes on'; exit 3";
        let mut group = start(lease, &["nohup"], &[], script).await;
        group.signal(0, "-HUP");
        fs::write(group.folder.path("sent"), "").expect("there is room");
        outcome(&mut group).await
    })
    .await;
}

#[tokio::test]
async fn the_exit_code_survives_a_signal_to_all_processes() {
    let check = async |signal: &str| {
        // A shell cannot trap a signal that it has inherited as ignored. It would then need SIGKILL.
        let script = format!(
            "trap : TERM; trap 'await sent; exit 7' {signal}; echo $PPID $$ >processes; act ready; idle"
        );
        let flag = format!("-{signal}");
        assert_outcome("ready: Some(7)", async |lease| {
            let mut group = start(lease, &[], &[], &script).await;
            group.signal(0, &flag);
            kill_command().arg(&flag).args(processes(&group)).output().expect("it runs");
            fs::write(group.folder.path("sent"), "").expect("there is room");
            outcome(&mut group).await
        })
        .await;
    };
    tokio::join!(check("TERM"), check("INT"), check("HUP"));
}

/// A program that runs `on_sigterm`, and its agent, which finishes when there is a file `finish`.
fn orchestrator(on_sigterm: &str) -> String {
    format!(
        "trap '{on_sigterm}' TERM
        (trap 'act interrupted; exit' TERM; act ready; await finish; act finished) & idle"
    )
}

#[tokio::test]
async fn with_single_child_only_the_program_gets_sigterm_at_first() {
    let check = async |flags: &[&str], on_sigterm: &str, expected: &str| {
        assert_outcome(expected, async |lease| {
            let mut group = start(lease, &[], flags, &orchestrator(on_sigterm)).await;
            group.signal(0, "-TERM");
            outcome(&mut group).await
        })
        .await;
    };
    let drains = "sleep 0.7; touch finish; wait; exit 7";
    tokio::join!(
        check(&[], drains, "ready, interrupted: Some(7)"),
        check(&["--single-child"], drains, "ready, finished: Some(7)"),
        check(&["--single-child"], "sleep 0.2; act exits; exit 7", "ready, exits, interrupted: Some(7)"),
        check(&["--single-child", "--stop-timeout", "200ms"], ":", "ready: Some(137)"),
    );
}

#[tokio::test]
async fn with_single_child_the_end_of_the_lease_still_stops_all_processes() {
    let check = async |signal: &str, expected: &str| {
        assert_outcome(expected, async |lease| {
            let script = format!("echo $$ >processes; {}", orchestrator(": >asked"));
            let mut group = start(lease, &[], &["--single-child", "--stop-timeout", "1h"], &script).await;
            let program = Path::new("/proc").join(processes(&group).concat());
            group.signal(0, "-TERM");
            until(|| (Path::new(&group.folder.path("asked")).exists() || !program.exists()).then_some(()))
                .await;
            group.signal(0, signal);
            until(|| (!program.exists()).then_some(())).await;
            group.signal(0, "-CONT");
            outcome(&mut group).await
        })
        .await;
    };
    tokio::join!(check("-STOP", "ready, interrupted: Some(137)"), check("-KILL", "ready, interrupted: None"));
}
