//! `althing check --spill`: real processes that are killed, or run out of disk or memory.

use std::fs;
use std::process::{Command, Stdio};
use std::time::Duration;

use crate::command::{folder, json_lines, printed, refused, run, text};

const ALTHING: &str = env!("CARGO_BIN_EXE_althing");

/// Spin finds as many states within these bounds.
const CHECK: [&str; 7] =
    ["check", "raft-election", "--bounds", "reduce=0", "--threads", "2", "--full-search"];
const STATES: u64 = 1_279_461;

#[cfg(target_os = "linux")]
#[test]
fn a_search_that_does_not_fit_into_memory_survives_a_full_disk_and_being_killed() {
    let folder = folder("spill-killed");
    let in_memory = [&CHECK[..], &["--memory-limit", "56MB"]].concat();
    let stopped = text(&run(&[&in_memory[..], &["--force"]].concat()).stdout);
    assert!(stopped.contains("INCOMPLETE (memory limit)") && stopped.contains("--spill"), "{stopped}");

    let on_disk = [&in_memory[..], &["--json", "--spill", folder.to_str().expect("text")]].concat();
    let small_files = ["-c", r#"trap "" XFSZ; ulimit -f 500; exec "$0" "$@""#, ALTHING];
    let full = refused(&Command::new("sh").args(small_files).args(&on_disk).output().expect("sh runs"));
    assert!(full.contains("too large"), "{full}");

    let seen = || fs::metadata(folder.join("raft-election/reduce=0/seen")).map_or(0, |file| file.len() / 8);
    for states in [STATES / 5, STATES / 3, STATES / 2] {
        let mut child =
            Command::new(ALTHING).args(&on_disk).stdout(Stdio::null()).spawn().expect("it starts");
        while seen() < states {
            assert_eq!(child.try_wait().expect("its status is known"), None);
            std::thread::sleep(Duration::from_millis(1));
        }
        child.kill().and_then(|()| child.wait()).expect("it can be killed");
    }
    let brief = run(&[&on_disk[..], &["--time-limit", "0s"]].concat());
    assert_eq!(brief.status.code(), Some(3));
    assert!(json_lines(&brief)[0]["unique_states"].as_u64() >= Some(STATES / 3), "it did not start again");

    let output = run(&on_disk);
    let line = &json_lines(&output)[0];
    assert_eq!((&line["unique_states"], &line["ok"]), (&STATES.into(), &true.into()), "{line}");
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
