//! Chooses the commit that new work builds on: the integration branch, or the user's commit if that has all accepted work.
//!
//! The user's next merge brings in every commit of the branch. So the branch takes the user's commits only together
//! with accepted work, and a ref remembers the latest one. If the user later removes such a commit, the branch starts again
//! without it. If accepted work builds on it, the user gets a warning.

use anyhow::Result;

use super::branch::{RESET, SQUASH, Tip};
use super::checkout::Head;
use super::{Repository, listed};
use crate::commands::work::link::Link;

/// Matches the message of an accepted merge. An agent's output cannot imitate it.
const ACCEPTED: &str = "--grep=^Althing-Task: ";

impl Repository {
    /// The commit at which an attempt starts.
    pub(crate) async fn latest(&self, link: &Link) -> Result<String> {
        self.base(&self.update(link).await?).await
    }

    /// A commit with all accepted work.
    pub(crate) async fn base(&self, tip: &Tip) -> Result<String> {
        let commit = self.combine(tip).await?;
        let Some(head) = self.users_head().await?.filter(|head| head.name != self.branch_ref()) else {
            return Ok(commit);
        };
        let users = head.commit.clone();
        let fork = self.git.merge_base(&users, &commit).await?;
        if self.can_follow(tip, &commit, &head, fork.as_deref()).await? {
            if self.announced.replace(users.clone()) != users && users != commit {
                self.keep(&self.followed_ref(), &users).await?;
                tracing::info!("follows your HEAD to {users:.12}");
            }
            return Ok(users);
        }
        if let Some(fork) = &fork {
            self.warn_of_overwriting(fork, &commit).await?;
        }
        if fork.as_ref() != Some(&users) {
            let branch = &self.branch;
            let text = format!(
                "your HEAD ({users:.12}) has commits that `{branch}` lacks, so agents work without them. Merge them into \
                 `{branch}`, or delete that branch to start afresh"
            );
            self.warn_once("HEAD", text);
        }
        Ok(commit)
    }

    /// Notices what the user has removed since the last attempt began. The user may merge before the next one.
    pub(crate) async fn watch(&self, link: &Link) {
        if let Err(error) = self.latest(link).await {
            self.warn_once("watch", format!("{error:#}"));
        }
    }

    /// Whether the user's commit can take the place of the branch's.
    async fn can_follow(&self, tip: &Tip, commit: &str, head: &Head, fork: Option<&str>) -> Result<bool> {
        let users = head.commit.as_str();
        let is_ours = self.owns_branch().await?;
        let mut former = self.former_commits(commit, head, fork).await?;
        if fork == Some(commit) {
            return Ok(is_ours);
        }
        former.retain(|it| Some(it.as_str()) != fork);
        let mut is_replaced = is_ours && self.is_replaced(commit, users).await?;
        if former.is_empty() && fork == Some(users) && !is_replaced {
            return Ok(false);
        }
        let was_users = is_replaced || former.iter().any(|known| known == commit);
        if is_ours && was_users && !self.has_work(commit, users).await? {
            self.replace(commit, users, RESET).await?;
            if !self.rewind(tip, fork.unwrap_or(users)).await? {
                self.warn_removed(&[commit.into()], users, true).await?;
            }
            return Ok(true);
        }
        if is_ours
            && !is_replaced
            && let Some(squash) = self.find_changes(commit, users).await?
        {
            self.replace(commit, &squash, SQUASH).await?;
            is_replaced = true;
        }
        self.warn_removed(&former, users, is_replaced).await?;
        Ok(is_replaced)
    }

    /// Ancestors of `commit` that the user is known to have had.
    async fn former_commits(&self, commit: &str, head: &Head, fork: Option<&str>) -> Result<Vec<String>> {
        let mut taken = match self.git.resolve(&self.followed_ref()).await? {
            Some(followed) => self.git.merge_base(&followed, commit).await?,
            None => None,
        };
        // The branch also gets the user's commits when it is created, and when the user merges into it.
        if let Some(fork) = fork.filter(|fork| taken.as_deref() != Some(fork))
            && self.git.is_ancestor(taken.as_deref().unwrap_or(fork), fork).await?
        {
            self.keep(&self.followed_ref(), taken.insert(fork.into())).await?;
        }
        // This searches the reflog of the user's branch, and fails for a detached head.
        let fork_point = self.git.run(&["merge-base", "--fork-point", &head.name, commit]).await;
        // The branch may still have commits that the user has removed earlier.
        Ok(fork_point.into_iter().chain(taken).chain(self.resets(commit, &head.commit).await?).collect())
    }

    /// Whether the commits that the user lacks include accepted work, merged or squashed.
    async fn has_work(&self, commit: &str, users: &str) -> Result<bool> {
        let range = format!("{users}..{commit}");
        let commits = self.git.run(&["rev-list", &range]).await?;
        Ok(self.squashes().await?.iter().any(|squash| commits.contains(squash))
            || !self.git.run(&["rev-list", "-1", "--merges", ACCEPTED, &range]).await?.is_empty())
    }

    /// Names the `former` commits of the user, and their ancestors, that the user lacks now.
    async fn warn_removed(&self, former: &[String], users: &str, is_replaced: bool) -> Result<()> {
        let former = former.iter().map(String::as_str);
        let arguments: Vec<_> =
            ["rev-list", "--oneline"].into_iter().chain(former).chain(["--not", users]).collect();
        let removed = listed(self.git.run(&arguments).await?.lines());
        if !removed.is_empty() {
            let when = if is_replaced { "until a task merges a change, " } else { "" };
            let text = format!(
                "{when}`git merge {}` would bring commits that your HEAD once had, and lacks now: {removed}",
                self.branch
            );
            self.warn_once("removed", text);
        }
        Ok(())
    }

    fn followed_ref(&self) -> String {
        format!("refs/althing/followed/{}", self.branch)
    }
}
