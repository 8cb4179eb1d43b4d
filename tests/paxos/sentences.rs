//! Tests that a participant does what the papers say: "Made Simple" is Lamport's "Paxos Made Simple", 2001, and "CASPaxos" is
//! Rystsov's paper of 2018.

use althing::paxos::Message::{Accept, Accepted, Prepare, Promise, Refused};
use althing::paxos::{Acceptor, Change, Message, Outcome, Proposal, State, Timer, Wish};
use althing::{Event, Machine, NodeSet};
use althing_test_support::cluster::node;

use crate::group::{Group, ballot};

type Synod = Group<Wish<char>>;
type Register = Group<Change<char>>;

/// Made Simple, 2.2, phase 1a: a proposer asks with a new number.
#[test]
fn a_proposer_asks_for_promises() {
    let mut group = Synod::new(3);
    group.ask(0, 7, Wish('a'));
    assert_eq!(group.sent(), [(1, Prepare(ballot(1, 0))), (2, Prepare(ballot(1, 0)))]);
    assert!(group.armed.contains(group.nodes[0].id()));
}

/// Made Simple, 2.2, phase 1b: an acceptor promises a number that is higher than all before, and no other.
#[test]
fn an_acceptor_promises_only_higher_numbers() {
    let mut group = Synod::new(3);
    group.hear(2, 1, Prepare(ballot(2, 1)));
    assert_eq!(group.sent(), [(1, Promise { ballot: ballot(2, 1), accepted: None })]);
    group.hear(2, 1, Prepare(ballot(2, 1)));
    assert_eq!(group.sent(), [], "it has responded already");
    group.hear(2, 0, Prepare(ballot(2, 0)));
    assert_eq!(group.sent(), [(0, Refused(ballot(2, 1)))]);
}

/// Made Simple, 2.2, phase 1b: with its promise, an acceptor tells the latest proposal that it has accepted.
#[test]
fn a_promise_tells_what_was_accepted() {
    let mut group = Synod::new(3);
    group.hear(2, 0, Accept(ballot(1, 0), 'a'));
    group.hear(2, 1, Accept(ballot(1, 1), 'b'));
    group.sent();
    group.hear(2, 0, Prepare(ballot(2, 0)));
    let accepted = Some((ballot(1, 1), 'b'));
    assert_eq!(group.sent(), [(0, Promise { ballot: ballot(2, 0), accepted })]);
}

/// Made Simple, 2.2, phase 2a: after promises of a majority, the proposer asks to accept the value of the latest proposal.
#[test]
fn a_proposer_takes_over_the_latest_value() {
    let mut group = Synod::new(5);
    group.ask(4, 7, Wish('e'));
    group.sent();
    let number = ballot(1, 4);
    group.hear(4, 0, Promise { ballot: number, accepted: Some((ballot(1, 1), 'b')) });
    assert_eq!(group.sent(), [], "two of five are no majority");
    group.hear(4, 1, Promise { ballot: number, accepted: Some((ballot(1, 0), 'a')) });
    assert_eq!(group.sent(), [0, 1, 2, 3].map(|to| (to, Accept(number, 'b'))));
}

/// Made Simple, 2.2, phase 2a: if the promises tell of no proposal, it may be any value.
#[test]
fn a_proposer_proposes_its_own_value_if_there_is_none() {
    let mut group = Synod::new(3);
    group.ask(0, 7, Wish('a'));
    group.sent();
    group.hear(0, 2, Promise { ballot: ballot(1, 0), accepted: None });
    assert_eq!(group.sent(), [1, 2].map(|to| (to, Accept(ballot(1, 0), 'a'))));
}

/// Made Simple, 2.2, phase 2b: an acceptor accepts a proposal, unless it has promised a higher number.
#[test]
fn an_acceptor_keeps_its_promise() {
    let mut group = Synod::new(3);
    group.hear(2, 1, Prepare(ballot(1, 1)));
    group.sent();
    group.hear(2, 0, Accept(ballot(1, 0), 'a'));
    assert_eq!(group.sent(), [(0, Refused(ballot(1, 1)))]);
    group.hear(2, 1, Accept(ballot(1, 1), 'b'));
    assert_eq!(group.sent(), [(1, Accepted(ballot(1, 1)))]);
    assert_eq!(group.disks[2].accepted, Some((ballot(1, 1), 'b')));
}

/// Made Simple, 2.1: a value is chosen once a majority has accepted it, and nobody learns it before.
#[test]
fn a_value_is_chosen_by_a_majority() {
    let mut group = Synod::new(5);
    group.ask(0, 7, Wish('a'));
    for from in [1, 2] {
        group.hear(0, from, Promise { ballot: ballot(1, 0), accepted: None });
    }
    group.hear(0, 1, Accepted(ballot(1, 0)));
    group.hear(0, 1, Accepted(ballot(1, 0)));
    assert_eq!(group.answers, [], "the same acceptor counts once");
    group.hear(0, 4, Accepted(ballot(1, 0)));
    assert_eq!(group.answers, [(0, 7, 'a')]);
    assert!(group.armed.is_empty());
}

/// Made Simple, 2.4: a proposer that was refused tries again with a number that is high enough.
#[test]
fn a_refused_proposer_exceeds_the_promised_number() {
    let mut group = Synod::new(3);
    group.ask(0, 7, Wish('a'));
    group.hear(0, 1, Refused(ballot(8, 2)));
    // It does not forget that number for lower ones.
    group.hear(0, 2, Refused(ballot(3, 1)));
    group.hear(0, 1, Prepare(ballot(4, 1)));
    group.sent();
    group.step(0, Event::Timer(Timer));
    assert_eq!(group.sent(), [1, 2].map(|to| (to, Prepare(ballot(9, 0)))));
}

/// Made Simple, 2.5: answers to an earlier number count no more.
#[test]
fn answers_to_two_attempts_are_not_mixed_up() {
    let mut group = Synod::new(5);
    group.ask(0, 7, Wish('a'));
    group.hear(0, 1, Promise { ballot: ballot(1, 0), accepted: None });
    group.step(0, Event::Timer(Timer));
    group.sent();
    group.hear(0, 2, Promise { ballot: ballot(1, 0), accepted: None });
    group.hear(0, 3, Promise { ballot: ballot(2, 0), accepted: None });
    assert_eq!(group.sent(), [], "the first two promised another number");
    group.hear(0, 4, Promise { ballot: ballot(2, 0), accepted: None });
    assert_eq!(group.sent().len(), 4);
}

/// Made Simple, 2.5: an acceptor remembers its promise and what it has accepted, and a proposer never uses a number twice.
#[test]
fn a_crash_loses_no_promise_and_repeats_no_number() {
    let mut group = Synod::new(3);
    group.ask(0, 7, Wish('a'));
    group.step(0, Event::Timer(Timer));
    group.crash(0);
    group.sent();
    assert_eq!(group.nodes[0].durable(), Acceptor { promised: Some(ballot(2, 0)), accepted: None });
    group.ask(0, 8, Wish('a'));
    assert_eq!(group.sent()[0], (1, Prepare(ballot(3, 0))));
}

/// CASPaxos, 2.2: the proposer applies the change to the latest state, and answers with the result.
#[test]
fn changes_build_on_each_other() {
    let mut group = Register::new(3);
    let set = |expected, new| Change::CompareAndSet { expected, new };
    let changes =
        [set(None, 'a'), set(None, 'b'), set(Some('a'), 'c'), Change::Read, Change::Write('d'), Change::Read];
    for (number, change) in changes.into_iter().enumerate() {
        group.ask(number % 3, number as u64, change);
        group.deliver();
    }
    let is = |value| Outcome::Is(Some(value));
    let answers: Vec<_> = group.answers.into_iter().map(|(_, _, answer)| answer).collect();
    assert_eq!(answers, [Outcome::Set, is('a'), Outcome::Set, is('c'), Outcome::Set, is('d')]);
    let state = group.disks[0].accepted.clone().expect("a state").1;
    let latest = [ballot(1, 0), ballot(3, 2), ballot(5, 1)];
    assert_eq!(state.changes.to_vec(), latest, "it knows the latest change of each node");
}

/// CASPaxos, 2.2: all later states descend from a change that was accepted. So its proposer must not make it again.
#[test]
fn a_change_is_made_once_even_if_others_have_built_on_it() {
    let mut group = Register::new(3);
    group.ask(0, 7, Change::Write('a'));
    group.hear(0, 1, Promise { ballot: ballot(1, 0), accepted: None });
    group.sent();
    // Only node 2 hears of it, and node 1 builds on that.
    let first = State { value: Some('a'), changes: [ballot(1, 0)].into_iter().collect() };
    group.hear(2, 0, Accept(ballot(1, 0), first));
    group.ask(1, 8, Change::CompareAndSet { expected: Some('a'), new: 'b' });
    let asked = group.sent().pop().expect("a message to node 2");
    group.hear(2, 1, asked.1);
    group.deliver();
    assert_eq!(group.answers, [(1, 8, Outcome::Set)]);
    // Node 0 has heard of none of this, and tries again.
    group.step(0, Event::Timer(Timer));
    group.deliver();
    assert_eq!(group.answers.last(), Some(&(0, 7, Outcome::Set)));
    assert_eq!(group.disks[0].accepted.as_ref().expect("a state").1.value, Some('b'));
}

/// Requests to the same participant are answered one after another.
#[test]
fn requests_wait_for_their_turn() {
    let mut group = Register::new(3);
    group.ask(0, 1, Change::Write('a'));
    group.ask(0, 2, Change::CompareAndSet { expected: Some('a'), new: 'b' });
    group.ask(0, 3, Change::Read);
    group.deliver();
    assert_eq!(group.answers, [(0, 1, Outcome::Set), (0, 2, Outcome::Set), (0, 3, Outcome::Is(Some('b')))]);
}

/// A participant that is alone needs nobody.
#[test]
fn a_single_participant_decides_at_once() {
    let mut group = Synod::new(1);
    group.ask(0, 7, Wish('a'));
    group.ask(0, 8, Wish('b'));
    assert_eq!((group.answers.as_slice(), group.armed.is_empty()), (&[(0, 7, 'a'), (0, 8, 'a')][..], true));
}

/// The checker would otherwise explore equal states twice.
#[test]
fn a_refusal_leaves_no_trace_once_its_number_is_promised() {
    let number = ballot(8, 1);
    let after = |messages: &[Message<char>]| {
        let mut group = Synod::new(3);
        messages.iter().for_each(|message| group.hear(0, 1, message.clone()));
        group.nodes[0].clone()
    };
    assert_eq!(after(&[Prepare(number), Refused(number)]), after(&[Prepare(number)]));
    assert_eq!(after(&[Refused(number), Prepare(number)]), after(&[Prepare(number)]));
}

#[test]
fn a_proposer_shows_its_attempt_and_the_latest_proposal_that_it_has_heard_of() {
    let mut group = Synod::new(5);
    group.ask(4, 7, Wish('e'));
    let accepted = (ballot(1, 1), 'b');
    group.hear(4, 0, Promise { ballot: ballot(1, 4), accepted: Some(accepted) });

    let proposer = &group.nodes[4];
    assert_eq!((proposer.id(), proposer.members()), (node(4), NodeSet::first(5)));
    let attempt = proposer.attempt().expect("it still collects promises");
    assert_eq!((attempt.proposal(), attempt.ballot()), (&Wish('e'), ballot(1, 4)));
    assert_eq!(attempt.latest(), Some(&accepted));
}

#[test]
fn only_a_read_of_a_register_counts_as_a_read() {
    assert!(Change::<char>::Read.is_read());
    assert!(!Change::Write('a').is_read());
    assert!(!Change::CompareAndSet { expected: None, new: 'a' }.is_read());
    assert!(!Wish('a').is_read());
}
