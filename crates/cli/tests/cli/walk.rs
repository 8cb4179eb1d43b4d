//! `althing walk`.

use std::collections::BTreeSet;

use althing_test_support::sized;

use crate::command::{folder, json_lines, last_line, printed, refused, run, text};

#[test]
fn shards_together_print_what_one_run_prints() {
    let lines = |more: &[&str]| {
        let common = ["walk", "raft-election", "contract-net", "--steps", sized("30", "100"), "--json"];
        let output = run(&[&common, more].concat());
        assert_eq!(output.status.code(), Some(0), "{}", text(&output.stderr));
        text(&output.stdout).lines().map(str::to_owned).collect::<BTreeSet<_>>()
    };
    let all = lines(&["--seeds", "3..9"]);
    assert_eq!(all.len(), 12, "two models with six seeds each");
    let shards = ["1/2", "2/2"].map(|shard| lines(&["--seeds", "3..9", "--shard", shard]));
    assert!(shards[0].is_disjoint(&shards[1]));
    assert_eq!(shards[0].union(&shards[1]).cloned().collect::<BTreeSet<_>>(), all);
}

#[test]
fn a_violation_can_be_repeated_from_its_seed_and_replayed() {
    let folder = folder("walk");
    let mutant = ["walk", "raft-election", "--mutant", "half-quorum", "--steps", "300", "--json"];
    let found = run(&[&mutant[..], &["--seeds", sized("8..12", "0..30")]].concat());
    assert_eq!(found.status.code(), Some(1), "{}", text(&found.stderr));
    let violated = json_lines(&found).into_iter().find(|line| line["ok"] == false).expect("a violation");
    let seed = violated["seed"].to_string();
    let path = folder.display().to_string();
    let again = run(&[&mutant[..], &["--seeds", &seed, "--trace-out", &path]].concat());
    assert!(json_lines(&again).contains(&violated));
    let trace = folder.join(format!("raft-election-half-quorum-{seed}.jsonl"));
    let replayed = run(&["replay", &trace.display().to_string()]);
    assert_eq!(replayed.status.code(), Some(1), "{}", text(&replayed.stderr));
    assert!(text(&replayed.stdout).contains(violated["property"].as_str().expect("a name")));
}

#[test]
fn a_mutant_that_reacts_to_a_dead_message_is_not_called_nondeterministic() {
    let output = run(&["walk", "raft-election", "--mutant", "old-vote", "--seeds", "5", "--json"]);
    let line = &json_lines(&output)[0];
    assert_ne!(line["property"], "Contract");
}

#[test]
fn a_walk_that_passes_is_shown_saved_and_replayed_on_demand() {
    let folder = folder("shown-walk");
    let path = folder.display().to_string();
    let files = || folder.read_dir().expect("a folder").count();
    let walk = [
        "walk",
        "raft-election",
        "--seeds",
        "11..13",
        "--bounds",
        "nodes=3",
        "--steps",
        "12",
        "--trace-out",
        &path,
    ];
    assert!(!printed(&run(&walk)).contains("does: "));
    assert_eq!(files(), 0);

    let story = printed(&run(&[&walk[..], &["--show"]].concat()));
    assert_eq!(story.matches("no invariant is violated after 12 steps").count(), 1, "{story}");
    assert!(story.contains("send Heartbeat {"), "the help calls this an election that succeeds: {story}");
    assert_eq!(files(), 6);
    let diagram = std::fs::read_to_string(folder.join("raft-election-11.mmd")).expect("a diagram");
    assert!(diagram.ends_with(": no invariant is violated\n"), "{diagram}");

    let replay = run(&["replay", &folder.join("raft-election-11.jsonl").display().to_string()]);
    assert!(printed(&replay).contains("12 steps conform"));
    assert!(last_line(&replay).starts_with("PASSED: "));
}

#[test]
fn walks_name_the_witnesses_that_none_of_them_has_reached() {
    let output = run(&["walk", "raft-election", "--seeds", "0..2", "--steps", "1"]);
    assert_eq!(output.status.code(), Some(0), "{}", text(&output.stderr));
    assert!(text(&output.stdout).contains("note: no random run has reached these witnesses: "));
}

#[test]
fn wrong_seeds_and_shards_are_refused() {
    for arguments in [["--seeds", "5..5"], ["--seeds", "x"], ["--shard", "3/2"], ["--bounds", "nodes"]] {
        let output = run(&[&["walk", "raft"][..], &arguments].concat());
        assert_eq!(output.status.code(), Some(2), "{arguments:?}");
    }
    assert!(refused(&run(&["walk", "gossip"])).contains("raft"), "the error lists the models");
}
