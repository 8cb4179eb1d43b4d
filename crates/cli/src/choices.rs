//! The flags that settle what a table leaves open, and messages that name them.

use althing_table::{Choice, DecimalMark, Note};
use clap::ValueEnum;

/// The flag for the column of each role.
pub type ColumnFlags = &'static [(&'static str, &'static str)];

#[derive(Clone, Copy, Debug, ValueEnum)]
pub enum Decimal {
    /// 1,234.5
    Point,
    /// 1.234,5
    Comma,
}

impl From<Decimal> for DecimalMark {
    fn from(decimal: Decimal) -> Self {
        match decimal {
            Decimal::Point => Self::Point,
            Decimal::Comma => Self::Comma,
        }
    }
}

/// The text, followed by the flag that makes the choice.
pub fn with_flag(text: impl ToString, choice: Option<Choice>, flags: ColumnFlags) -> String {
    let hint = choice.and_then(|choice| match choice {
        Choice::Column(role) => {
            flags.iter().find(|(it, _)| *it == role).map(|(_, flag)| format!("choose with {flag} COLUMN"))
        }
        Choice::Meaning => Some("choose with --as throughput, --as time or --as latency".into()),
        Choice::DecimalMark => Some("name the decimal mark with --decimal point or --decimal comma".into()),
        _ => None,
    });
    hint.map_or_else(|| text.to_string(), |hint| format!("{}; {hint}", text.to_string()))
}

pub fn with_flags(notes: &[Note], flags: ColumnFlags) -> Vec<String> {
    notes.iter().map(|note| with_flag(&note.text, note.choice, flags)).collect()
}
