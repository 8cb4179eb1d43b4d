//! Prints what checks have explored, and what they have left out.

mod merge;
#[cfg(test)]
mod tests;

use std::io;

use clap::Args;
use serde_json::{Value, json};

use crate::tools::cli::output::stdout;
use crate::tools::model::Model;
use crate::verify::scope::Scope;
pub(crate) use merge::Noted;
use merge::{Note, merge};

#[derive(Args, Default)]
pub(crate) struct NoteArgs {
    /// Also print the notes that a model has acknowledged, with its reasons, and list more timers and inputs
    #[arg(long = "notes")]
    in_full: bool,
}

impl NoteArgs {
    /// Prints what one check has explored, and its notes.
    pub(crate) fn tell_scope(&self, title: &str, scope: &Scope, check: Noted) -> io::Result<()> {
        writeln!(stdout(), "{title} explored:\n{scope}")?;
        let notes = merge(&[check]);
        write!(stdout(), "{}", self.text(check.model, &notes))?;
        self.tell_hidden(&notes)
    }

    /// Prints the notes of the checks that have only a row in the table, for each model.
    pub(crate) fn tell_notes(&self, checks: &[Noted]) -> io::Result<()> {
        let mut all = Vec::new();
        for profiles in checks.chunk_by(|a, b| a.model.name == b.model.name) {
            let model = profiles[0].model;
            let notes = merge(profiles);
            let text = self.text(model, &notes);
            if !text.is_empty() {
                write!(stdout(), "{}:\n{text}", model.name)?;
            }
            all.extend(notes);
        }
        self.tell_hidden(&all)
    }

    fn text(&self, model: &Model, notes: &[Note]) -> String {
        let mut text = String::new();
        for note in notes {
            text += &match (note.omission, self.in_full) {
                (None, false) => format!("  note: {}\n", note.brief()),
                (None, true) => format!("  note: {}\n", note.full()),
                (Some(_), false) => continue,
                (Some(omission), true) => {
                    format!("  acknowledged: {}\n    reason: {}\n", note.full(), omission.reason)
                }
            };
        }
        // This is no error: other bounds, or the other command, may have such a note.
        let unused = model.omissions.iter().filter(|it| notes.iter().all(|note| note.omission != Some(**it)));
        if self.in_full {
            text.extend(
                unused.map(|omission| format!("  unused: no note of this check needs {}\n", omission.call())),
            );
        }
        text
    }

    fn tell_hidden(&self, notes: &[Note]) -> io::Result<()> {
        match notes.iter().filter(|note| note.omission.is_some() && !self.in_full).count() {
            0 => Ok(()),
            1 => writeln!(stdout(), "1 note is acknowledged as intended. --notes shows it, with the reason."),
            count => writeln!(
                stdout(),
                "{count} notes are acknowledged as intended. --notes shows them, with the reasons."
            ),
        }
    }
}

/// The JSON field `acknowledged`.
pub(crate) fn acknowledged(check: Noted) -> Value {
    let entry = |note: Note| {
        Some(json!({ "reason": note.omission?.reason, "note": note.statement, "names": note.names }))
    };
    merge(&[check]).into_iter().filter_map(entry).collect()
}
