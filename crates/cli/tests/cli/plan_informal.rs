//! Estimates and predecessors as people type them.

use althing_test_support::is_large;
use serde_json::Value;

use crate::command::{althing, lines, number, refused};

fn run(header: &str, rows: &[String]) -> std::process::Output {
    let table =
        rows.iter().fold(format!("| {header} |\n|---|---|\n"), |table, row| format!("{table}| {row} |\n"));
    althing(&["plan", "-", "--json"], table.as_bytes())
}

fn problem(header: &str, rows: &[String]) -> Value {
    lines(&run(header, rows), "problem").remove(0)
}

#[test]
fn a_range_counts_as_its_middle_and_a_note_says_so() {
    let rows = ["T1: Dig | 3-5h | none", "T2: Sow | 2h | T1", "T3: Water | 1h | T1, T2"].map(String::from);
    let problem = problem("Task | Estimate | Depends on", &rows);
    assert_eq!(number(&problem, "span"), 7.0);
    assert!(problem["notes"].to_string().contains("`3-5h` in row 3 was read as 4 h"), "{problem}");
}

#[test]
fn mixed_estimates_are_in_working_time_and_a_note_says_so() {
    let rows = ["a | 1h 30m", "b | ~30m", "c | Large (1\u{2013}2 days)", "d | 1w", "e | 2 person-days"]
        .map(String::from);
    let problem = problem("Task | Effort", &rows);
    assert_eq!(number(&problem, "work"), 60.0 * (2.0 + 12.0 + 40.0 + 16.0));
    assert!(problem["notes"].to_string().contains("a day was read as 8 hours"), "{problem}");
}

/// The law: wherever the codes are and however a cell lists them, the links are the same.
#[test]
fn the_style_of_predecessors_does_not_change_the_links() {
    // The header, the start of a row, and a reference. `N` is the code, which is not the row's number.
    let tables = [
        ("Task", "TN: Work", "TN"),
        ("Phase", "**Phase N** \u{2014} Work", "Phase N"),
        ("Task", "2.N Work", "2.N"),
        ("Phase | Name", "N | Work N", "N"),
        ("Step | Task", "N | Work number", "step N"),
        ("# | Task", "N | Work", "Task #N"),
        ("ID | Task", "CP-N | Work", "cp-N"),
    ];
    // Each lists the tasks A to C.
    let cells =
        ["A, B and C", "A + B & C (review)", "A-C", "after A \u{2013} C complete", "All of the above"];
    for ((header, row, reference), cell) in tables.iter().flat_map(|table| cells.map(|cell| (table, cell))) {
        for longest in 0..3 {
            let code = |task: usize, pattern: &str| {
                pattern.replace('N', &(task + 4).to_string()).replace("number", ["a", "b", "c", "d"][task])
            };
            let cell: String = cell
                .split_inclusive([' ', ',', '-'])
                .map(|word| match "ABC".find(word.trim_end_matches([' ', ',', '-'])) {
                    Some(task) if word.starts_with(['A', 'B', 'C']) => code(task, reference) + &word[1..],
                    _ => word.into(),
                })
                .collect();
            let line = |task| {
                format!(
                    "{} | {} | {}",
                    code(task, row),
                    if task == longest { 5 } else { 1 },
                    if task == 3 { &cell } else { "None" }
                )
            };
            let rows = [0, 1, 2, 3].map(line);
            assert_eq!(
                number(&problem(&format!("{header} | Days | Depends on"), &rows), "span"),
                6.0,
                "{rows:?}"
            );
        }
    }
}

/// The dependencies are the same for every punctuation after a task's letter, and for every way to list the letters.
#[test]
fn letters_are_codes() {
    let styles = [
        "N: Work",
        "N. Work",
        "N) Work",
        "(N) Work",
        "[N] Work",
        "**N** \u{2014} Work",
        "N - Work",
        "N Work",
    ];
    let cells = ["A, B and C", "a + b & c (review)", "A-C", "after A to C", "Tasks C; A; B"];

    for (style, cell) in styles.iter().flat_map(|style| cells.map(|cell| (style, cell))) {
        for longest in ["A", "B", "C"] {
            // `D` lies between `A` and `C`, but is not in that range.
            let rows = ["A", "D", "C", "B", "E"].map(|code| {
                let days = if code == "D" {
                    7
                } else if code == longest {
                    5
                } else {
                    3
                };
                format!("{} | {days} | {}", style.replace('N', code), if code == "E" { cell } else { "-" })
            });
            assert_eq!(number(&problem("Task | Days | Depends on", &rows), "span"), 8.0, "{rows:?}");
        }
    }
}

#[test]
fn a_letter_that_may_be_no_code_is_refused() {
    for (first, second, cell) in [
        ("A new roof", "Paint", "A"),
        ("A/B test", "B: Paint", "A"),
        ("E-mail", "B: Paint", "E"),
        ("A: Roof", "A: Paint", "A"),
        ("A: Roof", "B: Paint", "B (or A)"),
        ("A: Roof", "B: Paint", "(A)"),
        ("A: Roof", "B: Paint", "B-A"),
    ] {
        let rows = [format!("{first} | 1 | -"), format!("{second} | 1 | -"), format!("C: Move | 1 | {cell}")];
        assert!(
            refused(&run("Task | Days | Depends on", &rows)).contains("row 5: the predecessor"),
            "{rows:?}"
        );
    }
}

#[test]
fn a_prefix_may_recur_among_other_codes() {
    let rows = ["T1: Build | 2 | -", "QA: Test | 3 | T1", "QA: Review | 1 | T1"].map(String::from);
    assert_eq!(number(&problem("Task | Days | Depends on", &rows), "span"), 5.0);
}

#[test]
fn a_range_counts_its_codes_and_a_total_may_have_a_remark() {
    for remark in ["Sequential", "(8 days)"] {
        let total = format!("- | Total | 8 | {remark}");
        let rows = [
            "1 | a | 1 | -",
            "3 | b | 1 | -",
            "2 | c | 5 | None (parallel with 1)",
            "4 | d | 1 | 1-3",
            &total,
        ]
        .map(String::from);
        let problem = problem("ID | Task | Est. | Deps", &rows);
        assert_eq!((number(&problem, "work"), number(&problem, "span")), (8.0, 6.0));
    }
}

#[test]
fn short_cells_may_stand_for_many_links_up_to_a_limit() {
    let header = "Task | Days | Depends on";
    let rows: Vec<_> = (0..4_500).map(|task| format!("T{task} | 1 | All of the above")).collect();
    assert_eq!(number(&problem(header, &rows[..100]), "span"), 100.0);
    // Ten million links take seconds without optimisation.
    if is_large() {
        let error = refused(&run(header, &rows));
        assert!(error.contains("row 4475: there are more than 10000000 dependencies"), "{error}");
    }
}

#[test]
fn a_reference_that_may_mean_something_else_is_refused() {
    for cell in [
        "T1 or T2",
        "T1 (and T2)",
        "T1 (SS)",
        "(parallel with T1, after T2)",
        "T1 (+2 days)",
        "(after T2, parallel with T1)",
        "Phase 1",
        "T2-T1",
        "T9",
        "All reviews",
    ] {
        let rows = ["T1: a | 1 | -".into(), "T2: b | 1 | -".into(), format!("T3: c | 1 | {cell}")];
        assert!(
            refused(&run("Task | Days | Depends on", &rows)).contains("row 5: the predecessor"),
            "{cell}"
        );
    }
}
