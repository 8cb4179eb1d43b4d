//! Reads an index, and turns the files of a worktree into a tree.

use std::ffi::OsStr;
use std::fs::{self, File};
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};

use super::Worktree;
use super::command::{Git, failure, text};
use super::record::Stamp;

pub(super) const SUBMODULE_MODE: &str = "160000";

pub(super) struct Entry {
    pub(super) path: PathBuf,
    pub(super) object: String,
    pub(super) is_submodule: bool,
    pub(super) is_unmerged: bool,
    /// Whether it is outside a sparse checkout, so that a missing file is no deletion.
    pub(super) is_skipped: bool,
    is_assumed_unchanged: bool,
    /// The entry as input for `git update-index -z --index-info`.
    index_info: Vec<u8>,
}

impl Git {
    pub(super) async fn entries(&self) -> Result<Vec<Entry>> {
        let lines = self.list(&["ls-files", "-z", "-v", "--stage"]).await?;
        lines.iter().map(|line| Entry::parse(line).context("cannot read git's index")).collect()
    }

    pub(super) async fn replace_entries(&self, index_info: &[u8]) -> Result<()> {
        if !index_info.is_empty() {
            self.pipe(&["update-index", "-z", "--index-info"], index_info).await?;
        }
        Ok(())
    }
}

impl Entry {
    fn parse(line: &Path) -> Option<Self> {
        let mut parts = line.as_os_str().as_bytes().splitn(2, |byte| *byte == b'\t');
        let fields: Vec<_> = str::from_utf8(parts.next()?).ok()?.split(' ').collect();
        let [tag, mode, object, stage] = fields[..] else { return None };
        let path = parts.next()?;
        Some(Self {
            path: OsStr::from_bytes(path).into(),
            object: object.into(),
            is_submodule: mode == SUBMODULE_MODE,
            is_unmerged: stage != "0",
            is_skipped: tag.eq_ignore_ascii_case("s"),
            is_assumed_unchanged: tag.starts_with(char::is_lowercase),
            index_info: [format!("{mode} {object} {stage}\t").as_bytes(), path, b"\0"].concat(),
        })
    }
}

impl Worktree {
    /// Stages every file that git does not ignore in a copy of the index, which has these entries. Returns git for the copy.
    pub(super) async fn stage_all(&self, entries: &[Entry]) -> Result<Git> {
        let index = self.git.directory.join("index");
        let copy = self.git.directory.join(format!("althing-index-{:x}", fastrand::u64(..)));
        fs::copy(&index, &copy).context("cannot read its index")?;
        // Git compares the content of files that are as new as the index, so the copy must not look newer.
        File::open(&copy)?.set_modified(fs::metadata(&index)?.modified()?)?;
        let git = self.git.with("GIT_INDEX_FILE", copy);

        let top = &self.record.path;
        reveal_hidden_files(&git, top, entries).await?;
        if entries.iter().any(|it| it.path.ends_with(".gitattributes")) {
            git.for_files(&["update-index", "--assume-unchanged"], unfiltered(&git).await?.iter()).await?;
        }
        // Git only warns of a folder that it cannot read, and would leave its files out.
        let added = git.output(&["add", "--all"]).await?;
        if !added.status.success() || text(&added.stderr).contains("Permission denied") {
            return Err(failure(&["add"], &added));
        }
        let mut edited: Vec<_> = self.record.prepared.iter().collect();
        edited.retain(|(file, stamp)| Stamp::of(&top.join(file)).is_some_and(|now| now != **stamp));
        if !edited.is_empty() {
            let unchanged = self.unchanged_setup().await?;
            edited.retain(|(file, _)| !unchanged.contains(*file));
        }
        git.for_files(&["update-index", "--add"], edited.iter().map(|it| it.0)).await?;
        Ok(git)
    }
}

/// Makes git read the files that are marked `assume-unchanged`, and the existing ones that are marked `skip-worktree`.
///
/// Clearing these flags is not enough. Git would trust the cached size and timestamps, and so miss an edit that kept the size
/// and happened in the same second as the previous write. Replacing an index entry clears its stat data too.
async fn reveal_hidden_files(git: &Git, top: &Path, entries: &[Entry]) -> Result<()> {
    let exists = |entry: &Entry| top.join(&entry.path).symlink_metadata().is_ok();
    let hidden = entries.iter().filter(|it| if it.is_skipped { exists(it) } else { it.is_assumed_unchanged });

    let input: Vec<u8> = hidden.flat_map(|it| &it.index_info).copied().collect();
    git.replace_entries(&input).await
}

/// The files that only look modified, because they were committed before an attribute such as `text` applied to them.
async fn unfiltered(git: &Git) -> Result<Vec<PathBuf>> {
    let mut modified = git.changes(&["diff-files"]).await?;
    let is_plain = |name: &str| !name.contains(['"', '\n', '\r']);
    modified.retain(|it| {
        it.old_mode == it.mode && it.mode.starts_with("100") && it.path.to_str().is_some_and(is_plain)
    });
    let names: String = modified.iter().map(|it| format!("{}\n", it.path.display())).collect();
    let objects = text(&git.pipe(&["hash-object", "--no-filters", "--stdin-paths"], names.as_bytes()).await?);
    let same =
        modified.into_iter().zip(objects.lines()).filter(|(change, object)| change.old_object == *object);
    Ok(same.map(|(change, _)| change.path).collect())
}
