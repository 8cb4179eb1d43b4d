//! A search that keeps its states on disk, and resumes where it stopped.
//!
//! It follows Stern and Dill, "Using magnetic disk instead of main memory in the Murφ verifier" (CAV 1998), and goes
//! through each level in rounds:
//!
//! 1. Expand states until the buffer is full of *candidates*: successors that are not in the table.
//! 2. If the table has become too small for all fingerprints, it has only those of the candidates. Read the others from
//!    the disk, and strike them out. They are in sorted runs and the table is nearly sorted too, so both are read from
//!    front to back.
//! 3. Write the remaining candidates to the next level and their fingerprints to a new run. Then write a checkpoint.
//!
//! Properties are checked in step 1. That is right for a candidate that turns out to be old, too: it cannot decide a
//! property that is still open.

mod blocks;
mod folder;
mod rounds;

use std::env;
use std::fs::File;
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use super::Exploration;
use super::level::Level;
use super::table::Fingerprint;
use super::tally::Tally;
use super::ways::way;
use crate::base::limits::Limits;
use crate::search::watch::Watcher;
use crate::space::Space;
use crate::space::state::Action;
use blocks::failed;
use folder::Folder;
use rounds::Rounds;

/// Where [`Space::verify_on_disk`] keeps its states.
#[derive(Clone, Debug)]
pub struct Spill {
    /// A folder for this search alone. It is created if it does not exist. Delete it when you have the result.
    /// It must be on a real disk: files in a tmpfs take memory.
    pub folder: PathBuf,
    /// Identifies this search, for example by its model and bounds. A folder is
    /// refused if it was written under another name, or by another build of the program.
    ///
    /// The name must include every option that changes the cluster or its properties. If it doesn't, you may get the result
    /// of the earlier search.
    pub name: String,
    /// Bytes of memory for states and fingerprints. By default, half of what [`Limits::memory`] leaves, or 1 GiB without
    /// such a limit. The buffer shrinks if the process comes close to that limit.
    pub buffer: Option<usize>,
}

/// Why a search on disk failed. Its last checkpoint remains.
#[derive(Debug, thiserror::Error)]
pub enum SpillError {
    /// A file could not be read or written, for example because the disk is full.
    #[error("{}: {error}", .path.display())]
    Io {
        /// The file or folder.
        path: PathBuf,
        /// What the system said.
        error: io::Error,
    },
    /// The folder has files that no search has written.
    #[error("{} has other files; choose an empty folder", .0.display())]
    NotEmpty(PathBuf),
    /// Another search is running in the folder.
    #[error("another search is running in {}", .0.display())]
    InUse(PathBuf),
    /// The states in the folder were checked for something else, or by other code.
    #[error("{} belongs to another search or another build of this program; delete it, or choose another folder", .0.display())]
    Foreign(PathBuf),
    /// A file is too short, or a checksum is wrong.
    #[error("{} is damaged; delete its folder to start again", .0.display())]
    Damaged(PathBuf),
    /// The states of a level cannot be numbered.
    #[error("more than four billion states have the same depth; choose smaller bounds")]
    TooWide,
}

/// The result of a search on disk.
pub(crate) struct Spilled {
    pub(crate) exploration: Exploration<Action>,
    /// Its time limit allows for the earlier calls.
    pub(crate) watcher: Watcher,
    pub(crate) is_resumed: bool,
}

/// The space must be new, and [record](Space::recording) its numbering.
pub(crate) fn search_on_disk(space: &Space, limits: &Limits, spill: &Spill) -> Result<Spilled, SpillError> {
    let (mut folder, tally) = Folder::open(&spill.folder, &owner(space, &spill.name)?)?;
    let is_resumed = tally.is_some();
    let tally = tally.unwrap_or_else(|| Tally::new(space.claims().len()));
    let limits =
        Limits { time: limits.time.map(|time| time.saturating_add(tally.earlier)), ..limits.clone() };
    let watcher = Watcher::new(space, &limits);
    let level = Level::new(space, &watcher.limits, tally);
    let (has_resumed, limit) = level.watch(|| match Rounds::resume(space, &level, &mut folder, spill)? {
        Some(rounds) => rounds.run().map(|()| true),
        None => Ok(false),
    });
    let mut exploration = Exploration {
        progress: level.progress(),
        cut: limit,
        found: vec![None; space.claims().len()],
        table_bytes: folder.seen.len() + folder.ways.len(),
    };
    // If the search was stopped before its numbering was restored, no counterexample can be rebuilt.
    if has_resumed? {
        exploration.cut = level.cut(limit);
        for (index, place) in level.tally.into_inner().found.into_iter().enumerate() {
            let Some(place) = place else { continue };
            // Reports don't show how a witness was reached, so skip the slow read unless it must be replayed.
            let is_skipped = space.claims()[index].is_witness() && !space.settings.is_symmetric;
            exploration.found[index] = Some(match is_skipped {
                true => Vec::new(),
                false => way(space, place, |level, number| folder.reached(level, number))?,
            });
        }
    }
    Ok(Spilled { exploration, watcher, is_resumed })
}

/// Names the search and the program. Any change of the code could change a verdict on the states that were explored.
fn owner(space: &Space, name: &str) -> Result<String, SpillError> {
    // On Linux this is the running program even if its file has been replaced.
    let program = File::open("/proc/self/exe").or_else(|_| File::open(env::current_exe()?));
    let program = program.and_then(digest).map_err(failed(Path::new("this program")))?;
    let claims = space.claims().iter().enumerate().map(|(index, claim)| (claim.name, space.asks(index)));
    let settings = &space.settings;
    let shape =
        (settings.nodes, settings.network as u8, settings.is_symmetric, settings.is_timed, settings.copies);
    let mark = Fingerprint::of(&(program, claims.collect::<Vec<_>>(), shape, space.initial()));
    Ok(format!("{name}\n{:016x}\n", u64::from_le_bytes(mark.to_bytes())))
}

fn digest(file: File) -> io::Result<[u8; 8]> {
    let (mut digest, mut piece) = ([0; 8], Vec::new());
    while (&file).take(1 << 16).read_to_end(&mut piece)? > 0 {
        digest = Fingerprint::of(&(digest, &piece)).to_bytes();
        piece.clear();
    }
    Ok(digest)
}
