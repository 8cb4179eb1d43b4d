//! Finds work in nested repositories. A commit records only their `HEAD`, so that work would vanish with the worktree.

use std::fs;
use std::path::Path;

use anyhow::{Result, ensure};

use super::Worktree;
use super::command::Git;
use super::index::Entry;

impl Worktree {
    /// Fails unless every submodule in this index can be cloned again as it is.
    pub(super) async fn check_submodules(&self, staged: &Git) -> Result<()> {
        for Entry { path, object, .. } in staged.entries().await?.iter().filter(|it| it.is_submodule) {
            let name = path.display();
            let folder = self.record.path.join(path);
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
            ensure!(
                is_visible && is_clean(staged, &folder, old.as_deref()).await?,
                "it has changed the submodule {name}, where only pushed commits can be merged"
            );
        }
        Ok(())
    }
}

async fn is_registered(git: &Git, path: &Path) -> Result<bool> {
    let paths = git
        .query(&["config", "-z", "--file", ".gitmodules", "--get-regexp", r"^submodule\..*\.path$"])
        .await?;
    Ok(paths.is_some_and(|paths| paths.contains(&format!("\n{}\0", path.display()))))
}

/// Whether a submodule has no changed files, and no commits or stashes besides `known` and those of its remotes.
async fn is_clean(outer: &Git, folder: &Path, known: Option<&str>) -> Result<bool> {
    if !folder.join(".git").exists() {
        return Ok(!folder.exists() || fs::read_dir(folder)?.next().is_none());
    }
    let git = outer.at(folder.join(".git"), folder);
    let unpushed =
        ["rev-list", "-1", "--ignore-missing", "HEAD", "refs/stash", "--branches", "--not", "--remotes"];
    if !git.run(&["status", "--porcelain", "-unormal", "--ignore-submodules=none"]).await?.is_empty()
        || !git.run(&[&unpushed[..], known.as_slice(), &["--"]].concat()).await?.is_empty()
    {
        return Ok(false);
    }
    for entry in git.entries().await?.iter().filter(|it| it.is_submodule) {
        if !Box::pin(is_clean(&git, &folder.join(&entry.path), Some(&entry.object))).await? {
            return Ok(false);
        }
    }
    Ok(true)
}
