//! The binary `althing-market`.

use std::io::{self, ErrorKind, IsTerminal};
use std::process::ExitCode;

use althing_market::Arguments;
use clap::Parser;
use tracing::Level;
use tracing_subscriber::filter::{LevelFilter, Targets};
use tracing_subscriber::prelude::*;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

#[tokio::main(flavor = "current_thread")]
async fn main() -> ExitCode {
    let log = tracing_subscriber::fmt::layer().with_writer(std::io::stderr);
    let log = log.with_ansi(std::io::stderr().is_terminal());
    // It reports three things about each request, and an error about each agent that has gone.
    let levels = Targets::new().with_default(Level::INFO).with_target("rmcp::service", LevelFilter::OFF);
    tracing_subscriber::registry().with(log).with(levels).init();
    Arguments::parse().run().await.unwrap_or_else(|error| {
        if error.downcast_ref::<io::Error>().is_some_and(|error| error.kind() == ErrorKind::BrokenPipe) {
            return ExitCode::SUCCESS; // `althing-market tasks | head` has seen enough.
        }
        eprintln!("althing-market: {}", althing_table::text::escaped(&format!("{error:#}")));
        ExitCode::from(2)
    })
}
