use std::os::fd::OwnedFd;
use std::os::unix::net;
use std::process::Stdio;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use althing_table::text::escaped_lines;
use anyhow::{Context, Result};
use rustix::process::{Pid, Signal, kill_process};
use tokio::io::{self, AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::UnixStream;
use tokio::net::unix::{OwnedReadHalf, OwnedWriteHalf};
use tokio::process::{Child, ChildStderr, ChildStdout, Command};
use tokio::task::JoinHandle;
use tokio::time::timeout;

use crate::guard::{self, End};

/// How long a result may be, in bytes.
const RESULT: u64 = 256 << 10;
/// How much of the last line of a log is told to others, in bytes.
const LINE: usize = 1_000;
/// How long the guard may need to kill a program. After this, it is woken up, in case that somebody has paused it.
const PATIENCE: Duration = Duration::from_millis(100);

/// A program that works on a task, below its [guard].
pub(super) struct Program {
    guard: Child,
    id: Pid,
    /// What the guard says.
    said: OwnedReadHalf,
    output: JoinHandle<Output>,
    /// The output, once it is complete or too long.
    printed: Option<Output>,
    log: JoinHandle<String>,
}

/// What a program has printed, or why that is no result.
type Output = Result<String, String>;

/// What is left of a program.
pub(super) struct Ended {
    /// What its guard says, unless that was killed.
    pub(super) end: Option<End>,
    pub(super) output: Output,
    /// The last line of its log, after a colon.
    pub(super) last: String,
}

impl Program {
    /// Starts a guard. It begins with the program as soon as it knows the task, and until when it may run.
    pub(super) fn start(program: &[String]) -> Result<(Self, OwnedWriteHalf)> {
        let (ours, theirs) = net::UnixStream::pair()?;
        ours.set_nonblocking(true)?;
        let (said, tell) = UnixStream::from_std(ours)?.into_split();
        // This is the same program, even if another version was installed in the meantime.
        let mut command = Command::new("/proc/self/exe");
        command.arg0("althing-guard").arg("guard").arg("--").args(program);
        command.stdin(OwnedFd::from(theirs)).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut guard = command.spawn().context("cannot start a process for the program")?;
        let id = guard.id().and_then(|id| Pid::from_raw(id.cast_signed())).context("it has no number")?;
        let output = tokio::spawn(read(guard.stdout.take().context("it has no output")?));
        let log = tokio::spawn(log(guard.stderr.take().context("it has no log")?));
        Ok((Self { guard, id, said, output, printed: None, log }, tell))
    }

    /// The number of its guard.
    pub(super) fn guard(&self) -> Pid {
        self.id
    }

    /// Waits until the program has ended, or has printed too much.
    pub(super) async fn ended(&mut self) {
        tokio::select! {
            output = &mut self.output => self.printed = Some(complete(output)),
            _ = self.guard.wait() => {}
        }
    }

    /// Waits until everything that the program has started is dead.
    pub(super) async fn wait(mut self, spared: &Mutex<Vec<Pid>>) -> Ended {
        while timeout(PATIENCE, self.guard.wait()).await.is_err() {
            let _ = kill_process(self.id, Signal::CONT); // It may have ended just now.
        }
        let mut said = String::new();
        let _ = BufReader::new(self.said).read_line(&mut said).await; // If this fails, the guard was killed.
        let end = serde_json::from_str(&said).ok();
        {
            let mut spared = spared.lock().unwrap_or_else(PoisonError::into_inner);
            spared.retain(|child| *child != self.id);
            if end.is_none() {
                guard::kill_all(&spared);
            }
        }
        let output = match self.printed {
            Some(output) => output,
            None => complete(self.output.await),
        };
        Ended { end, output, last: self.log.await.unwrap_or_default() }
    }
}

fn complete(output: Result<Output, tokio::task::JoinError>) -> Output {
    output.unwrap_or_else(|error| Err(error.to_string()))
}

/// Reads what the program prints.
async fn read(output: ChildStdout) -> Output {
    let mut bytes = Vec::new();
    let read = output.take(RESULT + 1).read_to_end(&mut bytes).await;
    read.map_err(|error| format!("cannot read what it prints: {error}"))?;
    if bytes.len() as u64 > RESULT {
        return Err(format!(
            "it printed more than {RESULT} bytes: store the data elsewhere, and print where"
        ));
    }
    String::from_utf8(bytes).map_err(|_| "it printed something that is not text".into())
}

/// Passes the log of the program on, and returns its last line. The log may quote the task, so it is escaped.
async fn log(mut errors: ChildStderr) -> String {
    let (mut part, mut end, mut log) = (vec![0; 8 << 10], Vec::new(), io::stderr());
    let mut unwritten = Vec::new();
    while let Ok(length @ 1..) = errors.read(&mut part).await {
        unwritten.extend_from_slice(&part[..length]);
        // The next part may complete the last character.
        let cut = unwritten.utf8_chunks().last().map_or(0, |chunk| chunk.invalid().len());
        let text =
            escaped_lines(&String::from_utf8_lossy(unwritten.drain(..unwritten.len() - cut).as_slice()));
        let _ = log.write_all(text.as_bytes()).await; // Nobody may read it.
        end.extend_from_slice(&part[..length]);
        end.drain(..end.len().saturating_sub(LINE));
    }
    let _ = log.write_all(String::from_utf8_lossy(&unwritten).as_bytes()).await;
    let _ = log.flush().await;
    let last = String::from_utf8_lossy(&end);
    last.trim().lines().next_back().map(|line| format!(": {line}")).unwrap_or_default()
}
