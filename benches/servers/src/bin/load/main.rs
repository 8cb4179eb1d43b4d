//! Puts a cluster of key-value servers under load, and prints what it achieves as one line of JSON.

mod client;
mod etcd;
mod grpc;
mod processor_time;
mod redis;

use std::process::ExitCode;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use clap::{Parser, ValueEnum};
use futures_util::future::try_join_all;
use tokio::time::{Instant, sleep_until};

use client::{Client, Protocol};

/// How many keys there are.
const KEYS: usize = 1_000;
/// How long the servers are under load before measuring begins.
const WARM_UP: Duration = Duration::from_secs(1);

/// Puts a cluster of key-value servers under load, and prints what it achieves as one line of JSON.
#[derive(Parser)]
struct Options {
    /// What the servers speak
    #[arg(long)]
    protocol: Protocol,
    /// Where they listen for clients
    #[arg(long, value_delimiter = ',', required = true, value_name = "ADDRESS,...")]
    servers: Vec<String>,
    /// Their processes, whose processor time is measured
    #[arg(long, value_delimiter = ',', value_name = "PID,...")]
    pids: Vec<u32>,
    /// What the clients do
    #[arg(long)]
    operation: Operation,
    /// How many clients there are, each with one request at a time
    #[arg(long, default_value_t = 1)]
    connections: usize,
    /// How long to measure
    #[arg(long, default_value_t = 5.0)]
    seconds: f64,
}

#[derive(Clone, Copy, ValueEnum)]
enum Operation {
    Write,
    Read,
}

fn main() -> ExitCode {
    match run(&Options::parse()) {
        Ok(report) => {
            println!("{report}");
            ExitCode::SUCCESS
        }
        Err(error) => {
            eprintln!("load: {error:#}");
            ExitCode::FAILURE
        }
    }
}

// One thread, so that the servers have as much of the machine as possible.
#[tokio::main(flavor = "current_thread")]
async fn run(options: &Options) -> Result<serde_json::Value> {
    let clients = (0..options.connections).map(|number| connect(options, number));
    let clients = try_join_all(clients).await?;
    let begin = Instant::now() + WARM_UP;
    let end = begin + Duration::from_secs_f64(options.seconds);
    let work =
        clients.into_iter().enumerate().map(|(number, client)| work(options, number, client, begin, end));
    let processor_times = async {
        sleep_until(begin).await;
        let before = processor_time::read(&options.pids)?;
        sleep_until(end).await;
        Ok((before, processor_time::read(&options.pids)?))
    };
    let (latencies, (before, after)) = tokio::try_join!(try_join_all(work), processor_times)?;

    let mut latencies = latencies.concat();
    latencies.sort_unstable();
    let count = latencies.len();
    ensure!(count > 0, "no request was answered in time");
    let milliseconds = |share: f64| latencies[((count - 1) as f64 * share) as usize].as_secs_f64() * 1e3;
    let microseconds = |time: Duration| time.as_secs_f64() * 1e6 / count as f64;
    Ok(serde_json::json!({
        "per_second": count as f64 / options.seconds,
        "p50_ms": milliseconds(0.5),
        "p99_ms": milliseconds(0.99),
        "max_ms": milliseconds(1.0),
        "servers_us": microseconds(after.servers - before.servers),
        "client_us": microseconds(after.client - before.client),
    }))
}

/// Connects a client to its server, or to all of them if there are fewer clients than servers.
async fn connect(options: &Options, number: usize) -> Result<Vec<Client>> {
    let servers = &options.servers;
    let own = std::slice::from_ref(&servers[number % servers.len()]);
    let servers = if options.connections < servers.len() { servers } else { own };
    let mut clients =
        try_join_all(servers.iter().map(|server| Client::connect(options.protocol, server))).await?;
    for key in (number..KEYS).step_by(options.connections) {
        clients[0].write(&name(key), &value(0)).await?;
    }
    Ok(clients)
}

/// Sends one request after another, to the servers in turn. Returns how long those took that were answered within the
/// measured time.
async fn work(
    options: &Options,
    number: usize,
    mut clients: Vec<Client>,
    begin: Instant,
    end: Instant,
) -> Result<Vec<Duration>> {
    let mut latencies = Vec::new();
    for count in 0.. {
        let key = name((number + count * options.connections) % KEYS);
        let turn = count % clients.len();
        let start = Instant::now();
        match options.operation {
            Operation::Write => clients[turn].write(&key, &value(count)).await?,
            Operation::Read => {
                let value = clients[turn].read(&key).await?.context("a key is missing")?;
                ensure!(value.len() == 16, "a value is wrong");
            }
        }
        let now = Instant::now();
        if now >= end {
            break;
        }
        if now >= begin {
            latencies.push(now - start);
        }
    }
    Ok(latencies)
}

fn name(key: usize) -> String {
    format!("key-{key:04}")
}

fn value(count: usize) -> String {
    format!("{count:016}")
}
