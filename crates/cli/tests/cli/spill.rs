//! `althing check --spill`: real processes that are killed, or run out of disk or memory.

use std::fs;
use std::path::Path;
use std::process::{Command, Output, Stdio};
use std::time::Duration;

use althing_test_support::sized;

use crate::command::{folder, idle_memory, json_lines, printed, program, refused, run, text};

/// Bounds, and the number of states that Spin finds within them.
fn search() -> (&'static str, u64) {
    sized(("nodes=4,terms=1,crashes=1,reduce=0", 68_450), ("reduce=0", 1_279_461))
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_search_that_does_not_fit_into_memory_survives_a_full_disk_and_being_killed() {
    let (bounds, states) = search();
    let check = ["check", "raft-election", "--bounds", bounds, "--threads", "2", "--full-search"];
    // The quick search is too small for any one limit to stop it in memory but not on disk.
    let large_limit = (idle_memory() + 30_000_000).to_string();
    let (memory_limit, disk_limit) = sized(("1MB", "1GB"), (&large_limit, &large_limit));

    let in_memory = [&check[..], &["--memory-limit", memory_limit, "--force"]].concat();
    let stopped = before_the_end(|| Some(run(&in_memory)).filter(|output| !output.status.success()));
    let stopped = text(&stopped.stdout);
    assert!(stopped.contains("INCOMPLETE (memory limit)") && stopped.contains("--spill"), "{stopped}");

    let output = before_the_end(|| {
        let folder = folder("spill-killed");
        let spill = ["--memory-limit", disk_limit, "--json", "--spill", folder.to_str().expect("text")];
        let on_disk = [&check[..], &spill].concat();
        let script = format!(r#"trap "" XFSZ; ulimit -f {}; exec "$0" "$@""#, sized(50, 500));
        let full =
            Command::new("sh").args(["-c", &script]).arg(program().get_program()).args(&on_disk).output();
        let full = refused(&full.expect("sh runs"));
        assert!(full.contains("too large"), "{full}");

        let seen = folder.join("raft-election").join(bounds).join("seen");
        for share in sized(&[2][..], &[5, 3, 2]) {
            kill_after(&on_disk, &seen, states / share);
        }
        let brief = run(&[&on_disk[..], &["--time-limit", "0s"]].concat());
        if brief.status.success() {
            return None;
        }
        assert_eq!(brief.status.code(), Some(3));
        let resumed = json_lines(&brief)[0]["unique_states"].as_u64();
        assert!(resumed >= Some(states / 3), "it did not start again");
        Some(run(&on_disk))
    });
    let line = &json_lines(&output)[0];
    assert_eq!((&line["unique_states"], &line["ok"]), (&states.into(), &true.into()), "{line}");
}

/// Repeats an attempt that returns `None`. That happens if a thread stalls, and the search ends before it is stopped.
fn before_the_end(attempt: impl Fn() -> Option<Output>) -> Output {
    (0..10).find_map(|_| attempt()).expect("the search is never stopped")
}

/// Kills the search once its file `seen` has the fingerprints of this many states.
fn kill_after(arguments: &[&str], seen: &Path, states: u64) {
    let mut child = program().args(arguments).stdout(Stdio::null()).spawn().expect("it starts");
    loop {
        let status = child.try_wait().expect("its status is known");
        if fs::metadata(seen).is_ok_and(|file| file.len() / 8 >= states) {
            break;
        }
        assert_eq!(status, None);
        std::thread::sleep(Duration::from_millis(1));
    }
    child.kill().and_then(|()| child.wait()).expect("it can be killed");
}

#[test]
fn each_search_has_its_own_folder_and_says_how_to_resume() {
    let folder = folder("spill-shared");
    let spill = ["check", "raft-election", "--spill", folder.to_str().expect("text")];
    let check = |more: &[&str]| run(&[&spill, more].concat());
    assert!(printed(&check(&["--bounds", "one-server"])).contains("1 of 1 explored completely"));
    let stopped = check(&["--bounds", "terms=9", "--time-limit", "0s"]);
    assert_eq!(stopped.status.code(), Some(3));
    assert!(text(&stopped.stdout).contains("Run the same command again"));
    assert!(refused(&check(&["--engine", "both"])).contains("--engine althing"));
}
