//! Each version reads the files of earlier ones. `tests/data` has a file of each version, which never changes.

use serde_json::json;

use crate::command::{json_lines, run};

#[test]
fn a_trace_of_version_1_is_replayed() {
    let replay = &json_lines(&run(&["replay", "tests/data/trace-1.jsonl", "--json"]))[0];
    assert_eq!((&replay["conforms"], &replay["steps"]), (&json!(true), &json!(15)), "{replay}");
    assert_eq!(replay["reason"], "CommitsOwnTerm violated after step 15");
}

/// Release 0.3.0 wrote these. Both mutants also violate invariants that it did not have, at earlier steps.
#[test]
fn a_trace_of_a_mutant_is_replayed_up_to_the_violation_that_it_names() {
    for (model, invariant) in [("leadership", "NoOverlap"), ("jobs", "OneWorker")] {
        let path = format!("tests/data/trace-1-{model}.jsonl");
        let steps = std::fs::read_to_string(&path).expect("the fixture").lines().count() - 1;
        let replay = &json_lines(&run(&["replay", &path, "--json"]))[0];
        assert_eq!(replay["reason"], format!("{invariant} violated after step {steps}"));
    }
}
