//! The reader for tables.

use std::borrow::Cow;

use althing_table::json::{self, JsonError};
use althing_table::measurements::{self, Meaning, Measurements, Options};
use althing_table::{Choice, DecimalMark, Error, Note, Numbers, Row, Schema, Table, text};

use crate::Tested;

#[test]
fn run_times_with_a_decimal_comma_are_read() -> Tested {
    let mut options = Options::default();
    options.decimal_mark = Some(DecimalMark::Comma);
    let read = Measurements::read(b"Run time;Threads\n12,5 s;1\n500 ms;32\n", &options)?;
    assert_eq!(read.points, [(1.0, 1.0 / 12.5), (32.0, 2.0)]);
    assert!(match read.meaning {
        Meaning::Time => true,
        Meaning::Throughput | Meaning::Latency => false,
    });
    Ok(())
}

#[test]
fn a_column_is_found_by_its_name() -> Tested {
    let table = Table::read(b"name,price\ntea,2.5\ncake,4\n", &Schema::new(&|name| name == "price"))?;
    let column = table.chosen("price", "price")?;
    assert_eq!(table.numbers((column, "price"), &[], Some(DecimalMark::Point))?.values, [2.5, 4.0]);
    assert_eq!(table.rows()[1].cells().collect::<Vec<&str>>(), ["cake", "4"]);
    Ok(())
}

#[expect(dead_code)]
fn tables(mark: DecimalMark) {
    match mark {
        DecimalMark::Point | DecimalMark::Comma => {}
    }
    types! {
        [althing_table::MAX_BYTES, althing_table::MAX_ROWS, althing_table::MAX_COLUMNS] => [usize; 3];
        [Choice::Column(measurements::AGENTS), Choice::Column(measurements::VALUE)] => [Choice; 2];
        Note::new("text", Some(Choice::Meaning)) => Note;
        Error::choice => fn(&Error) -> Option<Choice>;
        |row, role, text| Error::NoNumber { row, role, text } => fn(usize, &'static str, String) -> Error;
        Table::has_header => fn(&Table) -> bool;
        Table::columns => fn(&Table) -> Vec<usize>;
        Table::name => fn(&Table, usize) -> &str;
        Table::label => fn(&Table, usize) -> String;
        Table::labels => fn(&Table, &[usize]) -> Vec<String>;
        |table| table.best("role", Some::<usize>) => fn(&Table) -> Result<Option<usize>, Error>;
        Table::skip_last => fn(&mut Table);
        Table::notes => fn(&Table, &[usize]) -> Vec<Note>;
        Row::line => fn(&Row) -> usize;
        Row::cell => fn(&Row, usize) -> &str;
        Row::is_total => fn(&Row) -> bool;
        Meaning::name => fn(Meaning) -> &'static str;
        Measurements::most => fn(&Measurements) -> f64;
        Measurements::reading => fn(&Measurements) -> String;
        json::is_json => fn(&[u8]) -> bool;
        json::read => fn(&[u8], &'static str) -> Result<u8, JsonError>;
        text::decode => fn(&[u8]) -> Result<String, Error>;
        text::normalised => fn(&str) -> Cow<'_, str>;
        text::shortened => fn(&str, usize) -> Cow<'_, str>;
        text::words => fn(&str) -> Vec<String>;
        text::is_among => fn(&str, &str) -> bool;
        [text::one_line, text::escaped, text::escaped_lines, text::escaped_json, text::quoted]
            => [fn(&str) -> String; 5];
    }
    fields! {
        Note { text: String, choice: Option<Choice> }
        Numbers { values: Vec<f64>, unit: Option<String>, note: Option<Note> }
        Schema<'_> { knows: &dyn Fn(&str) -> bool, numbers_with_hash: bool }
        Options { agents: Option<String>, value: Option<String>, meaning: Option<Meaning> }
        Measurements {
            points: Vec<(f64, f64)>, lines: Vec<usize>, agents_column: String, value_column: String,
            unit: Option<String>, notes: Vec<Note>, warnings: Vec<Note>,
        }
    }
}
