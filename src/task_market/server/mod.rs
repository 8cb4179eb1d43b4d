//! The types of [`TaskServer`](super::TaskServer). They wrap those of version 1, and can grow.
//!
//! # What is promised
//!
//! Servers may have different [`Options`], and may get others at a restart. So whatever an agent or a poster relies on is
//! in the replicated [`State`]. A leader records its [`Policy`] there, and each task and award keeps the one it began with.
//!
//! | promise | fixed when |
//! |---|---|
//! | the length of a lease, also for its renewals | the task is awarded |
//! | the pricing | the task is posted |
//! | how long the task is kept after its end, unless the list is full | the task is posted |
//!
//! A cancelled task keeps what it touches until its agent gives it back or delivers, or its lease ends.
//!
//! # Restoring a backup
//!
//! A backup doesn't know the awards that came after it, but their agents may still report. So [`State::restored`] ends all
//! awards, and records a first token above any that the lost list has issued. No later award has a lower one.
//!
//! # Versions
//!
//! A list begins in version 1, which records none of this. It then behaves and is encoded like a
//! [`TaskMarket`](super::TaskMarket), so both can be replicas of one cluster. Each server adds an [`Announcement`] to its
//! requests. When the leader has recent ones from every member, it writes [`Change::Upgrade`], and the list is in version 2.
//!
//! In version 2, a new variant of [`Change`] or a new last field of a record needs no migration: missing fields get their
//! defaults, and last fields that have their defaults aren't written.

#[cfg(feature = "serde")]
mod encoding;
mod options;
mod request;
mod restore;
mod state;

pub use options::{Options, Purpose, Timer};
pub use request::{Announcement, Answer, Request};
pub use state::{Change, Policy, State, Write};

/// The newest version of the list's data.
pub const VERSION: u32 = 2;
