//! Turns a snapshot into a descendant of the attempt's start, wherever the agent has left `HEAD`.
//!
//! An attempt's work is the difference between its first and its last tree. But if the agent has gone back in history, that
//! difference also undoes accepted work. Only the reflog tells `git rm F; git commit --amend` from `git switch main`.

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::fs;
use std::os::unix::ffi::OsStrExt;
use std::path::PathBuf;

use anyhow::{Result, bail, ensure};

use super::command::{Git, items};
use super::private::FIRST_REFS;
use super::{Repository, Snapshot, Worktree, listed};
use crate::commands::work::attempt::Failed;
use crate::commands::work::own_tokens;

/// The reflog's reasons for commands that add a commit, as opposed to moving `HEAD` to an existing one.
const COMMITS: [&str; 6] =
    ["commit:", "commit (amend)", "commit (merge)", "commit (cherry-pick)", "cherry-pick", "revert"];

/// An entry of a reflog.
struct Move {
    /// The number of its line, from 1.
    line: usize,
    from: String,
    to: String,
    reason: String,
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
        let start = &worktree.record.start;
        if work == *start {
            return Ok(work);
        }
        let log =
            ["log", "--format=", "--no-show-signature", "--no-abbrev", "--root", "--diff-merges=separate"];
        let history = self.git.changes(&[&log[..], &[&work, "--not", start]].concat()).await?;
        let messages = ["log", "--format=%B", "--no-show-signature", &work, "--not", start, "--"];
        let has_secret =
            own_tokens::has_secret() && own_tokens::contains_secret(&self.git.pipe(&messages, &[]).await?);
        if !has_secret && self.only_local(worktree, history).await?.is_empty() {
            return Ok(work);
        }
        // The snapshot has no secret, but one of the agent's commits has. So the work becomes one commit.
        self.commit(&format!("{work}^{{tree}}"), &[start], message).await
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
        let jump =
            worktree.reflog("HEAD").into_iter().rfind(|entry| entry.from != entry.to && !entry.is_commit());
        // If the last jump ended at or after the start, only an amend has dropped it. The agent wants its files as they are.
        if let Some(jump) = &jump
            && worktree.git.is_ancestor(start, &jump.to).await?
        {
            return self.commit(tree, &[start], message).await;
        }
        let refusal = |what: &str| {
            Failed(format!(
                "it has moved HEAD away from the accepted work in {start:.12}, and {what}. Build on that commit, and use \
                 `git revert` to undo one"
            ))
        };
        let merged = self.merge(start, &work, message).await?;
        let merged =
            merged.map_err(|conflict| refusal(&format!("cannot be merged: {}", conflict.summary)))?;
        // A switch to one of the user's commits makes files older, but that is not the agent's change.
        if let Some(Move { to, .. }) = jump.filter(|jump| jump.reason.starts_with("checkout:"))
            && (worktree.first_commits().is_ok_and(|known| known.contains(&to))
                || worktree.git.is_ancestor(&to, start).await?)
            && worktree.git.is_ancestor(&to, head).await?
        {
            return Ok(merged.commit);
        }
        ensure!(
            self.git.tree_of(&merged.commit).await? == *tree,
            refusal("its files lack some of that work")
        );
        self.commit(tree, &[start], message).await
    }
}

impl Move {
    fn is_commit(&self) -> bool {
        COMMITS.iter().any(|reason| self.reason.starts_with(reason))
    }

    /// Whether this is a `git reset`, or a `git update-ref`, which logs no reason. Zeros stand for a branch without commits.
    fn is_reset(&self) -> bool {
        let are_commits = [&self.from, &self.to].iter().all(|commit| commit.contains(|digit| digit != '0'));
        are_commits && self.from != self.to && (self.reason.starts_with("reset:") || self.reason.is_empty())
    }

    /// The files in `commit` that lack the changes of the commits that this reset has added to the history.
    async fn undone_files(&self, git: &Git, commit: &str) -> Result<Vec<PathBuf>> {
        let Some(fork) = git.merge_base(&self.from, &self.to).await? else { return Ok(Vec::new()) };
        let added = ["rev-list", "--cherry-pick", "--right-only", &format!("{}...{}", self.from, self.to)];
        if git.run(&added).await?.is_empty() {
            return Ok(Vec::new());
        }
        let theirs = git.changed_paths(&[&fork, &self.to]).await?;
        let changed = git.changed_paths(&[&self.from, commit]).await?;
        let mut undone = Vec::new();
        for file in &theirs & &git.changed_paths(&[&self.to, commit]).await? {
            // The file is as it was before the reset, or closer to its version without those commits than with them.
            let distance = async |version| git.distance(version, commit, &file).await;
            if !changed.contains(&file) || distance(&fork).await? < distance(&self.to).await? {
                undone.push(file);
            }
        }
        Ok(undone)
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

    /// `git reset --soft main` takes the commits of `main` without their changes, so the next commit undoes them.
    /// An agent that has had those changes in its files, as after a hard reset, may undo them on purpose.
    pub(crate) async fn refuse_soft_resets(&self, work: &str) -> Result<()> {
        if work == self.record.start {
            return Ok(());
        }

        let mut undone = BTreeSet::new();
        for reset in self.reflog("HEAD").into_iter().filter(Move::is_reset) {
            if self.git.is_ancestor(&reset.to, work).await? {
                let untouched = self.untouched_by(&reset);
                let is_accident =
                    |file: &PathBuf| untouched.as_ref().is_none_or(|files| files.contains(file));
                undone.extend(reset.undone_files(&self.git, work).await?.into_iter().filter(is_accident));
            }
        }

        ensure!(
            undone.is_empty(),
            Failed(format!(
                "it took commits with `git reset` but kept its own files, which would undo their changes to these files: {}. \
                 Take commits with `git merge` or `git rebase`, and undo one with `git revert`",
                listed(undone)
            ))
        );
        Ok(())
    }

    /// The files that differed from `HEAD` right after a reset. `None` if the hook `note_resets.sh` has not seen it.
    fn untouched_by(&self, reset: &Move) -> Option<BTreeSet<PathBuf>> {
        let status = fs::read(self.git.directory.join(format!("althing-reset-{}", reset.line))).ok()?;
        // Each path follows two letters and a space.
        let path = |entry: PathBuf| Some(OsStr::from_bytes(entry.as_os_str().as_bytes().get(3..)?).into());
        items(&status).map(path).collect()
    }

    fn first_commits(&self) -> Result<BTreeSet<String>> {
        let refs = fs::read_to_string(self.git.directory.join(FIRST_REFS))?;
        Ok(refs.lines().filter_map(|line| Some(line.split_once(' ')?.0.into())).collect())
    }

    /// Oldest first. No command of git prints an entry's old commit, so this reads the file.
    fn reflog(&self, name: &str) -> Vec<Move> {
        let parse = |(text, line): (&str, usize)| {
            let mut fields = text.split(' ').map(String::from);
            let reason = text.split_once('\t').unwrap_or_default().1.into();
            Some(Move { line, from: fields.next()?, to: fields.next()?, reason })
        };
        let file = fs::read(self.git.directory.join("logs").join(name)).unwrap_or_default();
        String::from_utf8_lossy(&file).lines().zip(1..).filter_map(parse).collect()
    }
}
