//! A contract net that is ready to run: jobs carry payloads, timers have durations, contractors join by themselves, and a
//! backlog costs nothing while they are busy. `althing_host::jobs` runs it for you.
//!
//! [`JobManager`] contains a [`Manager`](super::Manager), whose ledger records each *attempt* at a job as a task with a single
//! round. Its number is the fencing token. One manager serves two kinds of contractors:
//!
//! | | [`SessionContractor`](session::SessionContractor) | [`JobContractor`] |
//! |---|---|---|
//! | identity | a new one for each start | fixed, with a disk |
//! | lease | one for all its jobs | one for each job |
//! | bids | for a window of jobs, also while it is busy | for one job at a time, while it has room |
//! | round trips for a job | one, or fewer with [prefetching](session::Input::Prefetch) | three |
//!
//! - A job has one award at a time, so one contractor works on it at a time. This rests on the assumptions of
//!   [`Timing`](crate::clock::Timing). Only the manager has a `Timing`: it stores that with each attempt, and announces it.
//!   An attempt lasts until its work has had a quarter of a lease to stop.
//! - A job gets one result, whatever the clocks do.
//! - When all contractors have passed on a job, or an attempt has failed, the job backs off. If only the free ones have passed,
//!   it keeps its place, and they are asked again after a backoff of the same kind.
//! - Both sides forget an attempt when it is over, and the manager forgets a session.
//!
//! # Who wins
//!
//! Many auctions are open at once, and a bid stands until its job is awarded. While up to 16 jobs wait, every contractor with
//! room is asked about each. In a longer backlog, about six are, and two of those that prefetch are always enough.
//! Before such a job goes to a contractor that has jobs, those with fewer are asked, too.
//!
//! 1. **An auction waits for each contractor with room that was asked,** unless that one is slow or disconnected.
//! 2. **The lowest bid among those with room wins.** Ties go to the fewest awards in force, and then to the longest time
//!    without one. If several with room have bid, each whose load has changed since is asked again first.
//! 3. **A contractor's next job is the oldest that no busy one would do for less.** If its window has none, it is the oldest.
//!    A job waits for the busy one only until the other has had three to six more windows of offers.
//!
//! The model `jobs` checks these types.

mod contractor;
mod disk;
#[cfg(feature = "serde")]
mod disk_format;
mod manager;
mod manager_interface;
mod market;
mod message;
mod rules;
pub mod session;

pub use contractor::{ContractorInput, ContractorOutput, JobContractor};
pub use disk::Job;
pub use manager::JobManager;
pub use manager_interface::{JobState, ManagerConfig, ManagerInput, ManagerOutput};
pub use message::{Message, Timer};
pub use rules::Rules;

/// A job's key, task or result. The machines never look into it.
type Text = alloc::sync::Arc<str>;
