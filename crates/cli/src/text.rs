//! Formats names and numbers for output.

use std::io::{self, Write};

use althing_table::text::{escaped_json, shortened};
pub use althing_table::text::{figure, one_line};
use serde_json::Value;

/// A name in quotation marks, shortened to 60 characters.
pub fn quoted(name: &str) -> String {
    format!("{:?}", shortened(name, 60))
}

/// Names in quotation marks. Of a long list, only the first 20 are shown.
pub fn listed(names: &[String]) -> String {
    const MOST: usize = 20;
    let more = (names.len() > MOST).then(|| format!("and {} more", names.len() - MOST));
    let names: Vec<_> = names.iter().take(MOST).map(|name| quoted(name)).chain(more).collect();
    names.join(", ")
}

/// Prints a line of JSON, in which characters that would control a terminal are escaped.
pub fn print_json(line: &Value) -> io::Result<()> {
    writeln!(io::stdout(), "{}", escaped_json(&line.to_string()))
}
