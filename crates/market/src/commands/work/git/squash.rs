//! Recognises a squash merge or a rebase, after which the user has the changes of the branch, but not its commits.

use std::collections::BTreeMap;

use anyhow::Result;

use super::Repository;

/// How many of the user's earlier commits are compared. A later one may have changed the same lines again.
const MAX_CANDIDATES: usize = 20;

impl Repository {
    /// `users` or one of its ancestors, if a merge of `commit` would not change it.
    pub(super) async fn find_changes(&self, commit: &str, users: &str) -> Result<Option<String>> {
        let Some(fork) = self.git.merge_base(commit, users).await?.filter(|fork| fork != users) else {
            return Ok(None);
        };
        let ours = self.git.changes(&["diff-tree", &fork, commit]).await?;
        // A squash must change the files of the last merge, so the history of one such file gives the candidates.
        let last = self.git.changes(&["diff-tree", "--no-commit-id", "-m", "--root", commit]).await?;
        let file = last.iter().find(|last| ours.iter().any(|it| it.path == last.path)).or(ours.first());
        let mut earlier = String::new();
        if let Some(file) = file {
            let range = format!("{fork}..{users}");
            let file = format!(":(literal){}", file.path.display());
            earlier = self.git.run(&["rev-list", "--first-parent", &range, "--", &file]).await?;
        }
        let earlier = earlier.lines().filter(|it| *it != users).take(MAX_CANDIDATES);
        for candidate in [users].into_iter().chain(earlier) {
            let theirs = self.git.changes(&["diff-tree", &fork, candidate]).await?;
            let theirs: BTreeMap<_, _> = theirs.iter().map(|it| (&it.path, it)).collect();
            // A merge needs a checkout, so it is the last resort.
            if ours.iter().all(|it| theirs.contains_key(&it.path))
                && (ours.iter().all(|it| theirs.get(&it.path) == Some(&it))
                    || self.is_unchanged_by(candidate, commit).await?)
            {
                return Ok(Some(candidate.into()));
            }
        }
        Ok(None)
    }

    async fn is_unchanged_by(&self, ours: &str, theirs: &str) -> Result<bool> {
        let Ok(merged) = self.merge(ours, theirs, "Compare").await? else { return Ok(false) };
        Ok(self.git.tree_of(&merged.commit).await? == self.git.tree_of(ours).await?)
    }
}
