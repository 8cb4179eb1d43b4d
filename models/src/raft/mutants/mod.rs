//! Deliberate bugs in the replicated log: each breaks one rule, or the host, and names the invariant that
//! must catch it.
//!
//! # Published bugs
//!
//! Real implementations of Raft had these bugs, or its authors warn of them.
//! Scenarios are in `tests/raft/scenarios`.
//!
//! | bug | mutants |
//! |---|---|
//! | a server votes before the vote is durable | `vote-after-reply` |
//! | stepping down within a term forgets the vote | `step-down-forgets-vote` |
//! | a candidate with an outdated log gets a vote | `outdated-candidate` |
//! | logs are compared by index before term | `index-before-term` |
//! | half of the votes count as a majority | `half-quorum` |
//! | a repeated vote counts twice | `duplicate-vote` |
//! | a vote of an old term counts | `old-vote` |
//! | entries of an earlier term are committed by counting replicas (Figure 8) | `commit-earlier-term` |
//! | a follower acknowledges entries that are not on its disk | `ack-before-write` |
//! | a leader counts entries that are not on its disk | `leader-counts-unwritten` |
//! | an old append cuts off entries that match | `append-truncates` |
//! | a follower commits up to its own last entry | `follower-commits-all` |
//! | a follower commits entries that it lacks | `notice-commits-anything` |
//! | an acknowledgement covers the entire log | `ack-all` |
//! | entries of a deposed leader are accepted | `stale-append`, `stale-leader-followed` |
//! | acknowledgements of an older term count | `old-ack` |
//! | a single-server change begins before the leader commits in its term | `one-server-at-once` |
//! | the new voters commit alone | `new-voters-commit` |
//! | the old voters elect alone | `old-voters-elect` |
//! | the joint phase ends too early | `leave-early` |
//! | the old voters commit alone | `old-voters-commit` |
//! | the joint phase never ends | `never-left` |
//! | a learner stands for election, or a new voter refuses to vote | `learner-stands`, `learner-refuses-to-vote` |
//! | a membership survives the removal of its entry | `membership-outlasts-its-entry` |
//! | a snapshot removes entries after it, or goes back behind the commit index | `snapshot-drops-suffix`, `snapshot-takes-back` |
//! | nobody sends the snapshot | `snapshot-never-sent` |
//! | a late report of the disk counts for the entry that replaced the written one | `late-report-of-disk` |
//! | a leader reads before it commits in its term | `read-before-commit` |
//! | no majority confirms a read | `read-unconfirmed` |
//! | a late answer confirms a read | `read-confirmed-late` |
//! | a single server reads before it commits in its term | `read-alone-before-commit` |
//! | after a rejection, the leader goes back too little or too far | `no-way-back`, `too-far-back` |
//! | an append does not postpone the election | `not-reassured`; for liveness, `heartbeat-does-not-reassure` in `raft-election` |
//! | leadership is transferred to a server that is behind | `hand-over-early` |
//! | a server returns with an empty disk under its old id, or is removed and added again, and an old answer makes the leader believe that it has the log (openraft#1598, [raft-rejoin-bug](https://github.com/drmingdrmer/raft-rejoin-bug)) | for liveness, `lost-log-unnoticed`; also the scenario `server_that_lost_its_disk` |
//!
//! # Published bugs without a mutant here
//!
//! | bug | why |
//! |---|---|
//! | a term is written without its vote | both are one record, `Ballot` |
//! | a stale order of followers gives a wrong commit index (openraft#1802) | nothing is sorted; `half-commit` breaks the counting instead |
//! | the term of a reply is recorded as an own vote | replies carry no vote, and a new term begins without one (`ballot_entering`, which `step-down-forgets-vote` breaks); `second-vote` stands for any second vote in a term |
//! | two threads run in one server | `step` has exclusive access to the server |
//! | a server stands for election with a membership that it has not applied yet | a membership is in use as soon as it is in the log |
//! | a compacted entry counts as one of term 0 | no term is compared: a follower answers an append that starts before its commit index with that index |
//! | applied entries are skipped, or the commit index on the disk goes back | the commit index is not on the disk, and the host reads the log up to it |
//! | a lease outlasts a transfer | the models have no durations; the simulation has the mutant `lease-survives-transfer` |
//! | messages of an earlier term are dropped silently | the election answers them, so `raft-election` has the mutant `stale-leader-not-told`; see also the scenario `gap_of_terms` |
//! | a pre-candidate still has a leader | only the role of a follower has a leader; see the scenario `leader_forgotten_by_a_pre_candidate` |
//! | counters of unacknowledged messages leak | there are no counters: entries and bytes are added up when needed |
//!
//! # An invariant without a mutant
//!
//! No mutant violates `LeaderAppendOnly`. Whichever rule is broken, a server that receives entries becomes a follower
//! before it looks at them. So no server replaces entries while it leads. The test `leader_append_only_can_fail` shows
//! that the invariant can fail.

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
