//! The last screen of `althing check`.

use althing_test_support::{is_large, sized};

use crate::command::{json_lines, printed, run, text};

/// The lines from the summary's header on, with single spaces.
fn summary(output: &str) -> Vec<String> {
    let lines = output.lines().skip_while(|line| !line.contains("main guarantee"));
    lines.map(|line| line.split_whitespace().collect::<Vec<_>>().join(" ")).collect()
}

#[test]
fn a_quick_check_ends_with_guarantees_bounds_and_commands_that_run() {
    let lines = if is_large() {
        let lines = summary(&printed(&run(&["check", "paxos"])));
        assert_eq!(lines[2], "paxos at most one value is chosen holds nodes=3 rounds=3 crashes=1");
        lines
    } else {
        // Exploring all profiles of a model needs an optimised build.
        let lines = summary(&text(&run(&["check", "paxos", "--time-limit", "0s"]).stdout));
        assert!(lines[2].starts_with("paxos at most one value is chosen "), "{lines:#?}");
        lines
    };
    let next = lines.iter().find_map(|line| line.strip_suffix(" see a guarantee break")).expect("a mutant");
    let story = printed(&run(&next.split(' ').skip(1).collect::<Vec<_>>()));
    assert!(story.contains("Agreement is violated"), "{story}");
}

#[test]
fn an_unfinished_check_claims_nothing_and_its_summary_fits_a_screen() {
    // Even without time, each profile takes a moment. Naming no model selects all.
    let named = sized(&["contract-net-timed", "task-bids"][..], &[]);
    let output = run(&[&["check", "--time-limit", "0s"], named].concat());
    let (shown, others): (Vec<_>, Vec<_>) =
        althing_models::all().into_iter().partition(|model| named.is_empty() || named.contains(&model.name));
    assert_eq!(output.status.code(), Some(3), "{}", text(&output.stderr));
    let lines = summary(&text(&output.stdout));
    assert!(lines.len() + others.len() < 24, "each model takes one line: {lines:#?}");
    for (model, line) in shown.iter().zip(&lines[2..]) {
        assert!(line.starts_with(model.name) && line.ends_with("INCOMPLETE"), "{line}");
    }
}

#[test]
fn json_and_other_bounds_have_no_summary() {
    let lines = json_lines(&run(&["check", "paxos", "--json", "--time-limit", "0s"]));
    assert!(lines.iter().all(|line| line["model"] == "paxos"));
    assert!(summary(&printed(&run(&["check", "paxos", "--bounds", "stranger"]))).is_empty());
}
