//! Runs a contract net: a [`Manager`] gives each task to the [`Contractor`] that bids least, and keeps its result.
//!
//! ```
//! use althing_host::jobs::{Contractor, Manager};
//! use althing_host::{Setup, Timing};
//!
//! # #[tokio::main(flavor = "current_thread")]
//! # async fn main() -> Result<(), Box<dyn std::error::Error>> {
//! # let temporary = tempfile::tempdir()?;
//! # let folder = temporary.path();
//! let setup = Setup::new("words", 0, folder);
//! let manager = Manager::<String, usize>::start(setup, "127.0.0.1:0", Timing::default()).await?;
//!
//! let bid = |text: &String| Some(text.len() as u64);
//! let work = |text: String, _lease| async move { text.split(' ').count() };
//! tokio::spawn(Contractor::join("words", manager.address()).run(bid, work));
//!
//! manager.submit("motto", &"with law shall the land be built".into()).await?;
//! assert_eq!(manager.result("motto").await?, 7);
//! # Ok(())
//! # }
//! ```
//!
//! The machines are in [`althing::contract_net::jobs`], and the manual's page is `docs/library/contract-net.md`.

mod application;
mod attempt;
mod contractor;
mod integer_keys;
mod journalled;
mod manager;
mod payload;
mod prefetch;
mod publisher;
mod reception;
mod session;
mod warnings;

use std::ops::RangeInclusive;
use std::time::Duration;

use althing::contract_net::jobs::Timer;

pub use contractor::Contractor;
pub use manager::{Manager, State};

const KIND: &str = "jobs";
const MANAGER_ID: u8 = 0;

fn duration(timer: Timer) -> RangeInclusive<Duration> {
    timer.duration()..=timer.duration()
}
