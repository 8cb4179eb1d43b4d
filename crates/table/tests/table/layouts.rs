//! A table gives the same numbers however it is saved.

use althing_table::measurements::{Meaning, Measurements, Options};
use althing_table::{DecimalMark, Error, Schema, Table};
use althing_test_support::sized;
use proptest::prelude::*;
use proptest::sample::select;

use crate::read;

#[derive(Clone, Debug)]
struct Layout {
    /// A bar stands for Markdown.
    separator: char,
    /// The decimal mark, and the thousands separator.
    marks: (char, &'static str),
    /// The order of k, the value, a remark and an unrelated number.
    order: Vec<usize>,
    title: &'static str,
    line_end: &'static str,
    encoding: u8,
    /// Empty rows, quotes around everything, a space after separators, units in cells, a row of units.
    habits: [bool; 5],
}

fn layouts() -> impl Strategy<Value = Layout> {
    let marks = vec![('.', ""), ('.', ","), ('.', "'"), (',', ""), (',', "."), (',', "\u{a0}"), (',', " ")];
    let titles =
        vec!["", "Load test", "Run 3, on 8 cores; warm", "# exported, \"by hand", "Time against threads"];
    let order = (2..=4_usize).prop_flat_map(|columns| Just((0..columns).collect::<Vec<_>>()).prop_shuffle());
    let parts = (select(vec![',', ';', '\t', '|']), select(marks), order, select(titles));
    (parts, select(vec!["\n", "\r\n", "\r"]), 0..4_u8, any::<[bool; 5]>()).prop_map(
        |((separator, marks, order, title), line_end, encoding, habits)| Layout {
            separator,
            marks,
            order,
            title,
            line_end,
            encoding,
            habits,
        },
    )
}

impl Layout {
    /// Writes a number that is given in thousandths.
    fn number(&self, thousandths: u64) -> String {
        let (mark, group) = self.marks;
        let digits = (thousandths / 1000).to_string();
        let groups: Vec<_> = digits.as_bytes().rchunks(3).rev().map(String::from_utf8_lossy).collect();
        let decimals = format!("{mark}{:03}", thousandths % 1000);
        groups.join(group) + decimals.trim_end_matches('0').trim_end_matches(mark)
    }

    fn line(&self, cells: [&str; 4]) -> String {
        let cells = self.order.iter().map(|column| cells[*column]);
        if self.separator == '|' {
            return format!(
                "| {} |",
                cells.map(|cell| cell.replace('|', "\\|").replace('\n', " ")).collect::<Vec<_>>().join(" | ")
            );
        }
        let quoted = |cell: &str| match self.habits[1] || cell.contains([self.separator, '"', '\n']) {
            true => format!("\"{}\"", cell.replace('"', "\"\"")),
            false => cell.to_owned(),
        };
        cells.map(quoted).collect::<Vec<_>>().join(&format!(
            "{}{}",
            self.separator,
            if self.habits[2] { " " } else { "" }
        ))
    }

    fn write(&self, rows: &[(u64, u64, &str)]) -> Vec<u8> {
        let mut lines = vec![
            self.title.to_owned(),
            String::new(),
            self.line(["Threads", "Run time", "Remarks", "Memory"]),
        ];
        lines.extend((self.separator == '|').then(|| self.line(["---"; 4])));
        lines.extend(self.habits[4].then(|| self.line(["", "ms", "", ""])));
        for (k, value, remark) in rows {
            let value = self.number(*value) + if self.habits[3] { " ms" } else { "" };
            lines.push(self.line([&self.number(k * 1000), &value, remark, "512"]));
            lines.extend(self.habits[0].then(|| self.line([""; 4])));
        }
        let text = lines.join("\n").replace('\n', self.line_end);
        let marked = format!("\u{feff}{text}");
        match self.encoding {
            0 => text.into_bytes(),
            1 => marked.into_bytes(),
            2 => marked.encode_utf16().flat_map(u16::to_le_bytes).collect(),
            _ => marked.encode_utf16().flat_map(u16::to_be_bytes).collect(),
        }
    }
}

fn rows() -> impl Strategy<Value = Vec<(u64, u64, &'static str)>> {
    let remarks = ["", "warm", "a, b; c | d", "say \"no\"", "two\nlines", "3 retries", "\u{4e2d}\u{6587}"];
    let values =
        prop_oneof![1..1_000_000_000_000_u64, 1..1_000_000_u64, (1..5_000_u64).prop_map(|it| it * 1000)];
    // The remark depends on k. If a repeated k had different remarks, the reader could refuse the table as several series.
    let row =
        (1..2_000_u64, values).prop_map(move |(k, value)| (k, value, remarks[k as usize % remarks.len()]));
    prop::collection::vec(row, 4..10)
}

/// At its commas, one row of this table looks like a header, and both lines of the last row look like data.
#[test]
fn pieces_of_quoted_fields_do_not_choose_the_separator() {
    let text =
        "Run time;Remarks;Threads\n2,000 ms;;1\n1,000 ms;\"a, b; c | d\";2\n4,000 ms;\"two\nlines\";1,000\n";
    let mut options = Options::default();
    options.decimal_mark = Some(DecimalMark::Point);
    let found = Measurements::read(text.as_bytes(), &options).map(|it| it.points);
    assert_eq!(found, Ok(vec![(1.0, 1.0 / 2000.0), (2.0, 1.0 / 1000.0), (1000.0, 1.0 / 4000.0)]));
}

#[test]
fn a_title_with_known_words_does_not_replace_a_header_with_unknown_ones() {
    let mut options = Options::default();
    options.meaning = Some(Meaning::Throughput);

    for title in ["Throughput by team size", "Team, March", "Velocity per team; time in sprints", "Team size"]
    {
        for header in [["People", "Story points"], ["Leute", "Erledigte Punkte"]] {
            for separator in [",", ";", "\t", "   "] {
                let rows = [header, ["1", "20"], ["2", "37"]].map(|cells| cells.join(separator));
                let text = format!("{title}\n{}\n", rows.join("\n"));

                let found = Measurements::read(text.as_bytes(), &options)
                    .map(|read| (read.value_column, read.points));
                assert_eq!(found, Ok((header[1].into(), vec![(1.0, 20.0), (2.0, 37.0)])), "{text}");
            }
        }
    }
}

#[test]
fn text_before_the_first_bar_does_not_shift_the_names() {
    let table = |header: &str| format!("{header}\n|---|---|---|\n| 1 | 120 | 0.2 |\n| 2 | 230 | 0.3 |\n");
    let header = "| clients | tps | stddev |";

    for (before, after) in [("Results:", ""), ("\u{1b}[1m", "\u{1b}[0m")] {
        let refused = read(table(&format!("{before}{header}{after}")));
        assert_eq!(refused, Err(Error::TextBeforeHeader { row: 1, text: before.into() }));
    }
    for header in
        [header, "clients | tps | stddev", "clients | tps | stddev |", "| clients | tps | stddev |\u{1b}[0m"]
    {
        assert_eq!(
            read(table(header)).map(|found| found.points),
            Ok(vec![(1.0, 120.0), (2.0, 230.0)]),
            "{header}"
        );
    }
}

#[test]
fn a_lone_quotation_mark_within_a_field_is_text() {
    let found = read("threads;seconds;disk\n1;4;3.5\"\n2;2;2.5\", used\n").map(|it| it.points);
    assert_eq!(found, Ok(vec![(1.0, 0.25), (2.0, 0.5)]));
}

proptest! {
    #![proptest_config(ProptestConfig { cases: sized(64, 100_000), failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn any_layout_gives_the_same_numbers_or_asks_for_the_decimal_mark(layout in layouts(), rows in rows()) {
        let expected: Vec<_> = rows.iter().map(|(k, value, _)| (*k as f64, 1.0 / (*value as f64 / 1000.0))).collect();
        let (bytes, mut options) = (layout.write(&rows), Options::default());
        options.decimal_mark = Some(if layout.marks.0 == '.' { DecimalMark::Point } else { DecimalMark::Comma });
        let chosen = Measurements::read(&bytes, &options).map(|it| (it.meaning, it.points));
        prop_assert_eq!(chosen, Ok((Meaning::Time, expected.clone())));
        // Without any decimal comma, a point before three digits may be taken for a decimal point.
        if layout.marks.1 == "." && rows.iter().all(|(_, value, _)| value % 1000 == 0) {
            return Ok(());
        }
        match read(&bytes) {
            Ok(found) => prop_assert_eq!(found.points, expected),
            Err(error) => {
                prop_assert!(matches!(error, Error::AmbiguousNumber { .. }), "{}", error);
                let is_proof = |value: &u64| value.is_multiple_of(10) && !value.is_multiple_of(1000);
                prop_assert!(!rows.iter().any(|(_, value, _)| is_proof(value)), "{}", error);
            }
        }
    }

    /// The `csv` crate's writer is the twin of the pass that prepares its input.
    #[test]
    fn text_keeps_its_characters_and_its_line(texts in prop::collection::vec("[a-c][a-c,;|\"#\n '-]{0,8}[a-c]", 1..6)) {
        let mut writer = csv::Writer::from_writer(b"name,duration\n".to_vec());
        texts.iter().try_for_each(|text| writer.write_record([text, "1"])).expect("written");
        let bytes = writer.into_inner().expect("written");
        let table = Table::read(&bytes, &Schema::new(&|name| name == "name" || name == "duration")).expect("a table");
        let mut line = 2;
        prop_assert_eq!(table.rows().len(), texts.len());
        for (row, text) in table.rows().iter().zip(&texts) {
            prop_assert_eq!((row.line(), row.cell(0), row.cell(1)), (line, text.as_str(), "1"));
            line += text.lines().count();
        }
    }
}
