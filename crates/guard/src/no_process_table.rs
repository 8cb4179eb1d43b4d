//! Takes the place of `process_table.rs` on other systems than Linux. They never search for descendants, `procfs` does not
//! compile for them, and some lack `waitid`.

use rustix::process::Pid;

pub(crate) fn processes() -> Vec<Pid> {
    Vec::new()
}

pub(crate) fn parent_and_group(_process: Pid) -> Option<(Pid, Pid)> {
    None
}

pub(crate) fn listed_children() -> Vec<Pid> {
    Vec::new()
}

pub(crate) fn has_child_in(_group: Pid) -> bool {
    false
}
