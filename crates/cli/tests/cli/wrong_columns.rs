//! If a command might read the wrong column, or cannot read a table at all, it refuses and names the remedy.

use althing_test_support::sized;
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::{select, subsequence};
use proptest::test_runner::RngSeed;

use crate::command::{althing, lines, number, printed, refused};

const COSTS: &[&str] = &["Cost", "cost (EUR)", "Estimated cost", "task_cost", "Estimate ($)"];
const DURATIONS: &[&str] =
    &["Duration", "Actual Duration (days)", "baseline_duration", "likelyDuration", "Duration of the task"];

struct Column {
    name: &'static str,
    cells: Vec<String>,
}

fn column<T: ToString>(name: &'static str, cells: impl IntoIterator<Item = T>) -> Column {
    Column { name, cells: cells.into_iter().map(|cell| cell.to_string()).collect() }
}

/// A table in which the first `shift` columns are moved to the end.
fn table(mut columns: Vec<Column>, shift: usize, separator: &str) -> String {
    let shift = shift % columns.len();
    columns.rotate_left(shift);

    let mut rows = vec![columns.iter().map(|column| column.name).collect::<Vec<_>>()];
    for row in 0..columns[0].cells.len() {
        rows.push(columns.iter().map(|column| column.cells[row].as_str()).collect());
    }
    rows.iter().map(|cells| cells.join(separator) + "\n").collect()
}

/// Tasks that each wait for the previous one, so that they take the sum of their durations.
fn chain(mut columns: Vec<Column>, shift: usize) -> String {
    let names = ["dig", "pour", "build", "paint", "clean"].into_iter().take(columns[0].cells.len());
    columns.push(column("Task", names.clone()));
    columns.push(column("After", [""].into_iter().chain(names.clone()).take(names.len())));
    table(columns, shift, ",")
}

fn first_line(table: &str, flags: &[&str]) -> String {
    let output = printed(&althing(&[&["plan", "-"], flags].concat(), table.as_bytes()));
    output.lines().next().expect("a line").to_owned()
}

/// Checks that `plan` asks which of these columns has the durations.
fn assert_asks(table: &str, names: &[&str]) {
    let said = refused(&althing(&["plan", "-"], table.as_bytes()));
    assert!(said.ends_with("choose with --time-column COLUMN"), "{table}{said}");
    assert!(names.iter().all(|name| said.contains(&format!("`{name}`"))), "{table}{said}");
}

fn answer(time: u32) -> String {
    let decimals = 4_usize.saturating_sub(time.to_string().len());
    format!("Use 1 agent. A verified schedule takes {:.decimals$}", f64::from(time))
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: sized(24, 200), rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default()
    })]

    #[test]
    fn a_cost_beside_a_duration_changes_nothing(
        times in vec(1..20_u32, 2..=5), duration in select(DURATIONS), cost in select(COSTS), shift in 0..4_usize,
    ) {
        let without = chain(vec![column(duration, &times)], shift);
        let with = chain(vec![column(duration, &times), column(cost, times.iter().map(|time| time + 700))], shift);

        let said = first_line(&with, &[]);
        prop_assert!(said.starts_with(&answer(times.iter().sum())), "{}{}", with, said);
        prop_assert_eq!(said, first_line(&without, &[]));
    }

    #[test]
    fn a_cost_serves_only_if_no_other_column_could(
        costs in vec(100..900_u32, 2..=5),
        cost in select(COSTS),
        others in subsequence(vec![("Owner", "Ada"), ("Lead time", "3"), ("Span", "2-4 d"), ("Actual duration", "")], 0..=2),
        shift in 0..5_usize,
    ) {
        let mut columns = vec![column(cost, &costs)];
        columns.extend(others.iter().map(|(name, cell)| column(name, vec![cell; costs.len()])));
        let table = chain(columns, shift);
        let plain = answer(costs.iter().sum());

        if others.iter().any(|(name, _)| *name != "Owner") {
            assert_asks(&table, &[cost]);
        } else {
            prop_assert!(first_line(&table, &[]).starts_with(&plain));
        }
        prop_assert!(first_line(&table, &["--time-column", cost]).starts_with(&plain));
    }

    #[test]
    fn fit_names_the_column_with_too_few_team_sizes(
        name in select(&["nodes", "threads", "Workers"][..]), size in 1..9_usize, sizes in 1..=2_usize, shift in 0..3_usize,
    ) {
        let columns = vec![
            column(name, (0..6).map(|row| size + row % sizes)),
            column("width", [1, 2, 4, 8, 16, 32]),
            column("throughput", [11, 20, 35, 52, 61, 55]),
        ];
        let table = table(columns, shift, ",");

        let said = refused(&althing(&["fit", "-"], table.as_bytes()));
        prop_assert!(said.contains(&format!("column `{name}`")), "{}", said);
        prop_assert!(said.contains("--k-column"), "{}", said);
        printed(&althing(&["fit", "-", "--k-column", "width"], table.as_bytes()));
    }

    #[test]
    fn auction_asks_for_json_when_it_gets_a_table(
        title in select(&["", "# Costs\n", "[Draft] Costs\n", "\u{feff}"][..]),
        corner in select(&["name", "task", "\"agent\"", "", "2027"][..]),
        separator in select(&[",", ";", "\t", " | "][..]),
        costs in vec(1..99_u32, 2),
        shift in 0..2_usize,
    ) {
        let table = table(vec![column(corner, ["Kim", "Lee"]), column("weld", costs)], shift, separator);
        let said = refused(&althing(&["auction", "-"], format!("{title}{table}").as_bytes()));
        prop_assert!(said.contains("reads no tables, only a JSON object"), "{}", said);
    }
}

#[test]
fn plan_promises_days_not_money() {
    let table = "Cost,Task,Actual Duration (days),After\n900,frame,4,\n7000,roof,6,frame\n8500,wiring,1,frame\n\
        300,paint,2,roof;wiring\n16700,Total,,\n";
    assert_eq!(first_line(table, &[]), "Use 2 agents. A verified schedule takes 12.00 days.");
}

#[test]
fn a_cost_does_not_replace_a_duration_that_cannot_be_planned() {
    let table = |cells| chain(vec![column("Cost", [20, 30]), column("Actual duration", cells)], 0);
    for cells in [["0", "0"], ["long", "short"]] {
        assert_asks(&table(cells), &["Cost", "Actual duration"]);
    }

    let said = refused(&althing(&["plan", "-"], table(["3", ""]).as_bytes()));
    assert!(said.ends_with("row 3: the duration is missing"), "{said}");
}

#[test]
fn the_user_chooses_between_two_durations() {
    let durations = vec![
        column("Baseline duration", [2, 3]),
        column("Actual duration", [4, 5]),
        column("Cost", [70, 80]),
    ];
    assert_asks(&chain(durations, 0), &["Baseline duration", "Actual duration"]);
}

#[test]
fn the_low_end_of_a_range_of_estimates_is_never_taken_in_silence() {
    for [low, middle, high] in [
        ["min", "mode", "max"],
        ["Min", "Most likely", "Maximum"],
        ["Min days", "Likely days", "Max days"],
        ["min_hours", "avg_hours", "max_hours"],
        ["Min duration", "Typical duration", "Max duration"],
        ["estimateMin", "estimateMode", "estimateMax"],
        ["Min (h)", "Expected (h)", "Worst case (h)"],
        ["Min (person-days)", "Mean (person-days)", "Max (person-days)"],
        ["min", "p50", "p90"],
        ["Opt. duration", "ML", "Pess."],
        ["Time (optimistic)", "Realistic", "Pessimistic"],
    ] {
        for (shift, others) in
            [&[middle, high][..], &[high, middle], &[middle], &[high]].into_iter().enumerate()
        {
            let mut columns = vec![column(low, [2, 3])];
            columns.extend(others.iter().map(|name| column(name, [4, 5])));
            let table = chain(columns, shift);

            assert_asks(&table, &[low, others[0]]);

            let said = first_line(&table, &["--time-column", others[0]]);
            assert!(said.starts_with(&answer(9)), "{table}{said}");
        }
    }
}

#[test]
fn a_lone_min_means_minutes() {
    for name in ["min", "Duration (min)"] {
        for (other, cell) in [
            ("Max workers", "4"),
            ("Max cost", "4"),
            ("Setup (min)", "4"),
            ("Mode", "manual"),
            ("Expected", "2027-01-03"),
        ] {
            let table = chain(vec![column(name, [2, 3]), column(other, [cell; 2])], 0);
            let said = first_line(&table, &[]);
            assert_eq!(said.replace(" min.", "."), format!("{}.", answer(5)), "{table}");
        }
    }
}

/// The rows are the law with sigma = 0.05 and kappa = 0.0026041, whose peak is at sqrt(0.95 / kappa) = 19.10.
#[test]
fn the_flag_that_fit_names_leads_to_the_peak() {
    let sizes = [1.0, 3.0, 6.0, 12.0, 24.0, 48.0];
    let throughput = |k: f64| 80.0 * k / (1.0 + 0.05 * (k - 1.0) + 0.0026041 * k * (k - 1.0));
    let columns = vec![
        column("nodes", [2; 6]),
        column("cpus_per_task", sizes),
        column("throughput", sizes.map(throughput)),
    ];
    let table = table(columns, 0, ",");

    let said = refused(&althing(&["fit", "-"], table.as_bytes()));
    assert!(
        said.ends_with("column `nodes`, which may be the wrong one; choose with --k-column COLUMN"),
        "{said}"
    );

    let output = althing(&["fit", "-", "--json", "--k-column", "cpus_per_task"], table.as_bytes());
    assert_eq!(format!("{:.2}", number(&lines(&output, "fit")[0]["peak"], "k")), "19.10");
}

#[test]
fn auction_does_not_ask_for_another_kind_of_table() {
    let workbook: &[u8] = b"PK\x03\x04{\x00";
    let windows_1252: &[u8] = b"agent;weld\nRen\xe9;4\n";
    for input in [workbook, windows_1252] {
        let said = refused(&althing(&["auction", "-"], input));
        assert!(said.contains("reads no tables, only a JSON object"), "{said}");
    }
}
