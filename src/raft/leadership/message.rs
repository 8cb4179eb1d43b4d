//! Messages, timers, inputs and outputs.

use core::ops::RangeInclusive;
use core::time::Duration;

use super::Settings;
use crate::clock::Timing;
use crate::node::NodeId;
use crate::raft::{Term, election};

/// Names one request for a lease.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
#[non_exhaustive]
pub struct Renewal {
    /// The leader's term.
    pub term: Term,
    /// Counts the requests of that term, from 1.
    pub number: u64,
}

/// A message between voters.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
#[non_exhaustive]
pub enum Message {
    /// The sender has stored these settings, and waits for the other voters.
    Hello(Settings),
    /// The answer to `Hello`, once all of the sender's voters have stored these settings.
    Bootstrapped(Settings),
    /// A message of the election. A heartbeat may ask for a renewal, which a reply in the same term grants.
    Election(election::Message<()>, Option<Renewal>),
    /// The sender has reached this term, and no work runs under any lease that it granted before.
    Vacant(Term),
    /// The sender would succeed the leader of this term.
    Volunteer(Term),
    /// The winner of a term has resigned, or has stepped down for lack of a majority or for a higher priority.
    Resigned {
        /// Its term.
        term: Term,
        /// The voter that should stand at once.
        successor: Option<NodeId>,
        /// Whether it has resigned after its wait, so that only its own work can still run, and that work is stopping.
        has_waited: bool,
    },
    /// All work up to this term has stopped.
    Stopped(Term),
    /// The sender's disk has this generation, and replaces a lost one.
    Recover(u32),
    /// The answer to `Recover`.
    RecoverReply {
        /// The generation that has asked.
        generation: u32,
        /// The sender's settings.
        settings: Settings,
        /// The sender's term.
        term: Term,
    },
    /// Like `Volunteer`, from a candidate with this priority, which is above 0.
    VolunteerWithPriority(Term, u8),
}

/// The timers. `Lease` must not be longer than its [duration](Self::duration), and no other one may be shorter.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
#[non_exhaustive]
pub enum Timer {
    /// Repeats [`Message::Hello`] or [`Message::Recover`].
    Hello,
    /// A timer of the election.
    Election(election::Timer),
    /// The leases of all terms before this one have ended.
    Wait(Term),
    /// The lease of this request ends.
    Lease(Renewal),
    /// The work under this granted request has stopped. Number 0 stands for all that the server granted before its start.
    Silence(Renewal),
    /// The leader of this term has resigned, and its work has had the time to stop.
    Grace(Term),
    /// The winner of this term has resigned, and no successor has stood.
    Standby(Term),
}

impl Timer {
    /// How long this timer runs. The host chooses a random duration in the range each time.
    pub fn duration(self, timing: Timing) -> RangeInclusive<Duration> {
        let lease = timing.lease();
        match self {
            Self::Hello => lease / 10..=lease / 10,
            Self::Election(timer) => timer.duration(lease),
            Self::Wait(_) | Self::Silence(_) => timing.wait()..=timing.wait(),
            Self::Grace(_) => timing.grace()..=timing.grace(),
            Self::Standby(_) => lease / 10..=lease / 5,
            Self::Lease(_) => lease..=lease,
        }
    }
}

/// Requests from the application.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
#[non_exhaustive]
pub enum Input {
    /// Stands for election from now on. After each start, a server only votes.
    Campaign,
    /// Stops leading and standing for election.
    Resign,
    /// The server has resigned, and all its work has stopped. So the successor need not wait. Take this
    /// input from [`Leadership::confirmation`](super::Leadership::confirmation), so that it cannot cover a later lease.
    Stopped,
}

/// Reports to the application.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
#[non_exhaustive]
pub enum Output {
    /// The application may act as the leader. The term is its fencing token.
    Elected(Term),
    /// The application must stop acting as the leader of this term.
    Deposed(Term),
    /// This server can never take part.
    Refused(Disagreement),
}

/// A voter, or the server's own disk, has other settings.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, thiserror::Error)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
#[error("this server is configured with {ours}, but server {} was first started with {theirs}", node.get())]
pub struct Disagreement {
    pub(super) node: NodeId,
    pub(super) ours: Settings,
    pub(super) theirs: Settings,
}
