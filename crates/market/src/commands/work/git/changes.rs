//! Lists the changes of an attempt, and refuses those that would harm the branch or the user's checkout.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Component, Path, PathBuf};

use anyhow::{Context, Result, ensure};

use super::command::{Git, text};
use super::{Repository, Worktree};
use crate::commands::work::attempt::Failed;

const LINK_MODE: &str = "120000";
const MISSING_MODE: &str = "000000";

#[derive(PartialEq, Eq)]
pub(crate) struct Change {
    /// Relative to the top of the worktree.
    pub(crate) path: PathBuf,
    pub(super) old_mode: String,
    pub(super) mode: String,
    pub(super) old_object: String,
    pub(super) object: String,
}

impl Change {
    pub(crate) fn is_addition(&self) -> bool {
        self.old_mode == MISSING_MODE
    }

    pub(super) fn is_deletion(&self) -> bool {
        self.mode == MISSING_MODE
    }
}

impl Git {
    /// Runs `git log` or one of git's `diff-*` commands.
    pub(super) async fn changes(&self, arguments: &[&str]) -> Result<Vec<Change>> {
        let options = ["-r", "-z", "--raw", "--no-renames", "--ignore-submodules=none", "--"];
        let items = self.list(&[arguments, &options].concat()).await?;
        let parse = |pair: &[PathBuf]| {
            let mut fields = pair[0].to_str()?.strip_prefix(':')?.split(' ').map(String::from);
            let mut next = || fields.next();
            Some(Change {
                path: pair[1].clone(),
                old_mode: next()?,
                mode: next()?,
                old_object: next()?,
                object: next()?,
            })
        };
        let (pairs, _) = items.as_chunks::<2>();
        pairs.iter().map(|pair| parse(pair).context("cannot read git's list of changes")).collect()
    }

    /// The paths that `git diff-tree` lists.
    pub(super) async fn changed_paths(&self, arguments: &[&str]) -> Result<BTreeSet<PathBuf>> {
        Ok(self.changes(&[&["diff-tree"], arguments].concat()).await?.into_iter().map(|it| it.path).collect())
    }

    /// The number of lines in a file's patch between two commits.
    pub(super) async fn distance(&self, one: &str, other: &str, file: &Path) -> Result<usize> {
        let file = format!(":(literal){}", file.display());
        Ok(self.run(&["diff-tree", "-r", "--unified=0", one, other, "--", &file]).await?.lines().count())
    }
}

impl Repository {
    /// What `work` changes since the start of a worktree.
    pub(crate) async fn review(&self, worktree: &Worktree, work: &str) -> Result<Vec<Change>> {
        let changes = self.git.changes(&["diff-tree", &worktree.record.start, work]).await?;
        for change in &changes {
            let name = change.path.display();
            if change.mode == LINK_MODE {
                let target = self.git.run(&["cat-file", "blob", &change.object]).await?;
                ensure!(
                    !self.is_local_link(worktree, &change.path, Path::new(&target)),
                    Failed(format!(
                        "it has left {name}, a symbolic link to {target} on this machine. Remove it, or let --setup create it"
                    ))
                );
            }
        }
        if !changes.is_empty() {
            worktree.refuse_markers(work).await?;
        }
        Ok(changes)
    }

    /// Whether a link leaves the tree, and leads into the user's checkout or this worktree. After a merge, it would point
    /// at itself or at nothing.
    fn is_local_link(&self, worktree: &Worktree, link: &Path, target: &Path) -> bool {
        let steps_up = target.components().filter(|it| *it == Component::ParentDir).count();
        let resolved = fs::canonicalize(worktree.record.path.join(link)).unwrap_or_default();
        let mut tops = self.checkout().into_iter().chain([worktree.record.path.as_path()]);
        (target.is_absolute() || steps_up >= link.components().count())
            && tops.any(|top| target.starts_with(top) || resolved.starts_with(top))
    }
}

impl Worktree {
    /// `git diff --check` alone would also take the underline of a heading for a marker.
    async fn refuse_markers(&self, work: &str) -> Result<()> {
        let start = &self.record.start;
        for path in self.git.changed_paths(&["--text", "-G^(<{7}|>{7}) ", start, work]).await? {
            let file = format!(":(literal){}", path.display());
            let problems = self.git.output(&["diff-tree", "-r", "--check", start, work, "--", &file]).await?;
            ensure!(
                !text(&problems.stdout).contains("leftover conflict marker"),
                Failed(format!(
                    "it has left conflict markers in {}. If they belong there, give the file the git attribute \
                     `conflict-marker-size=32`",
                    path.display()
                ))
            );
        }
        Ok(())
    }
}
