//! Serves guests: processes that have no number, address or folder of their own.
//!
//! A guest greets as [`NEWCOMER`]. After that handshake, one connection carries both directions, in [lanes].
//!
//! | who | bytes |
//! |---|---|
//! | the guest | 8 `althing@`, 2 length of the rest, the rest: its earlier [`Badge`], if it has one |
//! | the host | the same, with a [`Reply`] |
//!
//! Of several hosts, only the leader admits guests. The others answer [`Verdict::Standby`] after a second, and the guest asks
//! again. So a guest hears of a new leader at once, even if the old one has only fallen silent.
//!
//! The inbox says `Unreachable` of a guest whose connection has ended, and of `NEWCOMER` once for each that needs a number.

mod lanes;
mod lobby;
mod visit;
mod window;

use std::collections::BTreeMap;
use std::time::Duration;

use althing::NodeId;
use serde::{Deserialize, Serialize};

pub(crate) use lanes::Lanes;
pub(crate) use lobby::{Envelope, Guests, Lobby, Office};
pub(crate) use visit::{Visit, Visitor};

/// The number in a guest's greeting.
pub(crate) const NEWCOMER: NodeId = NodeId::outside(u32::MAX);
const MAGIC: [u8; 8] = *b"althing@";
/// How long a host that does not lead lets a guest wait for its reply.
const STANDBY_INTERVAL: Duration = Duration::from_secs(1);

/// A guest's number, which is valid only at the folder or the replicated queue that gave it out.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
struct Badge {
    issuer: u64,
    node: NodeId,
}

/// A host has admitted a guest.
#[derive(Clone, Copy, Serialize, Deserialize)]
struct Admission {
    badge: Badge,
    /// A later leader has a higher epoch. A single host has 0.
    epoch: u64,
}

#[derive(Serialize, Deserialize)]
struct Reply {
    verdict: Verdict,
    /// The addresses of the other hosts, so that a guest also finds those that have joined since it was configured.
    hosts: BTreeMap<NodeId, String>,
}

#[derive(Serialize, Deserialize)]
enum Verdict {
    Admitted(Admission),
    Standby,
    Refused(String),
}
