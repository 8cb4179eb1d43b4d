//! Starts the program, so that Linux kills it when the guard dies.
//!
//! Only a process itself can ask for that (`PR_SET_PDEATHSIG`), and safe Rust cannot run code between `fork` and `exec`. So the
//! guard starts its own command line again as a *launcher*, which asks and then replaces itself with the program.

use std::ffi::{CString, OsStr};
use std::io::{self, ErrorKind, PipeReader, PipeWriter, Read};
use std::os::fd::AsRawFd;
use std::os::unix::process::{CommandExt, parent_id};
use std::path::{Path, PathBuf};
use std::process::{self, Command};
use std::{env, fs, iter, thread};

use nix::unistd::execve;
use tokio::signal::unix::{SignalKind, signal};

use crate::reach;

/// The guard's process ID. This variable makes a process a launcher.
const GUARD_ID: &str = "ALTHING_GUARD_ID";
/// The path of the pipe that takes the launcher's error.
const ERROR_PIPE: &str = "ALTHING_GUARD_ERROR_PIPE";
/// What a shell reports for a program that it cannot execute.
const NOT_EXECUTED: i32 = 126;

/// The guard's side of a launcher.
pub(crate) struct Launcher {
    error: PipeReader,
    /// The launcher opens this through `/proc`. It could not close an inherited descriptor, so the program would get that too.
    writer: PipeWriter,
}

impl Launcher {
    pub(crate) fn new() -> io::Result<Self> {
        let (error, writer) = io::pipe()?;
        Ok(Self { error, writer })
    }

    /// Spawn it on the main thread, because the kernel sends the signal when the spawning thread ends.
    pub(crate) fn command(&self) -> io::Result<Command> {
        let pipe = fs::canonicalize("/proc/self/fd")?.join(self.writer.as_raw_fd().to_string());

        let mut command = Command::new(reach::this_program()?);
        command.arg0("althing-guard").args(env::args_os().skip(1));
        command.env(GUARD_ID, process::id().to_string()).env(ERROR_PIPE, pipe);
        Ok(command)
    }

    /// Why the program has not started, if it has not. Call this when its process has ended.
    pub(crate) fn failure(self) -> Option<String> {
        let Self { mut error, writer } = self;
        drop(writer);

        let mut text = String::new();
        error.read_to_string(&mut text).ok()?;
        (!text.is_empty()).then_some(text)
    }
}

/// Replaces a launcher with the program. In any other process, this does nothing.
pub(crate) fn exec_if_launcher(program: &OsStr, arguments: &[impl AsRef<OsStr>]) {
    let (Ok(guard), Some(pipe)) = (env::var(GUARD_ID), env::var_os(ERROR_PIPE)) else { return };

    let Err(error) = die_with_parent(&guard).and_then(|()| exec(program, arguments));

    // `/proc` hides the descriptors of a guard whose file has capabilities.
    let failure = explain(program, &error);
    if fs::write(pipe, &failure).is_err() {
        eprintln!("{failure}");
    }
    process::exit(NOT_EXECUTED)
}

fn die_with_parent(guard: &str) -> io::Result<()> {
    #[cfg(target_os = "linux")]
    rustix::process::set_parent_process_death_signal(Some(rustix::process::Signal::KILL))?;

    // A guard that has died before that call causes no signal.
    if parent_id().to_string() != guard {
        process::exit(NOT_EXECUTED);
    }
    Ok(())
}

/// `Command::exec` would let `sh` interpret a file that the kernel refuses, such as a binary for another processor. The shell's
/// failure would then count as the program's.
fn exec(program: &OsStr, arguments: &[impl AsRef<OsStr>]) -> io::Result<!> {
    let path = find(program);
    if !has_slash(path.as_os_str()) {
        // Without `PATH`, only the C library knows where to search.
        return Err(command(program, arguments).env_remove(GUARD_ID).env_remove(ERROR_PIPE).exec());
    }

    let c_string = |text: &OsStr| CString::new(text.as_encoded_bytes());
    let words = iter::once(program).chain(arguments.iter().map(AsRef::as_ref));
    let words: Vec<_> = words.map(c_string).collect::<Result<_, _>>()?;
    let variables = env::vars_os().filter(|(name, _)| name != GUARD_ID && name != ERROR_PIPE);
    let variables = variables.map(|(name, value)| c_string(&[name, value].join(OsStr::new("="))));
    let variables: Vec<_> = variables.collect::<Result<_, _>>()?;

    handle_sigpipe()?;
    let Err(errno) = execve(&c_string(path.as_os_str())?, &words, &variables);
    Err(errno.into())
}

/// Rust ignores SIGPIPE, and the program would inherit that. `exec` resets a signal with a handler to its default.
fn handle_sigpipe() -> io::Result<()> {
    // The caller may be inside a runtime, where it cannot run another one.
    let thread = thread::Builder::new().spawn(|| {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_io().build()?;
        runtime.block_on(async { signal(SignalKind::pipe()).map(drop) })
    })?;
    thread.join().map_err(|_| io::Error::other("cannot handle SIGPIPE"))?
}

/// The command of the program itself.
pub(crate) fn command(program: &OsStr, arguments: &[impl AsRef<OsStr>]) -> Command {
    let mut command = Command::new(find(program));
    command.arg0(program).args(arguments);
    command
}

pub(crate) fn explain(program: &OsStr, error: &io::Error) -> String {
    let is_script = error.kind() == ErrorKind::NotFound && find(program).is_file();
    let hint = if is_script { " (check its #! line, which must not end with CRLF)" } else { "" };
    format!("cannot start {}{hint}: {error}", Path::new(program).display())
}

/// Searches `PATH` as the owner did when it accepted the program. Unlike the system's search, that one expands `~`.
fn find(program: &OsStr) -> PathBuf {
    if has_slash(program) {
        return program.into();
    }
    which::which(program).unwrap_or_else(|_| program.into())
}

fn has_slash(name: &OsStr) -> bool {
    name.as_encoded_bytes().contains(&b'/')
}
