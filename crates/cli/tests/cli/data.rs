//! Each version reads the files of earlier ones. `tests/data` has a file of each version, which never changes.

use serde_json::json;

use crate::command::{json_lines, run};

#[test]
fn a_trace_of_version_1_is_replayed() {
    let replay = &json_lines(&run(&["replay", "tests/data/trace-1.jsonl", "--json"]))[0];
    assert_eq!((&replay["conforms"], &replay["steps"]), (&json!(true), &json!(15)), "{replay}");
    assert_eq!(replay["reason"], "CommitsOwnTerm violated after step 15");
}
