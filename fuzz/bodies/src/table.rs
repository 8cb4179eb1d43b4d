//! Any bytes are either read as a table or refused, and every message is safe to print.

use althing_table::measurements::{Measurements, Options};
use althing_table::{DecimalMark, Error, Numbers, Schema, Table, json};
use serde_json::Value;

/// Reads the bytes as a table, as measurements and as JSON.
pub fn table_read(bytes: &[u8]) {
    let knows = |name: &str| ["name", "duration", "after"].contains(&name);
    let mut schema = Schema::new(&knows);
    schema.numbers_with_hash = true;
    match Table::read(bytes, &schema) {
        Ok(table) => check(&table),
        Err(error) => assert_printable(&error.to_string()),
    }
    let mut options = Options::default();
    check_measurements(bytes, &options);
    // For weak scaling, the second column is the amount of work.
    options.work = Some("2".into());
    check_measurements(bytes, &options);
    // Rewriting whole numbers must keep valid JSON valid, and invalid JSON invalid.
    let read = json::read::<Value>(bytes, "anything");
    if let Ok(text) = althing_table::text::decode(bytes) {
        assert_eq!(read.is_ok(), serde_json::from_str::<Value>(&text).is_ok(), "{read:?}");
    }
    read.err().iter().for_each(|error| assert_printable(&error.to_string()));
}

fn check(table: &Table) {
    assert!(table.rows().is_sorted_by(|one, next| one.line() < next.line()), "the rows are in order");
    table.notes(&[]).iter().for_each(|note| assert_printable(&note.text));
    for column in table.columns().into_iter().take(4) {
        check_column(table, |mark| table.numbers((column, "value"), &[0], mark));
        check_column(table, |mark| table.estimates((column, "duration"), mark));
    }
}

fn check_column(table: &Table, read: impl Fn(Option<DecimalMark>) -> Result<Numbers, Error>) {
    let bits = |numbers: &Numbers| numbers.values.iter().map(|value| value.to_bits()).collect::<Vec<_>>();
    match read(None) {
        Ok(found) => {
            assert_eq!(found.values.len(), table.rows().len());
            let fits = |mark| read(Some(mark)).is_ok_and(|numbers| bits(&numbers) == bits(&found));
            assert!(fits(DecimalMark::Point) || fits(DecimalMark::Comma), "one mark fits the column");
            found.note.iter().for_each(|note| assert_printable(&note.text));
        }
        Err(error) => assert_printable(&error.to_string()),
    }
}

fn check_measurements(bytes: &[u8], options: &Options) {
    match Measurements::read(bytes, options) {
        Ok(read) => {
            assert!(!read.points.is_empty() && read.points.len() == read.lines.len());
            assert_printable(&read.reading());
            read.notes.iter().chain(&read.warnings).for_each(|note| assert_printable(&note.text));
        }
        Err(error) => assert_printable(&error.to_string()),
    }
}

fn assert_printable(message: &str) {
    assert!(!message.is_empty() && !message.contains(char::is_control), "{message:?}");
}
