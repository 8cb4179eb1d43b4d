//! Creates commits and merges in the shared repository, with the user's identity and signature.

use std::path::PathBuf;

use anyhow::{Result, bail};

use super::branch::Tip;
use super::command::{failure, text};
use super::{Repository, Worktree, listed, warn};

/// What `commit.gpgSign` asks for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Signing {
    Off,
    On,
    /// It is set, but the last try has failed.
    Broken,
}

pub(crate) struct Merged {
    pub(crate) commit: String,
    /// A clean worktree of `commit`, if the merge has needed one.
    pub(crate) worktree: Option<Worktree>,
}

/// Why git has refused a merge, and what it has printed.
pub(crate) struct Conflict {
    pub(crate) summary: String,
    pub(crate) files: Vec<PathBuf>,
    pub(crate) stdout: Vec<u8>,
    pub(crate) stderr: Vec<u8>,
}

impl Repository {
    /// A commit with all accepted work, and with the user's commits on the branch.
    pub(super) async fn combine(&self, tip: &Tip) -> Result<String> {
        let branch = &self.branch;
        let mut commit = tip.commit.clone();
        for other in &tip.diverged {
            match self.merge(&commit, other, &format!("Merge branch '{branch}'")).await? {
                Ok(merged) => commit = merged.commit,
                Err(Conflict { summary, .. }) => bail!(
                    "commit {other:.12} of the branch `{branch}` doesn't merge with the accepted work: {summary}. Check \
                     the branch out and run `git merge {} {other:.12}`, or choose another --branch",
                    self.head_ref()
                ),
            }
        }
        Ok(commit)
    }

    /// Merges two commits. The result is `ours` if that contains `theirs`, and a merge commit otherwise.
    pub(crate) async fn merge(
        &self,
        ours: &str,
        theirs: &str,
        message: &str,
    ) -> Result<Result<Merged, Conflict>> {
        let base = self.git.merge_base(ours, theirs).await?.unwrap_or_default();
        if base == theirs {
            return Ok(Ok(Merged { commit: ours.into(), worktree: None }));
        }
        if base == ours {
            let commit = self.commit(&format!("{theirs}^{{tree}}"), &[ours, theirs], message).await?;
            return Ok(Ok(Merged { commit, worktree: None }));
        }
        let mut worktree = self.check_out("merge", ours).await?;
        let git = self.sharing_objects(&worktree);
        let merged = git
            .output(&["merge", "--no-ff", "--no-commit", "--no-verify-signatures", "--no-autostash", theirs])
            .await?;
        if !merged.status.success() {
            let files = git.list(&["diff", "--name-only", "-z", "--diff-filter=U"]).await?;
            let summary = if files.is_empty() {
                failure(&["merge"], &merged).to_string()
            } else {
                format!("conflict in {}", listed(&files))
            };
            let diff = git.output(&["diff", "--no-color", "--no-ext-diff", "--diff-filter=U"]).await?.stdout;
            return Ok(Err(Conflict {
                summary,
                files,
                stdout: [diff, merged.stdout].concat(),
                stderr: merged.stderr,
            }));
        }
        let tree = git.run(&["write-tree"]).await?;
        let files = self.overwritten(ours, theirs, &tree).await?;
        if !files.is_empty() {
            let summary =
                format!("conflict in {}, which git would overwrite with a moved file", listed(&files));
            return Ok(Err(Conflict { summary, files, stdout: merged.stdout, stderr: merged.stderr }));
        }
        let commit = self.commit(&tree, &[ours, theirs], message).await?;
        git.run(&["reset", "--quiet", &commit, "--"]).await?;
        worktree.record.start.clone_from(&commit);
        Ok(Ok(Merged { commit, worktree: Some(worktree) }))
    }

    /// Files that are identical on both sides, but differ in the merged tree. Git 2.47 reports no conflict if both sides
    /// make the same rename, and one of them adds a new file at the old path.
    async fn overwritten(&self, ours: &str, theirs: &str, tree: &str) -> Result<Vec<PathBuf>> {
        let changed = self.git.changed_paths(&["--diff-filter=a", ours, tree]).await?;
        Ok(changed.difference(&self.git.changed_paths(&[ours, theirs]).await?).cloned().collect())
    }

    /// The work of an attempt, without the commits below its start that the branch and the user have left behind since.
    pub(crate) async fn rebase(
        &self,
        worktree: &Worktree,
        work: &str,
        onto: &str,
        message: &str,
    ) -> Result<Result<String, Conflict>> {
        let start = &worktree.record.start;
        if self.git.is_ancestor(start, onto).await? {
            return Ok(Ok(work.into()));
        }
        let users = self.users_commit().await?;
        let left_behind =
            ["rev-list", "-1", "--no-merges", start, "--not", onto, users.as_deref().unwrap_or(onto)];
        if self.git.run(&left_behind).await?.is_empty() {
            return Ok(Ok(work.into()));
        }
        if work == start {
            return Ok(Ok(onto.into()));
        }
        // This makes the start the base of the merge, so that only the agent's changes count.
        let ours = self.commit(&format!("{onto}^{{tree}}"), &[start], message).await?;
        match self.merge(&ours, work, message).await? {
            Ok(merged) => self.commit(&format!("{}^{{tree}}", merged.commit), &[onto], message).await.map(Ok),
            Err(conflict) => Ok(Err(conflict)),
        }
    }

    /// Finds out whether git can sign, because the agents' own commits would fail otherwise.
    pub(crate) async fn try_signing(&self) -> Result<()> {
        if self.signing.get() == Signing::On {
            let tree = self.git.run(&["mktree"]).await?;
            self.commit(&tree, &[], "Test").await?;
        }
        Ok(())
    }

    /// Each commit tries to sign again: the key may have been locked for a while.
    pub(super) async fn commit(&self, tree: &str, parents: &[&str], message: &str) -> Result<String> {
        let create = async |signature| {
            let mut arguments = vec!["commit-tree", signature, tree];
            arguments.extend(parents.iter().flat_map(|parent| ["-p", parent]));
            let git = if signature == "-S" { self.git.detached() } else { self.git.clone() };
            anyhow::Ok(text(&git.pipe(&arguments, format!("{message}\n").as_bytes()).await?))
        };
        if self.signing.get() == Signing::Off {
            return create("--no-gpg-sign").await;
        }
        let error = match create("-S").await {
            Ok(commit) => {
                self.signing.set(Signing::On);
                return Ok(commit);
            }
            Err(error) => error,
        };
        let commit = create("--no-gpg-sign").await?;
        if self.signing.replace(Signing::Broken) == Signing::On {
            warn(format_args!(
                "`commit.gpgSign` is set, but git cannot sign, so commits stay unsigned: {error:#}"
            ));
        }
        Ok(commit)
    }
}
