//! Reads input files and writes pictures.

use std::fs::File;
use std::io::{self, Read, Write};
use std::path::Path;

use althing_table::{Error, MAX_BYTES};

use crate::error::CommandError;
use crate::text::one_line;

/// Reads a file, or standard input if the path is `-`. Refuses one that is longer than [`MAX_BYTES`].
pub fn read(path: &Path) -> Result<Vec<u8>, CommandError> {
    let (mut text, most) = (Vec::new(), MAX_BYTES as u64 + 1);
    let all = if path == Path::new("-") {
        io::stdin().lock().take(most).read_to_end(&mut text)
    } else {
        File::open(path).and_then(|file| file.take(most).read_to_end(&mut text))
    };
    all.map_err(|error| file_error(path, error))?;

    if text.len() > MAX_BYTES { Err(file_error(path, Error::TooLong)) } else { Ok(text) }
}

pub fn write_plot(path: &Path, svg: &str) -> Result<(), CommandError> {
    write_atomically(path, svg.as_bytes())
        .map_err(|error| file_error(path, format!("cannot be written: {error}")))
}

/// An error about a file or its content.
pub fn file_error(path: &Path, reason: impl ToString) -> CommandError {
    CommandError::File { path: one_line(&path.display().to_string()), reason: reason.to_string() }
}

/// Writes a new file and renames it, so that after an error the old file is unchanged. A pipe or a device
/// is written directly.
fn write_atomically(path: &Path, text: &[u8]) -> io::Result<()> {
    if path.metadata().is_ok_and(|it| !it.is_file()) {
        return File::options().write(true).open(path)?.write_all(text);
    }

    // A temporary file is usually private. This one gets the permissions of any new file.
    let folder = path.parent().unwrap_or(path);
    let mut draft = tempfile::Builder::new().make_in(folder, |draft| File::create_new(draft))?;
    draft.as_file_mut().write_all(text)?;
    draft.as_file().sync_all()?;
    draft.persist(path)?;
    Ok(())
}
