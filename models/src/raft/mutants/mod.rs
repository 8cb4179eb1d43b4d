//! Deliberate bugs in the replicated log: each breaks one rule, or the host, and names the invariant that
//! must catch it.
//!
//! Those with a number, such as B1 or S3, are bugs that real implementations of Raft had, or that its authors
//! warn of. `docs/checking/invariants.md` lists them.
//!
//! # Published bugs without a mutant here
//!
//! | bug | why |
//! |---|---|
//! | B3: a term is written without its vote | both are one record |
//! | B18: a stale order of followers gives a wrong commit index | nothing is sorted; `half-commit` breaks the counting instead |
//! | B19: the term of a reply is recorded as an own vote | replies carry no vote, and a new term begins without one (`ballot_entering`, which B2 breaks) |
//! | B20: two threads run in one server | `step` has exclusive access to the server |
//! | C5: a server stands for election with a membership that it has not applied yet | a membership is in use as soon as it is in the log |
//! | S2: a compacted entry counts as one of term 0 | no term is compared: a follower answers an append that starts before its commit index with that index |
//! | S5: applied entries are skipped, or the commit index on the disk goes back | the commit index is not on the disk, and the host reads the log up to it |
//! | R4: a lease outlasts a transfer | the models have no durations; the simulation has the mutant `lease-survives-transfer` |
//! | L1: messages of an earlier term are dropped silently | the election answers them, so `raft-election` has the mutant `stale-leader-not-told` |
//! | L2: a pre-candidate still has a leader | only the role of a follower has a leader |
//! | L5: counters of unacknowledged messages leak | there are no counters: entries and bytes are added up when needed |
//!
//! No mutant violates `LeaderAppendOnly`. Whichever rule is broken, a server that receives entries becomes a
//! follower before it looks at them. So no server replaces entries while it leads.

mod hosts;
mod log;
mod membership;
mod rules;

use althing_check::Mutation;

use super::{Bounds, Content, Server};

pub use log::MUTANTS;
pub use membership::MEMBERSHIP_MUTANTS;
pub use rules::Broken;

/// A mutant of a server.
pub type Mutant = Mutation<Bounds, Broken, Server<Broken>>;

/// Which messages are dead depends on the rules. So with a broken rule the checker forgets none, unless a
/// mutant's bounds say otherwise.
const MUTANT: Bounds = Bounds { reduce: false, ..Bounds::DEFAULT };
