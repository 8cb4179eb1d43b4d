//! Which processes count as part of a program, and how they are stopped.

use std::path::PathBuf;
use std::time::Duration;
use std::{env, io, thread};

use rustix::process::{Pid, Signal, WaitOptions, kill_process_group, test_kill_process_group, waitpgid};

use crate::process_table::has_child_in;
use crate::{descendants, now};

/// If this variable is set, Linux is treated like other Unix systems, so that tests can cover them.
const GROUPS_ONLY: &str = "ALTHING_TEST_PROCESS_GROUPS";
/// How long to wait for a group to vanish after SIGKILL. Dead members stay in it until their new parent reaps them.
const REAP_TIMEOUT: Duration = Duration::from_millis(500);

/// The processes of a program.
pub(crate) enum Reach<'a> {
    /// All descendants of this process, except for these children and theirs. `group` is the program's process group.
    Descendants { group: Option<Pid>, spared: &'a [Pid] },
    /// The members of a process group. A process can leave its group.
    Group(Pid),
}

/// Whether this system lets a process find all its descendants.
pub fn finds_descendants() -> bool {
    cfg!(target_os = "linux") && env::var_os(GROUPS_ONLY).is_none()
}

/// Makes this process the parent of every descendant that loses its own, where that is possible.
pub(crate) fn adopt_orphans() -> io::Result<()> {
    #[cfg(target_os = "linux")]
    if finds_descendants() {
        rustix::process::set_child_subreaper(Some(rustix::process::getpid()))?;
    }
    Ok(())
}

/// The file of this program. On Linux it is the running version, even if another was installed in the meantime.
pub(crate) fn this_program() -> io::Result<PathBuf> {
    if finds_descendants() { Ok("/proc/self/exe".into()) } else { env::current_exe() }
}

/// Asks a process group to end, and wakes its stopped members so that they can.
pub fn terminate_group(group: Pid) {
    for signal in [Signal::TERM, Signal::CONT] {
        let _ = kill_process_group(group, signal); // It may have ended.
    }
}

impl<'a> Reach<'a> {
    /// The most that this system can reach of the program that leads `group`. `None` if there is nothing to go by.
    pub(crate) fn new(group: Option<Pid>, spared: &'a [Pid]) -> Option<Self> {
        if finds_descendants() { Some(Self::Descendants { group, spared }) } else { group.map(Self::Group) }
    }

    /// Sends SIGTERM.
    pub(crate) fn terminate(&self) {
        match *self {
            Self::Descendants { group, spared } => descendants::terminate_all(group, spared),
            Self::Group(group) => terminate_group(group),
        }
    }

    pub(crate) fn is_alive(&self) -> bool {
        match *self {
            Self::Descendants { group, spared } => {
                !descendants::living(spared).is_empty() || group.is_some_and(has_living_child_in)
            }
            Self::Group(group) => {
                reap(group);
                test_kill_process_group(group).is_ok()
            }
        }
    }

    /// Sends SIGKILL, and waits until the processes are dead.
    pub(crate) fn kill(&self) {
        match *self {
            Self::Descendants { group, spared } => loop {
                if let Some(group) = group.filter(|group| has_child_in(*group)) {
                    let _ = kill_process_group(group, Signal::KILL); // It may have ended.
                }
                descendants::kill_all(spared);
                if !group.is_some_and(has_living_child_in) {
                    return;
                }
                thread::sleep(Duration::from_millis(2));
            },
            Self::Group(group) => {
                let end = now() + REAP_TIMEOUT;
                while self.is_alive() && now() < end {
                    let _ = kill_process_group(group, Signal::KILL); // It may have ended.
                    thread::sleep(Duration::from_millis(2));
                }
            }
        }
    }
}

fn has_living_child_in(group: Pid) -> bool {
    reap(group);
    has_child_in(group)
}

fn reap(group: Pid) {
    while let Ok(Some(_)) = waitpgid(group, WaitOptions::NOHANG) {}
}
