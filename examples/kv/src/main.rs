//! A replicated key-value server that speaks the protocol of Redis.

use std::io::IsTerminal;
use std::process::ExitCode;

use althing::replicated::Published;
use althing_host::journal::storage::Folder;
use clap::Parser;
use kv::operations::Operation;
use kv::server::{self, Options};

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// A replicated key-value server that speaks the protocol of Redis.
///
/// Without options, it is a cluster of one, with its data in kv-data: see --data. Other machines can only reach it if it has
/// certificates and a password: see `kv certificates --help`.
#[derive(Parser)]
#[command(version = kv::RELEASE, args_conflicts_with_subcommands = true)]
struct Arguments {
    #[command(subcommand)]
    operation: Option<Operation>,
    #[command(flatten)]
    options: Options,
}

fn main() -> ExitCode {
    // By default, the logger panics if standard error is closed or its disk is full.
    let log = tracing_subscriber::fmt().with_writer(std::io::stderr).log_internal_errors(false);
    log.with_ansi(std::io::stderr().is_terminal()).init();
    match run(&Arguments::parse()) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("kv: {}", althing_table::text::escaped_lines(&format!("{error:#}")));
            ExitCode::FAILURE
        }
    }
}

/// One thread serves the clients, and the node has another.
#[tokio::main(flavor = "current_thread")]
async fn run(arguments: &Arguments) -> anyhow::Result<()> {
    match &arguments.operation {
        Some(operation) => operation.run().await,
        None => server::run(&arguments.options, Published, Folder::open).await,
    }
}
