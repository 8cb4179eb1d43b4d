//! Prints text that may contain the user's names, descriptions and panic messages.

use std::fmt;
use std::io::{self, Write};

use crate::trace::printable;

/// A stream for `writeln!` that escapes what a terminal would interpret. The escapes are those of JSON, so JSON keeps
/// its value.
pub(crate) struct Stream(fn(&[u8]) -> io::Result<()>);

pub(crate) fn stdout() -> Stream {
    Stream(|bytes| io::stdout().write_all(bytes))
}

pub(crate) fn stderr() -> Stream {
    Stream(|bytes| io::stderr().write_all(bytes))
}

impl Stream {
    pub(crate) fn write_fmt(&self, text: fmt::Arguments<'_>) -> io::Result<()> {
        (self.0)(printable(&text.to_string()).as_bytes())
    }
}

/// A name as part of a file name. Characters that some system forbids there are percent-encoded, so different names
/// stay different.
pub(crate) fn file_name(name: &str) -> String {
    let is_reserved = |char: char| char.is_ascii_control() || r#"/\:*?"<>|%"#.contains(char);
    let encoded = |char| if is_reserved(char) { format!("%{:02X}", u32::from(char)) } else { char.into() };
    name.chars().map(encoded).collect()
}

/// A number with commas between groups of three digits.
pub(crate) fn grouped(number: usize) -> String {
    let digits = number.to_string();
    let mut text = String::new();
    for (i, digit) in digits.chars().enumerate() {
        if i > 0 && (digits.len() - i).is_multiple_of(3) {
            text.push(',');
        }
        text.push(digit);
    }
    text
}
