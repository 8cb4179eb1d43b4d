//! Finds work in nested repositories. A commit records only their `HEAD`, so that work would vanish with the worktree.

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::fs;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

use anyhow::{Result, ensure};

use super::Worktree;
use super::command::{Git, failure, items, terminated};
use super::index::Entry;
use super::record::Stamp;

/// How submodules differ from their commits. Paths are relative to the top of the worktree.
#[derive(Default)]
struct Differences {
    changed: Vec<PathBuf>,
    untracked: Vec<PathBuf>,
    /// Whether there are commits or stashes that their remotes lack, or files in one that is not checked out.
    has_other_work: bool,
}

impl Worktree {
    /// Remembers what `--setup` has left in submodules, such as build products. That is not the agent's work.
    pub(super) async fn remember_submodules(&mut self) -> Result<()> {
        let top = &self.record.path;
        let mut found = Differences::default();
        if top.join(".gitmodules").exists() {
            for Entry { path, object, .. } in self.git.entries().await?.iter().filter(|it| it.is_submodule) {
                found.add(&self.git, top, path, Some(object)).await?;
            }
        }
        let files = [found.changed, found.untracked].into_iter().flatten().filter(|it| it.to_str().is_some());
        self.record.prepared_in_submodules = files.map(|it| (it.clone(), Stamp::of(&top.join(it)))).collect();
        Ok(())
    }

    /// Fails unless every submodule in this index can be cloned again as it is, except for new files. A build leaves those
    /// as often as an agent does, so they are returned, unless the submodule or the repository around it ignores them.
    pub(super) async fn check_submodules(&self, staged: &Git) -> Result<Vec<PathBuf>> {
        let top = &self.record.path;
        let is_agents = |file: &PathBuf| {
            self.record.prepared_in_submodules.get(file) != Some(&Stamp::of(&top.join(file)))
        };
        let mut new_files = Vec::new();
        for Entry { path, object, .. } in staged.entries().await?.iter().filter(|it| it.is_submodule) {
            let name = path.display();
            let folder = top.join(path);
            let old = staged
                .query(&["rev-parse", "--quiet", "--verify", &format!("{}:{name}", self.record.start)])
                .await?;
            let is_unchanged = old.as_ref() == Some(object);
            ensure!(
                is_unchanged || is_registered(staged, path).await?,
                "it has created a repository inside the worktree, in {name}"
            );
            // After `git submodule deinit`, a new commit exists only in the folder `modules`.
            let is_visible =
                is_unchanged || folder.join(".git").exists() || !self.git.directory.join("modules").exists();
            let mut found = Differences::default();
            found.add(staged, top, path, old.as_deref()).await?;
            ensure!(
                is_visible && !found.has_other_work && !found.changed.iter().any(is_agents),
                "it has changed the submodule {name}, where only pushed commits can be merged"
            );
            new_files.extend(found.untracked.into_iter().filter(is_agents));
        }
        not_ignored(staged, new_files).await
    }
}

impl Differences {
    /// Inspects a submodule and those within it. Its commit `known` needs no remote.
    async fn add(&mut self, outer: &Git, top: &Path, path: &Path, known: Option<&str>) -> Result<()> {
        let folder = top.join(path);
        if !folder.join(".git").exists() {
            self.has_other_work |= folder.exists() && fs::read_dir(folder)?.next().is_some();
            return Ok(());
        }
        let git = outer.at(folder.join(".git"), &folder);
        let unpushed =
            ["rev-list", "-1", "--ignore-missing", "HEAD", "refs/stash", "--branches", "--not", "--remotes"];
        self.has_other_work |=
            !git.run(&[&unpushed[..], known.as_slice(), &["--"]].concat()).await?.is_empty();
        let status = ["status", "--porcelain", "-z", "--no-renames", "-uall", "--ignore-submodules=dirty"];
        for entry in git.list(&status).await? {
            let Some((code, name)) = entry.as_os_str().as_bytes().split_at_checked(3) else { continue };
            let file = path.join(OsStr::from_bytes(name));
            // A folder is another repository, or a submodule at another commit.
            self.has_other_work |= top.join(&file).symlink_metadata().is_ok_and(|it| it.is_dir());
            if code == b"?? " { &mut self.untracked } else { &mut self.changed }.push(file);
        }
        for entry in git.entries().await?.iter().filter(|it| it.is_submodule) {
            Box::pin(self.add(&git, top, &path.join(&entry.path), Some(&entry.object))).await?;
        }
        Ok(())
    }
}

async fn not_ignored(git: &Git, mut files: Vec<PathBuf>) -> Result<Vec<PathBuf>> {
    if !files.is_empty() {
        let arguments = ["check-ignore", "--no-index", "-z", "--stdin"];
        let output = git.execute(&arguments, &terminated(files.iter())).await?;
        ensure!(matches!(output.status.code(), Some(0 | 1)), failure(&arguments, &output));
        let ignored: BTreeSet<_> = items(&output.stdout).collect();
        files.retain(|file| !ignored.contains(file));
    }
    Ok(files)
}

async fn is_registered(git: &Git, path: &Path) -> Result<bool> {
    let paths = git
        .query(&["config", "-z", "--file", ".gitmodules", "--get-regexp", r"^submodule\..*\.path$"])
        .await?;
    Ok(paths.is_some_and(|paths| paths.contains(&format!("\n{}\0", path.display()))))
}
