//! The git repository that workers share. Programs never run in it: each gets a worktree with a private repository.
//!
//! | file | what it does |
//! |---|---|
//! | `branch`, `checkout` | move the integration branch, and read the user's checkout |
//! | `base`, `squash` | choose what new work builds on, after the user has merged, squashed or removed commits |
//! | `worktree`, `private`, `settings`, `record` | create a worktree and its repository, and find them after a crash |
//! | `snapshot`, `index`, `submodules` | save all that an agent has left |
//! | `local`, `changed_copies` | keep the setup's files, the user's ignored ones and the worker's tokens off the branch |
//! | `history`, `changes` | turn a snapshot into a commit to merge, and inspect it |
//! | `merge`, `queue` | merge commits, one worker at a time |
//! | `tidy` | removes worktrees, after saving them |
//!
//! | place | what it holds |
//! |---|---|
//! | `refs/heads/BRANCH` | the integration branch, which follows the head that the list has recorded |
//! | `refs/althing/heads/BRANCH` | that head, even while the branch is checked out or deleted |
//! | `refs/althing/accepted/BRANCH/` | earlier heads that a new or restored list did not build on |
//! | `refs/althing/deleted/BRANCH/` | heads that the user has left behind by deleting the branch |
//! | `refs/althing/followed/BRANCH` | the latest commit of the user on which work has built |
//! | `refs/althing/replaced/BRANCH/NEW-WHY-OLD` | a commit of the branch that is needless for whoever has the user's commit `NEW` |
//! | `refs/althing/starts/` | the commit of each worktree |
//! | `refs/althing/merges/` | work that waits for its merge, and merges that may have been delivered |
//! | `refs/althing/unmerged/`, `refs/althing/split/` | snapshots that are not merged |
//! | `althing/id`, `althing/home` in the git directory | a random name for this repository, and where it was chosen |
//! | `althing/attempts/`, `althing/queue/` | a file for each worktree and each waiting merge, locked while its owner lives |
//! | `althing/repositories/` | the private repositories |
//! | `althing/kept/` | worktrees that a commit cannot hold, and files that are left out |

mod base;
mod branch;
mod changed_copies;
mod changes;
mod checkout;
mod command;
mod history;
mod index;
mod local;
mod merge;
mod private;
mod queue;
mod record;
mod settings;
mod snapshot;
mod squash;
mod submodules;
mod tidy;
mod worktree;

use std::cell::Cell;
use std::collections::BTreeMap;
use std::fs::{self, File, Permissions};
use std::io::{self, ErrorKind, Write};
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use anyhow::{Context, Result, ensure};

use super::warn;
pub(super) use changes::Change;
use checkout::Checkout;
use command::Git;
use merge::Signing;
pub(super) use merge::{Conflict, Merged};
pub(super) use queue::Ticket;
pub(super) use record::Holder;
use record::Record;
pub(super) use snapshot::Snapshot;
pub(super) use worktree::Worktree;

pub(super) const DEFAULT_BRANCH: &str = "althing";
const MAX_BRANCH_BYTES: usize = 200;
/// A list of files in a message ends with the name that reaches this size.
const MAX_LIST_BYTES: usize = 500;

/// A repository and its integration branch.
pub(super) struct Repository {
    git: Git,
    id: String,
    branch: String,
    /// The user's directory, relative to the top of the checkout.
    prefix: String,
    checkout: Checkout,
    signing: Cell<Signing>,
    /// The last commit of the user that the log has named.
    announced: Cell<String>,
    /// The latest warning on each topic, so that it isn't repeated.
    warnings: Mutex<BTreeMap<&'static str, String>>,
}

impl Repository {
    /// Opens the repository of the current directory. In an attempt's worktree, that is the shared one.
    pub(super) async fn open(branch: &str) -> Result<Self> {
        let here = Git::here();
        let own = here.run(&["rev-parse", "--absolute-git-dir"]).await;
        let own = PathBuf::from(own.context("worktrees need a git repository in the current directory")?);
        let (directory, checkout) = match Record::of_git_directory(&own) {
            Some((shared, record)) => (shared.into(), record.checkout),
            None => {
                (PathBuf::from(here.run(&["rev-parse", "--git-common-dir"]).await?), Checkout::here().await?)
            }
        };
        let directory =
            fs::canonicalize(&directory).with_context(|| format!("cannot find {}", directory.display()))?;
        let is_valid = branch.len() <= MAX_BRANCH_BYTES && !branch.starts_with('-') && branch != "HEAD";
        ensure!(
            is_valid && here.test(&["check-ref-format", &format!("refs/heads/{branch}")]).await?,
            "--branch: `{branch}` is not a valid name for a branch"
        );
        let state = directory.join("althing");
        let id = initialise(&state).with_context(|| format!("cannot set up {}", state.display()))?;
        let git = Git::of(directory).await?;
        let signs = git.query(&["config", "--bool", "commit.gpgSign"]).await?.is_some_and(|it| it == "true");
        Ok(Self {
            signing: Cell::new(if signs { Signing::On } else { Signing::Off }),
            git,
            id,
            branch: branch.into(),
            prefix: here.run(&["rev-parse", "--show-prefix"]).await?,
            checkout,
            announced: Cell::default(),
            warnings: Mutex::default(),
        })
    }

    /// The name under which the list records the head.
    pub(super) fn key(&self) -> String {
        format!("{}:{}", self.id, self.branch)
    }

    /// The user's directory, relative to the top of the checkout.
    pub(super) fn prefix(&self) -> &Path {
        Path::new(&self.prefix)
    }

    /// `checking` is the longest time that the commands of one turn may take.
    pub(super) fn join_queue(&self, checking: Duration) -> Result<Ticket> {
        Ticket::new(&self.state("queue"), checking.saturating_add(queue::MAX_MERGE_TIME))
            .context("cannot join the merge queue")
    }

    /// Tells this repository's merge queue from others.
    pub(super) fn queue_name(&self) -> String {
        format!("{:.8}", self.id)
    }

    /// A path among our files in the git directory.
    pub(super) fn state(&self, name: &str) -> PathBuf {
        self.git.directory.join("althing").join(name)
    }

    pub(super) fn warn_once(&self, topic: &'static str, text: String) {
        let mut warnings = self.warnings.lock().unwrap_or_else(PoisonError::into_inner);
        if warnings.get(topic) != Some(&text) {
            warn(format_args!("{text}"));
            warnings.insert(topic, text);
        }
    }

    /// Protects a commit from garbage collection with a ref that nobody else writes.
    async fn keep(&self, name: &str, commit: &str) -> Result<()> {
        command::retry(async || self.git.run(&["update-ref", name, commit]).await).await.map(drop)
    }

    async fn delete(&self, name: &str) -> Result<()> {
        command::retry(async || self.git.run(&["update-ref", "-d", name]).await).await.map(drop)
    }
}

/// Names files for a message.
pub(super) fn listed(files: impl IntoIterator<Item = impl AsRef<Path>>) -> String {
    let mut files = files.into_iter();
    let mut text = String::new();
    while text.len() < MAX_LIST_BYTES
        && let Some(file) = files.next()
    {
        text += if text.is_empty() { "" } else { ", " };
        text += &file.as_ref().to_string_lossy();
    }
    match files.count() {
        0 => text,
        more => format!("{text} and {more} more"),
    }
}

/// Creates the folders, and returns the repository's ID. A copy gets a new one, or it would take the original's head and
/// worktrees for its own. A copy has another path and another inode; a renamed or remounted repository keeps one of them.
fn initialise(state: &Path) -> io::Result<String> {
    let folders = [record::FOLDER, private::FOLDER, "queue"];
    folders.iter().try_for_each(|folder| fs::create_dir_all(state.join(folder)))?;
    let lock = File::create(state.join("lock"))?;
    lock.lock()?;
    let inode = fs::metadata(state)?.ino().to_string();
    let path = state.to_string_lossy();
    let home = fs::read_to_string(state.join("home")).unwrap_or_default();
    let original = home.split_once(' ').filter(|home| home.0 != inode && home.1 != path);
    if let Some((_, original)) = original {
        warn(format_args!(
            "{path} is a copy of {original}, whose worktrees and later merges it does not share"
        ));
    }
    if original.is_some() || !state.join("id").exists() {
        create_locked(&state.join("id"), format!("{:032x}\n", fastrand::u128(..)).as_bytes())?;
    }
    if home.split_once(' ') != Some((&inode, &path)) {
        create_locked(&state.join("home"), format!("{inode} {path}").as_bytes())?;
    }
    Ok(fs::read_to_string(state.join("id"))?.trim().into())
}

/// Creates or replaces a file that is complete and locked from the moment it has its name.
fn create_locked(path: &Path, content: &[u8]) -> io::Result<File> {
    let mut builder = tempfile::Builder::new();
    // The umask decides, because several users may share a repository.
    builder.suffix(".new").permissions(Permissions::from_mode(0o666));
    let mut draft = builder.tempfile_in(path.parent().unwrap_or(path))?;
    draft.as_file().lock()?;
    if !content.is_empty() {
        draft.write_all(content)?;
        draft.as_file().sync_data()?;
    }
    Ok(draft.persist(path)?)
}

/// The files that [`create_locked`] has made in a folder.
fn files(folder: &Path) -> io::Result<Vec<PathBuf>> {
    let paths = fs::read_dir(folder)?.filter_map(|entry| Some(entry.ok()?.path()));
    Ok(paths.filter(|path| path.extension().is_none()).collect())
}

fn missing_is_fine<T>(outcome: io::Result<T>) -> io::Result<()> {
    outcome.map(drop).or_else(|error| if error.kind() == ErrorKind::NotFound { Ok(()) } else { Err(error) })
}
