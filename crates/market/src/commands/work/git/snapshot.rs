//! Saves all that an agent has left, before anything is judged or removed. If a commit cannot hold it, or git fails, the
//! complete folder is kept instead.

use std::collections::BTreeSet;
use std::fs;
use std::os::unix::fs::symlink;
use std::path::PathBuf;
use std::process::Stdio;

use althing_guard::children;
use anyhow::{Result, bail, ensure};
use tokio::process::Command;

use super::command::retry;
use super::worktree::link;
use super::{Change, Holder, Repository, Worktree, listed, missing_is_fine};
use crate::commands::work::attempt::Failed;

/// The files of a worktree as a commit in the shared repository.
pub(crate) struct Snapshot {
    /// `head` or a child of it.
    pub(super) commit: String,
    pub(super) tree: String,
    /// The agent's `HEAD`, unless it is on a branch without commits.
    pub(super) head: Option<String>,
    /// The ref that keeps `commit`, unless that is the start.
    pub(super) name: Option<String>,
    /// The refs that keep the agent's stashes, and its commits that `head` lacks.
    pub(super) others: Vec<String>,
    /// A remark on the local files and the new files in submodules that the agent has left. `tree` lacks them.
    left_out: Option<String>,
    /// Why the work is incomplete.
    pub(super) flaw: Option<String>,
}

impl Repository {
    /// Saves a worktree. An error is [`Failed`], and names the folder with its files.
    pub(crate) async fn save(&self, worktree: &mut Worktree, holder: &Holder) -> Result<Snapshot> {
        let why = match self.commit_all(worktree, holder).await {
            Ok(snapshot) => return Ok(snapshot),
            Err(error) => format!("cannot commit its changes: {error:#}"),
        };
        if !worktree.record.path.exists() {
            worktree.set_holder(None)?;
            bail!(Failed(format!("{why}. Its worktree has vanished")));
        }
        let place = match self.keep_folder(worktree).await {
            Ok(folder) => folder.display().to_string(),
            Err(error) => format!("{} (cannot move them: {error:#})", worktree.record.path.display()),
        };
        bail!(Failed(format!("{why}. Its files are kept in {place}")))
    }

    /// Renames the ref of a snapshot whose attempt has split its task.
    pub(crate) async fn set_aside(&self, snapshot: &mut Snapshot, task: u64) -> Result<Option<String>> {
        let Some(old) = &snapshot.name else { return Ok(None) };
        let name = format!("refs/althing/split/{task}-{:.12}", snapshot.commit);
        self.keep(&name, &snapshot.commit).await?;
        self.delete(old).await?;
        snapshot.name = Some(name);
        Ok(snapshot.name.clone())
    }

    /// The refs with this holder's unmerged work, one in each line.
    pub(crate) async fn unmerged(&self, holder: &Holder) -> Result<String> {
        self.git.run(&["for-each-ref", "--format=%(refname)", &format!("{}*", holder.unmerged_refs())]).await
    }

    async fn commit_all(&self, worktree: &mut Worktree, holder: &Holder) -> Result<Snapshot> {
        let was_intact = worktree.is_intact();
        if !was_intact {
            worktree.repair().await?;
        }
        let entries = worktree.git.entries().await?;
        let git = worktree.stage_all(&entries).await?;
        let local = self.unstage_local(worktree, &git).await?;
        let in_submodules = worktree.check_submodules(&git).await?;
        let left_out = self.keep_files(worktree, &local, &in_submodules)?;
        let tree = git.run(&["write-tree"]).await?;
        let head = git.resolve("HEAD").await?;
        let commit = match &head {
            Some(head) if git.tree_of(head).await? == tree => head.clone(),
            _ => {
                let date = format!("@{} +0000", worktree.record.date);
                let message = format!("Unmerged work for task {}", holder.task);
                let parent = head.as_ref().unwrap_or(&worktree.record.start);
                let git = git.with("GIT_AUTHOR_DATE", &date).with("GIT_COMMITTER_DATE", &date);
                git.run(&["commit-tree", "-p", parent, "-m", &message, &tree]).await?
            }
        };
        let mut name = None;
        if commit != worktree.record.start {
            name = Some(self.fetch(worktree, holder, &commit).await?);
        }
        let mut others = Vec::new();
        for other in worktree.commits_outside(&commit).await? {
            others.push(self.fetch(worktree, holder, &other).await?);
        }
        worktree.record.kept.extend(name.iter().chain(&others).cloned());
        let conflicts: BTreeSet<_> = entries.iter().filter(|it| it.is_unmerged).map(|it| &it.path).collect();
        let is_unfinished =
            ["rebase-merge", "rebase-apply", "sequencer"].iter().any(|it| git.directory.join(it).exists());
        let flaw = if !was_intact || !worktree.is_intact() {
            Some(
                "its worktree has vanished from the temporary directory, so its work may be incomplete"
                    .into(),
            )
        } else if !conflicts.is_empty() {
            Some(format!("it has left an unresolved conflict in {}", listed(conflicts)))
        } else {
            is_unfinished.then(|| "it has left a rebase or a cherry-pick unfinished".into())
        };
        Ok(Snapshot { commit, tree, head, name, others, left_out, flaw })
    }

    /// Copies a commit from a private repository, and returns the ref that keeps it.
    async fn fetch(&self, worktree: &Worktree, holder: &Holder, commit: &str) -> Result<String> {
        let name = format!("{}{commit:.12}", holder.unmerged_refs());
        let source = worktree.git.directory.to_string_lossy();
        let refspec = format!("+{commit}:{name}");
        let options = [
            "--quiet",
            "--no-tags",
            "--no-prune",
            "--no-write-fetch-head",
            "--no-recurse-submodules",
            "--no-auto-gc",
        ];
        // In a partial clone, the agent may have pulled commits whose files it has not downloaded.
        let git = self.git.with("GIT_NO_LAZY_FETCH", "0");
        retry(async || git.run(&[&["fetch"][..], &options, &[&source, &refspec]].concat()).await).await?;
        // Git only warns when it rejects a ref with a shallow history.
        ensure!(self.git.resolve(&name).await?.as_deref() == Some(commit), "git has not fetched {commit}");
        Ok(name)
    }

    /// Copies the files that are left out to where nothing removes them, and returns a remark if there are any.
    fn keep_files(
        &self,
        worktree: &mut Worktree,
        local: &[Change],
        in_submodules: &[PathBuf],
    ) -> Result<Option<String>> {
        let folder = self.state("kept").join(format!("{}-files", worktree.name));
        // An unchanged secret needs no further copy.
        let edited = local.iter().filter(|change| !worktree.record.copies.contains_key(&change.object));
        let mut place = String::new();
        for file in edited.map(|change| &change.path).chain(in_submodules) {
            let (original, copy) = (worktree.record.path.join(file), folder.join(file));
            fs::create_dir_all(copy.parent().unwrap_or(&folder))?;
            missing_is_fine(fs::remove_file(&copy))?;
            match fs::read_link(&original) {
                Ok(target) => symlink(target, copy)?,
                Err(_) => drop(fs::copy(original, copy)?),
            }
            worktree.record.kept.insert(folder.display().to_string());
            place = format!(". Its versions are kept in {}", folder.display());
        }
        let files = listed(local.iter().map(|change| &change.path).chain(in_submodules));
        let kinds = "files of --setup, files that the user ignores, and new files in submodules";
        Ok((!files.is_empty()).then(|| format!("{kinds} are not merged: {files}{place}")))
    }

    /// Moves a worktree and its repository to where nothing removes them.
    async fn keep_folder(&self, worktree: &mut Worktree) -> Result<PathBuf> {
        // A second try must not overwrite what an interrupted one has moved.
        let folder = self.state("kept").join(format!("{}-{:08x}", worktree.name, fastrand::u32(..)));
        fs::create_dir_all(self.state("kept"))?;
        worktree.record.kept.insert(folder.display().to_string());
        worktree.write_record()?;
        if fs::rename(&worktree.record.path, &folder).is_err() {
            let mut copy = Command::new("cp");
            copy.arg("-RPp").args([&worktree.record.path, &folder]).stdin(Stdio::null()).process_group(0);
            let (mut child, _spared) = children::spawn(&mut copy)?;
            if !child.wait().await?.success() {
                let _ = fs::remove_dir_all(&folder); // The original is complete.
                bail!("`cp` has failed");
            }
        }
        if worktree.git.directory.exists() {
            fs::rename(&worktree.git.directory, folder.with_extension("git"))?;
            link(&folder, &folder.with_extension("git"))?;
        }
        worktree.set_holder(None)?;
        Ok(folder)
    }
}

impl Snapshot {
    /// The end of a note, which tells the next attempt where to find this one's changes.
    pub(crate) fn whereabouts(&self) -> String {
        let kept = |name| format!(" (the attempt's work is commit {:.12}), kept in {name}", self.commit);
        self.name.iter().map(kept).chain(self.leftovers().map(|it| format!("; {it}"))).collect()
    }

    /// A remark on what is saved, but never merged.
    pub(crate) fn leftovers(&self) -> Option<String> {
        let names = listed(&self.others);
        let commits = (!names.is_empty())
            .then(|| format!("its stashes and other branches are not merged, but kept in {names}"));
        commits
            .into_iter()
            .chain(self.left_out.clone())
            .reduce(|commits, files| format!("{commits}; {files}"))
    }
}
