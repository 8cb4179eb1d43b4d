//! Formats names and numbers for output.

use std::io::{self, Write};

pub use althing_table::text::one_line;
use althing_table::text::{escaped_json, shortened};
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

/// A number, rounded to this many significant digits.
pub fn figure(value: f64, digits: usize) -> String {
    let exponent = value.abs().log10().floor();
    if value == 0.0 {
        "0".into()
    } else if (-3.0..digits as f64).contains(&exponent) {
        format!("{value:.*}", (digits as f64 - 1.0 - exponent) as usize)
    } else {
        format!("{value:.*e}", digits - 1)
    }
}

/// Prints a line of JSON, in which characters that would control a terminal are escaped.
pub fn print_json(line: &Value) -> io::Result<()> {
    writeln!(io::stdout(), "{}", escaped_json(&line.to_string()))
}
