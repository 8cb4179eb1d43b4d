//! How a program ends, and what its voter does then.

use std::process::Command;
use std::time::Duration;

use althing_torture::example::longest_overlap;

use crate::group::{Group, PLAIN, until};

const LEASE: Duration = Duration::from_secs(1);

#[tokio::test]
async fn after_sigterm_the_program_keeps_the_lease_until_it_has_finished() {
    let finishes = format!("trap 'sleep 2.5; act finished; exit 3' TERM; {PLAIN}");
    let mut group = Group::new(3, LEASE).await;
    (0..2).for_each(|id| group.start(id, &[], &finishes));
    group.start(2, &[], "");
    let leader = group.leader_after(0).await;
    // As `timeout` does.
    (0..2).for_each(|_| group.signal(leader.process, "-TERM"));
    assert_eq!(group.exit_code(leader.process).await, Some(3));
    let successor = group.leader_after(leader.token).await;
    let actions = group.actions();
    assert!(actions.iter().any(|action| action.text == "finished" && action.token == leader.token));
    assert_eq!((successor.process, longest_overlap(actions.into_iter())), (1 - leader.process, 0));
    group.signal(2, "-TERM");
    assert_eq!(group.exit_code(2).await, Some(0));
}

#[tokio::test]
async fn the_exit_code_is_the_programs() {
    let stubborn = format!("trap '' TERM; {PLAIN}");
    for (script, flags, signals, code) in [
        ("sleep 600 & act works; exit 7", &[][..], &[][..], 7),
        ("act works; kill -SEGV $$", &[], &[], 139),
        ("act works; kill -PIPE $$", &[], &[], 141),
        ("cat && act works", &[], &[], 0),
        (PLAIN, &[], &["-TERM"], 0),
        (&stubborn, &["--stop-timeout", "100ms"], &["-TERM"], 137),
        (&stubborn, &["--stop-timeout", "1h"], &["-INT", "-INT"], 137),
    ] {
        let mut group = Group::new(1, LEASE / 2).await;
        group.start(0, flags, script);
        group.leader_after(0).await;
        for (index, signal) in signals.iter().enumerate() {
            if index > 0 {
                until(|| group.log(0).find("Press Ctrl-C to kill it")).await;
            }
            group.signal(0, signal);
            until(|| group.log(0).find("stopping: the program has")).await;
        }
        assert_eq!(group.exit_code(0).await, Some(code), "{script}");
    }
}

#[tokio::test]
async fn a_program_that_has_lost_its_lease_gets_sigterm_and_starts_again() {
    let mut group = Group::new(2, LEASE).await;
    group.start(0, &[], &format!("trap 'act stops; exit 9' TERM; {PLAIN}"));
    group.start(1, &[], "");
    let first = group.leader_after(0).await;
    group.links.isolate(0);
    until(|| group.actions().into_iter().find(|action| action.text == "stops")).await;
    group.links.mend();
    assert_eq!(group.leader_after(first.token).await.process, 0);
}

#[tokio::test]
async fn a_voter_whose_log_is_full_still_stops() {
    let mut group = Group::new(1, LEASE).await;
    let mut blocked = Command::new("sh");
    // The voter holds the pipe open, but never reads it.
    blocked.args(["-c", r#"mkfifo pipe && exec "$0" "$@" 2<>pipe"#, env!("CARGO_BIN_EXE_althing-lead")]);
    group.start_with(blocked, 0, &[], &format!("yes >&2 & sleep 0.2; {PLAIN}"));
    group.leader_after(0).await;
    group.signal(0, "-TERM");
    assert_eq!(group.exit_code(0).await, Some(0));
}
