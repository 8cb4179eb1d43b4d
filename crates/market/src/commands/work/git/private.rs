//! A repository for one worktree, laid out as in gitrepository-layout(5). It reads the shared repository's objects and
//! settings, and has a copy of its refs. So whatever git writes stays in it: commits, branches, stashes and settings.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;

use anyhow::Result;

use super::settings::global_config;
use super::{Repository, Worktree, missing_is_fine};

pub(super) const FOLDER: &str = "repositories";
/// The refs with which it began, as lines of a commit and a name.
pub(super) const FIRST_REFS: &str = "althing-refs";
/// The file that takes the writes of `git config --global`.
pub(super) const GLOBAL_CONFIG: &str = "althing-global-config";
/// Git runs this hook whenever a ref changes.
const RESET_HOOK: &str = "hooks/reference-transaction";
/// Tools read the default branch from this symbolic ref, which a packed ref cannot be.
const ORIGIN_HEAD: &str = "refs/remotes/origin/HEAD";

impl Repository {
    /// Creates it with a detached `HEAD` at the start of the worktree, whose folder exists.
    pub(super) async fn create_private(&self, worktree: &Worktree) -> Result<()> {
        let directory = &worktree.git.directory;
        let commit = &worktree.record.start;
        for folder in [
            "objects/info",
            "objects/pack",
            "refs/heads",
            "refs/tags",
            "refs/remotes/origin",
            "info",
            "logs",
            "hooks",
        ] {
            fs::create_dir_all(directory.join(folder))?;
        }
        for file in ["shallow", "info/exclude", "info/attributes", ORIGIN_HEAD] {
            let content = fs::read(self.git.directory.join(file));
            missing_is_fine(content.and_then(|content| fs::write(directory.join(file), content)))?;
        }
        let refs = self.copy_refs(commit).await?;
        let no_commit = "0".repeat(commit.len());
        // The relative path survives a move of the repository, but git-lfs only understands the absolute one.
        let objects = self.git.directory.join("objects");
        let objects = objects.to_str().filter(|it| !it.contains('\n')).unwrap_or_default();
        let files = [
            ("objects/info/alternates", format!("../../../../objects\n{objects}\n")),
            ("config", self.private_config(worktree).await?),
            (GLOBAL_CONFIG, global_config()),
            ("packed-refs", refs.clone()),
            (FIRST_REFS, refs),
            (
                "logs/HEAD",
                format!("{no_commit} {commit} althing-market <> {} +0000\tstart\n", super::worktree::date()),
            ),
            (RESET_HOOK, include_str!("note_resets.sh").into()),
            ("HEAD", format!("{commit}\n")),
        ];
        files.iter().try_for_each(|(file, content)| fs::write(directory.join(file), content))?;

        // If the file system has no permissions, git may skip the hook. Then each reset counts as a soft one.
        let _ = fs::set_permissions(directory.join(RESET_HOOK), Permissions::from_mode(0o700));
        Ok(())
    }

    /// Fast-forwards the private copy of the user's branch to the start of an attempt. Agents discard their edits with
    /// `git checkout main -- FILE`, which would otherwise undo accepted work, too.
    ///
    /// This is not for the worktree of a check, where `git diff main` must still show the work.
    pub(crate) async fn advance_users_branch(&self, worktree: &Worktree) -> Result<()> {
        let start = &worktree.record.start;
        if let Some(head) = self.users_head().await?
            && head.name.starts_with("refs/heads/")
            && head.commit != *start
            && self.git.is_ancestor(&head.commit, start).await?
        {
            worktree.git.run(&["update-ref", &head.name, start]).await?;
        }
        Ok(())
    }

    /// The integration branch is at `commit`, even if the shared one lags behind.
    async fn copy_refs(&self, commit: &str) -> Result<String> {
        let kinds = ["refs/heads", "refs/tags", "refs/remotes", "refs/notes", "refs/althing"];
        let refs = self
            .git
            .run(&[&["for-each-ref", "--format=%(objectname) %(refname)"][..], &kinds].concat())
            .await?;
        let branch = format!(" {}", self.branch_ref());
        let is_copied = |line: &&str| {
            !line.ends_with(&branch)
                && ![" refs/althing/merges/", " refs/althing/starts/"].iter().any(|it| line.contains(it))
        };
        Ok(refs
            .lines()
            .filter(is_copied)
            .flat_map(|line| [line, "\n"])
            .chain([commit, &branch, "\n"])
            .collect())
    }
}
