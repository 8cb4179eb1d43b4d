//! A lock service on three servers. At most one client has the lock, whichever server is asked.
//!
//! Start it, and type `lock ada` or `unlock ada`. `docs/library/hosting.md` has the flags for three servers, and the commands that
//! operate them.

use std::error::Error;
use std::net::SocketAddr;
use std::process::ExitCode;

use althing::raft::Command;
use althing::replicated::Replicated;
use althing::{Durable, Event, Machine, Outbox, Persistent};
use althing_host::monitoring::Measured;
use althing_host::node::Node;
use althing_host::operator::{self, ClusterFlags, Loopback, Operator, Program, Restore};
use clap::{Parser, Subcommand};
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncBufReadExt, BufReader, stdin};
use tokio::net::TcpListener;

/// The client that has the lock.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
struct Holder(Option<String>);

impl Durable for Holder {
    type Write = Holder;

    fn apply(&mut self, new: &Holder) {
        *self = new.clone();
    }
}

impl Command for Holder {
    fn bytes(&self) -> u64 {
        self.0.as_ref().map_or(0, |client| client.len() as u64)
    }
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
enum Ask {
    Lock(String),
    Unlock(String),
    Holder,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
enum NoTimer {}

/// The service, written as if it ran alone. It has no timers, and exchanges no messages.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct LockService(Persistent<Holder>);

impl Machine for LockService {
    type Config = ();
    type Durable = Holder;
    type Message = ();
    type Timer = NoTimer;
    type Input = (u64, Ask); // The number of the request, and the request.
    type Output = (u64, Holder); // The same number, and the answer: who has the lock now.

    fn restart((): (), disk: Holder, _: &mut Outbox<Self>) -> Self {
        Self(Persistent::restored(disk))
    }

    fn durable(&self) -> Holder {
        (*self.0).clone()
    }

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        let Event::Input((number, request)) = event else { return };
        match (request, &self.0.0) {
            (Ask::Lock(client), None) => self.0.record(Holder(Some(client)), out),
            (Ask::Unlock(client), Some(holder)) if client == *holder => self.0.record(Holder(None), out),
            (Ask::Lock(_) | Ask::Unlock(_) | Ask::Holder, _) => {}
        }
        out.output((number, (*self.0).clone()));
    }
}

/// A lock service.
#[derive(Parser)]
#[command(args_conflicts_with_subcommands = true)]
struct Arguments {
    #[command(subcommand)]
    command: Option<Operation>,
    /// Where to answer monitoring and the commands of operators
    #[arg(long, default_value = "127.0.0.1:0", value_name = "ADDRESS")]
    listen: SocketAddr,
    #[command(flatten)]
    cluster: ClusterFlags<Arguments>,
}

#[derive(Subcommand)]
enum Operation {
    #[command(flatten)]
    Remote(operator::Command<Loopback>),
    /// Make the data folder of a new cluster from a backup
    Restore(Restore<Arguments>),
}

impl Program for Arguments {
    const NAME: &str = "lock";
    const VERSION: &str = "1.0";
    const DATA: &str = "lock-data";
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> ExitCode {
    let Err(error) = run(Arguments::parse()).await else { return ExitCode::SUCCESS };
    eprintln!("lock: {error}");
    std::process::exit(1) // To return would wait for another line of input.
}

async fn run(Arguments { command, listen, cluster }: Arguments) -> Result<(), Box<dyn Error>> {
    match command {
        Some(Operation::Remote(command)) => Ok(command.run().await?),
        Some(Operation::Restore(restore)) => Ok(restore.run(|holder: Holder| holder)?),
        None => {
            let (listener, measured) = (TcpListener::bind(listen).await?, Measured::begin()?);
            let config = cluster.config(|never: NoTimer| match never {})?;
            let node = cluster.start(config, cluster.replica::<LockService>(())?).await?;
            let operator = Operator::new::<Arguments>(node.clone(), Ask::Holder);
            println!("type `lock ada` or `unlock ada`; operators use --server {}", listener.local_addr()?);
            tokio::spawn(operator::http::serve(listener, operator.clone(), measured));
            tokio::select! {
                ended = operator.ended() => Ok(ended?),
                typed = converse(&node) => typed,
            }
        }
    }
}

async fn converse(node: &Node<Replicated<LockService>>) -> Result<(), Box<dyn Error>> {
    let mut lines = BufReader::new(stdin()).lines();
    while let Some(line) = lines.next_line().await? {
        let request = match line.split_once(' ') {
            Some(("lock", client)) => Ask::Lock(client.to_string()),
            Some(("unlock", client)) => Ask::Unlock(client.to_string()),
            _ => {
                println!("type `lock` or `unlock`, and a name");
                continue;
            }
        };
        match node.ask(request).await {
            Ok(Holder(Some(client))) => println!("{client} has the lock"),
            Ok(Holder(None)) => println!("nobody has the lock"),
            Err(error) => println!("{error}"),
        }
    }
    Ok(node.shutdown().await?)
}
