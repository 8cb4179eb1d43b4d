//! Build caches that one program uses at a time.
//!
//! Cargo gives the same package the same file names in every worktree, and compares only modification times. With one
//! target directory, a check can therefore run another agent's binary. A cache is taken before its worktree is created, so
//! every source file is newer than all that the cache holds.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::{env, io};

use althing::task_market::worker::MAX_GRACE;
use anyhow::{Context, Result};
use tokio::process::Command;

use super::git::Repository;

const VARIABLE: &str = "ALTHING_CACHE";
/// Cargo's settings for its output, and their variables in the order of precedence.
const CARGO_SETTINGS: [(&str, &[&str]); 2] = [
    ("target-dir", &["CARGO_TARGET_DIR", "CARGO_BUILD_TARGET_DIR"]),
    ("build-dir", &["CARGO_BUILD_BUILD_DIR"]),
];

// The length of a lock file is its state.
const FREE: u64 = 0;
const TAKEN: u64 = 1;
/// Its worker was killed, and its program may run until the grace period after the file's modification ends.
const ORPHANED: u64 = 2;

pub(super) struct Cache {
    folder: PathBuf,
    /// The variables that are set to the folder.
    variables: Vec<&'static str>,
    lock: File,
}

impl Cache {
    /// Takes the first free cache of a kind. There are only as many as were ever in use at once.
    pub(super) fn take(repository: &Repository, kind: &str) -> Result<Self> {
        let mut variables = vec![VARIABLE];
        let mut root = None;
        for (key, names) in CARGO_SETTINGS {
            let value = names.iter().find_map(env::var_os).map(PathBuf::from);
            if value.as_deref().map_or_else(|| is_configured(repository, key), is_outside) {
                variables.push(names[0]);
                root = root.or(value.filter(|it| it.is_absolute()));
            }
        }
        let root = root.map_or_else(|| repository.state("cache"), |root| root.join("althing"));
        let mut number = 0;
        loop {
            number += 1;
            let folder = root.join(format!("{kind}-{number}"));
            if let Some(lock) =
                try_lock(&folder).with_context(|| format!("cannot use {}", folder.display()))?
            {
                return Ok(Self { folder, variables, lock });
            }
        }
    }

    pub(super) fn enter(&self, command: &mut Command) {
        command.envs(self.variables.iter().map(|name| (name, &self.folder)));
    }
}

impl Drop for Cache {
    fn drop(&mut self) {
        let _ = self.lock.set_len(FREE); // At worst, it rests for a grace period.
    }
}

fn try_lock(folder: &Path) -> io::Result<Option<File>> {
    fs::create_dir_all(folder)?;
    let lock = File::options().append(true).create(true).open(folder.with_extension("lock"))?;
    match lock.try_lock() {
        Err(fs::TryLockError::WouldBlock) => return Ok(None),
        locked => locked?,
    }
    let state = lock.metadata()?;
    match state.len() {
        TAKEN => lock.set_len(ORPHANED).map(|()| None),
        ORPHANED if state.modified()?.elapsed().is_ok_and(|age| age < 2 * MAX_GRACE) => Ok(None),
        _ => lock.set_len(TAKEN).map(|()| Some(lock)),
    }
}

/// Whether all worktrees resolve a path to the same folder.
fn is_outside(path: &Path) -> bool {
    path.is_absolute() || path.starts_with("..")
}

/// Whether one of Cargo's configuration files sets this key to a shared folder.
fn is_configured(repository: &Repository, key: &str) -> bool {
    let value = |folder: PathBuf| {
        let text =
            ["config.toml", "config"].iter().find_map(|file| fs::read_to_string(folder.join(file)).ok())?;
        let line = text.lines().find_map(|line| Some(line.split('#').next()?.split_once(key)?.1))?;
        Some(PathBuf::from(line.trim_start_matches([' ', '\t', '=', '"', '\''])))
    };
    let home = env::var_os("CARGO_HOME").map(PathBuf::from).or_else(|| Some(env::home_dir()?.join(".cargo")));
    let local =
        repository.prefix().ancestors().find_map(|it| value(repository.checkout()?.join(it).join(".cargo")));
    local.map_or_else(|| home.and_then(value).is_some(), |path| is_outside(&path))
}
