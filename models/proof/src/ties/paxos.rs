//! Ties `Synod` to `spec/paxos.lisp`.

use althing::machine::Value;
use althing::observe::{Cause, Step};
use althing::paxos::acceptor::Write;
use althing::paxos::{Acceptor, Ballot, Message, Rules, Synod};
use althing::{Durable, Event, NodeId, NodeSet, Op};

use super::{Mode, Recorder, node};

/// What a proposer has collected for its ballot.
#[derive(Clone, Copy, Default)]
struct Proposer {
    ballot: Option<Ballot>,
    /// Who has promised or, after the proposal, voted.
    answers: NodeSet,
    highest_vote: Option<(Ballot, u128)>,
    proposal: Option<u128>,
}

struct Tie<'a, V, O> {
    id: NodeId,
    disk: Acceptor<V>,
    proposer: Proposer,
    out: &'a mut O,
}

pub(crate) fn step<V: Value + Copy + Into<u128>, R: Rules>(
    step: &Step<'_, Synod<V, R>>,
    out: &mut impl Recorder,
) {
    let proposer =
        if let Cause::Event(_) = step.cause { Proposer::of(step.before) } else { Proposer::default() };
    let state = |server: &Synod<V, R>, disk: &Acceptor<V>, proposer: Proposer| {
        let latest = disk.accepted.map(|it| it.0);
        [
            node(server.id()),
            server.members().bits(),
            number(disk.promised),
            number(latest),
            number(proposer.open()),
        ]
    };
    out.state(Mode::Know, &state(step.before, step.disk, proposer));
    if matches!(step.cause, Cause::Restart) && *step.disk == Acceptor::default() {
        out.initial();
    }
    proposer.facts(Mode::Know, out);
    vote_facts(Mode::Know, step.disk.accepted, out);
    let mut tie = Tie { id: step.node, disk: step.disk.clone(), proposer, out };
    if let Cause::Event(Event::Message { from, message }) = step.cause {
        tie.receive(*from, message);
    }
    let mut unsynced = Vec::new();
    for op in step.performed {
        match op {
            Op::Write(write) => unsynced.push(write),
            Op::Sync => unsynced.drain(..).for_each(|write| tie.write(write)),
            Op::Send { message, .. } => {
                if let Message::Accept(ballot, value) = *message {
                    tie.propose(ballot, value.into());
                }
                message_facts(Mode::Claim, step.node, message, tie.out);
            }
            Op::Output((_, value)) => {
                tie.out.act(
                    "learn",
                    &[number(tie.proposer.ballot), (*value).into(), tie.proposer.answers.bits()],
                );
            }
            Op::Arm(_) | Op::Disarm(_) => {}
        }
    }
    if step.crashed {
        unsynced.into_iter().for_each(|write| tie.write(write));
    }
    let Tie { disk, proposer: collected, .. } = tie;
    out.state(Mode::Claim, &state(step.before, &disk, collected));
    if !step.crashed {
        let proposer = Proposer::of(step.after);
        proposer.facts(Mode::Claim, out);
        out.state(Mode::Claim, &state(step.after, step.after.acceptor(), proposer));
    }
}

impl<V: Value + Copy + Into<u128>, O: Recorder> Tie<'_, V, O> {
    fn receive(&mut self, from: NodeId, message: &Message<V>) {
        message_facts(Mode::Know, from, message, self.out);
        let proposer = &mut self.proposer;
        match *message {
            Message::Promise { ballot, accepted } if proposer.open() == Some(ballot) => {
                let votes = [proposer.highest_vote, accepted.map(|(ballot, value)| (ballot, value.into()))];
                self.out.act("narrow", &[number(votes[0].min(votes[1]).map(|it| it.0))]);
                proposer.highest_vote = votes[0].max(votes[1]);
                proposer.answers = proposer.answers.with(from);
            }
            Message::Accepted(ballot) if proposer.ballot == Some(ballot) => {
                proposer.answers = proposer.answers.with(from)
            }
            _ => {}
        }
    }

    /// A write becomes durable.
    fn write(&mut self, write: &Write<V>) {
        match *write {
            Write::Promise(ballot) => {
                self.out.act("promise", &[number(ballot)]);
                if ballot.node == self.id {
                    let highest_vote = self.disk.accepted.map(|(ballot, value)| (ballot, value.into()));
                    self.proposer = Proposer {
                        ballot: Some(ballot),
                        answers: NodeSet::only(self.id),
                        highest_vote,
                        proposal: None,
                    };
                }
            }
            Write::Accept(ballot, value) => {
                self.propose(ballot, value.into());
                self.out.act("accept", &[number(ballot)]);
                if self.proposer.ballot == Some(ballot) {
                    self.proposer.answers = self.proposer.answers.with(self.id);
                }
            }
        }
        self.disk.apply(write);
        vote_facts(Mode::Claim, self.disk.accepted, self.out);
    }

    /// The first use of a value in the open ballot is the proposal.
    fn propose(&mut self, ballot: Ballot, value: u128) {
        let Proposer { answers, highest_vote, .. } = self.proposer;
        if self.proposer.open() == Some(ballot) {
            self.out.act("propose", &[value, number(highest_vote.map(|it| it.0)), answers.bits()]);
            self.proposer = Proposer { ballot: Some(ballot), proposal: Some(value), ..Proposer::default() };
        }
    }
}

impl Proposer {
    /// The phase is private, so this reads its `Debug` text. A misreading can only make a step fail, because what is known
    /// of a state is what was claimed of it.
    fn of<V: Value + Copy + Into<u128>, R: Rules>(server: &Synod<V, R>) -> Self {
        let Some(attempt) = server.attempt() else { return Self::default() };
        let text = format!("{attempt:?}");
        let field = |name| text.split_once(name).and_then(|(_, rest)| rest.split('}').next());
        let answers = field("promised: {").or(field("accepted: {")).unwrap_or_default().split(", ");
        Self {
            ballot: Some(attempt.ballot()),
            answers: answers
                .filter_map(|it| it.strip_prefix('n')?.parse().ok())
                .map(NodeId::outside)
                .collect(),
            highest_vote: attempt.latest().map(|(ballot, value)| (*ballot, (*value).into())),
            proposal: field("value: ").and_then(|it| it.trim().parse().ok()),
        }
    }

    fn open(self) -> Option<Ballot> {
        self.ballot.filter(|_| self.proposal.is_none())
    }

    fn facts(self, mode: Mode, out: &mut impl Recorder) {
        let Self { ballot: Some(ballot), answers, highest_vote, proposal } = self else { return };
        vote_facts(mode, proposal.map(|value| (ballot, value)).or(highest_vote), out);
        match proposal {
            Some(_) => out.facts(mode, "voted", &[answers.bits(), number(ballot)]),
            None => out.facts(
                mode,
                "silent",
                &[answers.bits(), number(highest_vote.map(|it| it.0)), number(ballot)],
            ),
        }
    }
}

fn message_facts<V: Copy + Into<u128>>(
    mode: Mode,
    from: NodeId,
    message: &Message<V>,
    out: &mut impl Recorder,
) {
    match *message {
        Message::Promise { ballot, accepted } => {
            out.fact(mode, "silent", &[node(from), number(accepted.map(|it| it.0)), number(ballot)]);
            vote_facts(mode, accepted, out);
        }
        Message::Accept(ballot, value) => vote_facts(mode, Some((ballot, value)), out),
        Message::Accepted(ballot) => out.fact(mode, "voted", &[node(from), number(ballot)]),
        Message::Prepare(_) | Message::Refused(_) => {}
    }
}

fn vote_facts(mode: Mode, vote: Option<(Ballot, impl Into<u128>)>, out: &mut impl Recorder) {
    if let Some((ballot, value)) = vote {
        out.fact(mode, "proposed", &[number(ballot), value.into()]);
    }
}

/// The low bits are the field `owner`, and 0 is `none`.
fn number(ballot: impl Into<Option<Ballot>>) -> u128 {
    ballot.into().map_or(0, |it| 1 << 96 | u128::from(it.round) << 32 | node(it.node))
}
