//! Tests with random changes to the example of `--help`.

use std::path::Path;

use althing_test_support::sized;
use proptest::prelude::*;
use serde_json::{Value, json};

use super::input::{self, Overrides};
use super::spreadsheet::TableArgs;
use super::{HELP, Report, answer, plot};

fn example() -> Value {
    let (_, example) = HELP.split_once("is required:\n").expect("an introduction");
    let (example, _) = example.split_once("\n\n").expect("an empty line after the example");
    serde_json::from_str(example).expect("JSON")
}

fn words() -> impl Strategy<Value = Value> {
    let numbers = prop_oneof![
        Just(json!(0)),
        Just(json!(-1)),
        Just(json!(1e60)),
        Just(json!(1e-60)),
        Just(json!(1e300)),
        Just(json!(u64::MAX)),
        (0..9_u32).prop_map(|it| json!(it)),
        (0.0..9.0_f64).prop_map(|it| json!(it)),
    ];
    let names =
        prop::sample::select(vec!["Ada", "Bob", "parser", "tests", "report", "code", "article", "constant"]);
    prop_oneof![4 => numbers, 4 => names.prop_map(|it| json!(it)), 1 => Just(json!({"power": 0.5})), 1 => Just(json!(null))]
}

fn place() -> impl Strategy<Value = &'static str> {
    prop::sample::select(vec![
        "/agents",
        "/agents/0/name",
        "/agents/0/speed",
        "/agents/1/capabilities/0",
        "/tasks/0/time",
        "/tasks/1/time",
        "/tasks/1/needs/0",
        "/tasks/1/after/0",
        "/tasks/2/by",
        "/tasks/2/after/0/task",
        "/tasks/2/after/0/delay",
        "/sync/price",
        "/sync/shape",
        "/rework",
        "/ticks",
        "/margin",
    ])
}

proptest! {
    #![proptest_config(ProptestConfig { cases: sized(64, 400), failure_persistence: None, ..ProptestConfig::default() })]

    /// Any problem is either refused with one line, or has valid schedules and a picture without NaN.
    #[test]
    fn no_problem_panics(changes in prop::collection::vec((place(), words()), 0..4), cut in prop::option::of(0..900_usize)) {
        let mut problem = example();
        (problem["ticks"], problem["margin"]) = (json!(1000), json!(0));
        for (place, value) in changes {
            if let Some(it) = problem.pointer_mut(place) {
                *it = value;
            }
        }
        let mut text = problem.to_string();
        text.truncate(cut.unwrap_or(text.len()));
        check(&text);
    }

    #[test]
    fn no_table_panics(rows in prop::collection::vec(prop::collection::vec(cell(), 0..5), 0..6), has_ids in any::<bool>()) {
        let header = if has_ids { "name,duration,after,id\n" } else { "name,duration,after\n" };
        check(&rows.iter().fold(header.to_owned(), |text, row| text + &row.join(",") + "\n"));
    }
}

fn cell() -> impl Strategy<Value = &'static str> {
    prop::sample::select(vec![
        "a", "b", "", "1", "2", "0", "1e-9", "1e11", "nan", "a;b", "\"[']\"", "Total", "2 h", "\u{1b}",
    ])
}

fn check(text: &str) {
    match input::read(Path::new("-"), text.as_bytes(), Overrides::default(), &TableArgs::default()) {
        Ok(problem) => {
            let report = Report::new(&problem);
            assert!(report.is_valid(), "{text}");
            let mut shown = plot::svg(&problem, &report.plan.rows).expect("drawn");
            if let Ok(it) = &report.plan.recommendation {
                shown += &(plot::gantt(&problem, it) + &answer::sentences(&problem, it).concat());
            }
            assert!(!shown.contains("NaN") && !shown.contains("inf") && !shown.contains('\u{1b}'), "{text}");
        }
        Err(refused) => assert_eq!(refused.to_string().lines().count(), 1),
    }
}
