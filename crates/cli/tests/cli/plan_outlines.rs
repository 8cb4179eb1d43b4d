//! The summary rows of an outline are not work.

use althing_test_support::sized;
use proptest::prelude::*;
use serde_json::{Value, json};

use crate::command::{althing, lines, number, refused};

const BY_LEVEL: &str = "ID,Name,Duration,Predecessors,Outline Level\n\
    1,Server,6 days,,1\n2,Schema,2 days,,2\n3,Routes,4 days,2,2\n4,Release,1 day,1,1\n";

fn plan(table: &str, flags: &[&str], kind: &str) -> Value {
    lines(&althing(&[&["plan", "-", "--json"], flags].concat(), table.as_bytes()), kind).remove(0)
}

/// The cause, which must name a flag with which every row is work.
fn refusal(table: &str) -> String {
    let said = refused(&althing(&["plan", "-"], table.as_bytes()));
    assert!(said.contains("--outline-column"), "{said}");

    let problem = plan(table, &["--outline-column", "none", "--after-column", "none"], "problem");
    assert_eq!(problem["tasks"], table.lines().count() - 1);
    said
}

#[test]
fn seven_days_of_work_need_one_agent() {
    for table in [
        BY_LEVEL,
        &BY_LEVEL.replace("Outline Level", "Level"),
        &BY_LEVEL.replace("6 days", "1.2 weeks"),
        &format!("{BY_LEVEL},Total,,,6\n"),
        &format!("{BY_LEVEL},Total,7 days,,\n"),
        &BY_LEVEL.replace("Outline Level", "Ancestors").replace(",1\n", ",\n"),
        "WBS,task,days,after\n0,All,7,\n1,Server,6,\n1.1,Schema,2,\n1.2,Routes,4,Schema\n2,Release,1,Server\n",
        "WBS;task;days;after\n0,0;All;7;\n1;Server;6;\n1,1;Schema;2;\n1,2;Routes;4;Schema\n2;Release;1;Server\n",
        "WBS,Outline Level,task,days,after\n1.1,2,Schema,2,\n2,1,Release,1,Server\n1.2,2,Routes,4,Schema\n1,1,Server,6,\n",
        "task,days,after\nServer,6,\n   Schema,2,\n   Routes,4,Schema\nRelease,1,Server\n",
        "#,task,days,after\n1.0,Server,,\n1.1,Schema,2,\n1.2,Routes,4,1.1\n2.0,Release,1,1.0\n",
        "Outline number,task,days,after\n0,All,7,\n1.2,Routes,4,Schema\n2,Release,1,Server\n1,Server,6,\n1.1,Schema,2,\n",
    ] {
        let problem = plan(table, &[], "problem");
        assert_eq!(
            ["tasks", "work", "span", "agents"].map(|it| number(&problem, it)),
            [3.0, 7.0, 7.0, 1.0],
            "{table}"
        );
        assert!(problem["notes"].to_string().contains("summary rows"), "{problem}");
    }
}

#[test]
fn a_subtotal_does_not_end_a_summary() {
    let table = BY_LEVEL.replace("3,Routes", "9,Total,0 days,,\n3,Routes");
    assert_eq!(plan(&table, &[], "problem")["span"], 7.0);
}

#[test]
fn other_columns_are_no_outline() {
    assert_eq!(plan(BY_LEVEL, &["--outline-column", "none"], "problem")["work"], 13.0);
    for table in [
        "task,days,level\na,1,low\nb,5,high\n",
        "task,days,Outline Level,Level\na,3,1,1\nb,3,1,2\n",
        "WBS,task,days\n0,kickoff,1\n1,build,5\n1.1,all,5\n",
        "WBS,task,days\n1,a,5\n2,b,1\n",
    ] {
        assert_eq!(plan(table, &[], "problem")["work"], 6.0, "{table}");
    }
}

#[test]
fn an_epic_is_refused_exactly_if_it_has_a_row_beside_its_stories() {
    for name in ["Epic", "Epic Link", "Custom field (Epic Link)", "parent_key", "Parent item", "Parent"] {
        for epic in ["Login", "login", "APP-1"] {
            let header = format!("Issue key,task,days,{name}\n");
            let stories = format!("APP-2,Form,2,{epic}\nAPP-3,Reset,3,{epic}\n");

            let said = refusal(&format!("{header}APP-1,Login,5,\n{stories}"));
            assert!(said.contains(&format!("`{name}` suggests summary rows")), "{name}, {epic}: {said}");
            assert_eq!(plan(&format!("{header}{stories}"), &[], "problem")["work"], 5.0);
        }
    }

    assert!(refusal("Type,task,days\nEpic,Login,5\nStory,Form,2\n").contains("`Type` suggests summary rows"));
    for table in [
        "Type,task,days\nEpic,Login,5\nEpic,Search,2\n",
        "Epic name,task,days\nLogin,Login,5\nSearch,Search,2\n",
    ] {
        assert_eq!(plan(table, &[], "problem")["work"], 7.0);
    }
}

#[test]
fn rows_that_may_not_be_work_are_refused() {
    for (table, cause) in [
        ("task,days,Summary\na,2,Yes\nb,2,No\n", "`Summary` suggests summary rows"),
        ("ID,task,days,after,Parent\n1,a,2,,\n2,b,2,,1\n", "`Parent` suggests summary rows"),
        ("task,days,Parent\na,2,\nb,2,1\n", "`Parent` suggests summary rows"),
        ("task,days,Parent\nT1: a,2,\nT2: b,2,T1\n", "`Parent` suggests summary rows"),
        ("task,days,after,Subtask of\na,2,,\nb,2,,a\n", "`Subtask of` suggests summary rows"),
        ("task,days,Type\na,2,Summary\nb,2,Task\n", "`Type` suggests summary rows"),
        ("task,days,Active\na,2,Yes\nb,2,No\n", "`Active` marks tasks as inactive"),
        ("task,days,WBS\na,2,n/a\nb,2,1.1\n", "row 2 has no outline number"),
        ("task,days,Outline Level\na,1,1\nb,2,2\n", "the rows may be out of order"),
        ("task,days,level\na,1,1\nb,5,2\n", "a task would outlast its summary"),
        ("task,days,level\na,3,1\nb,2,2\nc,1,3\n", "longer than all its tasks together"),
        ("task,days\na,2\n  b,2\n", "may only be alignment"),
        // If the gaps were the top level, these durations would fit an outline.
        (
            "task,days,Level\na,6,1\nb,2,\nc,4,\nd,4,1\ne,4,\n",
            "row 3: the outline level must be a whole number, not empty",
        ),
    ] {
        let said = refusal(table);
        assert!(said.contains(cause), "{table}: {said}");
    }
}

#[test]
fn a_broken_outline_is_refused_with_its_row() {
    for (new, cause) in
        [("2 days,,x", "row 3: the outline level"), ("2 days,1,2", "the dependencies form a cycle")]
    {
        let said = refused(&althing(&["plan", "-"], BY_LEVEL.replace("2 days,,2", new).as_bytes()));
        assert!(said.contains(cause), "{said}");
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(sized(12, 500)))]

    #[test]
    fn an_outline_has_the_plan_of_its_tasks(rows in prop::collection::vec((1..5_usize, 1..9_u8, 0..9_usize), 1..9)) {
        let mut numbers: Vec<Vec<String>> = Vec::new();
        for (row, (level, ..)) in rows.iter().enumerate() {
            let above = numbers.last().into_iter().flatten().take(level - 1).cloned();
            numbers.push(above.chain([(row + 1).to_string()]).collect());
        }
        let all = || 0..rows.len();
        let is_within = |row: usize, outer: usize| numbers[row].starts_with(&numbers[outer]);
        let after = |row: usize| Some(rows[row].2).filter(|it| *it < row && !is_within(row, *it));
        let tasks = || all().filter(|row| all().all(|it| it == *row || !is_within(it, *row)));
        let waits = |task, other| all().any(|it| is_within(task, it) && after(it).is_some_and(|it| is_within(other, it)));
        let flat = tasks().map(|task| {
            let after: Vec<_> = tasks().filter(|it| waits(task, *it)).map(|it| format!("t{it}")).collect();
            json!({"name": format!("t{task}"), "time": rows[task].1, "after": after})
        });
        let expected = plan(&json!({"tasks": flat.collect::<Vec<_>>()}).to_string(), &[], "advice");
        for header in ["Outline_Level", "WBS", "WBS code", "remark"] {
            let mut table = format!("name,time,after,{header}\n");
            for (row, number) in numbers.iter().enumerate() {
                let place = match header {
                    "WBS" => number.join("."),
                    "WBS code" => format!("PRJ-{}", number.join("-")),
                    _ => number.len().to_string(),
                };
                let indent = "  ".repeat(if header == "remark" { number.len() } else { 0 });
                let after = after(row).map(|it| format!("t{it}")).unwrap_or_default();
                table += &format!("{indent}t{row},{},{after},{place}\n", rows[row].1);
            }
            // The summaries have random durations, which cast doubt on an outline without numbers.
            let flags: &[_] = match header {
                "remark" => &["--outline-column", "name"],
                "Outline_Level" => &["--outline-column", "Outline_Level"],
                _ => &[],
            };
            prop_assert_eq!(&plan(&table, flags, "advice")["schedule"], &expected["schedule"], "{}", table);
        }
    }
}
