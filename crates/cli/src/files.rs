//! Reads input files and writes pictures.

use std::fs::File;
use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};

use althing_table::MAX_BYTES;

use crate::error::CommandError;
use crate::text::one_line;

/// Reads a file, or standard input if the path is `-`. Stops one byte after the limit, so that the caller
/// can tell that a file is too long.
pub fn read(path: &Path) -> Result<Vec<u8>, CommandError> {
    let (mut text, most) = (Vec::new(), MAX_BYTES as u64 + 1);
    let all = if path == Path::new("-") {
        io::stdin().lock().take(most).read_to_end(&mut text)
    } else {
        File::open(path).and_then(|file| file.take(most).read_to_end(&mut text))
    };
    all.map(|_| text).map_err(|error| file_error(path, error))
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
    let mut part = path.as_os_str().to_owned();
    part.push(format!(".{}.part", std::process::id()));
    let part = PathBuf::from(part);
    File::create_new(&part).and_then(|mut file| {
        let written = file.write_all(text).and_then(|()| file.sync_all());
        written.and_then(|()| std::fs::rename(&part, path)).inspect_err(|_| {
            let _ = std::fs::remove_file(&part); // The first error is the one to report.
        })
    })
}
