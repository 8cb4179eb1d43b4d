//! Runs the user's commands for `--setup` and `--check`.

use std::cell::RefCell;
use std::path::{Component, Path, PathBuf};
use std::process::Stdio;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use tokio::process::Command;

use super::cache::Cache;
use super::git::{Repository, Worktree};
use super::lease::Permit;
use super::program::{self, Program};
use super::streams::{Output, Tails};
use super::warn;

pub(super) const DEFAULT_TIME_LIMIT: &str = "30min";
const CHECKOUT_VARIABLE: &str = "ALTHING_CHECKOUT";
/// Programs, and the files that say what they run.
const RECIPES: [(&str, &str); 6] = [
    ("make", "Makefile"),
    ("just", "justfile"),
    ("npm", "package.json"),
    ("pnpm", "package.json"),
    ("yarn", "package.json"),
    ("tox", "tox.ini"),
];

pub(super) struct Commands {
    pub(super) setup: Option<String>,
    pub(super) check: Option<String>,
    /// For each run of either command.
    pub(super) time_limit: Duration,
}

/// A command has failed.
#[derive(Debug, thiserror::Error)]
#[error("{what} failed, {how}")]
pub(super) struct Failure {
    pub(super) what: &'static str,
    pub(super) how: String,
}

/// Where a command runs.
pub(super) struct Site<'a> {
    pub(super) repository: &'a Repository,
    pub(super) worktree: Worktree,
    pub(super) cache: &'a Cache,
    pub(super) permit: &'a Permit,
    /// Receives the output of a command that fails or is stopped.
    pub(super) tails: &'a RefCell<Tails>,
}

impl Commands {
    /// Refuses a command whose program is misspelt, which would otherwise fail every attempt.
    pub(super) async fn validate(&self) -> Result<()> {
        ensure!(!self.time_limit.is_zero(), "--check-time-limit must be more than 0");
        for (flag, command) in [("--setup", &self.setup), ("--check", &self.check)] {
            let Some(command) = command else { continue };
            ensure!(!command.trim().is_empty(), "{flag} is empty");
            if command.contains("CARGO_TARGET_DIR=/") || command.contains("--target-dir") {
                warn(format_args!(
                    "{flag} names a target directory. If agents use it too, it can run their binaries: use \"$ALTHING_CACHE\""
                ));
            }
        }
        // The setup may install the check's program.
        let (flag, first) =
            if self.setup.is_some() { ("--setup", &self.setup) } else { ("--check", &self.check) };
        if let Some(name) =
            plain_words(first.as_deref().unwrap_or_default()).first().filter(|it| !it.contains('/'))
        {
            let mut search = Command::new("sh");
            search.args(["-c", r#"command -v "$0""#, name]).stdout(Stdio::null()).stderr(Stdio::null());
            let is_found = search.status().await.context("cannot start sh")?.success();
            ensure!(is_found, "cannot run {flag}: there is no command `{name}`");
        }
        Ok(())
    }

    /// The longest time for which one merge runs commands: both, and both again with the check's earlier script.
    pub(super) fn longest_check(&self) -> Duration {
        let commands = self.check.iter().flat_map(|check| self.setup.iter().chain([check]));
        self.time_limit.saturating_mul(2 * commands.count() as u32)
    }

    pub(super) async fn set_up(&self, site: &mut Site<'_>) -> Result<()> {
        let Some(setup) = &self.setup else { return Ok(()) };
        self.run("--setup", setup, site).await?;
        site.repository.exclude_setup(&mut site.worktree).await
    }

    pub(super) async fn check(&self, site: &Site<'_>) -> Result<()> {
        let Some(check) = &self.check else { return Ok(()) };
        self.run("the check", check, site).await
    }

    /// The check's first script, if this worktree lacks it.
    pub(super) fn missing_script(&self, worktree: &Worktree) -> Option<&str> {
        let words = plain_words(self.check.as_deref().unwrap_or_default());
        program::missing_file(&words, &worktree.directory().ok()?)
    }

    /// The scripts that the check starts, as in `./check && sh lint.sh`.
    pub(super) fn scripts(&self) -> impl Iterator<Item = &str> {
        let commands = self.check.iter().flat_map(|check| check.split(['&', '|', ';', '(', ')', '\n']));
        commands.filter_map(|command| {
            let words = command.split_whitespace().map(|word| word.trim_matches(['"', '\'']));
            let mut words = words.filter(|word| !word.contains('=') && !word.starts_with('-'));
            let first = words.next()?;
            if program::is_interpreter(first) { words.next() } else { first.contains('/').then_some(first) }
        })
    }

    /// The words of both commands, and the files from which their programs read what to run.
    pub(super) fn mentions(&self) -> impl Iterator<Item = &str> {
        let words =
            self.check.iter().chain(&self.setup).flat_map(|command| command.split(|char| !is_plain(char)));
        words.map(|word| RECIPES.iter().find(|it| it.0 == word).map_or(word, |it| it.1))
    }

    async fn run(&self, what: &'static str, command: &str, site: &Site<'_>) -> Result<()> {
        let mut program = Program::new(&["sh", "-c", command])?;
        site.worktree.enter(&mut program.0).map_err(|error| Failure { what, how: format!("{error:#}") })?;
        site.cache.enter(&mut program.0);
        program.0.envs(site.repository.checkout().map(|top| (CHECKOUT_VARIABLE, top)));
        let began = Instant::now();
        let ended = program.run("", Output::discarded(), site.permit, self.time_limit).await?;
        let how = match ended.code() {
            Ok(0) if site.worktree.is_intact() => return Ok(()),
            Ok(0) => "because its worktree has vanished".into(),
            Ok(code) => format!("with exit code {code}"),
            Err(_) if began.elapsed() >= self.time_limit => {
                format!(
                    "because it took longer than {} (--check-time-limit)",
                    humantime::format_duration(self.time_limit)
                )
            }
            Err(error) => {
                site.tails.replace(ended.tails);
                return Err(error);
            }
        };
        let how = how + &ended.tails.last_line();
        site.tails.replace(ended.tails);
        Err(Failure { what, how }.into())
    }
}

/// The path of a word of a command, relative to the top of the worktree.
pub(super) fn path_of(word: &str, prefix: &Path) -> PathBuf {
    let mut path = prefix.to_owned();
    for part in Path::new(word).components().filter(|part| *part != Component::CurDir) {
        if part != Component::ParentDir || !path.pop() {
            path.push(part);
        }
    }
    path
}

/// The first words of a shell command, up to one that the shell would have to interpret.
fn plain_words(command: &str) -> Vec<&str> {
    command.split_whitespace().take_while(|word| word.chars().all(is_plain)).collect()
}

fn is_plain(char: char) -> bool {
    char.is_ascii_alphanumeric() || "-_./".contains(char)
}
