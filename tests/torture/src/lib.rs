//! Kills, pauses and cuts off the servers of a cluster, while clients write down what they see. For tests only: no program
//! that ships uses this.
//!
//! | file | what it does |
//! |---|---|
//! | [`cluster`] | the servers as processes |
//! | [`example`] | the processes of an example, which are judged by what they print |
//! | [`links`] | the connections between them, which can be cut |
//! | [`disk`] | a disk that loses what was not synced, as when the power is cut |
//! | [`faults`] | what goes wrong |
//! | [`control`] | what clients and faults must know of each other |
//! | [`report`] | the options of such a program, and what it says in the end |
#![forbid(unsafe_code)]

pub mod cluster;
pub mod control;
pub mod disk;
pub mod example;
pub mod faults;
pub mod links;
pub mod report;

use std::time::Duration;

/// How long anything may take once the faults have ended.
pub const RECOVERY: Duration = Duration::from_secs(30);

/// What must never happen, whatever goes wrong.
#[derive(Debug, thiserror::Error)]
pub enum Problem {
    /// The clients have seen something that makes no sense.
    #[error("{text}")]
    Wrong {
        /// What it is.
        text: String,
        /// Everything that helps to find the reason.
        details: String,
    },
    /// A server has stopped on its own.
    #[error("server {0} has stopped on its own")]
    Stopped(usize),
    /// The servers don't recover.
    #[error("{RECOVERY:?} after the last fault, the servers still don't answer")]
    NoService,
}
