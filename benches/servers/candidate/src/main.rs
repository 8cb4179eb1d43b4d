//! A candidate that `election.py` controls through its standard input and output.
//!
//! In each term it prints `ready`, campaigns, and prints `leads`. It then reads how to step down, and does so. After one more
//! line it prints `resigned`, and campaigns again or exits. Each output ends with the time of its event, in nanoseconds of
//! `CLOCK_MONOTONIC`, which all processes share.

mod etcd;
#[path = "../../src/bin/load/grpc.rs"]
mod grpc;

use std::time::Duration;

use althing_host::election::Election;
use althing_host::{Setup, Timing};
use anyhow::{Context, Result, bail};
use rustix::time::{ClockId, clock_gettime};
use tokio::io::{AsyncBufReadExt, BufReader, Lines, Stdin, stdin};

/// The connection to `election.py`.
struct Driver(Lines<BufReader<Stdin>>);

/// How and when the leader steps down.
struct Resignation {
    confirms: bool,
    shuts_down: bool,
    began: i64,
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<()> {
    let driver = Driver(BufReader::new(stdin()).lines());
    let arguments: Vec<_> = std::env::args().skip(1).collect();
    match arguments.iter().map(String::as_str).collect::<Vec<_>>()[..] {
        ["althing", seconds, id, folder, ref peers @ ..] => {
            let timing = Timing::new(Duration::from_secs(seconds.parse()?))?;
            let election = Election::join(Setup::new("bench", id.parse()?, folder), peers, timing).await?;
            with_althing(election, driver).await
        }
        ["etcd", seconds, server] => {
            with_etcd(etcd::Session::open(server, seconds.parse()?).await?, driver).await
        }
        _ => bail!("this is a part of a bench: see `python3 benches/servers/election.py --help`"),
    }
}

async fn with_althing(mut election: Election, mut driver: Driver) -> Result<()> {
    loop {
        println!("ready {}", now());
        election.elected().await?;
        let resignation = driver.lead().await?;
        if resignation.confirms {
            election.confirm_stopped().await?;
        } else if !resignation.shuts_down {
            election.resign().await?;
        }
        if resignation.shuts_down {
            election.shutdown().await?;
            return driver.report(&resignation).await;
        }
        driver.report(&resignation).await?;
    }
}

async fn with_etcd(mut session: etcd::Session, mut driver: Driver) -> Result<()> {
    loop {
        println!("ready {}", now());
        let leader_key = session.campaign().await?;
        let resignation = driver.lead().await?;
        session.resign(&leader_key).await?;
        driver.report(&resignation).await?;
        if resignation.shuts_down {
            return session.close().await;
        }
    }
}

impl Driver {
    async fn lead(&mut self) -> Result<Resignation> {
        println!("leads {}", now());
        let line = self.line().await?;
        Ok(Resignation {
            confirms: line.contains("confirm"),
            shuts_down: line.contains("shutdown"),
            began: now(),
        })
    }

    /// Waits until it is asked, so that the driver sleeps during the hand-over.
    async fn report(&mut self, resignation: &Resignation) -> Result<()> {
        self.line().await?;
        println!("resigned {}", resignation.began);
        Ok(())
    }

    async fn line(&mut self) -> Result<String> {
        self.0.next_line().await?.context("the bench has ended")
    }
}

fn now() -> i64 {
    let time = clock_gettime(ClockId::Monotonic);
    time.tv_sec * 1_000_000_000 + time.tv_nsec
}
