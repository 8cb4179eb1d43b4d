//! Worktrees for attempts, merges and checks.
//!
//! They are in the temporary directory: inside the repository, build tools would find the user's files in parent directories.
//! Files vanish from there, and that must not count as the agent's deletion. So an empty file next to each worktree
//! serves as a canary: no agent has a reason to remove it, and it is the first file that a cleaner finds too old.

use std::env;
use std::fs::{self, DirBuilder, File};
use std::io::{ErrorKind, Write};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::{DirBuilderExt, MetadataExt};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use anyhow::{Context, Result, ensure};
use rustix::process::geteuid;
use tokio::process::Command;
use tokio::time::sleep;

use super::command::Git;
use super::index::Entry;
use super::record::{self, Holder, Offer, Record, Stamp};
use super::{Repository, Snapshot, create_locked, files, listed, missing_is_fine, private};

const LOCK_POLL_INTERVAL: Duration = Duration::from_millis(20);

/// A worktree whose record this process has locked. Once this is dropped, [`Repository::tidy`] can remove it.
pub(crate) struct Worktree {
    pub(super) git: Git,
    pub(super) name: String,
    pub(super) record: Record,
    pub(super) record_path: PathBuf,
    lock: File,
}

impl Repository {
    /// Creates a worktree with all files of a commit. `label` becomes a part of its name.
    pub(crate) async fn check_out(&self, label: &str, commit: &str) -> Result<Worktree> {
        let name = format!("althing-{label}-{:016x}", fastrand::u64(..));
        let folder = env::temp_dir();
        let folder =
            fs::canonicalize(&folder).with_context(|| format!("cannot find {}", folder.display()))?;
        let record = Record {
            path: folder.join(&name),
            branch: self.branch.clone(),
            prefix: self.prefix.clone(),
            start: commit.into(),
            owner: Some(self.id.clone()),
            checkout: self.checkout.clone(),
            date: date(),
            ..Record::default()
        };
        let create = async {
            let record_path = self.state(record::FOLDER).join(&name);
            let lock = create_locked(&record_path, &serde_json::to_vec(&record)?)?;
            let git = self.git.at(self.state(private::FOLDER).join(&name), &record.path);
            let mut worktree = Worktree { git, name, record, record_path, lock };
            // The user's garbage collection doesn't see the private repository.
            self.keep(&worktree.start_ref(), commit).await?;
            File::create_new(worktree.canary())?;
            worktree.create_folder()?;
            self.create_private(&worktree).await?;
            self.sharing_objects(&worktree).run(&["read-tree", "--reset", "-u", commit]).await?;
            worktree.record.checked_out = creation_times(&worktree.record.path).max();
            anyhow::Ok(worktree)
        };
        create.await.with_context(|| format!("cannot create a worktree in {}", folder.display()))
    }

    /// The worktree that was handed over to this agent. Waits while another command uses it.
    pub(crate) async fn find(&self, holder: &Holder) -> Result<Option<Worktree>> {
        let is_wanted = |record: &Record| record.holder.as_ref() == Some(holder) && self.owns(record);
        for path in self.records()? {
            while Record::read(&path).as_ref().is_some_and(is_wanted) {
                match self.claim(&path).filter(|it| is_wanted(&it.record)) {
                    None => sleep(LOCK_POLL_INTERVAL).await,
                    found => return Ok(found),
                }
            }
        }
        Ok(None)
    }

    /// Goes on where a worktree was created, wherever this process runs.
    pub(crate) fn resume(&mut self, worktree: &Worktree) {
        self.prefix.clone_from(&worktree.record.prefix);
        self.checkout.clone_from(&worktree.record.checkout);
        self.checkout.head.get_or_insert_with(|| worktree.record.start.clone());
    }

    /// Keeps the effects of `--setup` out of the agent's work and out of the tree that is checked.
    pub(crate) async fn exclude_setup(&self, worktree: &mut Worktree) -> Result<()> {
        let Worktree { git, record, .. } = &*worktree;
        let changed =
            git.list(&["diff", "--name-only", "-z", "--ignore-submodules", &record.start, "--"]).await?;
        if !changed.is_empty() {
            git.run(&["reset", "--quiet", "--hard", &record.start]).await?;
            self.warn_once(
                "setup",
                format!("--setup has changed tracked files, which is undone: {}", listed(changed)),
            );
        }
        let others = git.list(&["ls-files", "-z", "--others", "--exclude-standard"]).await?;
        self.remember_setup(worktree, &others).await?;
        worktree.remember_submodules().await?;
        let Worktree { git, record, .. } = worktree;
        let mut patterns = String::from("\n");
        for file in others {
            let Some(name) = file.to_str().filter(|name| !name.contains(char::is_control)) else { continue };
            let escape =
                |char| if "\\*?[ ".contains(char) { format!("\\{char}") } else { String::from(char) };
            patterns += &format!("/{}\n", name.chars().map(escape).collect::<String>());
            record.prepared.extend(Stamp::of(&record.path.join(&file)).map(|stamp| (file, stamp)));
        }
        let mut exclude =
            File::options().append(true).create(true).open(git.directory.join("info/exclude"))?;
        Ok(exclude.write_all(patterns.as_bytes())?)
    }

    /// Keeps a commit with this snapshot's work reachable until it is known whether the list has accepted it.
    pub(crate) async fn offer(
        &self,
        worktree: &mut Worktree,
        snapshot: &Snapshot,
        commit: &str,
    ) -> Result<()> {
        worktree.record.offer = Some(Offer { commit: commit.into(), snapshot: snapshot.name.clone() });
        worktree.write_record()?;
        self.keep(&worktree.merge_ref(), commit).await
    }

    /// Git for a worktree in which no program has run. It writes its objects to the shared repository.
    pub(super) fn sharing_objects(&self, worktree: &Worktree) -> Git {
        worktree.git.with("GIT_OBJECT_DIRECTORY", self.git.directory.join("objects"))
    }

    pub(super) fn records(&self) -> Result<Vec<PathBuf>> {
        let mut records = files(&self.state(record::FOLDER))?;
        let old_folder = self.state(record::OLD_FOLDER);
        if old_folder.exists() {
            records.extend(files(&old_folder)?);
        }
        Ok(records)
    }

    /// Locks a worktree of this repository and branch, unless it is in use.
    pub(super) fn claim(&self, path: &Path) -> Option<Worktree> {
        let lock = File::open(path).ok().filter(|file| file.try_lock().is_ok())?;
        // Its owner may have replaced the file between the two steps above.
        let is_current = lock.metadata().ok()?.ino() == fs::metadata(path).ok()?.ino();
        let record = Record::read(path).filter(|record| is_current && self.owns(record))?;
        let name = path.file_name()?.to_str()?.to_owned();
        let folder = if record.is_linked() {
            self.git.directory.join("worktrees")
        } else {
            self.state(private::FOLDER)
        };
        Some(Worktree {
            git: self.git.at(folder.join(&name), &record.path),
            name,
            record,
            record_path: path.into(),
            lock,
        })
    }

    /// A copy of the repository also has the records of the original.
    fn owns(&self, record: &Record) -> bool {
        let is_linked_here = || match fs::read_to_string(record.path.join(".git")) {
            Ok(link) => Path::new(link.trim_start_matches("gitdir: ")).starts_with(&self.git.directory),
            Err(_) => !record.path.exists(),
        };
        record.branch == self.branch
            && record.owner.as_ref().map_or_else(is_linked_here, |owner| *owner == self.id)
    }
}

impl Worktree {
    /// The subdirectory in which the user has started the command. It is created if it has no tracked files.
    pub(crate) fn directory(&self) -> Result<PathBuf> {
        let directory: PathBuf = self.record.path.join(&self.record.prefix).components().collect();
        fs::create_dir_all(&directory).with_context(|| format!("cannot create {}", directory.display()))?;
        Ok(directory)
    }

    /// Makes a command run here.
    pub(crate) fn enter(&self, command: &mut Command) -> Result<()> {
        let directory = self.directory()?;
        self.git.isolate(command.current_dir(&directory).env("PWD", &directory));
        command.env("GIT_CONFIG_GLOBAL", self.git.directory.join(private::GLOBAL_CONFIG));
        Ok(())
    }

    /// With a holder, the worktree outlives this process, and is saved before it is removed.
    pub(crate) fn set_holder(&mut self, holder: Option<Holder>) -> Result<()> {
        self.record.holder = holder;
        self.write_record()
    }

    /// Replaces a file with its version in another commit, if that has one.
    pub(crate) async fn restore(&self, commit: &str, file: &str) -> Result<()> {
        if self.git.test(&["rev-parse", "--quiet", "--verify", &format!("{commit}:{file}")]).await? {
            self.git.run(&["checkout", "--quiet", commit, "--", &format!(":(literal){file}")]).await?;
        }
        Ok(())
    }

    /// Whether all missing files were deleted by its programs. One that removes `.git` must leave another original file.
    pub(crate) fn is_intact(&self) -> bool {
        let Record { path, checked_out, .. } = &self.record;
        let has_original = || creation_times(path).any(|time| Some(time) <= *checked_out);
        (self.record.is_linked() || self.canary().exists()) && (path.join(".git").is_file() || has_original())
    }

    /// Brings back the missing files as the agent has last staged or committed them. Existing files stay as they are.
    pub(crate) async fn repair(&self) -> Result<()> {
        // Without its canary, the worktree still counts as damaged if this is interrupted.
        missing_is_fine(fs::remove_file(self.canary()))?;
        self.create_folder()?;
        let entries = self.git.entries().await?;
        let is_missing = |entry: &&Entry| {
            let found = fs::symlink_metadata(self.record.path.join(&entry.path));
            found.is_err_and(|error| error.kind() == ErrorKind::NotFound)
                && !entry.is_skipped
                && !entry.is_unmerged
        };
        self.git.for_files(&["checkout-index"], entries.iter().filter(is_missing).map(|it| &it.path)).await?;
        Ok(File::create_new(self.canary()).map(drop)?)
    }

    pub(super) fn merge_ref(&self) -> String {
        format!("refs/althing/merges/{}", self.name)
    }

    pub(super) fn start_ref(&self) -> String {
        format!("refs/althing/starts/{}", self.name)
    }

    pub(super) fn canary(&self) -> PathBuf {
        self.record.path.with_file_name(format!("{}.canary", self.name))
    }

    fn create_folder(&self) -> Result<()> {
        let path = &self.record.path;
        DirBuilder::new().mode(0o700).recursive(true).create(path)?;
        let folder = fs::symlink_metadata(path)?;
        // Anybody can take a name in the temporary directory once it is free.
        let is_own = [geteuid().as_raw(), self.lock.metadata()?.uid()].contains(&folder.uid());
        ensure!(folder.is_dir() && is_own, "{} is not a folder of yours", path.display());
        link(path, &self.git.directory)
    }

    pub(super) fn write_record(&mut self) -> Result<()> {
        self.lock = create_locked(&self.record_path, &serde_json::to_vec(&self.record)?)?;
        Ok(())
    }
}

/// Makes git find a worktree's repository, unless the agent has created another one there.
pub(super) fn link(tree: &Path, directory: &Path) -> Result<()> {
    if !tree.join(".git").is_dir() {
        fs::write(tree.join(".git"), [b"gitdir: ", directory.as_os_str().as_bytes(), b"\n"].concat())?;
    }
    Ok(())
}

/// The time in seconds since 1970.
pub(super) fn date() -> u64 {
    SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default().as_secs()
}

/// When each file in a folder was created, or else modified.
fn creation_times(folder: &Path) -> impl Iterator<Item = SystemTime> {
    let entries = fs::read_dir(folder).into_iter().flatten().filter_map(|entry| entry.ok()?.metadata().ok());
    entries.filter(|it| it.is_file()).filter_map(|file| file.created().or_else(|_| file.modified()).ok())
}
