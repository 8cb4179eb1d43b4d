//! Runs a test in a process of its own.

use std::process::Command;
use std::{env, thread};

/// Whether this is the test's own process. Otherwise it runs that process, which must succeed.
pub(crate) fn is_alone() -> bool {
    const IS_ALONE: &str = "ALTHING_TEST_IS_ALONE";
    if env::var_os(IS_ALONE).is_some() {
        return true;
    }
    let mut command = Command::new(env::current_exe().expect("it exists"));
    command.args(["--exact", thread::current().name().expect("it is the test's")]).env(IS_ALONE, "1");
    let output = command.output().expect("it starts");
    let printed = String::from_utf8_lossy(&output.stdout);
    assert!(output.status.success() && printed.contains("1 passed"), "{printed}");
    false
}
