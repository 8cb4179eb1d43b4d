//! The command `audit`. It replays recordings with this release's task list, and other releases may have decided otherwise.

mod old_format;

use std::fs::File;
use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};

use althing::task_market::TaskServer;
use althing_check::audit::{AuditError, Violation};
use althing_host::operator::{Audit, Error, Program};
use anyhow::{Context, Result, bail};
use serde::Deserialize;

use crate::program::AlthingMarket;

/// The writer of a recording that doesn't name its program.
const UNNAMED: &str = "althing-market 0.10.0 or earlier";

/// Audits the recordings. If a server of another release did something else than this list, that is no violation.
pub(crate) fn audit(mut audit: Audit) -> Result<()> {
    let mut translations = Vec::new();
    for file in audit.files_mut() {
        let copy = old_format::translate(file)
            .with_context(|| format!("cannot translate {} into a temporary file", file.display()))?;
        if let Some(copy) = copy {
            let original = std::mem::replace(file, copy.to_path_buf());
            translations.push((copy, original));
        }
    }

    let Err(mut error) = audit.run::<TaskServer>() else { return Ok(()) };
    if let Some(file) = named_file(&mut error)
        && let Some((_, original)) = translations.iter().find(|(copy, _)| **copy == **file)
    {
        file.clone_from(original);
    }

    let own = format!("{} {}", AlthingMarket::NAME, AlthingMarket::VERSION);
    if let Some((file, line)) = difference(&error)
        && let Some(writer) = writer(file, line).filter(|writer| *writer != own)
    {
        bail!(
            "cannot replay line {line} of {}, because {writer} has recorded it, and its task list follows other rules. \
             Audit this file with the release that has recorded it",
            file.display()
        );
    }
    Err(error.into())
}

fn named_file(error: &mut Error) -> Option<&mut PathBuf> {
    let Error::Audit(error) = error else { return None };
    match &mut **error {
        AuditError::Violated(Violation { file, .. })
        | AuditError::Malformed { file, .. }
        | AuditError::Version { file, .. }
        | AuditError::Unreadable { file, .. } => Some(file),
        AuditError::Nothing => None,
    }
}

/// The file and the line that this list cannot read or would not have written. A broken invariant is wrong in every release.
fn difference(error: &Error) -> Option<(&Path, u64)> {
    let Error::Audit(error) = error else { return None };
    match &**error {
        AuditError::Violated(Violation { file, line, rule: "Contract", .. })
        | AuditError::Malformed { file, line, .. } => Some((file, *line)),
        _ => None,
    }
}

/// The program that has written a line, according to the latest start up to that line.
fn writer(file: &Path, line: u64) -> Option<String> {
    #[derive(Deserialize)]
    struct Start {
        program: Option<String>,
    }

    let lines = BufReader::new(File::open(file).ok()?).split(b'\n').take(line.try_into().ok()?);
    let start =
        lines.map_while(Result::ok).filter(|line| line.starts_with(b"{\"althing_recording\"")).last()?;
    let Start { program } = serde_json::from_slice(&start).ok()?;
    Some(program.unwrap_or_else(|| UNNAMED.into()))
}
