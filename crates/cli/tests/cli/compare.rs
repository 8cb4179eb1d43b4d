//! `althing check --engine both` with profiles that are too large to compare.

use serde_json::Value;

use crate::command::{json_lines, printed, refused, run};

const CHECK: [&str; 4] = ["check", "raft-election", "--bounds", "nodes=2,terms=1,crashes=1"];

fn lines(more: &[&str]) -> Vec<Value> {
    json_lines(&run(&[&CHECK, more, &["--json"]].concat()))
}

#[test]
fn a_profile_above_the_limit_is_named_and_still_checked() {
    let states = lines(&["--full-search"])[0]["unique_states"].as_u64().expect("a count");
    let compared = lines(&["--engine", "both", "--compare-up-to", &states.to_string()]);
    assert!(
        compared.len() == 2
            && compared.iter().all(|it| it["agrees"] == true && it.get("not_compared").is_none())
    );

    let limited = ["--engine", "both", "--compare-up-to", &(states - 1).to_string()];
    let [line] = &lines(&limited)[..] else { panic!("only one engine runs") };
    assert!(line["ok"] == true && line["scope"]["subsumption"] == true, "{line}");
    assert_eq!(line.get("agrees"), Some(&Value::Null));
    let reason = line["not_compared"].as_str().expect("a reason");
    let text = printed(&run(&[CHECK, limited].concat()));
    let expected = format!("agree on 0 of 1.\n1 not compared, because {reason}:\n  raft-election: custom\n");
    assert!(text.contains(&expected), "{text}");
}

#[test]
fn a_limit_without_a_comparison_is_refused() {
    assert!(refused(&run(&["check", "--compare-up-to", "9"])).contains("needs --engine both"));
}
