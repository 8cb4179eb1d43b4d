//! Recognises the files into which an agent has copied a secret: a local file of the setup, or one of the worker's tokens.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use aws_lc_rs::digest::{SHA256, digest};
use serde::{Deserialize, Serialize};

use super::command::{Git, text};
use super::{Change, Worktree};
use crate::commands::work::own_tokens;

/// The file in the private repository that has each [`Original`], as JSON.
const ORIGINALS: &str = "althing-secret-lines";
/// Larger files are not searched.
const MAX_FILE_BYTES: usize = 256 << 10;
/// Shorter lines are often equal by chance.
const MIN_LINE_BYTES: usize = 8;
/// How many files are in memory at once.
const FILES_AT_ONCE: usize = 1_000;
/// By custom, a file such as `.env.example` has the settings of `.env` without its secrets.
const EXAMPLE_ENDINGS: [&str; 4] = ["example", "sample", "template", "dist"];

/// A local file of the setup.
#[derive(Serialize, Deserialize)]
struct Original {
    name: String,
    /// The hashes of its lines.
    lines: BTreeSet<String>,
}

impl Original {
    /// A copy has all lines. If its name is derived from a hidden one, as in `.env.local`, a single line is enough.
    fn is_copied_to(&self, path: &Path, lines: &BTreeSet<String>) -> bool {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        let is_example = EXAMPLE_ENDINGS.iter().any(|ending| name.ends_with(ending));
        let is_derived = self.name.starts_with('.') && name.starts_with(&self.name) && !is_example;
        self.lines.is_subset(lines) || is_derived && !self.lines.is_disjoint(lines)
    }
}

impl Worktree {
    /// Records the lines of these local files, which the agent may change or remove later.
    pub(super) fn remember_originals(&self, files: &[PathBuf]) -> Result<()> {
        let read = |file: &PathBuf| {
            let content = fs::read_to_string(self.record.path.join(file)).ok()?;
            let lines = line_hashes(content.as_bytes());
            let name = file.file_name()?.to_string_lossy().into();
            (content.len() <= MAX_FILE_BYTES && !lines.is_empty()).then_some(Original { name, lines })
        };

        let originals: Vec<_> = files.iter().filter_map(read).collect();
        Ok(fs::write(self.git.directory.join(ORIGINALS), serde_json::to_vec(&originals)?)?)
    }

    /// The new objects of those changes that bring a secret into their file.
    pub(super) async fn changed_copies(&self, changes: &[Change]) -> Result<BTreeSet<String>> {
        let originals: Vec<Original> = match fs::read(self.git.directory.join(ORIGINALS)) {
            Err(error) if error.kind() == ErrorKind::NotFound => Vec::new(),
            bytes => serde_json::from_slice(&bytes?)?,
        };
        let mut copies = BTreeSet::new();
        if originals.is_empty() && !own_tokens::has_access_token() {
            return Ok(copies);
        }

        for changes in changes.chunks(FILES_AT_ONCE) {
            let objects = changes.iter().flat_map(|change| [&change.old_object, &change.object]);
            let contents = read_small_files(&self.git, objects).await?;
            let has_secret = |path: &Path, object: &String| {
                let Some(content) = contents.get(object) else { return false };
                let lines = line_hashes(content);
                own_tokens::contains_access_token(content)
                    || originals.iter().any(|original| original.is_copied_to(path, &lines))
            };

            // What the file has had before is on the branch anyway.
            for Change { path, old_object, object, .. } in changes {
                if has_secret(path, object) && !has_secret(path, old_object) {
                    copies.insert(object.clone());
                }
            }
        }
        Ok(copies)
    }
}

/// Leaves out comments and short lines.
fn line_hashes(content: &[u8]) -> BTreeSet<String> {
    let lines = content.split(|byte| *byte == b'\n').map(<[u8]>::trim_ascii);
    let settings = lines.filter(|line| line.len() >= MIN_LINE_BYTES && !line.starts_with(b"#"));
    settings.map(|line| hex::encode(digest(&SHA256, line))).collect()
}

/// The contents of those objects that are files of up to [`MAX_FILE_BYTES`].
async fn read_small_files(
    git: &Git,
    objects: impl Iterator<Item = &String>,
) -> Result<BTreeMap<String, Vec<u8>>> {
    let names: String = objects.map(|object| format!("{object}\n")).collect();
    let described = text(&git.pipe(&["cat-file", "--batch-check"], names.as_bytes()).await?);
    let small = described.lines().filter_map(|line| {
        let (object, size) = line.split_once(" blob ")?;
        Some((object, size.parse().ok().filter(|size| *size <= MAX_FILE_BYTES)?))
    });
    let small: Vec<(&str, usize)> = small.collect();

    // Git prints each object between its description and a line break.
    let names: String = small.iter().map(|(object, _)| format!("{object}\n")).collect();
    let output = git.pipe(&["cat-file", "--batch"], names.as_bytes()).await?;
    let mut offset = 0;
    let mut contents = BTreeMap::new();
    for (object, size) in small {
        offset += format!("{object} blob {size}\n").len();
        let content = output.get(offset..offset + size).context("`git cat-file` has printed too little")?;
        contents.insert(object.to_string(), content.to_vec());
        offset += size + 1;
    }
    Ok(contents)
}
