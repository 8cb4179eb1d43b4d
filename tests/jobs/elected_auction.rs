//! Changes `examples/elected_auction.rs` as a new user would, and judges what it prints and returns.

#[expect(dead_code, reason = "the tests call `run` instead of `main`")]
#[path = "../../examples/elected_auction.rs"]
mod example;

use std::time::Duration;

use althing_test_support::sized;
use proptest::prelude::*;

const AGENTS: [&str; 3] = ["Ada", "Bjorn", "Cecilia"];
const TASKS: [&str; 4] = ["to be", "or not to be", "that is", "the question"];
const WORD_COUNTS: [&str; 4] = ["2 words", "4 words", "2 words", "2 words"];

#[test]
fn the_guide_shows_a_successor_that_collects_the_running_work() {
    let (results, log) = run(&AGENTS, &TASKS, &[1_000]);
    assert_eq!(results.unwrap(), WORD_COUNTS);
    assert_eq!(log.matches(" wins ").count(), 4, "{log}");

    let guide = include_str!("../../docs/library/contract-net.md");
    let (_, section) = guide.split_once("## Replicate the manager").unwrap();
    let (_, excerpt) = section.split_once("```text\n").unwrap();
    let (excerpt, _) = excerpt.split_once("```").unwrap();
    for passage in excerpt.split("...\n") {
        assert!(log.contains(passage), "the guide shows:\n{passage}\nbut the example prints:\n{log}");
    }
}

/// The first leader gets the tasks at 360 ms, and the reports of the first three at 2,590 ms.
#[test]
fn no_task_or_result_is_lost_if_the_leader_dies_while_it_commits_them() {
    for millis in (350..430).chain(2_570..2_640).step_by(10) {
        let (results, log) = run(&AGENTS, &TASKS, &[millis]);
        assert_eq!(results.unwrap(), WORD_COUNTS, "{log}");
        assert_eq!(log.matches(" wins ").count(), 4, "{log}");
    }
}

#[test]
fn without_a_majority_the_work_stops_until_a_server_restarts() {
    let (results, log) = run(&AGENTS, &TASKS, &[1_000, 3_000]);
    assert_eq!(results.unwrap(), WORD_COUNTS);
    assert!(log.contains("Ada has lost its lease, and stops"), "{log}");
    assert_eq!(log.matches("wins \"the question\"").count(), 2, "{log}");
}

#[test]
fn a_death_before_the_first_election_is_reported_as_skipped() {
    let (_, log) = run(&AGENTS, &TASKS, &[100]);
    assert!(log.starts_with(" 0.10 s  no server leads, so none dies"), "{log}");
}

#[test]
fn a_run_without_agents_fails_and_names_a_task() {
    let (results, _) = run(&[], &TASKS, &[]);
    assert_eq!(results.unwrap_err(), "no result for 70s; still undone: to be");
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(sized(8, 1_000)))]

    #[test]
    fn each_task_gets_its_own_result_whenever_leaders_die(
        word_counts in prop::collection::vec(1..9_usize, 0..12),
        team_size in 1..=3_usize,
        deaths in prop::collection::vec(0..15_000_u64, 0..6),
    ) {
        let texts: Vec<String> = word_counts.iter().map(|count| "word ".repeat(*count)).collect();
        let tasks: Vec<&str> = texts.iter().map(String::as_str).collect();

        let (results, log) = run(&AGENTS[..team_size], &tasks, &deaths);

        let expected: Vec<String> = word_counts.iter().map(|count| format!("{count} words")).collect();
        prop_assert_eq!(results, Ok(expected), "{}", log);
    }
}

/// Returns the results or the error, and the log. The leader dies at each of these milliseconds.
fn run(agents: &[&str], tasks: &[&str], deaths: &[u64]) -> (Result<Vec<String>, String>, String) {
    let deaths: Vec<_> = deaths.iter().copied().map(Duration::from_millis).collect();
    let mut log = Vec::new();
    let results = example::run(agents, tasks, &deaths, &mut log).map_err(|error| error.to_string());
    (results, String::from_utf8(log).expect("the log is text"))
}
