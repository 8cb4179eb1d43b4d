//! Runs a program below a [guard](althing_guard).

use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;
use std::{env, io};

use althing::task_market::worker::{Ending, MAX_GRACE};
use althing_guard::{End, Guarded, Orders};
use anyhow::{Context, Result, anyhow, bail};
use tokio::process::Command;
use tokio::sync::watch;
use tokio::time::timeout;
use which::which;

use super::lease::{Permit, Stopped};
use super::streams::{self, Output, Tails};

/// Interpreters, and the extensions of their scripts.
const INTERPRETERS: [(&str, &str); 5] =
    [("sh", ".sh"), ("bash", ".sh"), ("python", ".py"), ("python3", ".py"), ("node", ".js")];

/// A command that runs a program below a guard. The caller may set its directory and environment.
pub(super) struct Program(pub(super) Command);

/// What is left of a program.
pub(super) struct Ended {
    /// What its guard says, unless that was killed.
    end: Option<End>,
    pub(super) output: Output,
    pub(super) tails: Tails,
}

impl Program {
    pub(super) fn new(words: &[impl AsRef<str>]) -> Result<Self> {
        let mut command = althing_guard::command().context("cannot find althing-market's own file")?;
        command.arg("guard").arg("--").args(words.iter().map(AsRef::as_ref));
        Ok(Self(command))
    }

    /// Runs it with a line of input for as long as it is permitted, up to a time limit. Returns when all its processes are dead.
    pub(super) async fn run(
        self,
        input: &str,
        output: Output,
        permit: &Permit,
        limit: Duration,
    ) -> Result<Ended> {
        let Self(mut command) = self;
        command.stdout(Stdio::piped()).stderr(Stdio::piped());
        let (mut guard, orders) =
            Guarded::spawn(command).context("cannot start a process for the program")?;
        let (stdout, stderr) = guard.take_output().context("it has no output")?;
        let (alive, is_alive) = watch::channel(());
        let instruct = async {
            tokio::select! {
                biased;
                () = permit.revoked() => {}
                _ = timeout(limit, instruct(orders, input, permit.clone())) => {}
            }
        };
        let supervise = async {
            let end = guard.wait(instruct, || permit.deadline(), MAX_GRACE).await;
            drop(alive);
            end
        };
        let (end, (output, tails)) = tokio::join!(supervise, streams::read(stdout, stderr, output, is_alive));
        Ok(Ended { end, output, tails })
    }
}

impl Ended {
    /// The exit code of a program that has ended by itself.
    pub(super) fn code(&self) -> Result<i32> {
        match &self.end {
            Some(End::Exited(code)) => Ok(*code),
            Some(End::NotStarted(why)) => bail!("{why}"),
            _ => bail!(Stopped(Ending::Expired)),
        }
    }
}

/// Sends the guard the input, and then each new deadline.
async fn instruct(mut guard: Orders, input: &str, mut permit: Permit) -> io::Result<()> {
    guard.send_input(input).await?;
    loop {
        guard.send_deadline(permit.deadline()).await?;
        permit.changed().await;
    }
}

/// Finds a program as a shell does, and returns its absolute path. `None` if the system's default path decides.
pub(super) fn find(name: &str) -> Result<Option<PathBuf>> {
    if !name.contains('/') && env::var_os("PATH").is_none() {
        return Ok(None);
    }
    which(name).map(Some).map_err(|_| anyhow!("cannot start {name}: no executable file has this name"))
}

/// Returns the script of a command such as `./check`, `sh check.sh` or `python3 agent.py` if this folder lacks it.
pub(super) fn missing_file<'a>(words: &[&'a str], folder: &Path) -> Option<&'a str> {
    let is_script = |program: &str, file: &str| {
        let name = program.rsplit('/').next();
        !file.starts_with('-') && INTERPRETERS.iter().any(|it| name == Some(it.0) && file.ends_with(it.1))
    };
    match *words {
        // Bash also looks for a script in `PATH`.
        [program, file, ..] if is_script(program, file) => {
            (!folder.join(file).exists() && (file.contains('/') || find(file).is_err())).then_some(file)
        }
        [file, ..] => (file.contains('/') && which(folder.join(file)).is_err()).then_some(file),
        [] => None,
    }
}

pub(super) fn is_interpreter(program: &str) -> bool {
    INTERPRETERS.iter().any(|it| program.rsplit('/').next() == Some(it.0))
}
