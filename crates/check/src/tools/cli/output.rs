//! Prints text that may contain the user's names, descriptions and panic messages.

use std::fmt;
use std::io::{self, Write};

use crate::tools::cli::error::CommandError;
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

/// Whether the reader has closed the pipe, as `head` does.
pub(crate) fn is_closed_pipe(error: &io::Error) -> bool {
    error.kind() == io::ErrorKind::BrokenPipe
}

/// For output about a verdict that is already known. A closed pipe must not change that verdict, so it is no error.
pub(crate) fn ignore_closed_pipe(printed: Result<(), impl Into<CommandError>>) -> Result<(), CommandError> {
    match printed.map_err(Into::into) {
        Err(CommandError::Output(error)) if is_closed_pipe(&error) => Ok(()),
        printed => printed,
    }
}

/// A name as one word of a shell command.
pub(crate) fn word(name: &str) -> String {
    let is_plain = name.chars().all(|char| char.is_alphanumeric() || "-_./%=,".contains(char));
    if is_plain { name.to_owned() } else { format!("'{}'", name.replace('\'', r"'\''")) }
}

/// A number with its noun, such as "1 crash" or "no terms". `plural` is the noun's regular plural.
pub(crate) fn counted(number: u64, plural: &str) -> String {
    if number == 0 {
        return format!("no {plural}");
    }
    if number > 1 {
        return format!("{} {plural}", grouped(number as usize));
    }

    let endings = [("ies", "y"), ("sses", "ss"), ("shes", "sh"), ("ches", "ch"), ("xes", "x"), ("s", "")];
    let singular =
        endings.iter().find_map(|(many, one)| Some(format!("{}{one}", plural.strip_suffix(many)?)));
    format!("1 {}", singular.as_deref().unwrap_or(plural))
}

/// A name as part of a file name. Characters that some system forbids there are percent-encoded, so different names
/// stay different. The crate `percent-encoding` would also encode every letter that is not ASCII.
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
