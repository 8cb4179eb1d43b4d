//! Finds all descendants of this process in Linux's `/proc`, and stops them.
//!
//! With the mount option `hidepid`, `/proc` hides some of them, such as a program with a file capability. They are reached
//! through the program's process group, and through this process's own list of children.

use std::collections::HashSet;
use std::thread;
use std::time::Duration;

use rustix::process::{Pid, Signal, WaitOptions, getpgrp, getpid, kill_process, kill_process_group, waitpid};

use crate::process_table::{has_child_in, listed_children, parent_and_group, processes};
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
