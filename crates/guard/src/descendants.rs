//! Finds all descendants of this process in Linux's `/proc`, and stops them.
//!
//! With the mount option `hidepid`, `/proc` hides some of them, such as a program with a file capability. They are reached
//! through the program's process group, and through this process's own list of children.

use std::collections::HashSet;
use std::time::Duration;
use std::{fs, thread};

use rustix::process::{Pid, Signal, WaitOptions, getpgrp, getpid, kill_process, kill_process_group, waitpid};

use crate::PAUSE;
use crate::reach::terminate_group;

/// Kills all that this process has started, except for these children and what is below them, and waits until it is dead.
///
/// As long as something lives, this process has another child, because it inherits those that lose their parents. So it is
/// enough to look until there is none.
pub fn kill_all(spared: &[Pid]) {
    let this = getpid();
    // If they start others all the time, the latest ones matter.
    let visible = || processes().into_iter().rev().filter(|process| is_below(*process, this, spared));
    let own = || listed_children().into_iter().filter(|child| !spared.contains(child));
    while visible().map(kill).count() + own().map(kill).count() > 0 {
        thread::sleep(Duration::from_millis(2));
    }
}

/// The descendants of this process that still live, except for these children and what is below them.
pub(crate) fn living(spared: &[Pid]) -> Vec<Pid> {
    let is_reaped = |process| matches!(waitpid(Some(process), WaitOptions::NOHANG), Ok(Some(_)));
    processes().into_iter().filter(|it| is_below(*it, getpid(), spared) && !is_reaped(*it)).collect()
}

/// Sends SIGTERM to the same processes and to the program's group, once each: a second one could interrupt their cleanup.
pub(crate) fn terminate_all(program: Option<Pid>, spared: &[Pid]) {
    // The list comes before the first signal, so it lacks the processes that a cleanup starts. Nothing is reaped here,
    // because that would lose the exit code of a program that has just ended.
    let mut descendants = processes();
    descendants.retain(|process| is_below(*process, getpid(), spared));
    let mut signalled = HashSet::new();
    if let Some(group) = program.filter(|group| has_child_in(*group)) {
        signalled.insert(group);
        terminate_group(group);
    }
    for process in descendants {
        match parent_and_group(process) {
            Some((_, group)) if group == getpgrp() => _ = kill_process(process, Signal::TERM),
            Some((_, group)) if signalled.insert(group) => terminate_group(group),
            Some(_) | None => {}
        }
    }
}

/// The children of this process.
pub fn children() -> Vec<Pid> {
    let is_child = |process: &Pid| parent_and_group(*process).is_some_and(|(parent, _)| parent == getpid());
    let mut children: Vec<_> = processes().into_iter().filter(is_child).chain(listed_children()).collect();
    children.sort_by_key(|child| child.as_raw_nonzero());
    children.dedup();
    children
}

/// Whether a child that is not reaped yet belongs to this group. Otherwise, a stranger may have got the group's ID.
#[cfg(target_os = "linux")]
pub(crate) fn has_child_in(group: Pid) -> bool {
    use rustix::process::{WaitId, WaitIdOptions, waitid};

    let only_look = WaitIdOptions::EXITED | WaitIdOptions::NOHANG | WaitIdOptions::NOWAIT;
    waitid(WaitId::Pgid(Some(group)), only_look).is_ok()
}

/// Other systems never search for descendants, and some lack `waitid`.
#[cfg(not(target_os = "linux"))]
pub(crate) fn has_child_in(_group: Pid) -> bool {
    false
}

/// This list includes hidden children. It is empty if the kernel was built without `CONFIG_PROC_CHILDREN`.
fn listed_children() -> Vec<Pid> {
    let threads = fs::read_dir("/proc/self/task").into_iter().flatten().flatten();
    let lists = threads.filter_map(|thread| fs::read_to_string(thread.path().join("children")).ok());
    // Each number ends with a space.
    let numbers: String = lists.collect();
    numbers.split_whitespace().filter_map(|number| Pid::from_raw(number.parse().ok()?)).collect()
}

fn processes() -> Vec<Pid> {
    loop {
        if let Ok(processes) = fs::read_dir("/proc") {
            let numbers = processes.filter_map(|entry| entry.ok()?.file_name().to_str()?.parse().ok());
            return numbers.filter_map(Pid::from_raw).collect();
        }
        thread::sleep(PAUSE); // Too many files are open, for example.
    }
}

/// Kills a process with its group. A group gets the signal at once, so no member can start others in the meantime.
fn kill(process: Pid) {
    // All of this may fail because the process has ended.
    if let Some((_, group)) = parent_and_group(process)
        && group != getpgrp()
    {
        let _ = kill_process_group(group, Signal::KILL);
    }
    let _ = kill_process(process, Signal::KILL);
    let _ = waitpid(Some(process), WaitOptions::NOHANG);
}

/// Whether a process, or what has started it, is a child of this one, and not spared.
fn is_below(mut process: Pid, this: Pid, spared: &[Pid]) -> bool {
    while let Some((parent, _)) = parent_and_group(process) {
        if parent == this {
            return !spared.contains(&process);
        }
        process = parent;
    }
    false
}

/// The third and the fourth word about a process. The second one is its name in brackets, which may contain anything.
fn parent_and_group(process: Pid) -> Option<(Pid, Pid)> {
    let status = fs::read(format!("/proc/{process}/stat")).ok()?;
    let status = String::from_utf8_lossy(&status);
    let (_, rest) = status.rsplit_once(')')?;
    let mut numbers = rest.split_whitespace().skip(1).map(str::parse);
    let mut next = || Pid::from_raw(numbers.next()?.ok()?);
    Some((next()?, next()?))
}
