//! Chooses the folder of a server that has no `--data`.

use std::path::{Component, Path, PathBuf};
use std::{env, fs};

use super::program::Program;

/// The folder in a git directory that holds the default folders. Below it, they have the same paths as in the checkout. A linked
/// worktree appends its own name to this one.
const IN_GIT_DIRECTORY: &str = "althing-servers";

/// [`Program::DATA`] if that exists, or outside a git checkout. Otherwise, a folder that `git clean` and `git stash` cannot reach.
pub(super) fn default_folder<P: Program>() -> PathBuf {
    let named = Path::new(P::DATA);
    let is_below = named.components().all(|part| matches!(part, Component::Normal(_) | Component::CurDir));
    if !is_below || named.exists() {
        return named.into();
    }
    shelter().map_or_else(|| named.into(), |shelter| shelter.join(named))
}

/// The help text of `--data`.
pub(super) fn help<P: Program>(purpose: &str) -> String {
    format!("{purpose} [default: {}; in a git checkout, a new one is below .git/{IN_GIT_DIRECTORY}]", P::DATA)
}

/// The counterpart of the working directory in its checkout's git directory. This does not run git, because a server must find
/// its data again even if git is missing.
fn shelter() -> Option<PathBuf> {
    let here = env::current_dir().ok()?;
    let top = here.ancestors().find(|folder| folder.join(".git").exists())?;
    let mut directory = top.join(".git");

    // Like git, trust no repository that somebody else has put above this folder, as in `/tmp`.
    #[cfg(unix)]
    {
        use std::os::unix::fs::MetadataExt;

        if directory.symlink_metadata().ok()?.uid() != here.metadata().ok()?.uid() {
            return None;
        }
    }

    // In a linked worktree or a submodule, `.git` is a file that names the directory.
    if directory.is_file() {
        directory = top.join(fs::read_to_string(directory).ok()?.strip_prefix("gitdir: ")?.trim_end());
    }
    let below = here.strip_prefix(top).ok()?;

    // `git worktree remove` and `prune` delete a linked worktree's own git directory, but not the common one.
    if let Ok(common) = fs::read_to_string(directory.join("commondir")) {
        let name = format!("{IN_GIT_DIRECTORY}-{}", directory.file_name()?.display());
        return Some(directory.join(common.trim_end()).canonicalize().ok()?.join(name).join(below));
    }
    directory.is_dir().then(|| directory.join(IN_GIT_DIRECTORY).join(below))
}
