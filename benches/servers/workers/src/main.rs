//! The processes of jobs.py. Each prints lines of two numbers: how many jobs it has handled, and in how many seconds.

mod althing;
mod beanstalkd;
mod proxy;
mod work;

use std::path::PathBuf;
use std::time::Duration;

use anyhow::Result;
use clap::{Args, Parser};

use work::Workload;

#[derive(Parser)]
enum Command {
    /// Runs a manager and submits jobs. For each line of input, it then prints how many have their results.
    Manager {
        folder: PathBuf,
        #[command(flatten)]
        run: Run,
        /// Keep this many jobs in flight instead, starting at the first line of input
        #[arg(long)]
        stream: Option<u64>,
        /// This manager's place among the addresses, which commas separate
        #[arg(long, default_value_t = 0)]
        id: u8,
    },
    /// Runs contractors, each on a thread of its own.
    Contractors(Team),
    /// Submits jobs to beanstalkd. For each line of input, it then prints how many were deleted.
    BeanstalkdProducer(Run),
    /// Runs workers for beanstalkd, each on a thread of its own.
    BeanstalkdWorkers(Team),
    /// Forwards connections with a delay in each direction.
    Proxy { millis: u64, listen: String, target: String },
}

/// A run ends with its last job or its last second.
#[derive(Args, Clone)]
struct Run {
    address: String,
    jobs: u64,
    seconds: f64,
    /// For a producer: submit one job every 10 ms, starting at the first line of input
    #[arg(long)]
    paced: bool,
}

#[derive(Args, Clone)]
struct Team {
    #[command(flatten)]
    run: Run,
    workers: u8,
    workload: Workload,
    /// For althing, how many jobs a contractor runs at once. For beanstalkd, how many a worker holds
    #[arg(long, default_value_t = 1)]
    capacity: u32,
}

fn main() -> Result<()> {
    match Command::parse() {
        Command::Manager { folder, run, stream, id } => althing::manage(id, &folder, run, stream),
        Command::Contractors(team) => althing::contract(&team),
        Command::BeanstalkdProducer(run) => beanstalkd::produce(&run),
        Command::BeanstalkdWorkers(team) => beanstalkd::work(&team),
        Command::Proxy { millis, listen, target } => {
            proxy::run(Duration::from_millis(millis), &listen, &target)
        }
    }
}

impl Run {
    fn duration(&self) -> Duration {
        Duration::from_secs_f64(self.seconds)
    }
}

fn report(jobs: u64, time: Duration) {
    println!("{jobs} {}", time.as_secs_f64());
}
