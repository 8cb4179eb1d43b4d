//! The owner's side: starts a guard, tells it the deadlines, and does its job if it is killed.

use std::future::pending;
use std::io;
use std::os::fd::OwnedFd;
use std::os::unix::net;
use std::time::Duration;

use rustix::process::{Pid, Signal, kill_process};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::UnixStream;
use tokio::net::unix::{OwnedReadHalf, OwnedWriteHalf};
use tokio::process::{Child, ChildStderr, ChildStdout, Command};
use tokio::time::sleep;

use crate::children::{self, Spared};
use crate::{Deadline, End, PAUSE, reach};

/// A guard that runs. Its program begins with the first deadline.
pub struct Guarded {
    guard: Child,
    spared: Spared,
    answers: OwnedReadHalf,
}

/// The owner's end of the socket. Dropping it tells the guard to stop the program.
pub struct Orders(OwnedWriteHalf);

/// A command that starts this executable again. Add the arguments that make it call [`run`](crate::run).
///
/// # Errors
/// If this executable cannot be found.
pub fn command() -> io::Result<Command> {
    let mut command = Command::new(reach::this_program()?);
    command.arg0("althing-guard");
    Ok(command)
}

impl Guarded {
    /// Starts the guard. The program inherits the command's directory, environment and output.
    ///
    /// # Errors
    /// If the system has no room for another process or socket.
    pub fn spawn(mut command: Command) -> io::Result<(Self, Orders)> {
        let (ours, theirs) = net::UnixStream::pair()?;
        ours.set_nonblocking(true)?;
        let (answers, orders) = UnixStream::from_std(ours)?.into_split();
        let (guard, spared) = children::spawn(command.stdin(OwnedFd::from(theirs)))?;
        Ok((Self { guard, spared, answers }, Orders(orders)))
    }

    /// The program's standard output and standard error, if the command has piped both.
    pub fn take_output(&mut self) -> Option<(ChildStdout, ChildStderr)> {
        self.guard.stdout.take().zip(self.guard.stderr.take())
    }

    /// Returns when all processes of the program are dead. `instruct` must own the [`Orders`], so its end stops the program.
    ///
    /// If the guard is killed, this stops the program by the latest `deadline` and `max_grace`, and returns `None`.
    pub async fn wait(
        self,
        instruct: impl Future,
        deadline: impl Fn() -> Deadline,
        max_grace: Duration,
    ) -> Option<End> {
        let Self { mut guard, spared, mut answers } = self;
        let id = spared.id();
        let supervise = async {
            instruct.await;
            pending::<()>().await;
        };
        // Somebody may pause the guard.
        let wake = async {
            loop {
                sleep(PAUSE).await;
                let _ = kill_process(id, Signal::CONT); // It may have ended just now.
            }
        };
        tokio::select! {
            biased;
            _ = guard.wait() => {}
            () = supervise => {}
            () = wake => {}
        }
        drop(spared);
        let mut said = Vec::new();
        let _ = answers.read_to_end(&mut said).await; // The lines before an error count.
        let said = String::from_utf8_lossy(&said);
        let end = said.lines().find_map(|line| serde_json::from_str(line).ok());
        if end.is_none() {
            let group = said.lines().next().and_then(|line| line.parse().ok()).filter(|id| *id > 1);
            children::stop_orphans(group.and_then(Pid::from_raw), deadline, max_grace).await;
        }
        end
    }
}

impl Orders {
    /// Sends the line that the program reads on its standard input, or an empty one for no input. Call this first, and once.
    ///
    /// # Errors
    /// If the guard is gone.
    pub async fn send_input(&mut self, line: &str) -> io::Result<()> {
        self.0.write_all(line.as_bytes()).await?;
        self.0.write_all(b"\n").await
    }

    /// Replaces the deadline. A program that has got SIGTERM keeps stopping, and only its SIGKILL moves.
    ///
    /// # Errors
    /// If the guard is gone.
    pub async fn send_deadline(&mut self, deadline: Deadline) -> io::Result<()> {
        self.0.write_all(deadline.line().as_bytes()).await
    }
}
