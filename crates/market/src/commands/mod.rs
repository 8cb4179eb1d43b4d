//! The commands for people and shell scripts.

mod cancel;
mod certificates;
mod post;
mod restore;
mod tasks;
mod token;
#[cfg(target_os = "linux")]
mod work;

use std::io::{self, Write};

pub use cancel::Cancel;
pub use certificates::Certify;
pub use post::Post;
pub(crate) use restore::Restore;
pub use tasks::List;
pub use token::Token;
#[cfg(target_os = "linux")]
pub use work::Work;

/// Writes a line to standard output. It is an error if nobody reads it any more.
fn print(line: &str) -> io::Result<()> {
    writeln!(io::stdout(), "{line}")
}

/// A text that a terminal shows as it is. What agents write could otherwise move the cursor or change colours.
pub(crate) fn printable(text: &str) -> String {
    let is_harmless = |character: char| !character.is_control() || matches!(character, '\n' | '\t');
    text.chars()
        .map(|it| if is_harmless(it) { it.to_string() } else { it.escape_default().to_string() })
        .collect()
}
