//! Keeps files such as `.env` off the branch. They may hold secrets, and `git merge` overwrites an ignored file without asking.

use std::collections::BTreeSet;
use std::fs;
use std::io::ErrorKind;
use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};

use anyhow::{Result, ensure};

use super::command::{Git, items, terminated, text};
use super::index::{Entry, SUBMODULE_MODE};
use super::{Change, Repository, Worktree, listed};
use crate::commands::work::attempt::Failed;

/// Lists the files of the setup that no commit may have. A record would be too large with all of `node_modules`.
const LOCAL_FILES: &str = "althing-local-files";
const IGNORED: [&str; 5] = ["ls-files", "-z", "--others", "--ignored", "--exclude-standard"];
/// The sizes at which a copy is recognised by its content. Smaller files are often equal by chance.
const SECRET_BYTES: RangeInclusive<u64> = 8..=1 << 20;
/// Keeps a command line short enough for every system.
const MAX_PATHS_PER_COMMAND: usize = 100;

impl Repository {
    /// Remembers the setup's ignored files, and those of its `others` that are copies of the user's files.
    pub(super) async fn remember_local_files(
        &self,
        worktree: &mut Worktree,
        others: &[PathBuf],
    ) -> Result<()> {
        let mut local = worktree.git.list(&IGNORED).await?;
        let originals = self.loose_files().await?;
        let sizes: BTreeSet<_> = originals.iter().map(|content| content.len() as u64).collect();
        let top = &worktree.record.path;
        let is_copy = |file: &&PathBuf| {
            let path = top.join(file);
            path.symlink_metadata().is_ok_and(|it| it.is_file() && sizes.contains(&it.len()))
                && fs::read(path).is_ok_and(|content| originals.contains(&content))
        };
        let copies: Vec<_> = local.iter().chain(others).filter(is_copy).cloned().collect();
        if !copies.is_empty() {
            // A `.env` that equals the tracked `.env.example` is no secret.
            let tracked: BTreeSet<_> =
                worktree.git.entries().await?.into_iter().map(|it| it.object).collect();
            for file in &copies {
                let object =
                    worktree.git.pipe(&["hash-object", "--stdin"], &fs::read(top.join(file))?).await?;
                let copy = (text(&object), file.display().to_string());
                worktree.record.copies.extend((!tracked.contains(&copy.0)).then_some(copy));
            }
        }
        let content = |top: &Path, file: &Path| fs::read(top.join(file)).ok().filter(|it| !it.is_empty());
        let is_in_same_place = |file: &&PathBuf| {
            let original = self.checkout().and_then(|top| content(top, file));
            original.is_some() && original == content(top, file)
        };
        local.extend(others.iter().filter(is_in_same_place).cloned().chain(copies));
        Ok(fs::write(worktree.git.directory.join(LOCAL_FILES), terminated(local.iter()))?)
    }

    /// The contents of the user's untracked and ignored files, except within folders that are untracked or ignored.
    async fn loose_files(&self) -> Result<BTreeSet<Vec<u8>>> {
        let Some(top) = self.checkout().filter(|top| top.join(".git").exists()) else {
            return Ok(BTreeSet::new());
        };
        let status = [
            "status",
            "--porcelain",
            "-z",
            "--no-renames",
            "-unormal",
            "--ignored=matching",
            "--ignore-submodules",
        ];
        let entries = self.git.at(top.join(".git"), top).list(&status).await?;
        let read = |entry: &PathBuf| {
            let entry = entry.to_str()?;
            let path = top.join(entry.strip_prefix("!! ").or_else(|| entry.strip_prefix("?? "))?);
            path.metadata().ok().filter(|it| it.is_file() && SECRET_BYTES.contains(&it.len()))?;
            fs::read(path).ok()
        };
        Ok(entries.iter().filter_map(read).collect())
    }

    /// Refuses the commits in this range if they have one of the setup's copies under another name.
    pub(super) async fn refuse_copies(&self, worktree: &Worktree, range: &[&str]) -> Result<()> {
        let copies = &worktree.record.copies;
        if !copies.is_empty() {
            let objects = self.git.run(&[&["rev-list", "--objects"], range].concat()).await?;
            let exposed = listed(objects.lines().filter_map(|line| copies.get(line.split(' ').next()?)));
            ensure!(exposed.is_empty(), Failed(exposure(&exposed)));
        }
        Ok(())
    }

    /// The user may have created an ignored file after the branch got one of that name.
    pub(super) async fn warn_of_overwriting(&self, fork: &str, commit: &str) -> Result<()> {
        let added = self.git.changes(&["diff-tree", "--diff-filter=A", fork, commit]).await?;
        let added = added.into_iter().filter(|it| it.mode != SUBMODULE_MODE).map(|it| it.path).collect();
        let files = listed(self.ignored_in_the_way(&added).await?);
        if !files.is_empty() {
            let text = format!(
                "`git merge {}` would overwrite files that you ignore, without asking: {files}",
                self.branch
            );
            self.warn_once("overwriting", text);
        }
        Ok(())
    }

    /// Refuses these new commits if they have a local file of the setup, or would overwrite a file that the user ignores.
    /// A file that a later commit removes is still in the history, and a rebase would write it.
    pub(super) async fn refuse_ignored(
        &self,
        worktree: &Worktree,
        commits: &str,
        changes: &[Change],
    ) -> Result<()> {
        let options =
            ["-r", "-z", "-c", "--root", "--no-renames", "--no-commit-id", "--name-only", "--diff-filter=A"];
        let input: String = commits.lines().flat_map(|commit| [commit, "\n"]).collect();
        let added =
            self.git.pipe(&[&["diff-tree", "--stdin"][..], &options].concat(), input.as_bytes()).await?;
        let mut files: BTreeSet<_> = items(&added).collect();
        files.extend(changes.iter().filter(|it| !it.is_deletion()).map(|it| it.path.clone()));
        // A submodule leaves an existing folder alone.
        changes.iter().filter(|it| it.mode == SUBMODULE_MODE).for_each(|it| _ = files.remove(&it.path));

        let exposed = listed(worktree.local_files()?.intersection(&files));
        ensure!(exposed.is_empty(), Failed(exposure(&exposed)));
        let overwritten = listed(self.ignored_in_the_way(&files).await?);
        ensure!(
            overwritten.is_empty(),
            Failed(format!(
                "its commits would overwrite files that git ignores in the user's checkout: {overwritten}. Leave these \
                 paths out of every commit. To let git track such a file, the user must commit it or move it away"
            ))
        );
        Ok(())
    }

    /// The ignored files in the user's checkout that are at, above or below these paths.
    async fn ignored_in_the_way(&self, files: &BTreeSet<PathBuf>) -> Result<BTreeSet<PathBuf>> {
        let Some(top) = self.checkout() else { return Ok(BTreeSet::new()) };
        let is_in_the_way = |path: &Path, file: &Path| {
            top.join(path).symlink_metadata().is_ok_and(|found| path == file || !found.is_dir())
        };
        let paths = files.iter().flat_map(|file| file.ancestors().filter(move |it| is_in_the_way(it, file)));
        let paths: Vec<_> = paths.filter(|path| *path != Path::new("")).collect();
        let git = self.git.at(top.join(".git"), top);
        let mut ignored = BTreeSet::new();
        for paths in paths.chunks(MAX_PATHS_PER_COMMAND) {
            ignored.extend(git.list_in(&IGNORED, paths).await?);
        }
        Ok(ignored)
    }
}

impl Worktree {
    /// Takes the setup's local files out of an index, so that not even a snapshot has them. Says why, if there were any.
    pub(super) async fn unstage_local_files(&self, staged: &Git) -> Result<Option<String>> {
        let local = self.local_files()?;
        if local.is_empty() {
            return Ok(None);
        }
        let is_local =
            |entry: &Entry| local.contains(&entry.path) || self.record.copies.contains_key(&entry.object);
        let exposed: Vec<_> =
            staged.entries().await?.into_iter().filter(is_local).map(|it| it.path).collect();
        staged.for_files(&["update-index", "--force-remove"], exposed.iter()).await?;
        Ok((!exposed.is_empty()).then(|| exposure(&listed(exposed))))
    }

    /// The tracked files that git would ignore, as after `git add --force`.
    pub(crate) async fn forced_files(&self) -> Result<Vec<PathBuf>> {
        self.git.list(&["ls-files", "-z", "--cached", "--ignored", "--exclude-standard"]).await
    }

    fn local_files(&self) -> Result<BTreeSet<PathBuf>> {
        match fs::read(self.git.directory.join(LOCAL_FILES)) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(BTreeSet::new()),
            files => Ok(items(&files?).collect()),
        }
    }
}

fn exposure(files: &str) -> String {
    format!(
        "it would commit local files of --setup, which may hold secrets: {files}. Git must go on ignoring them, and no \
         commit may have them"
    )
}
