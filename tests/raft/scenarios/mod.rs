//! Scenarios: each text file in this folder is a scripted run, with one command or expectation on each
//! line.
//!
//! `#` begins a comment. Servers are numbers, commands in the log are words, sets look like `{1 2 3}`.
//!
//! | line | meaning |
//! |---|---|
//! | `options no-pre-vote no-check-quorum lazy-commit forward write-behind max-entries=1` | before `cluster`: options that differ from the defaults |
//! | `cluster 3`, `cluster 3 learners {4}` | servers 1 to 3 are voters, 4 is a learner |
//! | `start 4` | starts a server that does not know the members yet |
//! | `disk 1 term 7 log 1:a 1:noop` | server 1 restarts from a disk with these entries |
//! | `timeout 1`, `heartbeat 1`, `lease 1`, `quorum 1` | a timer expires; it must be running |
//! | `propose 1 x y`, `read 1 7`, `transfer 1 -> 3`, `compact 1 5`, `unreachable 1 3` | the host hands this input to the server |
//! | `change 1 voters {1 2 4} learners {5}` | the host asks for a new membership |
//! | `deliver 1->2`, `deliver first 1->2`, `deliver all` | messages arrive; `all`: until none are in flight |
//! | `drop 1->2`, `drop first 1->2`, `drop all`, `repeat 1->2` | messages are lost; or will arrive twice |
//! | `hold 1->2`, `release` | messages are delayed until `release` |
//! | `partition {1 2} {3}`, `heal` | messages between the groups are lost |
//! | `persist 1` | write-behind: the writes reach the disk, and the host reports it |
//! | `crash 1`, `restart 1` | the server loses its memory and the writes that are not on disk yet |
//! | `expect …` | see `expect.rs` |
//!
//! After every line, `safety.rs` checks the safety properties of all servers.

mod expect;
mod stage;
mod words;

use std::fs;
use std::path::Path;

use stage::Stage;

/// Runs a scenario and returns the number of expectations, or the line number and message of the first
/// failure.
fn play(story: &str) -> Result<usize, (usize, String)> {
    let mut stage = Stage::new();
    let mut expectations = 0;
    for (at, line) in story.lines().enumerate() {
        let line = line.split('#').next().unwrap_or_default().trim();
        let told = match line.split_once(' ') {
            _ if line.is_empty() => continue,
            Some(("expect", claim)) => {
                expectations += 1;
                expect::expect(&stage, claim)
            }
            Some((command, rest)) => stage.perform(command, rest),
            None => stage.perform(line, ""),
        };
        told.map_err(|found| (at + 1, format!("`{line}`: {found}")))?;
    }
    Ok(expectations)
}

#[test]
fn every_scenario_passes() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("raft/scenarios");
    let files = fs::read_dir(folder).expect("the folder can be read");
    let mut paths: Vec<_> = files.map(|file| file.expect("the entry can be read").path()).collect();
    paths.retain(|path| path.extension().is_some_and(|extension| extension == "txt"));
    paths.sort();
    assert!(paths.len() >= 10, "only {} scenarios were found", paths.len());
    let mut wrong = Vec::new();
    for path in paths {
        let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        match play(&fs::read_to_string(&path).expect("a scenario is a text file")) {
            Ok(expectations) => assert!(expectations > 2, "{name} has fewer than 3 expectations"),
            Err((line, found)) => wrong.push(format!("tests/raft/scenarios/{name}:{line}: {found}")),
        }
    }
    assert!(wrong.is_empty(), "\n{}", wrong.join("\n"));
}

/// Checks that expectations can fail, and that typing errors are reported.
#[test]
fn failures_are_reported_with_their_line() {
    let elected = "cluster 3\ntimeout 1\ndeliver all\n";
    for (then, found) in [
        ("expect leader 2 term 1", "leads"),
        ("expect leader 1 term 2", "leads"),
        ("expect no leader", "leads"),
        ("expect log 1 = 1:a", "1:noop"),
        ("expect commit 3 = 2", "1"),
        ("expect refused 1 proposal: is not the leader", "nothing was refused"),
        ("expect read 1 7 at 1", "no read"),
        ("expect sent 1->2 append", "nothing"),
        ("expect members 1 = {1 2}", "{1 2 3}"),
        ("expect applied 1 = x", "``"),
        ("timeout 1", "not running"),
        ("deliver 1->2", "nothing"),
        ("frobnicate 1", "no such command"),
        ("expect miracles", "no such expectation"),
        ("propose 9 x", "no server 9"),
    ] {
        let (line, told) = play(&format!("{elected}{then}")).expect_err(then);
        assert_eq!(line, 4, "{told}");
        assert!(told.contains(found), "the message of `{then}` should contain {found:?}: {told}");
    }
}
