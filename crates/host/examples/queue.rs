//! A job queue on three managers, with the commands that operate it. Each process is a manager and a contractor.
//!
//! Start it, and type some lines: each becomes a job that counts its words. `docs/library/elected-managers.md` has the flags and
//! the commands.

use std::error::Error;
use std::net::SocketAddr;
use std::process::ExitCode;

use althing_host::Timing;
use althing_host::jobs::{self, Contractor, Manager};
use althing_host::monitoring::Measured;
use althing_host::operator::{self, Loopback, MemberFlags, Program, Restore};
use clap::{Parser, Subcommand};
use tokio::io::{AsyncBufReadExt, BufReader, stdin};
use tokio::net::TcpListener;

/// A job queue that counts the words of each line that you type.
#[derive(Parser)]
#[command(args_conflicts_with_subcommands = true)]
struct Arguments {
    #[command(subcommand)]
    command: Option<Operation>,
    /// Where to answer monitoring and the commands of operators
    #[arg(long, default_value = "127.0.0.1:0", value_name = "ADDRESS")]
    listen: SocketAddr,
    #[command(flatten)]
    member: MemberFlags<Arguments>,
}

#[derive(Subcommand)]
enum Operation {
    #[command(flatten)]
    Remote(operator::Command<Loopback>),
    /// Make the data folder of a new cluster from a backup, or from the folder of a single manager
    Restore(Restore<Arguments>),
}

impl Program for Arguments {
    const NAME: &str = "queue";
    const VERSION: &str = "1.0";
    const DATA: &str = "queue-data";
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> ExitCode {
    tracing_subscriber::fmt().with_writer(std::io::stderr).init();
    let Err(error) = run(Arguments::parse()).await else { return ExitCode::SUCCESS };
    eprintln!("queue: {error}");
    std::process::exit(1) // To return would wait for another line of input.
}

async fn run(Arguments { command, listen, member }: Arguments) -> Result<(), Box<dyn Error>> {
    match command {
        Some(Operation::Remote(command)) => Ok(command.run().await?),
        Some(Operation::Restore(restore)) => Ok(jobs::restore(&restore)?),
        None => serve(listen, &member).await,
    }
}

async fn serve(listen: SocketAddr, member: &MemberFlags<Arguments>) -> Result<(), Box<dyn Error>> {
    let listener = TcpListener::bind(listen).await?;
    let address = listener.local_addr()?;
    let measured = Measured::begin()?;

    let setup = member.setup()?;
    let contractor = Contractor::join_any(&setup.name, member.managers());
    let manager = Manager::join(setup, member.managers(), Timing::default()).await?;
    let operator = manager.operator::<Arguments>().ok_or("only elected managers have an operator")?;
    tokio::spawn(operator::http::serve(listener, operator.clone(), measured));
    println!("type a line; operators use --server {address}");

    let bid = |line: &String| Some(line.len() as u64);
    let work = |line: String, _lease| async move { line.split_whitespace().count() };
    tokio::select! {
        ended = operator.ended() => Ok(ended?),
        Err(error) = contractor.run(bid, work) => Err(error.into()),
        typed = converse(&manager) => typed,
    }
}

async fn converse(manager: &Manager<String, usize>) -> Result<(), Box<dyn Error>> {
    let mut lines = BufReader::new(stdin()).lines();
    while let Some(line) = lines.next_line().await? {
        manager.submit(&line, &line).await?;
        let words = manager.result(&line).await?;
        println!("{words} words; the queue has {} jobs", manager.keys().await?.len());
    }
    Ok(manager.shutdown().await?)
}
