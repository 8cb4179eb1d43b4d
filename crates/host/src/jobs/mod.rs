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
//! let setup = |id: u8| Setup::new("words", id, folder.join(id.to_string()));
//! let manager = Manager::<String, usize>::start(setup(0), "127.0.0.1:0", Timing::default()).await?;
//!
//! let bid = |text: &String| Some(text.len() as u64);
//! let work = |text: String, _lease| async move { text.split(' ').count() };
//! tokio::spawn(Contractor::new(setup(1), manager.address()).run(bid, work));
//!
//! manager.submit("motto", &"with law shall the land be built".into()).await?;
//! assert_eq!(manager.result("motto").await?, 7);
//! # Ok(())
//! # }
//! ```
//!
//! The machines are in [`althing::contract_net::jobs`], and the manual's page is `docs/contract-net.md`.

mod contractor;
mod manager;

use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::Duration;

use althing::contract_net::jobs::Timer;

use crate::round_trip::Portable;
pub use contractor::Contractor;
pub use manager::Manager;

const KIND: &str = "jobs";
const MANAGER_ID: u8 = 0;
const MAX_PAYLOAD_BYTES: usize = 1 << 20;

/// What a contractor delivers: the work's result, or why there can be none.
type Outcome<R> = Result<R, String>;

fn duration(timer: Timer) -> RangeInclusive<Duration> {
    timer.duration()..=timer.duration()
}

/// Tasks and results are JSON, so that any attribute of serde works, and types can gain fields.
fn encode<T: Portable + PartialEq>(what: &str, value: &T) -> Result<Arc<str>, String> {
    let json = serde_json::to_string(value)
        .map_err(|error| format!("the {what} cannot be written as JSON: {error}"))?;
    if json.len() > MAX_PAYLOAD_BYTES {
        return Err(format!(
            "the {what} has {} bytes as JSON, but {MAX_PAYLOAD_BYTES} are allowed",
            json.len()
        ));
    }
    if !serde_json::from_str(&json).is_ok_and(|read: T| read == *value) {
        return Err(format!(
            "the {what} would not be the same when it is read back from JSON. The likely cause is `serde(skip)`, or a \
             number that is not finite"
        ));
    }
    Ok(json.into())
}
