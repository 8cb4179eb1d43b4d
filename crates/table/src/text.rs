//! Turns the bytes of a file into text, and text from a file into something that is safe to print.

use std::borrow::Cow;

use encoding_rs::UTF_8;
use unicode_normalization::UnicodeNormalization;

use crate::{Error, MAX_BYTES};

/// Decodes UTF-8, or UTF-16 with a byte order mark. Every line end becomes `\n`.
///
/// # Errors
/// [`Error`] if the input is not text in one of these encodings. Text has no null characters.
pub fn decode(bytes: &[u8]) -> Result<String, Error> {
    let (text, encoding, is_malformed) = UTF_8.decode(bytes);
    let text = text.replace("\r\n", "\n").replace('\r', "\n");

    let line_of = |char: char| text.find(char).map(|at| text[..at].matches('\n').count() + 1);
    if is_malformed {
        return Err(Error::Encoding {
            line: line_of(char::REPLACEMENT_CHARACTER).unwrap_or(1),
            encoding: encoding.name(),
        });
    }
    match line_of('\0') {
        Some(line) => Err(Error::NullCharacter { line }),
        None => Ok(text),
    }
}

/// Refuses input that is longer than [`MAX_BYTES`].
pub(crate) fn limited(bytes: &[u8]) -> Result<&[u8], Error> {
    if bytes.len() > MAX_BYTES { Err(Error::TooLong) } else { Ok(bytes) }
}

/// The form in which names are compared: Unicode's NFKC, with single spaces between words.
pub fn normalised(text: &str) -> Cow<'_, str> {
    let is_plain = text.bytes().all(|byte| (b' '..=b'~').contains(&byte));
    if is_plain && !text.contains("  ") {
        return text.trim().into();
    }
    text.nfkc().collect::<String>().split_whitespace().collect::<Vec<_>>().join(" ").into()
}

/// The words of a column's name in lower case. `runTime`, `run_time` and `Run time` have the same ones, and
/// a slash counts as "per".
pub fn words(name: &str) -> Vec<String> {
    let (mut spaced, mut last) = (String::new(), ' ');
    // Longer text is not a name, and would only take time.
    for char in name.nfkc().take(200) {
        match char {
            '/' => spaced.push_str(" per "),
            '#' | '%' => spaced.extend([' ', char, ' ']),
            _ if char.is_uppercase() && last.is_lowercase() => spaced.extend([' ', char]),
            _ if char.is_alphanumeric() => spaced.push(char),
            _ => spaced.push(' '),
        }
        last = char;
    }
    spaced.split_whitespace().map(str::to_lowercase).collect()
}

/// Escapes every character that would move the cursor, start a new line or change the writing direction.
/// Text of more than 300 characters is shortened in the middle.
pub fn one_line(text: &str) -> String {
    escaped(&shortened(text, 300))
}

/// Like [`one_line`], but never shortens the text.
pub fn escaped(text: &str) -> String {
    escape(text, &[], |char, text| text.extend(char.escape_default()))
}

/// Like [`escaped`], but keeps line breaks and tabs.
pub fn escaped_lines(text: &str) -> String {
    escape(text, &['\n', '\t'], |char, text| text.extend(char.escape_default()))
}

/// Writes the same characters as `\u` escapes in the strings of a JSON text. Its value stays the same.
pub fn escaped_json(json: &str) -> String {
    // In valid JSON, these three can only be white space between tokens.
    escape(json, &['\n', '\r', '\t'], |char, json| json.push_str(&format!("\\u{:04x}", u32::from(char))))
}

fn escape(text: &str, kept: &[char], write: impl Fn(char, &mut String)) -> String {
    text.chars().fold(String::with_capacity(text.len()), |mut text, char| {
        // Unicode's Bidi_Control characters, and its separators of lines and paragraphs.
        let is_layout = matches!(char, '\u{61c}' | '\u{200e}' | '\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
        if (is_layout || char.is_control()) && !kept.contains(&char) {
            write(char, &mut text);
        } else {
            text.push(char);
        }
        text
    })
}

/// Text from a file as messages show it: on one line, between backticks, and with at most 60 characters.
pub fn quoted(text: &str) -> String {
    format!("`{}`", one_line(&shortened(text, 60)))
}

/// Replaces the middle of a text by `...` if it has more than `most` characters.
pub fn shortened(text: &str, most: usize) -> Cow<'_, str> {
    let length = text.chars().count();
    if length <= most {
        return text.into();
    }
    let half = most / 2;
    let (start, end) = (text.chars().take(half), text.chars().skip(length - half));
    start.chain("...".chars()).chain(end).collect::<String>().into()
}

/// A number, rounded to this many significant digits.
#[doc(hidden)]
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

/// Whether a text is one of the space-separated words of a list.
pub fn is_among(word: &str, list: &str) -> bool {
    list.split_ascii_whitespace().any(|it| it == word)
}
