//! `althing plan` reads tasks from tables.

use std::process::Output;

use serde_json::{Value, json};

use crate::command::{althing, folder, lines, number, printed, refused};

fn plan(table: &str, arguments: &[&str]) -> Output {
    althing(&[&["plan", "-", "--json"], arguments].concat(), table.as_bytes())
}

fn advice(table: &str, arguments: &[&str]) -> Value {
    lines(&plan(table, arguments), "advice").remove(0)
}

#[test]
fn any_layout_gives_the_same_advice_as_json() {
    let tasks = json!({"tasks": [
        {"name": "design", "time": 2}, {"name": "the parser", "time": 2.5, "after": ["design"]},
        {"name": "docs", "time": 1, "after": ["design"]}, {"name": "ship", "time": 1200, "after": ["the parser", "docs"]},
    ]});
    let expected = advice(&tasks.to_string(), &[]);
    assert_eq!((number(&expected, "agents"), number(&expected, "predicted")), (2.0, 1204.5));
    let none: &[&str] = &[];
    for (table, flags) in [
        (
            "name,duration,predecessors\ndesign,2,\nthe parser,2.5,design\ndocs,1,design\nship,1200,the parser;docs\n",
            none,
        ),
        ("design,2\nthe parser,2.5,design\ndocs,1,design\nship,\"1,200\", \"the parser, docs\"", none),
        (
            "\u{feff}Plan;;;\r\n;;;\r\nDepends on;Owner;Task name;Estimate (h)\r\n-;Ada;design;2\r\ndesign;;the parser;2,5\r\n\
             design;;docs;1\r\n\"the\u{a0}parser\r\ndocs\";;ship;1.200\r\n;;Total;1.205,5\r\n",
            none,
        ),
        (
            "# Plan\n\nWe have 4 tasks.\n\n| # | Task | Time | After |\n|--|:--|--:|--|\n| 1 | **design** | 2 h | |\n\
             | 2 | the parser | 150 min | 1 |\n| 3 | `docs` | 1h | design |\n| 4 | ship | 1200 hours? | 2, 3 |\n\nThe end.\n",
            none,
        ),
        (
            ",id,name,time,deps\n0,7,design,2.0,\n1,8,the parser,2.5,7.0\n2,9,docs,1.0,7.0\n3,10,ship,1200.0,8 9\n",
            none,
        ),
        (
            "name\tdays\tparents\ndesign\t2\t[]\nthe parser\t2.5\t['design']\ndocs\t1\t['design']\nship\t1200\t['the parser', 'docs']\n",
            none,
        ),
        (
            "#,name,duration,after\n#1,design,2,\n# a comment\n#2,the parser,2.5,#1\n#3,docs,1,#1\n#4,ship,1200,#2 #3\n",
            none,
        ),
        (
            "ref,what,how long,first\nA,design,2,\nB,the parser,2.5,A\nC,docs,1,A\nD,ship,1200,B C\n",
            &["--name-column", "what", "--time-column", "3", "--after-column", "First", "--id-column", "ref"],
        ),
    ] {
        assert_eq!(advice(table, flags), expected, "{table}");
    }
}

#[test]
fn the_output_says_how_the_table_was_read() {
    let table = "Sprint 3\ntask,owner,hours\na,Ada,2\nb,Bob,0.00025\n";
    let text = printed(&althing(&["plan", "-"], table.as_bytes()));
    for expected in [
        "A verified schedule takes 2.000 h.",
        "read column `task` as the name, `hours` as the duration; without predecessors, all tasks are independent",
        "rows that are not data were skipped: 1 (`Sprint 3`)",
        "columns that were not used: `owner`",
    ] {
        assert!(text.contains(expected), "{expected}: {text}");
    }
    assert_eq!(number(&lines(&plan(table, &[]), "problem")[0], "work"), 2.00025, "no duration is rounded");
}

#[test]
fn the_first_line_says_if_the_tasks_count_as_independent() {
    let first_line = |table: &str, flags: &[&str]| {
        let text = printed(&althing(&[&["plan", "-"], flags].concat(), table.as_bytes()));
        text.lines().next().expect("a line").to_owned()
    };
    let unread = "task,days,first\nStep 1: Mix,2,\nStep 2: Bake,3,Step 1\n";
    assert!(refused(&plan(unread, &[])).contains("column `first` may list predecessors"));
    assert_eq!(
        first_line(unread, &["--after-column", "none"]),
        "Use 2 agents. A verified schedule takes 3.000 days. This assumes that all tasks are independent."
    );
    assert_eq!(
        first_line(unread, &["--after-column", "first"]),
        "Use 1 agent. A verified schedule takes 5.000 days."
    );
    assert!(first_line("task,days,after\na,2,\nb,3,\n", &[]).contains("independent"));
    assert!(!first_line("task,days\na,2\n", &[]).contains("independent"));
}

#[test]
fn errors_name_the_row_the_cause_and_the_flag() {
    let many: String = (0..100_001).map(|task| format!("t{task},1\n")).collect();
    for (rows, expected) in [
        ("a,1,\nb,2,c\n", "row 3: the predecessor `c` does not exist"),
        ("a,1,\nb,2,a;no such\n", "row 3: the predecessor `no such` does not exist"),
        ("a,1,\nb,2,A\n", "did you mean `a`?"),
        ("1,1,\n2,2,1SS+2 days\n", "link types and lags are not supported"),
        ("a,1,\n\na,2,\n", "row 4: the name `a` is already taken by row 2"),
        ("a,1,b\nb,2,a\n", "the dependencies form a cycle: \"b\", \"a\""),
        ("a,1,\n,2,\n", "row 3: the name is missing"),
        ("a,1,\nb,,a\n", "row 3: the duration is missing"),
        ("a,soon,\nb,2,a\n", "row 2: duration must be a number, not `soon`"),
        ("a,-1,\n", "row 2: duration is -1"),
        ("a,0,\n", "at least one task must take some time"),
        (
            "a,1 day,\nb,4 months,\n",
            "row 3: `4 months` cannot be converted to the unit of its column, `days`",
        ),
        (
            "a,\"1,234\",\n",
            "row 2: `1,234` is ambiguous: the comma may separate thousands or decimals; name the decimal mark with --decimal",
        ),
        ("a,1,\nb,1,\nc,1,a,b\n", "row 4: expected 3 fields, but found 4"),
        (&many, "row 100002: too many rows; the limit is 100000"),
    ] {
        let said = refused(&plan(&format!("name,duration,after\n{rows}"), &[]));
        assert!(said.contains(expected), "{expected}: {said}");
    }
    for (table, expected) in [
        (
            "name,size\na,1\n",
            "cannot tell which column has the duration; the columns are `name`, `size`; choose with --time-column",
        ),
        (
            "name,time,blocks\na,1,b\nb,1,\n",
            "column `blocks` may list predecessors, but its name is not a known one; choose with --after-column",
        ),
        (
            "id,name,time,Predecessor links\n1,a,1,\n2,b,1,1FS+2\n",
            "column `Predecessor links` may list predecessors",
        ),
        ("name,time,Comes after\na,1,start\nb,1,a\nc,1,b\n", "column `Comes after` may list predecessors"),
        ("ref,name,time,after\nA,a b,1,\nB,c,1,A\n", "if it is an ID, choose with --id-column"),
        (
            "id,name,time,after\n1,a,1,\n2,a,1,\n3,b,1,a\n",
            "row 4: the predecessor `a` may be the task in row 2 or in row 3",
        ),
    ] {
        let said = refused(&plan(table, &[]));
        assert!(said.contains(expected), "{expected}: {said}");
    }
    assert_eq!(
        number(&advice("name,time,blocks\na,1,b\nb,1,\n", &["--after-column", "none"]), "predicted"),
        1.0
    );
    assert!(refused(&plan("{}", &["--decimal", "comma"])).contains("--decimal applies only to a table"));
}

#[test]
fn control_and_direction_characters_reach_neither_json_nor_charts() {
    const NAME: &str = "a\u{1b}\u{7f}\u{9b}\u{200f}\u{202e}\u{2066}b";
    let [gantt, plot] = ["gantt", "plot"]
        .map(|it| folder(&format!("direction-{it}")).join("chart.svg").display().to_string());
    let tasks = json!({"agents": [{"name": NAME}], "tasks": [{"name": NAME, "time": 1}]});
    let planned = plan(&tasks.to_string(), &["--gantt", &gantt]);
    assert_eq!(lines(&planned, "problem")[0]["critical_path"][0], NAME);
    let data = format!("k,{NAME}\n1,10\n2,19\n4,30\n8,40\n16,41\n");
    let fitted = althing(&["fit", "-", "--json", "--as", "throughput", "--plot", &plot], data.as_bytes());
    let charts = [gantt, plot].map(|it| std::fs::read_to_string(it).expect("a chart"));
    for text in [printed(&planned), printed(&fitted)].into_iter().chain(charts) {
        assert!(!text.contains(|it: char| NAME.contains(it) && !it.is_alphabetic()), "{text:?}");
    }
}
