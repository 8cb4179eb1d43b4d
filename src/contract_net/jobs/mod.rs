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
//! Further ones are asked if those pass. Before such a job goes to a contractor that has jobs, those with fewer are asked, too.
//!
//! 1. **An auction waits for each contractor with room that was asked,** unless that one is slow or disconnected.
//! 2. **The lowest bid among those with room wins.** Ties go to the fewest awards in force, and then to the longest time
//!    without one. If several with room have bid, each whose load has changed since is asked again first.
//! 3. **A contractor's next job is the oldest that no busy one would do for less.** If its window has none, it is the oldest.
//!    A job waits for the busy one only until the other has had three to six more windows of offers.
//!
//! A contractor has *room* while it holds fewer awards than its capacity, plus those that it prefetches. Its *window* is the
//! offers that it may hold: 32 for each job of its capacity, and at most 512. Each further KiB of a task counts as one more
//! offer. A task that is larger than a window goes only to contractors with room, one at a time. Rule 3 looks at a
//! contractor's 32 oldest offers.
//!
//! A contractor is *slow* if it owes a bid for a tenth of a lease, or at worst a fifth. No auction waits for it until it has
//! answered all its offers in time, but its bids still count.
//!
//! Asking again under rule 2 can take a round trip for each award. So if a contractor has repeated its bid although its load
//! had changed by `n` jobs, it is asked again only after a change of more than `2n`. This ends when it changes a bid, or when
//! no job waits. Jobs that end within a round trip can make a bid seem independent of the load until then.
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
