//! The flags that decide what a server promises.

use std::time::{Duration, UNIX_EPOCH};

use althing::contract_net::message::Pricing;
use althing::task_market::Config;
use althing::task_market::server::Options;
use anyhow::{Context, Result, ensure};
use clap::{Args, ValueEnum};

#[derive(Args)]
pub(crate) struct PolicyFlags {
    /// How long an agent may be silent until another one gets its task. Tasks in progress keep their lease
    #[arg(long, default_value = "10min", value_parser = read_lease, value_name = "DURATION")]
    lease: Duration,
    /// How long to keep a task with its result after its end. A shorter time applies to earlier tasks only if the list is full
    #[arg(long, default_value = "7days", value_parser = humantime::parse_duration, value_name = "DURATION")]
    keep: Duration,
    /// What an agent is paid. Each task keeps the rule with which it was posted
    #[arg(long, default_value = "lowest-cost", value_enum, value_name = "RULE")]
    pricing: Price,
    /// How long a task waits after its first failure. This doubles with each further one, up to 5 minutes; 0s turns it off
    #[arg(long, default_value = "1s", value_parser = humantime::parse_duration, value_name = "DURATION")]
    pub(crate) retry_delay: Duration,
}

/// What an agent is paid for a task. The one that asks for the least gets it.
#[derive(Clone, Copy, ValueEnum)]
enum Price {
    /// What it asks for
    LowestCost,
    /// What the next one asks for, so that it is best to ask for one's true costs. Each task needs a price limit
    SecondPrice,
}

/// Deadlines are told as dates, and those end with the year 9999.
fn read_lease(text: &str) -> Result<Duration> {
    let lease = humantime::parse_duration(text)?;
    ensure!(lease <= humantime::parse_duration("7000years")?, "a lease can last up to 7000 years");
    Ok(lease)
}

impl PolicyFlags {
    /// The options of this server. `list` has what these flags don't decide.
    pub(crate) fn options(&self, list: Config) -> Options {
        let pricing = match self.pricing {
            Price::LowestCost => Pricing::AsBid,
            Price::SecondPrice => Pricing::SecondPrice,
        };
        Options::new(Config { pricing, keep: tidyings(self.keep), ..list }, self.lease)
            .with_retry_delay(self.retry_delay)
    }
}

/// The time in microseconds. No task is awarded that often, so this is above every token that was ever given out. JavaScript's
/// numbers hold it until the year 2255.
pub(crate) fn first_token() -> Result<u64> {
    let now = UNIX_EPOCH.elapsed().context("the clock is before 1970")?;
    u64::try_from(now.as_micros()).context("the clock is too far in the future")
}

/// How often the list is tidied in this time.
fn tidyings(time: Duration) -> u32 {
    u32::try_from(time.as_secs() / althing::task_market::server::Timer::TIDY.as_secs()).unwrap_or(u32::MAX)
}
