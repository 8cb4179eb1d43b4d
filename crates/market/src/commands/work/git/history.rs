//! Turns a snapshot into a descendant of the attempt's start, wherever the agent has left `HEAD`.
//!
//! An attempt's work is the difference between its first and its last tree. But if the agent has gone back in history, that
//! difference also undoes accepted work. Only the reflog tells `git rm F; git commit --amend` from `git switch main`.

use std::collections::BTreeSet;
use std::fs;

use anyhow::{Result, bail, ensure};

use super::command::Git;
use super::private::FIRST_REFS;
use super::{Repository, Snapshot, Worktree};
use crate::commands::work::attempt::Failed;

/// Reflog entries of commands that change only the files that the agent asks for.
const COMMITS: [&str; 6] =
    ["commit:", "commit (amend)", "commit (merge)", "commit (cherry-pick)", "cherry-pick", "revert"];

/// An entry of a reflog.
struct Move {
    from: String,
    to: String,
    reason: String,
}

/// How `HEAD` came to lack the start.
#[derive(PartialEq, Eq)]
enum Departure {
    /// The agent has amended the start. Its files are what it wants.
    Amended,
    /// It has switched to one of the user's commits. It has not changed the files that this has made older.
    Switched,
    /// It may or may not want to undo the start.
    Unclear,
}

impl Repository {
    /// The commit to merge. It is the start itself if the agent has done nothing.
    pub(crate) async fn work(
        &self,
        worktree: &Worktree,
        snapshot: &Snapshot,
        message: &str,
    ) -> Result<String> {
        let work = self.onto_start(worktree, snapshot, message).await?;
        self.refuse_blind_resets(worktree, &work).await?;
        Ok(work)
    }

    async fn onto_start(&self, worktree: &Worktree, snapshot: &Snapshot, message: &str) -> Result<String> {
        let Snapshot { commit, tree, head, flaw, .. } = snapshot;
        let start = &worktree.record.start;
        if let Some(flaw) = flaw {
            bail!(Failed(flaw.clone()));
        }
        let Some(head) = head else { bail!(Failed("it has left HEAD on a branch without commits".into())) };
        let work = if commit == head { head.clone() } else { self.commit(tree, &[head], message).await? };
        if self.git.is_ancestor(start, head).await? {
            return Ok(work);
        }
        let departure = worktree.departure(head).await?;
        if departure != Departure::Amended {
            let refusal = |what: &str| {
                Failed(format!(
                    "it has moved HEAD away from the accepted work in {start:.12}, and {what}. Build on that commit, and \
                     use `git revert` to undo one"
                ))
            };
            let merged = self.merge(start, &work, message).await?;
            let merged = merged
                .map_err(|conflict| refusal(&format!("cannot be merged: {}", conflict.summary)))?
                .commit;
            if departure == Departure::Switched {
                return Ok(merged);
            }
            ensure!(self.git.tree_of(&merged).await? == *tree, refusal("its files lack some of that work"));
        }
        self.commit(tree, &[start], message).await
    }

    /// `git reset --soft main` takes the commits of `main` without their changes, so the next commit undoes them.
    /// The reflog does not say which kind of reset it was, but the files do.
    async fn refuse_blind_resets(&self, worktree: &Worktree, work: &str) -> Result<()> {
        let git = &worktree.git;
        let moves = worktree.reflog("HEAD");
        for (index, reset) in moves.iter().enumerate().filter(|(_, entry)| entry.is_reset()) {
            let next = moves[index..].iter().find(|entry| entry.is_commit());
            ensure!(
                !git.is_ancestor(&reset.to, work).await.unwrap_or(false)
                    || next.is_some_and(|next| next.reason.starts_with("revert"))
                    || !reset.is_undone_in(git, next.map_or(work, |next| &next.to)).await?
                    || !reset.is_undone_in(git, work).await?,
                Failed(format!(
                    "it has reset HEAD to {:.12} without taking the changes of that commit, so its work would undo them. \
                     Use `git rebase` or `git merge`, and `git revert` to undo a commit",
                    reset.to
                ))
            );
        }
        Ok(())
    }
}

impl Move {
    fn is_commit(&self) -> bool {
        COMMITS.iter().any(|reason| self.reason.starts_with(reason))
    }

    /// `git update-ref` gives no reason.
    fn is_reset(&self) -> bool {
        self.from != self.to && (self.reason.starts_with("reset:") || self.reason.is_empty())
    }

    /// Whether `commit` is closer to the files without the commits that this move has gained than to those with them.
    async fn is_undone_in(&self, git: &Git, commit: &str) -> Result<bool> {
        let Some(fork) = git.merge_base(&self.from, &self.to).await? else { return Ok(false) };
        let without = git.distance(&fork, commit).await?;
        let with = git.distance(&self.to, commit).await?;
        // If both sides have changed the same lines, the agent's unchanged files break the tie.
        Ok(without < with
            || without == with
                && git.distance(&self.from, commit).await? == 0
                && git.distance(&fork, &self.to).await? > 0)
    }
}

impl Worktree {
    /// The agent's stashes, branches and abandoned detached heads that this commit doesn't contain.
    pub(super) async fn commits_outside(&self, commit: &str) -> Result<Vec<String>> {
        if self.record.is_linked() {
            return Ok(Vec::new()); // Its refs are the shared ones.
        }
        let known = self.first_commits()?;
        let branches =
            self.git.run(&["for-each-ref", "--format=%(objectname)", "refs/heads", "refs/tags"]).await?;
        let mut tips: BTreeSet<_> = branches.lines().map(String::from).collect();
        tips.extend(self.reflog("refs/stash").into_iter().map(|it| it.to));
        let is_abandoned = |it: &Move| it.reason.starts_with(&format!("checkout: moving from {}", it.from));
        tips.extend(self.reflog("HEAD").into_iter().filter(is_abandoned).map(|it| it.from));
        tips.retain(|tip| !known.contains(tip) && tip != commit);
        if tips.is_empty() {
            return Ok(Vec::new());
        }
        let excluded = known.iter().map(String::as_str).chain([commit]).map(|it| format!("^{it}\n"));
        let range: String = tips.iter().map(|tip| format!("{tip}\n")).chain(excluded).collect();
        let new = self
            .git
            .pipe(&["rev-list", "--ignore-missing", "--stdin", "--not", "--remotes"], range.as_bytes())
            .await?;
        Ok(str::from_utf8(&new)?.lines().filter(|it| tips.contains(*it)).map(String::from).collect())
    }

    async fn departure(&self, head: &str) -> Result<Departure> {
        let start = &self.record.start;
        let is_jump = |it: &Move| it.from != it.to && !it.is_commit();
        let Some(Move { to, reason, .. }) = self.reflog("HEAD").into_iter().rfind(is_jump) else {
            return Ok(Departure::Unclear);
        };
        if self.git.is_ancestor(start, &to).await? {
            return Ok(Departure::Amended);
        }
        let is_users =
            self.first_commits().is_ok_and(|it| it.contains(&to)) || self.git.is_ancestor(&to, start).await?;
        let has_switched =
            reason.starts_with("checkout:") && is_users && self.git.is_ancestor(&to, head).await?;
        Ok(if has_switched { Departure::Switched } else { Departure::Unclear })
    }

    fn first_commits(&self) -> Result<BTreeSet<String>> {
        let refs = fs::read_to_string(self.git.directory.join(FIRST_REFS))?;
        Ok(refs.lines().filter_map(|line| Some(line.split_once(' ')?.0.into())).collect())
    }

    /// Oldest first. No command of git prints an entry's old commit, so this reads the file.
    fn reflog(&self, name: &str) -> Vec<Move> {
        let parse = |line: &str| {
            let mut fields = line.split(' ').map(String::from);
            let reason = line.split_once('\t').unwrap_or_default().1.into();
            Some(Move { from: fields.next()?, to: fields.next()?, reason })
        };
        let file = fs::read(self.git.directory.join("logs").join(name)).unwrap_or_default();
        String::from_utf8_lossy(&file).lines().filter_map(parse).collect()
    }
}
