//! The table of workers has no code that its proof leaves out.

use crate::style::sources;

/// The methods that `models/proof/harness/src/workers.rs` calls. Any other could free a key, and the proof would pass.
const PROVED: [&str; 3] = ["admit", "release", "of"];
const PRIVATE_MAP: &str = "struct Workers<Key>(BTreeMap<Key, TaskId>);";

#[test]
fn the_table_of_workers_has_only_the_proved_methods() {
    assert!(
        is_covered(&table()),
        "the proof needs `{PRIVATE_MAP}` with only the methods {PROVED:?}: extend its harness, and then this list"
    );
}

#[test]
fn the_scan_notices_another_way_to_free_a_key() {
    let table = table();
    for addition in [
        "impl<Key> Workers<Key> { pub(crate) fn clear(&mut self) { self.0.clear() } }",
        "mod more_methods;",
        "more_methods!();",
    ] {
        assert!(!is_covered(&format!("{table}\n{addition}")), "{addition}");
    }
    assert!(!is_covered(&table.replace("(BTreeMap", "(pub(super) BTreeMap")));
}

fn table() -> String {
    let sources = sources("src/contract_net/jobs");
    let source = sources.iter().find(|source| source.path.ends_with("jobs/workers.rs"));
    let lines: Vec<_> = source.expect("the table is in this file").code().map(|(_, line)| line).collect();
    lines.join("\n")
}

fn is_covered(code: &str) -> bool {
    let functions = code.split("fn ").skip(1).filter_map(|rest| rest.split(['(', '<']).next());
    // A child module or a macro could reach the private map with code that is not in this file.
    let has_other_code = ["mod ", "!(", "![", "! {"].iter().any(|text| code.contains(text));
    functions.eq(PROVED) && code.contains(PRIVATE_MAP) && !has_other_code
}
