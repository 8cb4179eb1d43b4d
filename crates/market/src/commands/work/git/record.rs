//! What is stored about a worktree. The record exists before the worktree and is removed after it, so a crash leaves
//! nothing that isn't found again.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use serde::{Deserialize, Serialize};

use super::checkout::Checkout;
use super::private;

pub(super) const FOLDER: &str = "attempts";
/// The records of release 0.2.0, whose worktrees are linked to the shared repository. They may hold unsaved work.
pub(super) const OLD_FOLDER: &str = "worktrees";

/// Release 0.2.0 has only the fields up to `holder`.
#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Record {
    pub(super) path: PathBuf,
    pub(super) branch: String,
    /// The subdirectory in which programs run.
    pub(super) prefix: String,
    /// The commit at which it began.
    pub(super) start: String,
    /// Set for as long as the worktree may hold work that is not saved.
    pub(super) holder: Option<Holder>,
    /// The ID of the repository that has created it.
    pub(super) owner: Option<String>,
    pub(super) checkout: Checkout,
    /// When it was created, in seconds since 1970. Snapshots have this date, so that equal ones are the same commit.
    pub(super) date: u64,
    /// When the last file in its top folder was checked out.
    pub(super) checked_out: Option<SystemTime>,
    /// The files that `--setup` has created, and that git would not ignore.
    pub(super) prepared: BTreeMap<PathBuf, Stamp>,
    /// The objects of the setup's files that are recognised under any name, and their own names.
    pub(super) copies: BTreeMap<String, String>,
    /// The files in submodules that `--setup` has created, changed or deleted.
    pub(super) prepared_in_submodules: BTreeMap<PathBuf, Option<Stamp>>,
    /// The refs and folders with its saved work. Its worker may die before it has named them.
    pub(super) kept: BTreeSet<String>,
    pub(super) offer: Option<Offer>,
}

/// An agent that works in a worktree. The worktree stays while the agent has the task.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Holder {
    pub(crate) task: u64,
    pub(crate) token: u64,
    pub(crate) agent: Option<String>,
}

/// A merge that may have been delivered.
#[derive(Serialize, Deserialize)]
pub(super) struct Offer {
    pub(super) commit: String,
    /// The ref of its snapshot, which is needless once the head contains `commit`.
    pub(super) snapshot: Option<String>,
}

/// A file's size and the time of its last change. `chmod` changes that time, too.
#[derive(PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Stamp(u64, i64, i64);

impl Record {
    /// Ignores a record that names a directory which this program cannot have created.
    pub(super) fn read(file: &Path) -> Option<Self> {
        let record: Self = serde_json::from_slice(&fs::read(file).ok()?).ok()?;
        let name = file.file_name()?.to_str()?;
        (name.starts_with("althing-") && record.path.ends_with(name)).then_some(record)
    }

    /// If this is the git directory of one of our worktrees: the shared one, and the record.
    pub(super) fn of_git_directory(directory: &Path) -> Option<(&Path, Self)> {
        let (depth, folder) =
            if directory.parent()?.ends_with(private::FOLDER) { (3, FOLDER) } else { (2, OLD_FOLDER) };
        let shared = directory.ancestors().nth(depth)?;
        Some((shared, Self::read(&shared.join("althing").join(folder).join(directory.file_name()?))?))
    }

    /// Whether it is from release 0.2.0.
    pub(super) fn is_linked(&self) -> bool {
        self.owner.is_none()
    }
}

impl Holder {
    /// The prefix of the refs with its unmerged work.
    pub(super) fn unmerged_refs(&self) -> String {
        format!("refs/althing/unmerged/{}-{}-", self.task, self.token)
    }
}

impl Stamp {
    /// `None` for a folder or a missing file.
    pub(super) fn of(file: &Path) -> Option<Self> {
        let metadata = fs::symlink_metadata(file).ok().filter(|it| !it.is_dir())?;
        Some(Self(metadata.len(), metadata.ctime(), metadata.ctime_nsec()))
    }
}
