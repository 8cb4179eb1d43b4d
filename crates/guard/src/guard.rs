//! The guard's process.

use std::ffi::OsStr;
use std::io::{self, BufRead, BufReader, Write};
use std::os::fd::AsFd;
use std::os::unix::net::UnixStream;
use std::os::unix::process::CommandExt;
use std::process::Stdio;
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::time::Duration;
use std::{fs, thread};

use rustix::io::Errno;
use rustix::process::{Pid, Signal, WaitOptions, kill_process, setsid, test_kill_process_group, wait};
use serde::{Deserialize, Serialize};

use crate::launch::{self, Launcher};
use crate::reach::{self, Reach};
use crate::{Deadline, PAUSE, now};

/// How a program has ended. If a signal has killed it, its exit code is 128 and the signal's number, as in a shell.
#[derive(Serialize, Deserialize, Debug)]
#[non_exhaustive]
pub enum End {
    /// By itself or [on request](Deadline::asking_to_finish), with this exit code.
    Exited(i32),
    /// Its time was over before it began, or it needed SIGKILL.
    Killed,
    /// It could not begin, for this reason.
    NotStarted(String),
    /// After the guard's SIGTERM, with this exit code.
    Terminated(i32),
}

struct Guard {
    deadline: Deadline,
    deadlines: Receiver<Deadline>,
    /// The program, which leads a process group.
    program: Option<Pid>,
    launcher: Option<Launcher>,
    code: Option<i32>,
    /// When SIGKILL is due, if the program was asked to finish.
    end_of_grace: Option<Duration>,
}

/// Runs a program, and returns when the program and all its descendants have exited. SIGKILL follows SIGTERM after at most
/// `max_grace`. Call it on the main thread.
///
/// The guard may start its own command line again, and in that process this call becomes the program. So put the guard's own
/// setup, such as signal handlers, into `prepare`. Its value lives as long as the program.
///
/// # Errors
/// If there is no program, `prepare` fails, or there is no owner to talk to.
pub fn run<T>(
    words: &[impl AsRef<OsStr>],
    max_grace: Duration,
    prepare: impl FnOnce() -> io::Result<T>,
) -> io::Result<()> {
    let (program, arguments) = words.split_first().ok_or_else(|| io::Error::other("there is no program"))?;
    launch::exec_if_launcher(program.as_ref(), arguments);
    let _prepared = prepare()?;

    let mut owner = UnixStream::from(io::stdin().as_fd().try_clone_to_owned()?);
    let (input, deadlines) = listen(owner.try_clone()?)?;
    // The program must not start before it has a deadline.
    let Ok(deadline) = deadlines.recv() else { return Ok(()) };
    let mut guard =
        Guard { deadline, deadlines, program: None, launcher: None, code: None, end_of_grace: None };
    let may_start = now() < deadline.terminate && !deadline.asks_to_finish;
    let end = match may_start.then(|| guard.start(program.as_ref(), arguments, input)) {
        None => Some(End::Killed),
        Some(Ok(program)) => {
            let _ = writeln!(owner, "{program}"); // If the owner is gone, `watch` notices that.
            guard.watch(program, max_grace).map(End::Exited)
        }
        Some(Err(error)) => Some(End::NotStarted(error.to_string())),
    };
    if let Some(reach) = Reach::new(guard.program, &[]) {
        guard.stop(&reach, max_grace);
    }
    let failure = guard.launcher.and_then(Launcher::failure).map(End::NotStarted);
    let end = failure.or(end).or(guard.code.map(End::Terminated)).unwrap_or(End::Killed);
    writeln!(owner, "{}", serde_json::to_string(&end)?)
}

impl Guard {
    /// Sets `self.program` as soon as the program runs, even if there is an error after that.
    fn start(&mut self, program: &OsStr, arguments: &[impl AsRef<OsStr>], input: String) -> io::Result<Pid> {
        // Keys such as Ctrl-C are for the owner. And a program that asks the terminal for a password fails, instead of waiting.
        setsid()?;
        if reach::finds_descendants() {
            // So `killall` with the owner's name doesn't kill the guard too.
            fs::write("/proc/self/comm", "althing-guard").map_err(|error| {
                io::Error::other(format!("cannot watch processes without /proc: {error}"))
            })?;
        }
        reach::adopt_orphans()?;

        let mut command = if reach::finds_descendants() {
            self.launcher.insert(Launcher::new()?).command()?
        } else {
            launch::command(program, arguments)
        };
        let stdin = if input.trim().is_empty() { Stdio::null() } else { Stdio::piped() };
        let child = command.stdin(stdin).process_group(0).spawn();
        let mut child = child.map_err(|error| io::Error::other(launch::explain(program, &error)))?;

        let id = *self.program.insert(Pid::from_child(&child));
        if let Some(mut stdin) = child.stdin.take() {
            // Perhaps the program doesn't read it.
            thread::Builder::new().spawn(move || drop(stdin.write_all(input.as_bytes())))?;
        }
        Ok(id)
    }

    /// Waits until the program exits, its time is up, or the owner disconnects. Returns the exit code, if there is one.
    fn watch(&mut self, program: Pid, max_grace: Duration) -> Option<i32> {
        while now() < self.deadline.terminate && self.code.is_none() {
            match self.end_of_grace {
                None if self.deadline.asks_to_finish => {
                    self.end_of_grace = Some(now().saturating_add(max_grace));
                    // The program is not reaped yet, so the ID is still its own. If it is paused, it needs SIGCONT.
                    for signal in [Signal::TERM, Signal::CONT] {
                        let _ = kill_process(program, signal);
                    }
                }
                Some(end) if end <= now() => break,
                Some(_) | None => {}
            }
            let message =
                self.deadlines.recv_timeout(PAUSE.min(self.deadline.terminate.saturating_sub(now())));
            self.deadline = message.unwrap_or(self.deadline);
            self.reap();
            if matches!(message, Err(RecvTimeoutError::Disconnected)) {
                break;
            }
        }
        self.code
    }

    /// Stops what is left of the program: first with SIGTERM, then with SIGKILL. The owner can still postpone the latter.
    fn stop(&mut self, reach: &Reach, max_grace: Duration) {
        let end_of_grace = self.end_of_grace.unwrap_or_else(|| now().saturating_add(max_grace));
        let mut is_told = false;
        while self.is_alive(reach) {
            self.deadline = self.deadlines.try_iter().last().unwrap_or(self.deadline);
            let left = end_of_grace.min(self.deadline.kill).saturating_sub(now());
            if left.is_zero() {
                return kill(reach);
            }
            if std::mem::replace(&mut is_told, true) {
                thread::sleep(PAUSE.min(left));
            } else {
                reach.terminate();
            }
        }
    }

    fn is_alive(&mut self, reach: &Reach) -> bool {
        let has_children = self.reap();
        match reach {
            // The guard adopts orphans, so it has a child for as long as it has a descendant.
            Reach::Descendants { .. } => has_children,
            Reach::Group(group) => test_kill_process_group(*group).is_ok(),
        }
    }

    /// Reaps exited children, and returns whether any may be left. It stops at the deadline, so that it cannot delay SIGKILL.
    fn reap(&mut self) -> bool {
        loop {
            let (child, status) = match wait(WaitOptions::NOHANG) {
                Ok(Some(ended)) => ended,
                nothing => return !matches!(nothing, Err(Errno::CHILD)),
            };
            if Some(child) == self.program && self.code.is_none() {
                let signal = status.terminating_signal().map(|signal| 128 + signal);
                self.code = Some(status.exit_status().or(signal).unwrap_or(-1));
            }
            if now() >= self.deadline.kill {
                return true;
            }
        }
    }
}

/// Sends SIGKILL. On Linux, it returns only when the guard has no child left, whatever `/proc` shows.
fn kill(reach: &Reach) {
    reach.kill();
    while reach::finds_descendants() && !matches!(wait(WaitOptions::NOHANG), Err(Errno::CHILD)) {
        thread::sleep(PAUSE);
        reach.kill();
    }
}

/// Reads the program's input, and then the deadlines, for as long as the owner lives.
fn listen(owner: UnixStream) -> io::Result<(String, Receiver<Deadline>)> {
    let mut owner = BufReader::new(owner);
    let mut input = String::new();
    owner.read_line(&mut input)?;
    let (sender, deadlines) = channel();
    thread::Builder::new().spawn(move || {
        let lines = owner.lines().map_while(Result::ok);
        for deadline in lines.map_while(|line| Deadline::parse(&line)) {
            if sender.send(deadline).is_err() {
                return;
            }
        }
    })?;
    Ok((input, deadlines))
}
