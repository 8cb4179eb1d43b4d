//! Chooses the commit that new work builds on: the integration branch, or the user's commit if that has all accepted work.
//!
//! The user's next merge brings in every commit of the branch. So the branch takes the user's commits only together
//! with accepted work, and a ref remembers the latest one. If the user later removes such a commit, the branch starts again
//! without it, unless accepted work builds on it.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Result, ensure};

use super::branch::{Replacement, Tip};
use super::checkout::Head;
use super::{Repository, listed};
use crate::commands::work::link::Link;

/// Matches the message of an accepted merge. An agent's output cannot imitate it.
const ACCEPTED: &str = "--grep=^Althing-Task: ";

pub(crate) struct Base {
    pub(crate) commit: String,
    /// Whether it is the user's commit, which the branch may not have yet.
    is_users: bool,
}

/// The commits of the branch that the user lacks.
struct Ahead {
    /// Each commit, and its parents.
    parents: BTreeMap<String, Vec<String>>,
    accepted: BTreeSet<String>,
    /// Whether these commits include accepted work, merged or squashed.
    has_work: bool,
}

impl Repository {
    /// The commit at which an attempt starts.
    pub(crate) async fn latest(&self, link: &Link) -> Result<String> {
        Ok(self.base(&self.update(link).await?).await?.commit)
    }

    /// A commit with all accepted work. Fails if more work would bring back changes that the user has removed.
    pub(crate) async fn base(&self, tip: &Tip) -> Result<Base> {
        let commit = self.combine(tip).await?;
        let Some(head) = self.users_head().await?.filter(|head| head.name != self.branch_ref()) else {
            return Ok(Base { commit, is_users: false });
        };
        let users = head.commit.clone();
        let fork = self.git.merge_base(&users, &commit).await?;
        if self.can_follow(tip, &commit, &head, fork.as_deref()).await? {
            if self.announced.replace(users.clone()) != users && users != commit {
                tracing::info!("follows your HEAD to {users:.12}");
            }
            return Ok(Base { commit: users, is_users: true });
        }
        if let Some(fork) = &fork {
            self.warn_of_overwriting(fork, &commit).await?;
        }
        if fork.as_ref() != Some(&users) {
            let branch = &self.branch;
            let text = format!(
                "your HEAD ({users:.12}) has commits that `{branch}` lacks, so agents work without them. Merge them into \
                 `{branch}`, or choose a new --branch"
            );
            self.warn_once("HEAD", text);
        }
        Ok(Base { commit, is_users: false })
    }

    /// Notices what the user has removed since the last attempt began. The user may merge before the next one.
    pub(crate) async fn watch(&self, link: &Link) {
        if let Err(error) = self.latest(link).await {
            self.warn_once("watch", format!("{error:#}"));
        }
    }

    /// Call this before a merge on top of the base is delivered.
    pub(crate) async fn build_on(&self, base: &Base) -> Result<()> {
        if base.is_users { self.keep(&self.followed_ref(), &base.commit).await } else { Ok(()) }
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
        let ahead = self.ahead(users, commit).await?;
        if is_ours && !ahead.has_work && (is_replaced || former.iter().any(|it| it == commit)) {
            self.replace(commit, users, Replacement::Reset).await?;
            if !self.rewind(tip, fork.unwrap_or(users)).await? {
                self.warn_removed(&ahead.users_commits(&[commit.into()]), true).await?;
            }
            return Ok(true);
        }
        if is_ours
            && !is_replaced
            && let Some(squash) = self.find_changes(commit, users).await?
        {
            self.replace(commit, &squash, Replacement::Squash).await?;
            is_replaced = true;
        }
        let removed = ahead.users_commits(&former);
        // The user may have created a branch in order to move commits there.
        if is_ours && !is_replaced {
            self.refuse_removed(&removed, users).await?;
        }
        // If the user has only undone a merge of the branch, the warning names that.
        former.retain(|it| !is_replaced && ahead.parents.contains_key(it));
        self.warn_removed(if removed.is_empty() { &former } else { &removed }, is_replaced).await?;
        Ok(is_replaced)
    }

    /// The latest ancestors of `commit` that the user is known to have had.
    async fn former_commits(&self, commit: &str, head: &Head, fork: Option<&str>) -> Result<Vec<String>> {
        let mut taken = match self.git.resolve(&self.followed_ref()).await? {
            Some(followed) => self.git.merge_base(&followed, commit).await?,
            None => None,
        };
        // The branch also gets the user's commits when it is created, and from the user or an older worker.
        if let Some(fork) = fork.filter(|fork| taken.as_deref() != Some(fork))
            && self.git.is_ancestor(taken.as_deref().unwrap_or(fork), fork).await?
        {
            self.keep(&self.followed_ref(), taken.insert(fork.into())).await?;
        }
        let mut former: Vec<_> = self.fork_point(head, commit).await.into_iter().chain(taken).collect();
        former.dedup();
        Ok(former)
    }

    /// The latest ancestor of `commit` in the reflog of the user's branch.
    pub(super) async fn fork_point(&self, head: &Head, commit: &str) -> Option<String> {
        // This also fails for a detached head.
        self.git.run(&["merge-base", "--fork-point", &head.name, commit]).await.ok()
    }

    /// Whether a commit is on none of the user's branches.
    pub(super) async fn is_abandoned(&self, commit: &str) -> Result<bool> {
        let branches = self
            .git
            .run(&["for-each-ref", "--format=%(refname)", "--contains", commit, "refs/heads"])
            .await?;
        Ok(branches.lines().all(|name| name == self.branch_ref()))
    }

    async fn ahead(&self, users: &str, commit: &str) -> Result<Ahead> {
        let range = format!("{users}..{commit}");
        let graph = self.git.run(&["rev-list", "--parents", &range]).await?;
        let accepted = self.git.run(&["rev-list", "--merges", ACCEPTED, &range]).await?;
        let node = |line: &str| {
            let mut commits = line.split(' ').map(String::from);
            Some((commits.next()?, commits.collect()))
        };
        let parents: BTreeMap<_, _> = graph.lines().filter_map(node).collect();
        let has_work =
            !accepted.is_empty() || self.squashes().await?.iter().any(|it| parents.contains_key(it));
        Ok(Ahead { parents, accepted: accepted.lines().map(String::from).collect(), has_work })
    }

    /// Commits that are on another branch, or that were only reworded or rebased, are no reason to stop.
    async fn refuse_removed(&self, removed: &[String], users: &str) -> Result<()> {
        let Some(latest) = removed.first() else { return Ok(()) };
        let branch = &self.branch;
        ensure!(
            !self.is_abandoned(latest).await? || self.find_changes(latest, users).await?.is_some(),
            "accepted work builds on commits that you have removed from your branch, so `git merge {branch}` would bring \
             them back: {}. Either merge `{branch}` and revert them, or go on with a new --branch. To take the merged \
             tasks without these commits, run `git cherry-pick -m 1 --keep-redundant-commits $(git rev-list --reverse \
             --topo-order --merges --grep=Althing-Task: HEAD..{branch})`",
            self.describe(removed).await?
        );
        Ok(())
    }

    async fn warn_removed(&self, removed: &[String], is_replaced: bool) -> Result<()> {
        if !removed.is_empty() {
            let text = format!(
                "{}`git merge {}` would bring commits that your HEAD once had, and lacks now: {}",
                if is_replaced { "until a task merges a change, " } else { "" },
                self.branch,
                self.describe(removed).await?
            );
            self.warn_once("removed", text);
        }
        Ok(())
    }

    async fn describe(&self, commits: &[String]) -> Result<String> {
        let arguments = ["rev-list", "--no-walk=unsorted", "--oneline", "--stdin"];
        let lines = self.git.pipe(&arguments, (commits.join("\n") + "\n").as_bytes()).await?;
        Ok(listed(String::from_utf8_lossy(&lines).lines()))
    }

    fn followed_ref(&self) -> String {
        format!("refs/althing/followed/{}", self.branch)
    }
}

impl Ahead {
    /// The user's own commits among these and their ancestors, each before its parents. Merges change nothing themselves.
    fn users_commits(&self, former: &[String]) -> Vec<String> {
        let mut found = Vec::new();
        let mut seen = BTreeSet::new();
        let mut pending: Vec<_> = former.iter().collect();
        while let Some(commit) = pending.pop() {
            let Some(parents) = self.parents.get(commit).filter(|_| seen.insert(commit)) else { continue };
            // The second parent of an accepted merge is an agent's work.
            pending.extend(parents.iter().take(if self.accepted.contains(commit) { 1 } else { usize::MAX }));
            found.extend((parents.len() < 2).then(|| commit.clone()));
        }
        found
    }
}
