//! `althing plan` never ignores a lag or a link type in silence, wherever the table has it.

use crate::command::{althing, printed, refused};

const ANSWER: &str = "Use 2 agents. A verified schedule takes 9.000.";

/// A table with one more column. Its first task has no predecessor, and no cell in that column.
fn table(name: &str, [second, third]: [&str; 2]) -> Vec<u8> {
    format!("ID,Task,Duration,Predecessors,{name}\n1,dig,3,,\n2,build,6,1,{second}\n3,wire,4,1,{third}\n")
        .into()
}

fn first_line(table: &[u8], flags: &[&str]) -> String {
    let output = printed(&althing(&[&["plan", "-"], flags].concat(), table));
    output.lines().next().expect("a line").to_owned()
}

#[test]
fn a_lag_or_another_link_type_is_refused_by_its_column() {
    let lags = ["Lag", "lag_days", "Lag (h)", "Lead/Lag", "Predecessor lag", "Lag1"]
        .into_iter()
        .flat_map(|name| ["5", "-2", "0.5", "+3d", "0;2", "50%"].map(|cell| (name, ["0", cell])));
    let types = ["Link type", "Relationship", "Type", "Kind", ""].into_iter().flat_map(|name| {
        ["SS", "ff", "SF", "Start-to-Start", "Finish to finish (FF)", "PR_SS", "FS;SS", "FS+2d", "1FS-1"]
            .map(|cell| (name, ["FS", cell]))
    });

    for (name, cells) in lags.chain(types).chain([("Dependency type", ["open", "SS"]), ("Type", ["", "SS"])])
    {
        // Without a name, the column is known by its number. The last one keeps it within the header.
        let label = if name.is_empty() { "5" } else { name };
        let said = refused(&althing(&["plan", "-"], &table(&format!("{name},Notes"), cells)));
        let expected = format!("row 4: column `{label}` has `{}`, but lags and link types", cells[1]);
        assert!(said.contains(&expected), "{name}: {said}");
    }
}

#[test]
fn plain_links_and_unrelated_columns_change_nothing() {
    for (name, cells) in [
        ("Lag", ["0", "0.0"]),
        ("Lag", ["0 days", "-"]),
        ("Lag", ["0d", "none"]),
        ("Link type", ["FS", "Finish-to-Start (FS)"]),
        ("Link type", ["FS+0", "1FS;2FS"]),
        ("Link", ["https://example.org/ss/12", "blocks"]),
        ("Type", ["Bug", "SF"]),
        ("Type", ["Start", "End"]),
        ("Owner", ["SS", "FF"]),
        ("Lead", ["Ada", "Team 2"]),
        ("Lead time", ["3", "4"]),
        ("Flag", ["1", "2"]),
        ("Delay", ["0", "0"]),
    ] {
        assert_eq!(first_line(&table(name, cells), &[]), ANSWER, "{name}: {cells:?}");
    }
}

#[test]
fn a_column_that_may_have_lags_is_refused() {
    for (name, cell) in [("Delay (days)", "2"), ("Offset", "-1"), ("Lead", "2"), ("Lag", "two days")] {
        let said = refused(&althing(&["plan", "-"], &table(name, ["", cell])));
        assert!(said.contains(&format!("row 4: column `{name}` has `{cell}`, but lags")), "{said}");
    }
}

#[test]
fn independent_tasks_have_no_lags() {
    let said = first_line(&table("Lag", ["5", "5"]), &["--after-column", "none"]);
    assert!(said.contains("takes 6.000"), "{said}");
}
