//! The command `althing-lead`, which runs a program on one computer at a time. The manual's page is `docs/library/lead.md`.

#[cfg(unix)]
mod arguments;
#[cfg(unix)]
mod messages;
#[cfg(unix)]
mod program;
#[cfg(unix)]
mod signals;
#[cfg(unix)]
mod status;
#[cfg(unix)]
mod voter;

use std::process::ExitCode;

/// The exit code after wrong settings, or when the voter cannot go on.
const FAILURE: u8 = 2;

#[cfg(unix)]
fn main() -> ExitCode {
    use clap::Parser;

    // Unwinding would drop the election, which hands over while the program may still run.
    let report = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |panic| {
        report(panic);
        std::process::abort();
    }));
    let arguments = arguments::Arguments::parse();
    let log = messages::Log::start();
    let code = arguments.run();
    log.finish(code.as_ref().err());
    ExitCode::from(code.unwrap_or(FAILURE))
}

#[cfg(not(unix))]
fn main() -> ExitCode {
    eprintln!(
        "althing-lead needs Linux or another Unix system, where it can stop what a program has started"
    );
    ExitCode::from(FAILURE)
}
