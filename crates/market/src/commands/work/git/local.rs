//! Keeps *local files* off the branch: those of `--setup`, which may hold secrets, and those that the user's checkout
//! has and ignores, which `git merge` would overwrite without asking.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::ErrorKind;
use std::ops::RangeInclusive;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

use anyhow::Result;

use super::command::{Git, items, terminated, text};
use super::index::SUBMODULE_MODE;
use super::record::Record;
use super::{Change, Repository, Worktree, listed};

/// Lists the setup's files that stay local even if the agent changes them. With all of `node_modules`, they would make
/// the [`Record`] too large.
const LOCAL_FILES: &str = "althing-local-files";
/// A git index with the hashes of the setup's files.
const SETUP_INDEX: &str = "althing-setup-index";
const IGNORED: [&str; 5] = ["ls-files", "-z", "--others", "--ignored", "--exclude-standard"];
const IGNORED_IN_INDEX: [&str; 5] = ["ls-files", "-z", "--cached", "--ignored", "--exclude-standard"];
/// Lists the untracked files, ignored or not. A folder without tracked files is one entry.
const UNTRACKED: [&str; 4] = ["ls-files", "-z", "--others", "--directory"];
/// The sizes at which a file is recognised by its content. Smaller files are often equal by chance.
const SECRET_BYTES: RangeInclusive<u64> = 8..=1 << 20;
/// In an untracked folder with more files, none is recognised by content. They are packages, which an agent may copy.
const MAX_FILES_IN_FOLDER: usize = 100;

impl Repository {
    /// Records the paths and hashes of the setup's files. `others` are those that git does not ignore.
    pub(super) async fn remember_setup(&self, worktree: &mut Worktree, others: &[PathBuf]) -> Result<()> {
        let index = worktree.setup_index();
        let Worktree { git, record, .. } = worktree;
        let top = &record.path;
        let ignored = git.list(&IGNORED).await?;
        let mut originals = BTreeSet::new();
        if let Some((checkout, git)) = self.users_git().filter(|_| !others.is_empty()) {
            let untracked = git.list(&UNTRACKED).await?;
            originals.extend(untracked.iter().filter_map(|file| content(&checkout.join(file))));
        }
        let private = others.iter().filter(|file| {
            file.iter().any(|name| name.as_bytes().starts_with(b"."))
                || self.checkout().is_some_and(|checkout| checkout.join(file).exists())
                || content(&top.join(file)).is_some_and(|content| originals.contains(&content))
        });
        let local: BTreeSet<_> = ignored.iter().chain(private).collect();
        fs::write(git.directory.join(LOCAL_FILES), terminated(local.iter().copied()))?;

        let all: BTreeSet<_> = ignored.iter().chain(others).cloned().collect();
        let mut secrets = BTreeSet::new();
        for entry in git.list(&UNTRACKED).await? {
            let files = all.range(entry.clone()..).take_while(|file| file.starts_with(&entry));
            if files.clone().nth(MAX_FILES_IN_FOLDER).is_none() {
                secrets.extend(files.filter(|file| content(&top.join(file)).is_some()));
            }
        }
        let is_readable = |file: &&PathBuf| {
            let path = top.join(file);
            path.is_symlink() || path.is_file() && File::open(path).is_ok()
        };
        let hashed = others.iter().chain(secrets.iter().copied()).filter(is_readable);
        index.for_files(&["update-index", "--add", "--info-only"], hashed).await?;
        // A `.env` that equals the tracked `.env.example` is no secret.
        let tracked: BTreeSet<_> = git.entries().await?.into_iter().map(|entry| entry.object).collect();
        // The index has only the text of a symbolic link, but `cp` copies the content behind it.
        let links = secrets.iter().copied().filter(|file| top.join(file).is_symlink());
        let linked = hash_contents(git, links).await?;
        let indexed = index.entries().await?.into_iter().map(|entry| (entry.path, entry.object));
        let mut local_secrets = Vec::new();
        for (path, object) in indexed.chain(linked) {
            if secrets.contains(&path) && !tracked.contains(&object) {
                record.copies.entry(object).or_insert(path.display().to_string());
                if local.contains(&path) {
                    local_secrets.push(path);
                }
            }
        }
        worktree.remember_originals(&local_secrets)
    }

    /// Undoes the changes to local files in an index, so that not even a snapshot has them. Returns those changes.
    pub(super) async fn unstage_local(&self, worktree: &Worktree, staged: &Git) -> Result<Vec<Change>> {
        let changes = staged.changes(&["diff-index", "--cached", &worktree.record.start]).await?;
        let changes = self.only_local(worktree, changes).await?;
        let mut entries = Vec::new();
        for Change { old_mode, old_object, path, .. } in &changes {
            entries
                .extend(format!("{old_mode} {old_object}\t").bytes().chain(terminated([path].into_iter())));
        }
        staged.replace_entries(&entries).await?;
        Ok(changes)
    }

    /// The changes that would put a local file on the branch.
    pub(super) async fn only_local(
        &self,
        worktree: &Worktree,
        mut changes: Vec<Change>,
    ) -> Result<Vec<Change>> {
        let mut paths = self.overwriting(&changes).await?;
        match fs::read(worktree.git.directory.join(LOCAL_FILES)) {
            Err(error) if error.kind() == ErrorKind::NotFound => {}
            files => paths.extend(items(&files?)),
        }
        let Record { copies, path: top, .. } = &worktree.record;
        // A copy whose lines have changed is known only by its name: if that is hidden, or if the original has left with tracked files.
        let is_named = |file: &&Path| {
            let name = file.file_name().unwrap_or_default().as_bytes();
            let folder = file.parent().filter(|folder| *folder != Path::new("") && !top.join(file).exists());
            let is_neighbour = |change: &Change| {
                change.is_deletion() && folder.is_some_and(|folder| change.path.starts_with(folder))
            };
            paths.contains(*file)
                && (name.starts_with(b".") && !name.starts_with(b".git") || changes.iter().any(is_neighbour))
        };
        let names: BTreeSet<_> =
            copies.values().map(Path::new).filter(is_named).map(Path::file_name).collect();
        let exposed = worktree.exposed_setup().await?;
        let changed_copies = worktree.changed_copies(&changes).await?;
        changes.retain(|change| {
            !change.is_deletion() && paths.contains(&change.path)
                || exposed.get(&change.path) == Some(&change.object)
                || copies.get(&change.object).is_some_and(|name| Path::new(name) != change.path)
                || changed_copies.contains(&change.object)
                || change.is_addition() && names.contains(&change.path.file_name())
        });
        Ok(changes)
    }

    /// Warns if a merge of `commit` would overwrite an ignored file, which the user may have created since `fork`.
    pub(super) async fn warn_of_overwriting(&self, fork: &str, commit: &str) -> Result<()> {
        let added = self.git.changes(&["diff-tree", "--diff-filter=A", fork, commit]).await?;
        let (files, branch) = (listed(self.overwriting(&added).await?), &self.branch);
        if !files.is_empty() {
            let text = format!(
                "`git merge {branch}` would overwrite files that you ignore, without asking: {files}"
            );
            self.warn_once("overwriting", text);
        }
        Ok(())
    }

    /// The paths of the changes that would overwrite an ignored file or folder in the user's checkout.
    async fn overwriting(&self, changes: &[Change]) -> Result<BTreeSet<PathBuf>> {
        let Some((top, git)) = self.users_git() else { return Ok(BTreeSet::new()) };
        let is_taken = |file: &&PathBuf| {
            file.ancestors().any(|path| {
                top.join(path).symlink_metadata().is_ok_and(|found| path == *file || !found.is_dir())
            })
        };
        // A submodule leaves an existing folder alone.
        let files = changes.iter().filter(|change| !change.is_deletion() && change.mode != SUBMODULE_MODE);
        let mut files: BTreeSet<_> = files.map(|change| &change.path).filter(is_taken).cloned().collect();
        if !files.is_empty() {
            let ignored =
                git.list(&[&IGNORED[..], &["--directory", "--no-empty-directory"]].concat()).await?;
            let ignored = BTreeSet::from_iter(ignored);
            files.retain(|file| {
                file.ancestors().any(|path| ignored.contains(path))
                    || ignored.range(file.clone()..).next().is_some_and(|below| below.starts_with(file))
            });
        }
        Ok(files)
    }
}

impl Worktree {
    /// The setup's files whose content is still the same.
    pub(super) async fn unchanged_setup(&self) -> Result<BTreeSet<PathBuf>> {
        let index = self.setup_index();
        let mut files: BTreeSet<_> = index.list(&["ls-files", "-z"]).await?.into_iter().collect();
        for file in index.list(&["-c", "core.fileMode=false", "ls-files", "-z", "--modified"]).await? {
            files.remove(&file);
        }
        Ok(files)
    }

    /// The tracked files that git would ignore, as after `git add --force`.
    pub(crate) async fn forced_files(&self) -> Result<Vec<PathBuf>> {
        self.git.list(&IGNORED_IN_INDEX).await
    }

    /// The setup's files that git adds without `--force`, and their first hashes. `info/exclude` lists them, but a pattern
    /// such as `!*.json` in a `.gitignore` takes precedence.
    async fn exposed_setup(&self) -> Result<BTreeMap<PathBuf, String>> {
        let mut files = BTreeMap::new();
        if self.git.directory.join(SETUP_INDEX).exists() {
            let index = self.setup_index();
            files.extend(index.entries().await?.into_iter().map(|entry| (entry.path, entry.object)));
            for file in index.list(&IGNORED_IN_INDEX).await? {
                files.remove(&file);
            }
        }
        Ok(files)
    }

    fn setup_index(&self) -> Git {
        self.git.with("GIT_INDEX_FILE", self.git.directory.join(SETUP_INDEX))
    }
}

/// Each file with the hash of its content. This follows symbolic links, and stores nothing.
async fn hash_contents(git: &Git, files: impl Iterator<Item = &PathBuf>) -> Result<Vec<(PathBuf, String)>> {
    let files: Vec<_> = files.cloned().collect();
    if files.is_empty() {
        return Ok(Vec::new());
    }
    // The command has no `-z`, but it reads any name in quotes with octal escapes.
    let mut names = String::new();
    for file in &files {
        names.push('"');
        names.extend(file.as_os_str().as_bytes().iter().map(|byte| format!("\\{byte:03o}")));
        names.push_str("\"\n");
    }
    let objects = text(&git.pipe(&["hash-object", "--stdin-paths"], names.as_bytes()).await?);
    Ok(files.into_iter().zip(objects.lines().map(String::from)).collect())
}

/// The content of a regular file whose size is within [`SECRET_BYTES`].
fn content(file: &Path) -> Option<Vec<u8>> {
    file.metadata().ok().filter(|found| found.is_file() && SECRET_BYTES.contains(&found.len()))?;
    fs::read(file).ok()
}
