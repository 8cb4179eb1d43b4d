//! How `althing check` ends at a limit on time or memory, and after Ctrl-C.

use std::iter;

use althing_test_support::process::kill_command;
use althing_test_support::sized;

use crate::check::{ENDLESS, refused, spawn};
use crate::command::{idle_memory, json_lines, last_line, run, text, with_growing_time};

#[test]
fn bounds_that_would_not_fit_into_memory_are_refused() {
    refused(
        &["check", "raft-election", "--bounds", "nodes=7,terms=9,pre_vote=1", "--memory-limit", "2GiB"],
        &["nodes=7", "2.0 GiB"],
    );
    let huge = ["check", "raft-election", "--bounds", "terms=1000000000", "--memory-limit", "2GiB"];
    refused(&huge, &["it would fit", "--force"]);
    // The limit is enough for althing's search but not for stateright's.
    let large = ["check", "raft-election", "--bounds", "four-terms", "--memory-limit", "600MB"];
    refused(&[&large[..], &["--engine", "both"]].concat(), &["--force"]);
}

#[test]
fn five_servers_are_refused_only_if_they_would_not_fit() {
    let limits = ["--memory-limit", "3GiB", "--time-limit", "0s"];
    let check = |profile| [&["check", "raft-election", "--bounds", profile][..], &limits].concat();
    for profile in
        ["all-at-once", "four-servers-defaults", "five-servers-defaults", "five-servers-defaults-two-terms"]
    {
        let output = run(&check(profile));
        assert_eq!(output.status.code(), Some(3), "{profile}: {}", text(&output.stderr));
    }

    let largest = check("five-servers-defaults-two-terms");
    refused(&[&largest[..], &["--full-search"]].concat(), &["--force"]);
    // The reduced search has 4,460,209 states.
    refused(&[&largest[..4], &["--memory-limit", "500MB"]].concat(), &["about 4e6 states"]);
}

#[test]
fn after_a_time_limit_there_are_partial_results_and_exit_3() {
    with_growing_time(|time| {
        let limit = format!("{}ms", time.as_millis() * sized(1, 10));
        let args = ["check", "raft-election", "--bounds", ENDLESS, "--memory-limit", "1000TB", "--json"];
        let output = run(&[&args[..], &["--time-limit", &limit]].concat());
        assert_eq!(output.status.code(), Some(3), "{}", text(&output.stderr));
        let line = &json_lines(&output)[0];
        assert_eq!((&line["complete"], &line["ok"]), (&false.into(), &false.into()));
        assert_eq!(line["incomplete"], "time limit");
        let claimed = line["properties"].as_array().expect("a list").iter().any(|p| p["status"] == "holds");
        assert!(!claimed, "an invariant can only hold after a complete exploration");
        (line["unique_states"].as_u64().expect("a number") > 100).then_some(())
    });
}

#[test]
fn after_a_limit_the_last_line_says_incomplete() {
    for command in [
        "check raft-election --bounds five-servers",
        "liveness raft-election",
        "mutants raft --mutant commit-earlier-term",
        "walk raft-election",
    ] {
        let arguments: Vec<_> = command.split(' ').chain(["--time-limit", "0s"]).collect();
        let output = run(&arguments);
        assert_eq!(output.status.code(), Some(3), "{command}");
        assert!(last_line(&output).starts_with("INCOMPLETE: "), "{}", text(&output.stdout));
    }
}

/// With `--force`, a check that would be refused starts, and stops soon after the memory limit.
#[test]
fn after_a_memory_limit_the_exit_code_is_3() {
    let room = sized(4_000_000, 14_000_000);
    let limit = idle_memory() + room;
    let args = ["check", "raft-election", "--memory-limit", &limit.to_string(), "--threads", "2", "--json"];
    for (engine, more) in [
        ("althing", &["--bounds", "nodes=4,terms=4"][..]),
        ("althing", &["--bounds", "four-terms", "--full-search"]),
        ("stateright", &["--bounds", "four-terms"]),
    ] {
        let args = [&args[..], &["--engine", engine], more].concat();
        refused(&args, &["terms=4", "--force"]);
        let search = || {
            let output = run(&[&args[..], &["--force"]].concat());
            assert_eq!(output.status.code(), Some(3), "{engine}: {}", text(&output.stderr));
            let line = &json_lines(&output)[0];
            assert_eq!((&line["engine"], &line["complete"]), (&engine.into(), &false.into()));
            assert_eq!((&line["incomplete"], &line["ok"]), (&"memory limit".into(), &false.into()));
            assert!(line["properties"].as_array().expect("a list").iter().all(|p| p["status"] != "holds"));
            let memory = line["memory"].as_u64().expect("the system reports memory");
            (memory, line["unique_states"].as_u64().expect("a number"))
        };
        // A search overshoots if the thread that watches it stalls, so it gets several attempts.
        let mut ends = Vec::new();
        let mut attempts = iter::repeat_with(search).take(5).inspect(|end| ends.push(*end));
        let is_near = |(memory, states)| memory < limit + 12_000_000 && states > sized(100, 10_000);
        assert!(attempts.any(is_near), "{engine}: the limit is {limit}; bytes and states: {ends:?}");
    }
}

#[test]
#[cfg_attr(not(unix), ignore = "sends Unix signals")]
fn after_ctrl_c_there_are_partial_results_and_exit_3() {
    let args = ["check", "raft-election", "--bounds", ENDLESS, "--memory-limit", "1000TB", "--json"];
    let output = with_growing_time(|pause| {
        let mut child = spawn(&args);
        // A background job ignores the signal until it has a handler, so one signal may not be enough.
        loop {
            std::thread::sleep(pause);
            if child.try_wait().expect("its status is known").is_some() {
                break;
            }
            let killed = kill_command().args(["-INT", &child.id().to_string()]).status();
            assert!(killed.expect("kill runs").success());
        }
        // There are no results if the signal came before the search began.
        Some(child.wait_with_output().expect("the command ends")).filter(|output| !output.stdout.is_empty())
    });
    assert_eq!(output.status.code(), Some(3));
    assert_eq!(json_lines(&output)[0]["incomplete"], "interrupted");
}
