//! Each version reads the files of earlier ones. `tests/data` has a file of each version, which never changes.

use serde_json::json;

use crate::command::{json_lines, run, text};

#[test]
fn a_trace_of_version_1_is_replayed() {
    let replay = &json_lines(&run(&["replay", "tests/data/trace-1.jsonl", "--json"]))[0];
    assert_eq!((&replay["conforms"], &replay["steps"]), (&json!(true), &json!(15)), "{replay}");
    assert_eq!(replay["reason"], "CommitsOwnTerm violated after step 15");
}

/// Release 0.3.0 wrote the first trace. Release 0.11.0 wrote the second, with two bounds that the model no longer has. Both
/// mutants also violate other invariants, at earlier steps.
#[test]
fn a_trace_of_a_mutant_is_replayed_up_to_the_violation_that_it_names() {
    for (model, invariant) in [("leadership", "NoOverlap"), ("jobs-sessions", "OneWorker")] {
        let path = format!("tests/data/trace-1-{model}.jsonl");
        let steps = std::fs::read_to_string(&path).expect("the fixture").lines().count() - 1;
        let replay = &json_lines(&run(&["replay", &path, "--json"]))[0];
        assert_eq!(replay["reason"], format!("{invariant} violated after step {steps}"));
    }
}

/// Releases 0.3.0 and 0.11.0 wrote these traces of a protocol that no longer exists. Only the second one says so in its header.
#[test]
fn a_trace_of_a_contractor_with_a_folder_is_refused_with_the_cause() {
    for (name, cause) in [("jobs", "line 6: unknown variant `hello`"), ("jobs-folder", "only release 0.11.0")]
    {
        let output = run(&["replay", &format!("tests/data/trace-1-{name}.jsonl")]);
        let message = text(&output.stderr);
        assert_eq!(output.status.code(), Some(2), "{name}: {message}");
        assert!(message.contains(cause), "{name}: {message}");
    }
}
