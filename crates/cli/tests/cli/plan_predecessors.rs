//! Predecessors give the same plan in several columns as in one. A column that may have more is never dropped in silence.

use althing_test_support::sized;
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::select;

use crate::command::{althing, lines, number, refused};

const NAMES: [&str; 6] = ["buy", "wash", "chop", "boil", "fry", "serve"];
const FURTHER: &str = "further predecessors were read from";

/// The names of three columns of predecessors, and the flags that they need.
const HEADERS: [(&str, &[&str]); 10] = [
    ("Predecessor 1,Predecessor 2,Predecessor 3", &[]),
    ("Predecessor 1,Predecessor 2,Predecessor 3", &["--after-column", "Predecessor 2"]),
    ("pred_1,pred_2,pred_3", &["--after-column", "pred"]),
    ("Dependencies,Dependency #2,Dependency #3", &[]),
    ("After,After,After", &[]),
    ("After,,", &[]),
    ("After,After 2,", &[]),
    ("After,Unnamed: 4,Unnamed: 5", &[]),
    ("Link (in),Link (in),Link (in)", &["--after-column", "Link (in)"]),
    ("Link (in),Link (in).1,Link (in).2", &["--after-column", "Link (in)"]),
];

#[derive(Clone, Copy, Debug)]
enum Reference {
    Name,
    RowNumber,
    /// `T1` for the task `T1: buy`.
    Code,
}

impl Reference {
    fn to(self, task: usize) -> String {
        match self {
            Self::Name => NAMES[task].into(),
            Self::RowNumber => (task + 1).to_string(),
            Self::Code => format!("T{}", task + 1),
        }
    }

    fn name(self, task: usize) -> String {
        match self {
            Self::Name | Self::RowNumber => NAMES[task].into(),
            Self::Code => format!("{}: {}", self.to(task), NAMES[task]),
        }
    }
}

fn span_and_notes(table: &str, flags: &[&str]) -> (f64, String) {
    let output = althing(&[&["plan", "-", "--json"], flags].concat(), table.as_bytes());
    let problem = lines(&output, "problem").remove(0);
    (number(&problem, "span"), problem["notes"].to_string())
}

/// Serving waits for boiling by the first column, and takes until 8. If it waits for frying too, it takes until 11.
fn dinner(header: &str, [buy, boil, fry, serve]: [&str; 4]) -> String {
    format!(
        "Task,Duration,{header}\nbuy,1,,{buy}\nboil,2,buy,{boil}\nfry,5,buy,{fry}\nserve,5,boil,{serve}\n"
    )
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::with_cases(sized(48, 500)) })]

    #[test]
    fn several_columns_give_the_critical_path_of_all_links(
        tasks in vec((1..20_u32, vec(any::<bool>(), NAMES.len())), NAMES.len()),
        (header, flags) in select(HEADERS.to_vec()),
        reference in select(vec![Reference::Name, Reference::RowNumber, Reference::Code]),
        placeholder in select(vec!["", "-"]),
    ) {
        let predecessors = |task: usize| (0..task).rev().filter(|other| tasks[task].1[*other]).take(3).collect::<Vec<_>>();
        let mut table = format!("Task,Duration,{header},Successors,Remarks\n");
        let mut finishes = Vec::<u32>::new();

        for (task, (time, _)) in tasks.iter().enumerate() {
            let mut cells: Vec<_> = predecessors(task).into_iter().map(|other| reference.to(other)).collect();
            cells.resize(3, placeholder.into());
            let successor = (task..NAMES.len()).find(|other| predecessors(*other).contains(&task));
            let successor = successor.map(|other| reference.to(other)).unwrap_or_default();

            let name = reference.name(task);
            table += &format!("{name},{time},{},{successor},like serve\n", cells.join(","));
            finishes.push(time + predecessors(task).into_iter().map(|other| finishes[other]).max().unwrap_or(0));
        }

        let (span, notes) = span_and_notes(&table, flags);
        prop_assert_eq!(Some(span), finishes.into_iter().max().map(f64::from), "{}{}", table, notes);
        if (0..NAMES.len()).any(|task| predecessors(task).len() == 3) {
            prop_assert!(notes.contains(FURTHER) && notes.contains("column 5"), "{}{}", table, notes);
        }
    }
}

#[test]
fn a_note_names_each_further_column() {
    let table = "Task,Duration,After,After 2,\nbuy,1,,,\nboil,2,,,\nfry,5,,,\nserve,5,buy,boil,fry\n";
    let (span, notes) = span_and_notes(table, &[]);
    assert_eq!(span, 10.0);
    assert!(notes.contains(&format!("{FURTHER} column 4 (`After 2`), column 5")), "{notes}");
    assert!(!notes.contains("not used"), "{notes}");
}

#[test]
fn successors_remarks_and_copies_are_no_predecessors() {
    for (header, cells) in [
        ("After,Successors", ["boil;fry", "serve", "", ""]),
        ("After,", ["boil;fry", "serve", "", ""]),
        ("After,", ["", "", "keep it hot", "like fry"]),
        ("After,Remarks", ["", "", "", "fry"]),
        ("After,Predecessors as text", ["", "buy", "buy", "boil"]),
        ("After,Dependency type", ["", "FS", "FS", "FS"]),
    ] {
        let (span, notes) = span_and_notes(&dinner(header, cells), &[]);
        assert_eq!(span, 8.0, "{header}: {notes}");
        assert!(!notes.contains(FURTHER), "{header}: {notes}");
    }
}

#[test]
fn a_doubtful_column_is_refused() {
    for (first, second, fry) in [
        ("After", "Also after", ""),
        ("Depends on", "Blocked by", ""),
        ("Option 1", "Option 2", ""),
        ("Dependencies 2026", "Dependencies 2027", ""),
        ("After", "", "keep it hot"),
    ] {
        let flags = ["--after-column", first];
        let table = dinner(&format!("{first},{second}"), ["", "", fry, "fry"]);
        let said = refused(&althing(&[&["plan", "-"], &flags[..]].concat(), table.as_bytes()));
        assert!(said.contains("-: column 4"), "{said}");
        assert!(said.contains(&format!("give it the same name as column 3 (`{first}`)")), "{said}");

        let renamed = dinner(&format!("{first},{first}"), ["", "", "", "fry"]);
        assert_eq!(span_and_notes(&renamed, &flags).0, 11.0, "{renamed}");
    }
}

#[test]
fn a_sum_that_a_further_column_needs_is_a_task() {
    let table = "Task,Duration,After 1,After 2\nbuy,1,,\nboil,2,,\nSum,3,,\nserve,5,buy,Sum\n";
    assert_eq!(span_and_notes(table, &[]).0, 8.0);
}
