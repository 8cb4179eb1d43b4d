//! Any bytes are either read as a table or refused, and every message is safe to print.

use althing_table::measurements::{Measurements, Options};
use althing_table::{DecimalMark, Schema, Table, json};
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
    match Measurements::read(bytes, &Options::default()) {
        Ok(read) => {
            assert!(!read.points.is_empty() && read.points.len() == read.lines.len());
            assert_printable(&read.reading());
            read.notes.iter().chain(&read.warnings).for_each(|note| assert_printable(&note.text));
        }
        Err(error) => assert_printable(&error.to_string()),
    }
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
        let numbers = |mark| table.numbers((column, "value"), &[0], mark);
        let bits = |mark| Some(numbers(mark).ok()?.values.into_iter().map(f64::to_bits).collect::<Vec<_>>());
        match numbers(None) {
            Ok(found) => {
                assert_eq!(found.values.len(), table.rows().len());
                let marks = [DecimalMark::Point, DecimalMark::Comma];
                assert!(marks.iter().any(|mark| bits(Some(*mark)) == bits(None)), "one mark fits the column");
            }
            Err(error) => assert_printable(&error.to_string()),
        }
    }
}

fn assert_printable(message: &str) {
    assert!(!message.is_empty() && !message.contains(char::is_control), "{message:?}");
}
