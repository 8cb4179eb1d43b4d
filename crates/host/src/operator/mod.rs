//! What it takes to operate a [replicated](althing::replicated) service: flags, commands, health checks and backups.
//!
//! `examples/lock.rs` in this package is a complete service.
//!
//! | side | part | what it does |
//! |---|---|---|
//! | both | [`Program`] | names your program, for defaults and messages |
//! | server | [`ClusterFlags`] | `--id`, `--data`, `--peers`, `--record` and so on. Starts the node |
//! | server | [`MemberFlags`] | those of the flags that the managers of a job queue take |
//! | server | [`Operator`] | reports the members, changes them, checks health, and copies the state |
//! | server | [`http`] | the same as routes |
//! | both | [`tls`] | encrypts the connections of clients |
//! | client | [`Command`] | `status`, `members` and `backup`, as clients of those routes |
//! | offline | [`Restore`], [`CertificateFlags`] | the commands `restore` and `certificates` |
//! | offline | `Audit`, with the feature `audit` | the command `audit`, which runs the model checker on recordings |
//!
//! The commands have no credentials, so they work only if the server listens on loopback, and on Linux only for its own user and
//! root. To allow them from elsewhere, put `http::operations` behind your own authentication, and implement `Remote`.
//!
//! If your server has a protocol of its own, carry [`Member`] and [`Progress`] over it, and call [`print_status`] and
//! [`repeat_change`].

#[cfg(feature = "audit")]
mod audit;
mod backup_file;
mod certificate_flags;
mod commands;
mod default_folder;
mod error;
mod flags;
pub mod http;
mod member_flags;
mod members;
mod new_file;
mod program;
mod remote;
mod restore;
mod server;
pub mod tls;

#[cfg(feature = "audit")]
pub use audit::{Audit, audit, print_audit};
pub use backup_file::Backup;
pub use certificate_flags::CertificateFlags;
pub use commands::{Command, Members, print_status, repeat_change};
pub use error::Error;
pub use flags::ClusterFlags;
pub use member_flags::{MemberFlags, read_number};
pub use members::{Member, Progress, Role, State};
pub use new_file::NewFile;
pub use program::Program;
pub use remote::{Loopback, Remote};
pub use restore::Restore;
#[cfg(feature = "jobs")]
pub(crate) use restore::{Peers, Source};
pub use server::Operator;

pub use crate::cluster_name::{FOUNDERS, numbers};
pub use crate::network::own_user::is_own_user;
