//! A contract net that is ready to run: jobs carry payloads, timers have durations, contractors join by themselves, and a
//! backlog costs nothing while they are busy. `althing_host::jobs` runs it for you.
//!
//! [`JobManager`] contains a [`Manager`](super::Manager), and [`JobContractor`] a [`Contractor`](super::Contractor). Each
//! *attempt* at a job is one of their tasks, with a single round. Its number is the fencing token.
//!
//! - A job has one attempt at a time, so one contractor works on it at a time. This rests on the assumptions of
//!   [`Timing`](crate::clock::Timing). Only the manager has a `Timing`: it stores that with each attempt, and announces it.
//!   An attempt lasts until its work has had a quarter of a lease to stop.
//! - A job gets one result, whatever the clocks do.
//! - One auction is open at a time, and only contractors with room are asked. Each is asked about a job once. When all have
//!   passed, or an attempt has failed, the job backs off. If only the free ones have passed, it keeps its place, and they are
//!   asked again after a backoff of the same kind.
//! - Both sides forget an attempt when it is over.
//!
//! The model `jobs` checks these types.

mod backlog;
mod contractor;
mod disk;
mod manager;
mod manager_interface;
mod message;
mod rules;

pub use contractor::{ContractorInput, ContractorOutput, JobContractor};
pub use disk::Job;
pub use manager::JobManager;
pub use manager_interface::{ManagerConfig, ManagerInput, ManagerOutput};
pub use message::{Message, Timer};
pub use rules::Rules;

/// A job's key, task or result. The machines never look into it.
type Text = alloc::sync::Arc<str>;
