//! Makes the user's text safe to show.

use std::fmt::Write as _;

/// Escapes what would move a terminal's cursor or change the writing direction, in JSON's notation. Line feeds and tabs
/// stay.
pub(crate) fn printable(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    for char in text.chars() {
        // Unicode's Bidi_Control characters, and its separators of lines and paragraphs.
        let is_layout = matches!(char, '\u{61c}' | '\u{200e}' | '\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
        if is_layout || char.is_control() && !matches!(char, '\n' | '\t') {
            let _ = write!(escaped, "\\u{:04x}", u32::from(char));
        } else {
            escaped.push(char);
        }
    }
    escaped
}
