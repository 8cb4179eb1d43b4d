//! Totals are not work, and predecessors may be row numbers.

use althing_test_support::sized;
use proptest::prelude::*;
use proptest::sample::select;
use proptest::test_runner::RngSeed;
use serde_json::Value;

use crate::command::{althing, lines, number, refused};

fn plan(table: &str, kind: &str) -> Value {
    lines(&althing(&["plan", "-", "--json"], table.as_bytes()), kind).remove(0)
}

#[test]
fn a_total_with_a_dash_is_not_work() {
    let table = "| Task | Days | Depends on |\n|---|---|---|\n| Design | 2 | - |\n| Build | 3 | Design |\n\
        | Test | 3 | Build |\n| **Total** | **8** | - |\n";
    let advice = plan(table, "advice");
    assert_eq!((number(&advice, "predicted"), number(&advice, "agents")), (8.0, 1.0));
    assert!(plan(table, "problem")["notes"].to_string().contains("skipped: 6 (`Total`)"));
}

#[test]
fn only_totals_are_left_out() {
    for (rows, work, note) in [
        ("a,2,\nb,3,\nTotal,~5,n/a\n", 5.0, "skipped: 4"),
        ("a,2,\nb,3,\nTotal,6,\n", 5.0, "the total in row 4, `6`, is not the sum"),
        ("Total,5,\na,2,\nb,3,\n", 5.0, "skipped: 2"),
        ("UI total,5,\na,2,\nb,3,\nAPI total,2,\nc,1,\nd,1,\n", 7.0, "2 (`UI total`), 5 (`API total`)"),
        ("a,2,\nb,3,\nShow cart total,5,\n", 10.0, ""),
        ("a,2,\nb,3,\nSum up the results,1,\n", 6.0, ""),
        ("a,2,\nb,3,\nsum,5,a b\n", 10.0, "row 4 was read as a task, because it is part of a dependency"),
        ("a,2,\nb,3,\nCart total,5,\nc,1,Cart total\n", 11.0, "row 4 was read as a task"),
    ] {
        let problem = plan(&format!("task,days,after\n{rows}"), "problem");
        assert!(problem["work"] == work && problem["notes"].to_string().contains(note), "{rows}: {problem}");
    }
}

#[test]
fn a_row_that_may_be_a_task_or_a_total_is_refused() {
    for rows in ["a,2,\nTotal,2,\nb,1,\nUI total,9,\n", "a,2,\nCart total,2,\n", "a,1,\nb,2,\nsum,7,\n"] {
        let said = refused(&althing(&["plan", "-"], format!("task,days,after\n{rows}").as_bytes()));
        assert!(
            said.contains(&format!("row {} may be a task or a total", rows.lines().count() + 1)),
            "{said}"
        );
    }
}

#[test]
fn predecessors_may_be_row_numbers() {
    for rows in [
        "Design,2 days,\nBuild,3 days,1\nTest,1 day,2\n",
        "Review,2 days,-\n2FA,3 days,#1\nReview,1 day,\"#1, #2\"\nTotal,6 days,-\n",
        "Design,2 days,\n\nBuild,3 days,1.0\n\nTest,1 day,2.0\n",
    ] {
        let problem = plan(&format!("Task Name,Duration,Predecessors\n{rows}"), "problem");
        assert!(problem["span"] == 6.0 && problem["notes"].to_string().contains("row numbers"), "{problem}");
    }
}

#[test]
fn numbers_that_may_count_in_another_way_are_refused() {
    for (rest, cause) in [
        ("\na,1,\nb,1,2\n", "row 3: the predecessor `2` is unclear, because it is the task's own number"),
        ("\na,1,\nb,1,0\n", "the tasks count from 1 to 2"),
        ("\na,1,-\nb,2,a\nc,1,2\n", "by name, or all by row number"),
        ("\na,1,\nb,1,1SS\n", "link types"),
        ("\na,1,\n,,\nb,1,\nc,1,\nd,1,3\n", "an empty or skipped row"),
        ("\na,1,\nSubtotal,1,\nb,1,\nc,1,2\n", "an empty or skipped row"),
        ("\nT0,1,\nT1,1,\nT2,1,1\n", "the names are numbered in another way"),
        (",ref\na,1,,2\nb,1,,1\nc,1,1,3\n", "column `ref` has these numbers too"),
        (",Outline Level\nall,2,,0\na,1,,1\nb,1,1,1\n", "may have the number 0 or 1"),
    ] {
        let said = refused(&althing(&["plan", "-"], format!("task,days,after{rest}").as_bytes()));
        assert!(said.contains(cause), "{rest}: {said}");
    }
}

/// Sections of tasks, each with its days and a choice among the earlier tasks.
fn sections() -> impl Strategy<Value = Vec<Vec<(u32, usize)>>> {
    prop::collection::vec(prop::collection::vec((1..9_u32, 0..9_usize), 1..4), 1..4)
}

/// The rows of each section, without line ends. `refer` writes a predecessor.
fn rows(sections: &[Vec<(u32, usize)>], refer: impl Fn(usize) -> String, nothing: &str) -> Vec<Vec<String>> {
    let mut tasks = 0..;
    let mut row = |(days, after): &(u32, usize)| {
        let task = tasks.next().unwrap_or_default();
        format!("{},{days},{}", name(task), if *after < task { refer(*after) } else { nothing.into() })
    };
    sections.iter().map(|section| section.iter().map(&mut row).collect()).collect()
}

fn name(task: usize) -> String {
    format!("Write {}", char::from(b'a' + task as u8))
}

fn schedule(rows: &[String]) -> Value {
    plan(&format!("task,days,after\n{}\n", rows.join("\n")), "advice")["schedule"].take()
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: sized(24, 500), failure_persistence: None, rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default()
    })]

    #[test]
    fn totals_and_row_numbers_change_no_plan(
        sections in sections(),
        subtotal in select(vec!["Subtotal", "Sub-total:", "Phase 1 total", "Backend total", "Total (UI)", "Zwischensumme"]),
        total in select(vec!["Total", "TOTAL:", "Grand total", "Total effort (days)", "Sum", "\u{3a3}"]),
        nothing in select(vec!["", "-", "\u{2014}", "n/a", "None"]),
    ) {
        let plain = rows(&sections, name, nothing);
        let expected = schedule(&plain.concat());
        let days = |tasks: &[(u32, usize)]| tasks.iter().map(|(days, _)| days).sum::<u32>();
        let total = format!("{total},{},{nothing}", days(&sections.concat()));

        let mut summed = Vec::new();
        for (rows, section) in plain.into_iter().zip(&sections) {
            summed.extend(rows);
            summed.push(format!("{subtotal},{},{nothing}", days(section)));
        }
        summed.push(total.clone());
        prop_assert_eq!(&schedule(&summed), &expected, "{:?}", summed);

        let mut numbered = rows(&sections, |task| (task + 1).to_string(), nothing).concat();
        numbered.push(total);
        prop_assert_eq!(&schedule(&numbered), &expected, "{:?}", numbered);
    }
}
