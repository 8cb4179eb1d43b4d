//! Tells the user of a test or a fuzzer what a check has left out.

use std::io::{Write, stderr};

use parking_lot::Mutex;

use crate::space::caveat::Caveat;
use crate::trace::printable;

/// How many different notes a process shows of its random runs.
const MAX_NOTES: usize = 200;

/// Writes a note to standard error. The test harness captures `eprintln!`, but not this.
pub(super) fn show(caveat: &str) {
    // A note that cannot be written is no reason to fail the test.
    let _ = stderr().write_all(printable(&line(caveat)).as_bytes());
}

/// Shows each of these notes, unless an earlier run of the same test has shown it.
pub(super) fn show_new(caveats: Vec<Caveat>) {
    static SHOWN: Mutex<Vec<(Option<String>, Caveat)>> = Mutex::new(Vec::new());
    let test = test_name();
    for caveat in caveats {
        let mut shown = SHOWN.lock();
        if shown.len() < MAX_NOTES
            && !shown.iter().any(|(other, earlier)| *other == test && earlier.is_like(&caveat))
        {
            shown.push((test.clone(), caveat.clone()));
            show(if shown.len() < MAX_NOTES { &caveat } else { "further notes are not shown" });
        }
    }
}

/// The test harness names each thread after its test.
fn test_name() -> Option<String> {
    std::thread::current().name().map(str::to_owned)
}

fn line(caveat: &str) -> String {
    let test = test_name().map_or_else(String::new, |name| format!(" in {name}"));
    format!("althing-check: note{test}: {caveat}\n")
}
