//! What Linux tells about processes. Any of them may end at any moment, or be hidden by `hidepid`.

use std::thread;

use procfs::ProcError;
use procfs::process::{Process, all_processes};
use rustix::process::{Pid, WaitId, WaitIdOptions, waitid};

use crate::PAUSE;

/// All visible processes. An incomplete list would let a descendant survive, so this waits until it can read a complete one.
pub(crate) fn processes() -> Vec<Pid> {
    loop {
        if let Ok(processes) = try_processes() {
            return processes;
        }
        thread::sleep(PAUSE); // Too many files are open, for example.
    }
}

fn try_processes() -> Result<Vec<Pid>, ProcError> {
    let mut processes = Vec::new();
    for process in all_processes()? {
        match process {
            Ok(process) => processes.extend(Pid::from_raw(process.pid)),
            // It has ended, or is hidden.
            Err(ProcError::NotFound(_) | ProcError::PermissionDenied(_)) => {}
            Err(error) => return Err(error),
        }
    }
    Ok(processes)
}

pub(crate) fn parent_and_group(process: Pid) -> Option<(Pid, Pid)> {
    let stat = Process::new(process.as_raw_pid()).ok()?.stat().ok()?;
    // A process that is being reaped has the group -1.
    let pid = |number: i32| Pid::from_raw(number.max(0));
    Some((pid(stat.ppid)?, pid(stat.pgrp)?))
}

/// This list includes hidden children. It is empty if the kernel was built without `CONFIG_PROC_CHILDREN`.
pub(crate) fn listed_children() -> Vec<Pid> {
    let Ok(threads) = Process::myself().and_then(|this| this.tasks()) else { return Vec::new() };
    let children = threads.flatten().filter_map(|thread| thread.children().ok()).flatten();
    children.filter_map(|child| Pid::from_raw(child.try_into().ok()?)).collect()
}

/// Whether a child that is not reaped yet belongs to this group. Otherwise, a stranger may have got the group's ID.
pub(crate) fn has_child_in(group: Pid) -> bool {
    let only_look = WaitIdOptions::EXITED | WaitIdOptions::NOHANG | WaitIdOptions::NOWAIT;
    waitid(WaitId::Pgid(Some(group)), only_look).is_ok()
}
