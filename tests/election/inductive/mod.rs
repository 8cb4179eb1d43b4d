//! Proves Election Safety by induction. Every step out of *any* state that satisfies an invariant leads
//! to a state that satisfies it again, whether or not a run reaches that state. The initial state
//! satisfies the invariant too, so it holds in runs of any length.
//!
//! [`world`] states the invariant and builds states from choices; [`choices`] makes these choices at
//! random or enumerates them; [`steps`] takes every possible step out of a state.

mod choices;
mod steps;
mod world;

use std::cell::RefCell;
use std::collections::BTreeSet;

use althing::raft::election::{Ballot, Credential, Election, Message, Published, Role, Rules, Term};
use althing::{Event, Machine, NodeId, NodeSet, Op, Outbox};
use althing_test_support::{is_large, sized};
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::{Config as RunnerConfig, TestRunner};
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use choices::Choices;
use steps::{Coverage, KINDS, Taken, take_every_step};
use world::{Bounds, World};

const RANDOM: Bounds = Bounds { servers: (2, 5), terms: 3, credentials: 3, flags: None, in_flight: Some(24) };

/// Enough choices for any state.
const DIGITS: usize = 96;

const ONE: Term = Term::new(1);

/// The random choices from which a state is built.
fn digits() -> impl Strategy<Value = Vec<u16>> {
    (vec(any::<u16>(), DIGITS), any::<u32>()).prop_filter_map(
        "the state is not sampled",
        |(digits, number)| {
            let world = World::build(&mut Choices::given(digits.clone()), &RANDOM, Published);
            is_sampled(&world, number).then_some(digits)
        },
    )
}

/// Server 0 is rarely a candidate or a leader by chance. A sample keeps all such states, and one in ten of the others.
fn is_sampled(world: &World<Published>, number: u32) -> bool {
    let stands = matches!(world.servers[0].role(), Role::Candidate { .. } | Role::Leader { .. });
    stands || number.is_multiple_of(10)
}

/// Election Safety (paper, Figure 3) is preserved by every step out of random states with up to five
/// servers.
#[test]
fn every_step_out_of_a_random_state_keeps_the_invariant() {
    let coverage = RefCell::new(Coverage::default());
    let config =
        RunnerConfig { cases: sized(400, 6_000), failure_persistence: None, ..RunnerConfig::default() };
    let outcome = TestRunner::new(config).run(&digits(), |digits| {
        let world = World::build(&mut Choices::given(digits), &RANDOM, Published);
        let taken = take_every_step(&world, &mut coverage.borrow_mut());
        taken.map_err(|violation| TestCaseError::fail(format!("{violation}\nin the state {world:#?}")))
    });
    outcome.unwrap_or_else(|failure| panic!("{failure}"));
    assert_kinds_were_met(KINDS, &coverage.into_inner());
}

/// Takes every step of server 0 out of every state within the bounds. The other servers need no check of
/// their own: each of their steps is also a step of server 0 in a state with renamed servers.
///
/// A quick run takes only a sample of these states, so it proves nothing.
fn every_step_out_of_every_state_keeps_the_invariant(bounds: &Bounds) {
    let mut coverage = Coverage::default();
    let mut check = |world: &World<Published>| {
        take_every_step(world, &mut coverage)
            .unwrap_or_else(|violation| panic!("{violation}\nin the state {world:#?}"));
    };
    if is_large() {
        let mut choices = Choices::first();
        check(&World::build(&mut choices, bounds, Published));
        while choices.turn() {
            check(&World::build(&mut choices, bounds, Published));
        }
    } else {
        sample(bounds).iter().for_each(check);
    }
    // In a single term and without check-quorum, no leader is ever deposed.
    let deposes = bounds.terms > 1 || bounds.flags != Some(false);
    assert_eq!(coverage.of("deposed") > 0, deposes, "{coverage:?}");
    assert_kinds_were_met(KINDS.into_iter().filter(|kind| *kind != "deposed"), &coverage);
}

/// Some states within the bounds.
fn sample(bounds: &Bounds) -> Vec<World<Published>> {
    let mut random = ChaCha8Rng::seed_from_u64(1);
    let draw = |number: u32| {
        let mut choices = Choices::given((0..DIGITS).map(|_| random.random::<u16>()).collect());
        let world = World::build(&mut choices, bounds, Published);
        is_sampled(&world, number).then_some(world)
    };
    (0..1_500).filter_map(draw).collect()
}

/// All states of two servers with up to two terms.
#[test]
fn every_step_out_of_every_state_of_two_servers_keeps_the_invariant() {
    for flags in [false, true] {
        let bounds =
            Bounds { servers: (2, 2), terms: 2, credentials: 2, flags: Some(flags), in_flight: None };
        every_step_out_of_every_state_keeps_the_invariant(&bounds);
    }
}

/// All states of three servers in one term.
#[test]
fn every_step_out_of_every_state_of_three_servers_keeps_the_invariant() {
    for flags in [false, true] {
        let bounds =
            Bounds { servers: (3, 3), terms: 1, credentials: 1, flags: Some(flags), in_flight: None };
        every_step_out_of_every_state_keeps_the_invariant(&bounds);
    }
}

/// Asserts that the search met each of these kinds of states and steps, so it was not vacuous.
fn assert_kinds_were_met(kinds: impl IntoIterator<Item = &'static str>, coverage: &Coverage) {
    for kind in kinds {
        assert!(coverage.of(kind) > 0, "the search met no {kind}: {coverage:?}");
    }
}

/// The base case of the induction: a newly started cluster satisfies the invariant.
#[test]
fn the_start_satisfies_the_invariant() {
    for servers in 1..=5 {
        let world = World::at_the_start(servers, Published);
        assert_eq!(world.violation(), None);
        assert!(world.servers.iter().all(|server| server.durable() == Ballot::default()));
    }
}

/// The published rules with one of them broken. The search must notice each.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Broken {
    VotesForEveryone,
    VotesForShorterLogs,
    ForgetsItsVoteOnSteppingDown,
    CountsVotesOfOtherTerms,
    CountsTheWrongVoter,
    WinsWithHalf,
    AcceptsStaleRequests,
    StaysInItsTerm,
    AsksInTheNextTerm,
    LeadsUnanswered,
    HelpsToDepose,
}

use Broken::*;

impl Rules for Broken {
    fn is_newer(&self, seen: Term, current: Term) -> bool {
        *self != StaysInItsTerm && Published.is_newer(seen, current)
    }

    fn is_stale(&self, seen: Term, current: Term) -> bool {
        *self != AcceptsStaleRequests && Published.is_stale(seen, current)
    }

    fn is_of_term(&self, reply: Term, current: Term) -> bool {
        *self == CountsVotesOfOtherTerms || Published.is_of_term(reply, current)
    }

    fn ballot_entering(&self, term: Term, ballot: Ballot) -> Ballot {
        let kept = Published.ballot_entering(term, ballot);
        if *self == ForgetsItsVoteOnSteppingDown { Ballot { vote: None, ..kept } } else { kept }
    }

    fn may_vote_for(&self, candidate: NodeId, vote: Option<NodeId>) -> bool {
        *self == VotesForEveryone || Published.may_vote_for(candidate, vote)
    }

    fn is_up_to_date<C: Credential>(&self, candidate: &C, own: &C) -> bool {
        *self == VotesForShorterLogs || Published.is_up_to_date(candidate, own)
    }

    fn sticks_to_leader(&self, leader: Option<NodeId>, transfer: bool) -> bool {
        *self != HelpsToDepose && Published.sticks_to_leader(leader, transfer)
    }

    fn term_to_stand_in(&self, current: Term, pre_vote: bool) -> Option<Term> {
        let next = Published.term_to_stand_in(current, false);
        if *self == AsksInTheNextTerm { next } else { Published.term_to_stand_in(current, pre_vote) }
    }

    fn tally(&self, votes: NodeSet, voter: NodeId) -> NodeSet {
        let counted = NodeId::new(voter.get() as u8 ^ 1).unwrap_or(voter);
        votes.with(if *self == CountsTheWrongVoter { counted } else { voter })
    }

    fn wins(&self, votes: NodeSet, voters: NodeSet) -> bool {
        let half = 2 * votes.intersection(voters).len() >= voters.len();
        Published.wins(votes, voters) || *self == WinsWithHalf && half
    }

    fn keeps_leading(&self, active: NodeSet, voters: NodeSet) -> bool {
        *self == LeadsUnanswered || Published.keeps_leading(active, voters)
    }
}

/// The invariant can fail: if a rule is missing, some step breaks the clause that depends on it.
#[test]
fn without_a_rule_some_step_breaks_its_clause() {
    let expected = [
        (VotesForEveryone, "one vote"),
        (VotesForShorterLogs, "restriction"),
        (ForgetsItsVoteOnSteppingDown, "one vote"),
        (CountsVotesOfOtherTerms, "counted votes"),
        (CountsTheWrongVoter, "counted votes"),
        (WinsWithHalf, "leaders won"),
        (AcceptsStaleRequests, "leaders are known"),
        (StaysInItsTerm, "vote_once"),
        (AsksInTheNextTerm, "no message from the future"),
        (LeadsUnanswered, "check_quorum"),
        (HelpsToDepose, "leader_stickiness"),
    ];
    for (broken, clause) in expected {
        let mut runner = TestRunner::deterministic();
        let mut broken_clauses = BTreeSet::new();
        for _ in 0..1_000 {
            let digits = digits().new_tree(&mut runner).unwrap().current();
            let world = World::build(&mut Choices::given(digits), &RANDOM, broken);
            let taken = take_every_step(&world, &mut Coverage::default());
            broken_clauses.extend(taken.err().map(|violation| violation.clause));
            if broken_clauses.contains(clause) {
                break;
            }
        }
        assert!(
            broken_clauses.contains(clause),
            "{broken:?} should break `{clause}`, but broke {broken_clauses:?}"
        );
    }
}

/// The order of effects matters, too (paper, Figure 2): a vote that is sent before it is durable can be
/// lost in a crash, and then the server can vote again.
#[test]
fn a_vote_sent_before_it_is_durable_breaks_the_invariant() {
    let mut world = World::at_the_start(2, Published);
    let candidate = world.servers[1].id();
    for (server, vote) in world.servers.iter_mut().zip([None, Some(candidate)]) {
        *server = Election::from_parts(*server.config(), Ballot { term: ONE, vote }, 0, server.role());
        world.cast[1][server.id().index()] = vote;
    }
    assert_eq!(world.violation(), None);
    let message = Message::RequestVote { term: ONE, credential: 0, transfer: false };
    let event = Event::Message { from: candidate, message };
    let (mut after, mut out) = (world.servers[0], Outbox::new());
    after.step(event.clone(), &mut out);
    let mut ops: Vec<_> = out.drain().collect();
    let crash = |ops: &[_], cut| {
        let taken = Taken { world: &world, event: &event, before: world.servers[0], ops };
        taken.cut_short(cut, after, &mut Coverage::default())
    };
    assert_eq!(crash(&ops, ops.len()), Ok(()));
    ops.sort_by_key(|op| !matches!(op, Op::Send { .. }));
    assert_eq!(crash(&ops, 1), Err("votes are durable"));
}
