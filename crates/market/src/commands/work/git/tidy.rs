//! Removes the worktrees of attempts that have ended. Nothing else removes a worktree, and this saves it first.

use std::fs::{self, Permissions};
use std::io;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use anyhow::Result;
use axum::http::StatusCode;
use serde::Deserialize;
use tokio::task::spawn_blocking;

use super::record::Offer;
use super::{Holder, Repository, Worktree, missing_is_fine, warn};
use crate::commands::work::link::{Link, is_refused};

#[derive(Deserialize)]
struct Status {
    state: String,
    agent: Option<String>,
}

impl Repository {
    /// Brings the branch up to date, and removes what ended attempts of any worker have left.
    pub(crate) async fn tidy(&self, link: &Link) -> Result<()> {
        let mut ended = Vec::new();
        for worktree in self.records()?.iter().filter_map(|path| self.claim(path)) {
            if !is_held(&worktree, link).await? {
                ended.push(worktree);
            }
        }
        // The ref of a merge may be all that keeps the recorded head reachable, so it is deleted after the update.
        let head = self.update(link).await?.commit;
        for mut worktree in ended {
            if let Err(error) = self.remove(&mut worktree, &head).await {
                warn(format_args!("cannot remove {}: {error:#}", worktree.record.path.display()));
            }
        }
        Ok(())
    }

    /// Saves what a holder has left. No process of ours has seen its attempt end: a worker may have been
    /// killed, and another agent may split its task, deliver it without `merge`, or lose it.
    pub(crate) async fn rescue(&self, worktree: &mut Worktree) -> Result<()> {
        let Some(holder) = worktree.record.holder.clone() else { return Ok(()) };
        let task = holder.task;
        match self.save(worktree, &holder).await {
            Ok(_) => worktree.set_holder(None),
            Err(error) if worktree.record.holder.is_some() => Err(error),
            Err(error) => {
                warn(format_args!("an attempt at task {task} has ended: {error:#}"));
                Ok(())
            }
        }
    }

    async fn remove(&self, worktree: &mut Worktree, head: &str) -> Result<()> {
        self.rescue(worktree).await?;
        // After an interrupted removal, git may have collected the commit.
        if let Some(Offer { commit, snapshot: Some(name) }) = &worktree.record.offer
            && self.git.is_ancestor(commit, head).await.unwrap_or(false)
        {
            self.delete(name).await?;
            worktree.record.kept.remove(name);
        }
        for place in &worktree.record.kept {
            if Path::new(place).is_dir()
                || place.starts_with("refs/") && self.git.resolve(place).await?.is_some()
            {
                warn(format_args!("unmerged work stays in {place} until you delete it"));
            }
        }
        if worktree.record.offer.is_some() || worktree.record.is_linked() {
            self.delete(&worktree.merge_ref()).await?;
        }
        self.delete(&worktree.start_ref()).await?;
        let folders = [worktree.git.directory.clone(), worktree.record.path.clone()];
        spawn_blocking(move || folders.iter().try_for_each(|it| missing_is_fine(remove_folder(it))))
            .await??;
        missing_is_fine(fs::remove_file(worktree.canary()))?;
        Ok(missing_is_fine(fs::remove_file(&worktree.record_path))?)
    }
}

/// Also removes read-only folders, such as Go's modules. It follows no symbolic link.
fn remove_folder(top: &Path) -> io::Result<()> {
    if fs::remove_dir_all(top).is_ok() {
        return Ok(());
    }
    let mut paths = vec![top.to_owned()];
    while let Some(path) = paths.pop() {
        if fs::symlink_metadata(&path)?.is_dir() {
            fs::set_permissions(&path, Permissions::from_mode(0o700))?;
            paths.extend(fs::read_dir(path)?.flatten().map(|entry| entry.path()));
        }
    }
    fs::remove_dir_all(top)
}

/// The program of a killed worker may also write until its lease ends.
async fn is_held(worktree: &Worktree, link: &Link) -> Result<bool> {
    let Some(Holder { task, agent, .. }) = &worktree.record.holder else { return Ok(false) };
    match link.get::<Status>(&format!("/v1/tasks/{task}")).await {
        Ok(task) => Ok(task.state == "in_progress" && (agent.is_none() || task.agent == *agent)),
        Err(error) if is_refused(&error, StatusCode::NOT_FOUND) => Ok(false),
        Err(error) => Err(error),
    }
}
