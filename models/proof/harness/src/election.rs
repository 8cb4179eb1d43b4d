//! Any step of any election, and any call that `Raft` makes into one.

use althing::observe::{Cause, Step};
use althing::quorum::Voters;
use althing::raft::election::{
    Ballot, Config, Credential, Election, Input, LeaderChanged, Message, Published, Role, Rules, Term, Timer,
};
use althing::raft::{Index, Position};
use althing::{Event, Machine, NodeId, NodeSet, Outbox};

use crate::any::{Any, one_of};
use crate::broken::Broken;
use crate::ties::election::{self as tie, Statement, Tie, statement};

pub(crate) fn step(rules: impl Rules, any: &mut Any) {
    let id = any.node("id");
    let voters = any.nodes("voters");
    let Ok(config) = Config::new(id, voters) else { return };
    let config = config.with_credential(any.number("first-credential")).with_rules(rules);
    let before = server(config, any.number("credential"), any);
    let from = any.node("from");
    let credential = any.number("its-credential");
    let message = Message::Heartbeat { term: Term::default() };
    let timer = Timer::Election;
    let mut event = one_of!(
        any.choice("event"),
        [
            (Some(Event::Message { from, message })),
            (Some(Event::Timer(timer))),
            (Some(Event::Input(Input::Advance(credential)))),
            None,
        ]
    );
    // Choosing these earlier would multiply the paths of the other events.
    match &mut event {
        Some(Event::Message { message, .. }) => *message = self::message(credential, any),
        Some(Event::Timer(timer)) => *timer = self::timer(any),
        Some(Event::Input(_)) | None => {}
    }
    let disk = before.durable();
    let mut after = before;
    let mut out = Outbox::new();
    match &event {
        Some(event) => after.step(event.clone(), &mut out),
        None => after = Election::restart(*before.config(), disk, &mut out),
    }
    assert_covered(&before, &after, id, voters);
    let cause = event.as_ref().map_or(Cause::Restart, Cause::Event);
    let performed: Vec<_> = out.drain().collect();
    tie::step(
        &Step {
            node: id,
            cause,
            before: &before,
            disk: &disk,
            performed: &performed,
            after: &after,
            crashed: false,
        },
        any,
    );
}

/// The server need not be a voter here, and a message may come from anybody.
pub(crate) fn call(any: &mut Any) {
    let position = |term, index| Position::new(Term::new(any.number(term)), Index::new(any.number(index)));
    let id = any.node("id");
    let voters = any.nodes("voters");
    let config =
        Config::composed(id, Voters::of(voters)).with_credential(position("first-term", "first-index"));
    let before = server(config.with_rules(Published), position("last-term", "last-index"), any);
    let from = any.node("from");
    let term = Term::new(any.number("argument"));
    let credential = position("its-last-term", "its-last-index");
    let flag = any.flag("option");
    let call = any.choice("call");
    let mut after = before;
    let mut heard = None;
    let out = &mut Outbox::<Election<Position>>::new();
    match call {
        0 => after = Election::start(*before.config(), before.durable(), out),
        1 => {
            let message = message(credential, any);
            heard = statement(&message, from, id);
            after.handle_message(from, message, out);
        }
        2 => {
            heard = Some(Statement::Leads(term, from));
            after.heard_from_leader(from, term, out);
        }
        3 => after.heard_from(from, term, out),
        4 => after.handle_timer(timer(any), out),
        5 => after.start_election(out),
        6 => after.become_candidate(flag, out),
        7 => after.resign(out),
        8 => after.tell_leader(LeaderChanged { term, leader: flag.then_some(from) }, out),
        9 => out.output(after.status()),
        _ => after.set_credential_and_voters(credential, Voters::of(voters)),
    }
    assert_covered(&before, &after, id, voters);
    let mut tie = Tie::begin(&before, call != 0, before.durable(), heard, &after, any);
    out.drain().for_each(|op| tie.perform(&op));
    tie.end();
}

pub(crate) fn mutant(number: usize) -> Broken {
    use Broken::*;
    let broken = one_of!(
        number,
        [
            Nothing,
            IsNewer,
            IsNewerAlways,
            IsNewerIfOther,
            IsStale,
            IsOfTerm,
            BallotEntering,
            MayVoteFor,
            MayVoteForAgain,
            IsUpToDate,
            SticksToLeader,
            HeedsAnswers,
            TermToStandIn,
            Tally,
            Wins,
            WinsNever,
            KeepsLeading,
        ]
    );
    assert!(broken as usize == number);
    broken
}

fn server<C: Credential, R: Rules>(config: Config<C, R>, credential: C, any: &Any) -> Election<C, R> {
    let config = config.with_pre_vote(any.flag("pre-vote")).with_check_quorum(any.flag("check-quorum"));
    let ballot = Ballot {
        term: Term::new(any.number("term")),
        vote: any.flag("has-vote").then_some(any.node("vote")),
    };
    let server = Election::from_parts(config, ballot, credential, role(any));
    assert!(server.durable() == ballot && *server.config() == config);
    server
}

pub(crate) fn role(any: &Any) -> Role {
    let leader = any.flag("has-leader").then_some(any.node("leader"));
    let votes @ active = any.nodes("set");
    one_of!(
        any.choice("role"),
        [
            (Role::Follower { leader }),
            (Role::PreCandidate { votes }),
            (Role::Candidate { votes }),
            (Role::Leader { active }),
        ]
    )
}

pub(crate) fn message<C: Credential>(credential: C, any: &Any) -> Message<C> {
    let term = Term::new(any.number("its-term"));
    let granted @ transfer = any.flag("flag");
    one_of!(
        any.choice("message"),
        [
            (Message::PreVote { term, credential }),
            (Message::PreVoteReply { term, granted }),
            (Message::RequestVote { term, credential, transfer }),
            (Message::VoteReply { term, granted }),
            (Message::Heartbeat { term }),
            (Message::HeartbeatReply { term }),
        ]
    )
}

pub(crate) fn timer(any: &Any) -> Timer {
    one_of!(any.choice("timer"), [(Timer::Election), (Timer::Lease), (Timer::Heartbeat), (Timer::Quorum)])
}

/// There is no hidden state: a step leads to a server that [`server`] can return, with the name and voters that it was given.
fn assert_covered<C: Credential, R: Rules>(
    before: &Election<C, R>,
    after: &Election<C, R>,
    id: NodeId,
    voters: NodeSet,
) {
    assert!(
        *after == Election::from_parts(*before.config(), after.durable(), after.credential(), after.role())
    );
    assert!(after.id() == id && after.voters().all() == voters);
}
