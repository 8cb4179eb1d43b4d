//! Explores three voters that begin with different offsets, through two terms and a crash. Timers may expire at any moment.

use std::collections::BTreeMap;
use std::time::Duration;

use althing::clock::Timing;
use althing::observe::{History, Step};
use althing::{NodeId, NodeSet};
use althing_check::{Cluster, Limits, Status, Tamper};

use super::*;

const VOTERS: NodeSet = NodeSet::first(3);
/// Voter 0 stands in the first term, and voter 1 in the second.
const PROPOSALS: [u64; 3] = [100, 10, 10];

/// The token of each term in which a leader has got its lease.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct Tokens(BTreeMap<Term, Option<u64>>);

impl History<Voter> for Tokens {
    fn observe(&mut self, step: &Step<'_, Voter>) {
        for op in step.performed {
            if let Op::Output(Output::Elected(term)) = op {
                self.0.insert(*term, step.after.token());
            }
        }
    }
}

fn config(id: NodeId) -> Config {
    let timing = Timing::new(Duration::from_secs(1)).unwrap();
    Config {
        leadership: leadership::Config::new(id, VOTERS, timing).unwrap(),
        proposal: PROPOSALS[id.index()],
    }
}

fn allows(voter: &Voter, event: &Event<Voter>) -> bool {
    let election = voter.leadership.election();
    match event {
        Event::Timer(Timer::Election(election::Timer::Election)) => {
            election.id().get() < 2 && election.term().get() == u64::from(election.id().get())
        }
        Event::Timer(Timer::Election(election::Timer::Lease) | Timer::Wait(_)) => true,
        Event::Timer(_) => false,
        Event::Message { .. } | Event::Input(_) => true,
    }
}

/// The first greetings would make all offsets equal. Without them, the voters differ as they can after a lost folder.
fn without_offsets_in_greetings(ops: Vec<Op<Voter>>) -> Vec<Op<Voter>> {
    without_offsets(ops, |message| {
        matches!(message, leadership::Message::Hello(_) | leadership::Message::Bootstrapped(_))
    })
}

fn without_offsets(mut ops: Vec<Op<Voter>>, is_meant: fn(&leadership::Message) -> bool) -> Vec<Op<Voter>> {
    for op in &mut ops {
        if let Op::Send { message, .. } = op
            && is_meant(&message.leadership)
        {
            message.offset = 0;
        }
    }
    ops
}

/// The status of the invariant, and that of its witness. The `first_timers` of voter 0 expire before the search begins.
fn explore(first_timers: &[Timer], performs: fn(Vec<Op<Voter>>) -> Vec<Op<Voter>>) -> [Status; 2] {
    let cluster = Cluster::<Voter, Tokens>::new(VOTERS.iter().map(config))
        .tamper(Tamper { performs, ..Tamper::default() })
        .prologue(VOTERS.iter().take(2).map(|id| (id, Event::Input(Input::Campaign))))
        .prologue(first_timers.iter().map(|timer| (NodeId::default(), Event::Timer(*timer))))
        .crashes(1)
        .can_crash(|voter| voter.leadership.election().id().get() == 2)
        .environment(allows)
        .always("TokensGrow", |view| view.history().0.values().is_sorted_by(|earlier, later| earlier < later))
        .sometimes("OffsetIsPassedOn", |view| view.history().0.values().eq(&[Some(101), Some(102)]));

    let findings = cluster.into_space().verify(&Limits::default());
    assert!(findings.is_complete() || findings.is_violated(), "{findings}");
    let status = |name| findings.properties.iter().find(|property| property.name == name).unwrap().status;
    [status("TokensGrow"), status("OffsetIsPassedOn")]
}

#[test]
fn tokens_grow_with_the_terms_whatever_the_offsets() {
    assert_eq!(explore(&[], without_offsets_in_greetings), [Status::Holds, Status::Witnessed]);
}

#[test]
fn a_token_falls_if_messages_carry_no_offsets() {
    let first_lease = [Timer::Election(election::Timer::Election), Timer::Wait(Term::new(1))];
    assert_eq!(explore(&first_lease, |ops| without_offsets(ops, |_| true))[0], Status::Violated);
}
