//! Leader election: one test for each statement in the Raft paper (sections 5.1, 5.2, 5.4.1 and Figure 2,
//! as far as they concern elections) and in Ongaro's thesis (4.2.3, 6.2, 9.6). Each test's doc comment
//! restates the claim that it checks.
//!
//! The server under test is always node 0. Only events bring it into its initial state, so every test is
//! also a run that can really happen.

mod clusters;
mod persistence;
mod pre_vote;
mod quorum_check;
mod restriction;
mod rules;
mod stickiness;
mod subject;
mod terms;
mod timers;
mod votes;
