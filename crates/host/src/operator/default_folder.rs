//! Chooses the folder of a server that has no `--data`.
//!
//! In a git checkout, new data goes into a [`Shelter`]. The checkout may change afterwards, so every start looks in all places
//! that an earlier one can have chosen. A server begins without data only if nothing there could be its own.

use std::io::{self, ErrorKind};
use std::path::{Component, Path, PathBuf};
use std::{env, fs};

use super::error::Error;
use super::program::{Program, quoted};
use crate::journal::storage::parent;
use crate::{journal, node};

/// The folder in a git directory that holds the default folders. Below it, they have the same paths as in the checkout. A linked
/// worktree appends its own name to this one.
const IN_GIT_DIRECTORY: &str = "althing-servers";

/// The folder that has the working directory's data. Without any data, it is [`Program::DATA`] if that exists, or outside a git
/// checkout. Otherwise, it is a folder that `git clean` and `git stash` cannot reach.
///
/// # Errors
/// If there is data that may or may not belong to the working directory.
pub(super) fn default_folder<P: Program>() -> Result<PathBuf, Error> {
    let named = Path::new(P::DATA);
    let is_below = named.components().all(|part| matches!(part, Component::Normal(_) | Component::CurDir));
    let Some(here) = env::current_dir().ok().filter(|_| is_below) else { return Ok(named.into()) };

    // `git init` can put a new checkout between the working directory and the one that has its data.
    let shelters: Vec<_> = here.ancestors().filter_map(|top| Shelter::of(top, &here)).collect();
    let mut found = Vec::new();
    let mut doubtful = Vec::new();

    // If the folder cannot be read, opening it will tell the user why.
    if has_data(named).unwrap_or(true) {
        found.push(named.to_path_buf());
    }
    for shelter in &shelters {
        let folder = shelter.counterpart.join(named);
        match has_data(&folder) {
            Ok(false) => {}
            Ok(true) if shelter.is_trusted || is_ours(&folder) => found.push(folder),
            Ok(true) | Err(_) => doubtful.push(format!("{} (another user's)", shown(&folder))),
        }
    }

    match &found[..] {
        [] => {}
        [folder] => return Ok(folder.clone()),
        several => {
            let folders: Vec<_> = several.iter().map(|folder| shown(folder)).collect();
            return Err(Error::Usage(format!(
                "this directory has data in several folders: {}. Choose one with --data, or move the others away",
                folders.join(", ")
            )));
        }
    }

    for shelter in shelters.iter().filter(|shelter| shelter.is_trusted) {
        let orphans = orphans(&shelter.root, &shelter.top, named);
        doubtful.extend(orphans.iter().map(|folder| format!("{} (its directory is gone)", shown(folder))));
    }

    let nearest = shelters.first().filter(|shelter| shelter.is_trusted);
    let new = match nearest {
        Some(shelter) if !named.exists() => shelter.counterpart.join(named),
        _ => named.into(),
    };
    if doubtful.is_empty() {
        return Ok(new);
    }
    Err(Error::Usage(format!(
        "this directory's data may be in {}. If so, name that folder with --data, or move it to {new}, whose parent you \
         may have to create. \
         To begin without data, pass --data {new} once",
        doubtful.join(" or in "),
        new = shown(&new)
    )))
}

/// The help text of `--data`.
pub(super) fn help<P: Program>(purpose: &str) -> String {
    format!("{purpose} [default: {}; in a git checkout, a new one is below .git/{IN_GIT_DIRECTORY}]", P::DATA)
}

/// Names `--data` if the server may not write to its folder.
pub(super) fn explain_unwritable(error: &node::Error) -> Option<Error> {
    let node::Error::Journal(journal::Error::Io { file, source }) = error else { return None };
    unwritable(Path::new(file), source)
}

/// The same for any failure with this file or folder.
pub(super) fn unwritable(path: &Path, error: &io::Error) -> Option<Error> {
    let advice = "Allow this user to write there, or choose another folder with --data";
    let is_refused = matches!(error.kind(), ErrorKind::ReadOnlyFilesystem | ErrorKind::PermissionDenied);
    is_refused.then(|| Error::Usage(format!("cannot use {}: {error}. {advice}", path.display())))
}

/// The place for default folders in a checkout's git directory.
struct Shelter {
    /// The top of the checkout.
    top: PathBuf,
    /// The folder that stands for `top`.
    root: PathBuf,
    /// The folder below `root` that stands for the working directory.
    counterpart: PathBuf,
    /// Like git, we trust no repository that somebody else has put above the working directory, as in `/tmp`.
    is_trusted: bool,
}

impl Shelter {
    /// `None` unless `top` is the top of a checkout. This does not run git, because a server must find its data again even if
    /// git is missing.
    fn of(top: &Path, here: &Path) -> Option<Self> {
        let mut directory = top.join(".git");
        let is_trusted = owner(&directory) == owner(here);

        // In a linked worktree or a submodule, `.git` is a file that names the directory.
        if directory.is_file() {
            directory = top.join(fs::read_to_string(directory).ok()?.strip_prefix("gitdir: ")?.trim_end());
        }
        if !directory.is_dir() {
            return None;
        }

        // `git worktree remove` and `prune` delete a linked worktree's own git directory, but not the common one.
        let pointer = directory.join("commondir");
        let root = if pointer.is_file() {
            let common = fs::read_to_string(pointer).ok()?;
            let name = format!("{IN_GIT_DIRECTORY}-{}", directory.file_name()?.display());
            directory.join(common.trim_end()).canonicalize().ok()?.join(name)
        } else {
            directory.join(IN_GIT_DIRECTORY)
        };

        let counterpart = root.join(here.strip_prefix(top).ok()?);
        Some(Self { top: top.into(), root, counterpart, is_trusted })
    }
}

/// The folders with data below `counterpart` whose directories below `directory` are gone. Any of those directories may have
/// been renamed to the working directory, and a checkout of the renaming commit leaves no trace of that.
fn orphans(counterpart: &Path, directory: &Path, named: &Path) -> Vec<PathBuf> {
    let mut found = Vec::new();
    let folder = counterpart.join(named);
    let is_gone = !directory.is_dir() || is_replaced(directory, &folder);
    if is_gone && has_data(&folder).unwrap_or(true) {
        found.push(folder);
    }

    for entry in fs::read_dir(counterpart).into_iter().flatten().flatten() {
        if entry.file_type().is_ok_and(|kind| kind.is_dir()) {
            found.extend(orphans(&entry.path(), &directory.join(entry.file_name()), named));
        }
    }
    found.sort();
    found
}

/// Whether `directory` is newer than its data, while the working directory is older. That is the case if the working directory
/// had its name, and `mkdir` or `git checkout` has used that name again. Some file systems record no times of creation.
fn is_replaced(directory: &Path, folder: &Path) -> bool {
    let created = |path: &Path| path.metadata().and_then(|metadata| metadata.created());
    // Each start of a server writes a new file, which changes the folder.
    let last_start = folder.metadata().and_then(|metadata| metadata.modified());

    match (created(Path::new(".")), last_start, created(directory)) {
        (Ok(here), Ok(last_start), Ok(directory)) => here < last_start && last_start < directory,
        _ => false,
    }
}

/// Whether the folder has a journal.
fn has_data(folder: &Path) -> io::Result<bool> {
    let entries = match fs::read_dir(folder) {
        Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => {
            return Ok(false);
        }
        entries => entries?,
    };

    let is_journal =
        |path: PathBuf| path.extension().is_some_and(|end| end == "journal" || end == "checkpoint");
    Ok(entries.flatten().map(|entry| entry.path()).any(is_journal))
}

/// Whether this user has created the folder, and put it where it is.
fn is_ours(folder: &Path) -> bool {
    #[cfg(unix)]
    let user = Some(rustix::process::geteuid().as_raw());
    #[cfg(not(unix))]
    let user = None;
    owner(folder) == user && owner(parent(folder)) == user
}

/// `None` if the path does not exist, or the system has no owners.
#[cfg_attr(not(unix), expect(unused_variables))]
fn owner(path: &Path) -> Option<u32> {
    #[cfg(unix)]
    if let Ok(metadata) = path.symlink_metadata() {
        return Some(std::os::unix::fs::MetadataExt::uid(&metadata));
    }
    None
}

fn shown(folder: &Path) -> String {
    quoted(&folder.to_string_lossy())
}
