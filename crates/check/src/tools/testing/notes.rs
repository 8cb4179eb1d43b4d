//! Tells the user of a test or a fuzzer what a check has left out.

use std::io::{Write, stderr};

use parking_lot::Mutex;

use crate::trace::printable;
use crate::verify::caveats::are_alike;

/// How many different notes a process shows of its random runs.
const MAX_NOTES: usize = 200;

/// Writes a note to standard error. The test harness captures `eprintln!`, but not this.
pub(super) fn show(caveat: &str) {
    // A note that cannot be written is no reason to fail the test.
    let _ = stderr().write_all(printable(&line(caveat)).as_bytes());
}

/// Shows each of these notes, unless an earlier run of the same test has shown it.
pub(super) fn show_new(caveats: Vec<String>) {
    static SHOWN: Mutex<Vec<String>> = Mutex::new(Vec::new());
    for caveat in caveats {
        let line = line(&caveat);
        let mut shown = SHOWN.lock();
        if shown.len() < MAX_NOTES && !shown.iter().any(|earlier| are_alike(earlier, &line)) {
            shown.push(line);
            show(if shown.len() < MAX_NOTES { &caveat } else { "further notes are not shown" });
        }
    }
}

/// The test harness names each thread after its test.
fn line(caveat: &str) -> String {
    let test = std::thread::current().name().map_or_else(String::new, |name| format!(" in {name}"));
    format!("althing-check: note{test}: {caveat}\n")
}
