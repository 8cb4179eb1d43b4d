//! Runs a program below a [guard].

use std::os::fd::OwnedFd;
use std::os::unix::fs::PermissionsExt;
use std::os::unix::net;
use std::path::{self, Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;
use std::{env, fs, io};

use althing::task_market::worker::Ending;
use anyhow::{Context, Result, bail};
use rustix::io::Errno;
use rustix::process::{Pid, Signal, kill_process};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::UnixStream;
use tokio::net::unix::OwnedWriteHalf;
use tokio::process::{Child, Command};
use tokio::sync::watch;
use tokio::time::timeout;

use super::children;
use super::lease::{Permit, Stopped};
use super::streams::{self, Output, Tails};
use crate::guard::{self, End, reach};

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
        let mut command =
            Command::new(reach::this_program().context("cannot find althing-market's own file")?);
        command.arg0("althing-guard").arg("guard").arg("--").args(words.iter().map(AsRef::as_ref));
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
        let (ours, theirs) = net::UnixStream::pair()?;
        ours.set_nonblocking(true)?;
        let (mut answers, orders) = UnixStream::from_std(ours)?.into_split();
        command.stdin(OwnedFd::from(theirs)).stdout(Stdio::piped()).stderr(Stdio::piped());
        let (mut guard, spared) =
            children::spawn(&mut command).context("cannot start a process for the program")?;
        drop(command); // It holds the guard's end of the socket.
        let (stdout, stderr) = guard.stdout.take().zip(guard.stderr.take()).context("it has no output")?;
        let (alive, is_alive) = watch::channel(());
        let supervise = async {
            tokio::select! {
                biased;
                _ = guard.wait() => {}
                () = permit.revoked() => {}
                _ = timeout(limit, instruct(orders, input, permit.clone())) => {}
            }
            // The socket is closed for writing now, which tells the guard to stop the program.
            wait(&mut guard, spared.0).await;
            drop(spared);
            let mut said = Vec::new();
            let _ = answers.read_to_end(&mut said).await; // The lines before an error count.
            let said = String::from_utf8_lossy(&said);
            let end = said.lines().find_map(|line| serde_json::from_str(line).ok());
            if end.is_none() {
                let group = said.lines().next().and_then(|line| line.parse().ok()).filter(|id| *id > 1);
                children::stop_orphans(group.and_then(Pid::from_raw), permit.deadline()).await;
            }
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
            Some(End::Killed) | None => bail!(Stopped(Ending::Expired)),
        }
    }
}

/// Sends the guard the input, and then each new deadline.
async fn instruct(mut guard: OwnedWriteHalf, input: &str, mut permit: Permit) -> io::Result<()> {
    guard.write_all(input.as_bytes()).await?;
    guard.write_all(b"\n").await?;
    loop {
        guard.write_all(permit.deadline().line().as_bytes()).await?;
        permit.changed().await;
    }
}

/// Waits for the end of a guard, and keeps waking it up in case somebody has paused it.
async fn wait(guard: &mut Child, id: Pid) {
    let mut patience = Duration::ZERO;
    while timeout(patience, guard.wait()).await.is_err() {
        let _ = kill_process(id, Signal::CONT); // It may have ended just now.
        patience = guard::PAUSE;
    }
}

/// Finds a program as a shell does, and returns its absolute path. `None` if the system's default path decides.
pub(super) fn find(name: &str) -> Result<Option<PathBuf>> {
    let found = if name.contains('/') {
        executable(Path::new(name))
    } else {
        let Some(folders) = env::var_os("PATH") else { return Ok(None) };
        let found = env::split_paths(&folders).find_map(|folder| executable(&folder.join(name)).ok());
        found.ok_or_else(|| Errno::NOENT.into())
    };
    found.map(Some).with_context(|| format!("cannot start {name}"))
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
        [file, ..] => (file.contains('/') && executable(&folder.join(file)).is_err()).then_some(file),
        [] => None,
    }
}

pub(super) fn is_interpreter(program: &str) -> bool {
    INTERPRETERS.iter().any(|it| program.rsplit('/').next() == Some(it.0))
}

fn executable(file: &Path) -> io::Result<PathBuf> {
    let metadata = fs::metadata(file)?;
    if !metadata.is_file() || metadata.permissions().mode() & 0o111 == 0 {
        return Err(io::Error::other("it is not an executable file"));
    }
    path::absolute(file)
}
