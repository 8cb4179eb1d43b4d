//! Changes `examples/first_auction.rs` as a new user would, and judges what it prints and returns.

#[expect(dead_code, reason = "the tests call `run` instead of `main`")]
#[path = "../../examples/first_auction.rs"]
mod example;

use std::time::Duration;

use althing_test_support::sized;
use example::Plan;
use proptest::prelude::*;

const WORD_COUNTS: [&str; 4] = ["2 words", "4 words", "2 words", "2 words"];

#[test]
fn the_guide_shows_who_bids_who_wins_and_who_takes_over() {
    let (results, log) = run(&Plan::new());
    assert_eq!(results.unwrap(), WORD_COUNTS);
    assert!(log.contains("Bjorn wins \"the question\", and takes over from Ada"), "{log}");

    let guide = include_str!("../../docs/library/contract-net.md");
    let (_, excerpt) = guide.split_once("```text\n").unwrap();
    let (excerpt, _) = excerpt.split_once(&format!("results: {WORD_COUNTS:?}")).unwrap();
    for passage in excerpt.split("...\n") {
        assert!(log.contains(passage), "the guide shows:\n{passage}\nbut the example prints:\n{log}");
    }
}

#[test]
fn a_thousand_tasks_each_get_their_own_result() {
    let texts: Vec<String> = (0..1_000).map(|number| format!("task {number}")).collect();
    let tasks: Vec<&str> = texts.iter().map(String::as_str).collect();

    let (results, log) = run(&Plan { tasks: &tasks, work: |_, task, _| Ok(task.into()), ..Plan::new() });
    assert_eq!(results.unwrap(), tasks);
    assert_eq!(log.matches(" finishes ").count(), 1_000);
}

#[test]
fn others_take_over_from_a_cheapest_agent_that_always_fails() {
    let (results, log) = run(&Plan {
        work: |agent, _, _| if agent == "Ada" { Err("no such file".into()) } else { Ok(agent.into()) },
        is_dead: |_, _| false,
        ..Plan::new()
    });

    assert_eq!(results.unwrap().len(), 4);
    assert_eq!(log.matches("Ada fails at \"to be\": no such file").count(), 1, "{log}");
    assert!(log.contains("wins \"to be\", and takes over from Ada"), "{log}");
}

#[test]
fn all_tasks_outlast_an_outage_of_30_seconds() {
    let (results, log) = run(&with_outage());
    assert_eq!(results.unwrap(), Plan::new().tasks);
    assert!(log.contains("rate limit"), "{log}");
}

#[test]
fn a_task_backs_off_during_an_outage() {
    let (results, log) = run(&Plan { agents: &["Bjorn"], tasks: &["to be"], ..with_outage() });
    assert_eq!(results.unwrap(), ["to be"]);

    // An attempt takes 2 s, so 14 would fail without a backoff.
    let failures = log.matches("rate limit").count();
    assert!((1..=7).contains(&failures), "{log}");
}

fn with_outage() -> Plan<'static> {
    Plan {
        work: |_, task, now| if now.as_secs() < 30 { Err("rate limit".into()) } else { Ok(task.into()) },
        ..Plan::new()
    }
}

#[test]
fn a_task_without_bids_fails_the_run_and_blocks_no_other() {
    let (results, log) = run(&Plan { bid: |_, task| (task != "to be").then_some(1), ..Plan::new() });

    assert_eq!(results.unwrap_err(), "\"to be\" is unallocated (nobody bid)");
    assert!(log.contains("Cecilia passes on \"to be\""), "{log}");
    assert_eq!(log.matches(" finishes ").count(), 3, "{log}");
}

#[test]
fn the_run_ends_when_no_agent_is_left() {
    let without_team = Plan { agents: &[], ..Plan::new() };
    let all_dead = Plan { is_dead: |_, now| now >= Duration::from_secs(1), ..Plan::new() };

    for plan in [without_team, all_dead] {
        let (results, log) = run(&Plan { tasks: &["to be"], ..plan });
        assert_eq!(results.unwrap_err(), "\"to be\" is cancelled");
        assert_eq!(log.matches("no agent is left for \"to be\"").count(), 1, "{log}");
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(sized(12, 500)))]

    /// A task's text lists the agents that bid for it. Agent a dies before its first result, and b always fails.
    #[test]
    fn exactly_the_tasks_with_a_healthy_bidder_get_done(
        texts in prop::collection::vec("a?b?c?d?", 0..6),
        team_size in 0..=4_usize,
    ) {
        let agents = &["d", "a", "b", "c"][..team_size];
        let tasks: Vec<&str> = texts.iter().map(String::as_str).collect();
        let (results, log) = run(&Plan {
            agents,
            tasks: &tasks,
            bid: |agent, task| task.find(agent).map(|position| position as u64),
            work: |agent, task, _| if agent == "b" { Err("broken".into()) } else { Ok(task.into()) },
            is_dead: |agent, now| agent == "a" && now >= Duration::from_secs(1),
        });

        let is_possible = |task: &str| ["c", "d"].iter().any(|agent| agents.contains(agent) && task.contains(agent));
        let impossible: Vec<_> = tasks.iter().copied().filter(|task| !is_possible(task)).collect();
        if impossible.is_empty() {
            prop_assert_eq!(results, Ok(texts), "{}", log);
        } else {
            // The error quotes each task that was given up, and nothing else.
            let error = results.err().unwrap_or_default();
            let listed: Vec<&str> = error.split('"').skip(1).step_by(2).collect();
            prop_assert_eq!(listed, impossible, "{}", log);
        }
    }
}

/// Returns the results or the error, and the log.
fn run(plan: &Plan) -> (Result<Vec<String>, String>, String) {
    let mut log = Vec::new();
    let results = example::run(plan, &mut log).map_err(|error| error.to_string());
    (results, String::from_utf8(log).expect("the log is text"))
}
