//! `althing amdahl`.

use std::process::Output;

use crate::command::{lines, number, plot, printed, run, text};

const SYNCED: &str = "amdahl --parallel 90% --agents 32 --work 100 --sync 2.5";

fn amdahl(command: &str) -> Output {
    run(&command.split(' ').collect::<Vec<_>>())
}

#[track_caller]
fn assert_refused(arguments: &str, cause: &str) {
    let output = amdahl(&format!("amdahl {arguments}"));
    assert_eq!(output.status.code(), Some(2), "{arguments}");
    assert!(text(&output.stderr).contains(cause), "{arguments}: {}", text(&output.stderr));
}

#[test]
fn the_answer_comes_first() {
    for (arguments, answer) in [
        (
            "0.9 --agents 8",
            "A team of 8 is 4.71 times as fast as one agent.\nNo team is more than 10 times as fast.\n",
        ),
        ("0.5 --agents 2 --work 4000", "A team of 2 is 1.33 times as fast as one agent, and takes 3000.\n"),
        ("100% --agents 20", "A team of 20 is 20 times as fast as one agent.\nWithout serial work"),
        ("90% --agents 32 --work 100 --sync 2.5", "The best team has 6 agents, and takes 37.5.\n"),
        ("90% --agents 4 --work 100 --sync 2.5", "The best team of up to 4 has 4 agents, and takes 40.\n"),
        ("90% --agents 32 --work 100 --sync 50", "One agent is best, and takes 100."),
    ] {
        let shown = printed(&amdahl(&format!("amdahl --parallel {arguments}")));
        assert!(shown.starts_with(answer), "{arguments}: {shown}");
    }
}

#[test]
fn each_shape_has_the_time_of_its_formula() {
    let ln = f64::ln(32.0);
    for (shape, syncs) in
        [("constant", 1.0), ("linear", 31.0), ("tree", ln), ("k_log_k", 32.0 * ln), ("all_to_all", 496.0)]
    {
        let output = amdahl(&format!("{SYNCED} --shape {shape} --json"));
        let answer = &lines(&output, "amdahl")[0];
        let expected = 10.0 + 90.0 / 32.0 + 2.5 * syncs;
        assert!((number(&answer["team"], "time") - expected).abs() < 1e-9, "{answer}");
        assert_eq!(answer["sync"]["shape"], shape);

        let teams = lines(&output, "team");
        let fastest = teams.iter().map(|team| number(team, "time")).fold(f64::INFINITY, f64::min);
        assert!((number(&answer["best"], "time") - fastest).abs() < 1e-9, "{answer}");
    }
}

#[test]
fn a_billion_agents_get_a_short_table_and_a_small_picture() {
    let arguments = "amdahl --parallel 1 --agents 1000000000 --work 1e16 --sync 1";
    let (svg, output) = plot(&arguments.split(' ').collect::<Vec<_>>(), b"", "amdahl");
    let shown = printed(&output);
    assert!(shown.starts_with("The best team has 100000000 agents"), "{shown}");
    assert!(shown.lines().count() < 20, "{shown}");
    assert!(svg.contains("best team"));
    assert!(svg.len() < 100_000);
}

#[test]
fn a_value_outside_its_range_is_refused_with_that_range() {
    for (arguments, range) in [
        ("90 --agents 8", "from 0 to 1, or a percentage from 0% to 100%"),
        ("101% --agents 8", "from 0% to 100%"),
        ("-5% --agents 8", "from 0% to 100%"),
        ("NaN --agents 8", "from 0 to 1"),
        ("0.9 --agents 0", "from 1 to 4294967295"),
        ("0.9 --agents -1", "from 1 to 4294967295"),
        ("0.9 --agents 5000000000", "from 1 to 4294967295"),
        ("0.9 --agents 8 --work 0", "from 1e-60 to 1e60"),
        ("0.9 --agents 8 --work 10h", "without a unit"),
        ("0.9 --agents 8 --work 1 --sync -1", "0 or from 1e-60 to 1e60"),
        // These would otherwise be ignored, or be taken in another unit.
        ("0.9 --agents 8 --sync 2.5", "--work"),
        ("0.9 --agents 8 --shape tree", "--sync"),
    ] {
        assert_refused(&format!("--parallel {arguments}"), range);
    }
}

#[test]
fn any_two_values_give_the_third() {
    for (arguments, answer) in [
        ("--parallel 90% --speedup 5", "A speed-up of 5 needs a team of 9.\n"),
        ("--parallel 90% --speedup 5.01", "A speed-up of 5.01 needs a team of 10.\n"),
        ("--parallel 1 --speedup 4e9", "A speed-up of 4000000000 needs a team of 4000000000.\n"),
        ("--parallel 0 --speedup 1", "A speed-up of 1 needs a team of 1.\n"),
        ("--agents 8 --speedup 4", "By Amdahl's law, 14.3% of the work is serial.\n"),
        ("--agents 7 --speedup 7", "By Amdahl's law, 0% of the work is serial.\n"),
        ("--agents 7 --speedup 1", "By Amdahl's law, 100% of the work is serial.\n"),
    ] {
        let shown = printed(&amdahl(&format!("amdahl {arguments}")));
        assert!(shown.starts_with(answer), "{arguments}: {shown}");
    }

    let backwards = printed(&amdahl("amdahl --parallel 90% --speedup 5 --json"));
    assert_eq!(backwards, printed(&amdahl("amdahl --parallel 90% --agents 9 --json")));
}

#[test]
fn a_question_without_an_answer_is_refused_with_the_cause() {
    for (arguments, cause) in [
        (
            "--parallel 90% --speedup 12",
            "no team reaches a speed-up of 12: ever larger teams only approach 10",
        ),
        ("--parallel 90% --speedup 10", "only approach 10"),
        ("--parallel 1 --speedup 5e9", "more than 4294967295 agents"),
        ("--agents 8 --speedup 9", "from 1 to 8"),
        ("--agents 8 --speedup 0.5", "from 1 to 8"),
        ("--agents 1 --speedup 1", "a team of 2 or more"),
        ("--agents 8", "exactly two"),
        ("--agents 8 --speedup 4 --parallel 0.9", "exactly two"),
        ("--agents 8 --speedup 4 --work 9 --sync 1", "cannot be used with"),
        ("--agents 8 --speedup 4 --shape tree", "cannot be used with"),
        ("--agents 8 --speedup 4 --work 1,000", "thousands or decimals"),
    ] {
        assert_refused(arguments, cause);
    }
}

#[test]
fn a_decimal_comma_means_the_same_as_a_point() {
    for command in
        ["amdahl --parallel 0,9 --agents 8 --work 7,5 --sync 0,125", "amdahl --parallel 99,5% --speedup 2,5"]
    {
        assert_eq!(printed(&amdahl(command)), printed(&amdahl(&command.replace(',', "."))));
    }
}

#[test]
fn a_large_team_gets_an_axis_with_powers_of_ten() {
    for (agents, labels) in [
        ("101", "1 10 100"),
        ("5000", "1 10 100 1000"),
        ("4000000000", "1 10 100 1000 10000 10^5 10^6 10^7 10^8 10^9"),
        ("100", "0 20 40 60 80 100"),
    ] {
        let (svg, _) = plot(&["amdahl", "--parallel", "0.9", "--agents", agents], b"", "amdahl-axis");
        let texts: Vec<_> = svg.lines().filter(|line| !line.starts_with('<')).collect();
        assert!(texts.join(" ").contains(labels), "{agents} agents: {texts:?}");
    }
}
