//! The protocol between the manager and a contractor, which has no disk, and one lease for all its jobs. It follows the sessions
//! of Chubby (Burrows 2006).
//!
//! ```text
//! contractor                          manager
//!   Join              ------------>
//!                     <------------   Welcome: a new link, and the awards that are still in force
//!   Renew             ------------>
//!                     <------------   Grant: a lease, and the awards of removed jobs
//!   Capacity          ------------>
//!                     <------------   Offer, Offer, ...
//!   Bid, Bid, ...     ------------>
//!                     <------------   Award, Offer, ...
//!   Bid, ..., Report  ------------>
//!                     <------------   Ack, Award, Offer, ...      a round trip and a sync per job
//! ```
//!
//! 1. **Each start has a new identity,** from [`ManagerInput::Enrol`](super::ManagerInput::Enrol). So no message is meant for
//!    an earlier start, and the contractor needs no disk.
//! 2. **Work runs only under the session's lease.** Its timer starts before the contractor asks. The manager ends all awards
//!    of a session one and a half leases after the latest renewal. A restart of the manager also restarts that timer, but
//!    joining again does not.
//! 3. **Batches count only in order, once, and on their link.** After a gap, a restart of the manager or the end of a lease,
//!    the contractor joins again. It repeats its reports, and gives back the awards that it never got. No batch is resent on
//!    a timer, so a slow connection does not fill up with copies of tasks and results. If the manager may lose its disk,
//!    give each start a new [first token](super::ManagerConfig::with_first_token), which keeps its links apart from earlier ones.
//! 4. **An award starts only if its bid is still true.** If other work has started since the bid, the contractor first asks its
//!    application again. After a pass or a higher bid, it gives the award back.
//!
//! Messages may be lost, repeated and reordered. That costs a new link, so use a connection such as TCP.

mod contractor;
mod message;

use core::time::Duration;

pub use contractor::{Input, SessionContractor};
pub(super) use message::Sequence;
pub use message::{Message, Order, Reply, Report, Timer};

/// The limit of [`Input::Prefetch`].
pub const MAX_PREFETCH: u32 = 8;

/// The longest delay of [`Input::Retry`]: a year.
pub const MAX_DELAY: Duration = Duration::from_secs(365 * 24 * 60 * 60);
