//! Runs the `git` program.

use std::ffi::{OsStr, OsString};
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::process::{Output, Stdio};
use std::time::Duration;

use althing_guard::children::{self, Spared};
use althing_guard::terminate_group;
use anyhow::{Context, Result, anyhow};
use tokio::io::AsyncWriteExt;
use tokio::process::Command;
use tokio::time::sleep;

use crate::detach;

/// These variables would point git at the user's checkout. Git sets them for its hooks, for example.
const LOCATIONS: [&str; 8] = [
    "GIT_DIR",
    "GIT_WORK_TREE",
    "GIT_IMPLICIT_WORK_TREE",
    "GIT_INDEX_FILE",
    "GIT_COMMON_DIR",
    "GIT_OBJECT_DIRECTORY",
    "GIT_NAMESPACE",
    "GIT_PREFIX",
];
/// No hooks, no background processes, and no remembered conflict resolutions. A commit is on disk before it is delivered.
/// Git sees every file, and can fetch any commit from an attempt's repository.
const SETTINGS: [&str; 13] = [
    "core.hooksPath=/dev/null",
    "core.fsmonitor=false",
    "core.fsync=committed,reference",
    "core.ignoreStat=false",
    "core.safecrlf=false",
    "core.sparseCheckout=false",
    "i18n.commitEncoding=UTF-8",
    "protocol.file.allow=always",
    "protocol.version=2",
    "gc.auto=0",
    "maintenance.auto=false",
    "rerere.enabled=false",
    "submodule.recurse=false",
];
/// How often a command is tried if it can collide with another worker's.
const TRIES: u32 = 6;
const FIRST_RETRY_PAUSE: Duration = Duration::from_millis(25);

/// Git, for one repository or worktree.
#[derive(Clone, Default)]
pub(super) struct Git {
    /// The git directory. If it is empty, git finds the repository as it does for the user.
    pub(super) directory: PathBuf,
    tree: Option<PathBuf>,
    /// Variables for the author and the committer, if the user has configured none.
    identity: Vec<(String, &'static str)>,
    variables: Vec<(&'static str, OsString)>,
    is_detached: bool,
}

/// A git process. If its caller stops waiting, it gets SIGTERM, on which git removes its lock files.
struct Running(Option<Spared>);

impl Git {
    pub(super) fn here() -> Self {
        Self::default()
    }

    pub(super) async fn of(directory: PathBuf) -> Result<Self> {
        let mut git = Self { directory, ..Self::default() };
        for role in ["GIT_AUTHOR", "GIT_COMMITTER"] {
            if !git.output(&["var", &format!("{role}_IDENT")]).await?.status.success() {
                git.identity.push((format!("{role}_NAME"), "althing-market"));
                git.identity.push((format!("{role}_EMAIL"), "althing-market@localhost"));
            }
        }
        Ok(git)
    }

    /// Git for a worktree. It names both directories: an agent may have removed or replaced the file `.git`.
    pub(super) fn at(&self, directory: PathBuf, tree: &Path) -> Self {
        Self { directory, tree: Some(tree.into()), identity: self.identity.clone(), ..Self::default() }
    }

    /// Adds an environment variable.
    pub(super) fn with(&self, name: &'static str, value: impl Into<OsString>) -> Self {
        let mut git = self.clone();
        git.variables.push((name, value.into()));
        git
    }

    /// Git without a controlling terminal. A background process that prompts for a passphrase gets SIGTTIN, and hangs.
    pub(super) fn detached(&self) -> Self {
        Self { is_detached: true, ..self.clone() }
    }

    /// Gives a process an environment in which git works on the worktree around it, and can commit.
    pub(super) fn isolate(&self, command: &mut Command) {
        LOCATIONS.iter().for_each(|name| _ = command.env_remove(name));
        command.envs(self.identity.iter().cloned());
    }

    /// The output of a command that must succeed, without its line break.
    pub(super) async fn run(&self, arguments: &[&str]) -> Result<String> {
        Ok(text(&self.pipe(arguments, &[]).await?))
    }

    /// The NUL-terminated items that a command prints. File names need not be UTF-8.
    pub(super) async fn list(&self, arguments: &[&str]) -> Result<Vec<PathBuf>> {
        Ok(items(&self.pipe(arguments, &[]).await?).collect())
    }

    /// Runs a command that takes `-z --stdin` on these files, if there are any.
    pub(super) async fn for_files(
        &self,
        arguments: &[&str],
        files: impl Iterator<Item = &PathBuf>,
    ) -> Result<()> {
        let input = terminated(files);
        if !input.is_empty() {
            self.pipe(&[arguments, &["-z", "--stdin"]].concat(), &input).await?;
        }
        Ok(())
    }

    /// The output of a command that must succeed on this input.
    pub(super) async fn pipe(&self, arguments: &[&str], input: &[u8]) -> Result<Vec<u8>> {
        let output = self.execute(arguments, input).await?;
        if output.status.success() { Ok(output.stdout) } else { Err(failure(arguments, &output)) }
    }

    pub(super) async fn is_ancestor(&self, ancestor: &str, commit: &str) -> Result<bool> {
        Ok(ancestor == commit || self.test(&["merge-base", "--is-ancestor", ancestor, commit]).await?)
    }

    pub(super) async fn merge_base(&self, one: &str, other: &str) -> Result<Option<String>> {
        if one == other { Ok(Some(one.into())) } else { self.query(&["merge-base", one, other]).await }
    }

    pub(super) async fn tree_of(&self, commit: &str) -> Result<String> {
        self.run(&["rev-parse", &format!("{commit}^{{tree}}")]).await
    }

    /// Runs a command whose exit code 1 means "no".
    pub(super) async fn test(&self, arguments: &[&str]) -> Result<bool> {
        Ok(self.query(arguments).await?.is_some())
    }

    /// The commit of this name, if there is one.
    pub(super) async fn resolve(&self, name: &str) -> Result<Option<String>> {
        self.query(&["rev-parse", "--quiet", "--verify", &format!("{name}^{{commit}}")]).await
    }

    /// The output of a command whose exit code 1 means "nothing".
    pub(super) async fn query(&self, arguments: &[&str]) -> Result<Option<String>> {
        let output = self.output(arguments).await?;
        match output.status.code() {
            Some(0) => Ok(Some(text(&output.stdout))),
            Some(1) => Ok(None),
            Some(_) | None => Err(failure(arguments, &output)),
        }
    }

    pub(super) async fn output(&self, arguments: &[&str]) -> Result<Output> {
        self.execute(arguments, &[]).await
    }

    pub(super) async fn execute(&self, arguments: &[&str], input: &[u8]) -> Result<Output> {
        // In a process group of its own, it doesn't get the Ctrl-C that is meant for this process.
        let mut command = if self.is_detached { detach::command("git")? } else { Command::new("git") };
        if !self.is_detached {
            command.process_group(0);
        }
        if !self.directory.as_os_str().is_empty() {
            self.isolate(&mut command);
            command
                .arg("-C")
                .arg(self.tree.as_ref().unwrap_or(&self.directory))
                .arg("--git-dir")
                .arg(&self.directory);
            // The directory in which this process began may be a worktree that is gone.
            command.current_dir("/").args(self.tree.iter().flat_map(|tree| [Path::new("--work-tree"), tree]));
        }
        command.args(SETTINGS.iter().flat_map(|setting| ["-c", setting])).args(arguments).env("LC_ALL", "C");
        // Otherwise, `git status` would write to the user's index.
        command.env("GIT_OPTIONAL_LOCKS", "0").envs(self.variables.iter().cloned());
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let (mut child, spared) = children::spawn(&mut command).context("cannot start git")?;
        let mut running = Running(Some(spared));
        let mut stdin = child.stdin.take().context("git has no input")?;
        // If git stops reading, its exit code says why.
        let (_, output) = tokio::join!(async move { stdin.write_all(input).await }, child.wait_with_output());
        let output = output.context("cannot read git's output")?;
        running.0 = None;
        Ok(output)
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        self.0.iter().for_each(|group| terminate_group(group.id()));
    }
}

/// Repeats a step that fails while another git process holds a lock.
pub(super) async fn retry<T>(step: impl AsyncFn() -> Result<T>) -> Result<T> {
    for doublings in 0..TRIES - 1 {
        match step().await {
            Ok(value) => return Ok(value),
            Err(_) => sleep((FIRST_RETRY_PAUSE * (1 << doublings)).mul_f64(1.0 + fastrand::f64())).await,
        }
    }
    step().await
}

/// The NUL-terminated items in these bytes.
pub(super) fn items(bytes: &[u8]) -> impl Iterator<Item = PathBuf> {
    bytes.split(|byte| *byte == 0).filter(|item| !item.is_empty()).map(|item| OsStr::from_bytes(item).into())
}

/// The reverse of [`items`].
pub(super) fn terminated<'a>(files: impl Iterator<Item = &'a PathBuf>) -> Vec<u8> {
    files.flat_map(|file| [file.as_os_str().as_bytes(), b"\0"].concat()).collect()
}

pub(super) fn text(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).trim_end_matches('\n').into()
}

pub(super) fn failure(arguments: &[&str], output: &Output) -> anyhow::Error {
    let said: String = text(&output.stderr).chars().take(1_000).collect();
    let why = if said.is_empty() { output.status.to_string() } else { said };
    anyhow!("`git {}` failed: {why}", arguments.first().unwrap_or(&""))
}
