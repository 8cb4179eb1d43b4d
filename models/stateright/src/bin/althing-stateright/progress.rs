//! Shows the progress of a search on standard error.

use std::io::{self, IsTerminal};

use althing_stateright::check::{Failure, search_on_all_cores};
use althing_stateright::system::{Scenario, System};

use crate::words::with_commas;

/// A terminal gets one line that is overwritten each second. A file or a pipe gets a new line this often.
const SECONDS_BETWEEN_LINES: u32 = 10;
const ERASE_LINE: &str = "\r\x1b[K";

pub(crate) fn search<S: Scenario + Clone + Send + Sync + 'static>(
    system: System<S>,
) -> Result<usize, Failure> {
    let is_terminal = io::stderr().is_terminal();
    let mut seconds = 0;

    let result = search_on_all_cores(system, |states| {
        seconds += 1;
        let line = format!("  searching: {} states after {seconds} s", with_commas(states));

        if is_terminal {
            eprint!("{ERASE_LINE}{line}");
        } else if seconds % SECONDS_BETWEEN_LINES == 0 {
            eprintln!("{line}");
        }
    });

    if is_terminal {
        eprint!("{ERASE_LINE}");
    }
    result
}
