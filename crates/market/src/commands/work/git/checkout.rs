//! Reads the user's checkout, and tells the user what agents don't get from it.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::Result;
use serde::{Deserialize, Serialize};

use super::command::Git;
use super::{Repository, listed, warn};

#[derive(Clone, Default, Serialize, Deserialize)]
pub(super) struct Checkout {
    /// Its top folder, unless the repository is bare.
    path: Option<PathBuf>,
    /// Its branch when the command began, or its commit if it had no branch.
    pub(super) head: Option<String>,
}

pub(super) struct Head {
    pub(super) name: String,
    pub(super) commit: String,
}

impl Checkout {
    pub(super) async fn here() -> Result<Self> {
        let git = Git::here();
        let head = match git.query(&["symbolic-ref", "--quiet", "HEAD"]).await? {
            None => git.resolve("HEAD").await?,
            branch => branch,
        };
        Ok(Self { path: git.run(&["rev-parse", "--show-toplevel"]).await.ok().map(PathBuf::from), head })
    }
}

impl Repository {
    /// The top folder of the user's checkout.
    pub(crate) fn checkout(&self) -> Option<&Path> {
        self.checkout.path.as_deref()
    }

    /// That folder and git for it, unless the user has removed it.
    pub(super) fn users_git(&self) -> Option<(&Path, Git)> {
        let top = self.checkout().filter(|top| top.join(".git").exists())?;
        Some((top, self.git.at(top.join(".git"), top)))
    }

    /// Warns of uncommitted files and of hooks. This is only advice, so errors don't stop the work.
    pub(crate) async fn advise(&self) {
        let Some((top, git)) = self.users_git() else { return };
        let status =
            git.list(&["status", "--porcelain", "-z", "--no-renames", "-unormal"]).await.unwrap_or_default();
        let files =
            listed(status.iter().filter_map(|entry| entry.to_string_lossy().get(3..).map(String::from)));
        if !files.is_empty() {
            warn(format_args!("agents don't get your uncommitted changes: {files}"));
        }
        // The last value is the one that disables hooks for our commands.
        let folders =
            git.list(&["config", "-z", "--path", "--get-all", "core.hooksPath"]).await.unwrap_or_default();
        let folder = folders.iter().nth_back(1).map_or(self.git.directory.join("hooks"), |it| top.join(it));
        let hooks = fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.file_name());
        let hooks = listed(hooks.filter(|name| !name.to_string_lossy().contains('.')));
        if !hooks.is_empty() {
            warn(format_args!(
                "your git hooks don't run for agents' work ({hooks}). Put what must pass into --check"
            ));
        }
    }

    /// The user's branch or commit that agents follow. If that branch is deleted or renamed, the current one takes its place.
    pub(super) async fn users_head(&self) -> Result<Option<Head>> {
        let Some(name) = self.checkout.head.clone() else { return Ok(None) };
        if let Some(commit) = self.git.resolve(&name).await? {
            return Ok(Some(Head { name, commit }));
        }
        let Some((_, git)) = self.users_git() else { return Ok(None) };
        let name = git.query(&["symbolic-ref", "--quiet", "HEAD"]).await?;
        let commit = git.resolve("HEAD").await?;
        Ok(commit.map(|commit| Head { name: name.unwrap_or_else(|| commit.clone()), commit }))
    }

    /// The latest commit of the user's branch.
    pub(super) async fn users_commit(&self) -> Result<Option<String>> {
        Ok(self.users_head().await?.map(|head| head.commit))
    }
}
