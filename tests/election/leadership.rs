//! One scenario for each of the six rules of [`Leadership`], the election with leases. The server under test is node 0 of
//! three. The models `leadership` and `voter-replacement` check the same rules in every order of events.

use std::time::Duration;

use althing::clock::Timing;
use althing::raft::election::{self, Term};
use althing::raft::leadership::{Config, Disk, Input, Leadership, Message, Output, Renewal, Settings, Timer};
use althing::{NodeSet, Op};
use althing_test_support::cluster::{node, nodes};
use althing_test_support::subject::Subject;

type Server = Subject<Leadership>;

const TERM: Term = Term::new(1);

/// Rule 1. A leader acts only under a lease that a majority has granted, and whose timer began before it asked.
#[test]
fn a_leader_acts_only_under_a_lease() {
    let mut server = winner(config(0));
    server.expire(Timer::Wait(TERM));
    let first = request(&server).expect("the wait is over");
    let timer = server.place(|op| *op == Op::Arm(Timer::Lease(first)));
    assert!(timer < server.place(|op| matches!(op, Op::Send { .. })));
    assert_eq!(server.machine.lease(), None, "its own grant is no majority");

    server.hear(1, grant(first));
    assert_eq!(server.told(), [Output::Elected(TERM)]);

    server.expire(Timer::Election(election::Timer::Heartbeat));
    assert!(request(&server) > Some(first));
    server.hear(2, grant(first));
    assert_eq!(server.machine.lease(), Some(first), "a late grant does not count for the next request");

    server.expire(Timer::Lease(first));
    assert_eq!(server.told(), [Output::Deposed(TERM)]);
}

/// Rule 2. A winner first waits until every earlier lease has ended.
#[test]
fn a_winner_waits_before_it_asks_for_a_lease() {
    let mut server = winner(config(0));
    assert!(server.armed(Timer::Wait(TERM)));
    assert!(*Timer::Wait(TERM).duration(timing()).start() > timing().lease());

    server.expire(Timer::Election(election::Timer::Heartbeat));
    assert_eq!(server.sent().len(), 2);
    assert_eq!(request(&server), None, "its heartbeats ask for nothing yet");

    server.expire(Timer::Wait(TERM));
    assert!(request(&server).is_some());
}

/// Rule 3. A server with an empty disk takes part only when each voter has told it the same settings.
#[test]
fn a_new_server_needs_the_same_settings_from_every_voter() {
    let mut server = Server::restart(config(0), Disk::default());
    server.hear(1, Message::Bootstrapped(settings(config(1))));
    assert!(!server.machine.takes_part() && !votes_in(&mut server, 1), "a majority is not enough");

    let five_voters = Config::new(node(2), NodeSet::first(5), timing()).expect("it is a voter");
    server.hear(2, Message::Hello(settings(five_voters)));
    assert!(matches!(server.told()[..], [Output::Refused(_)]));
    assert!(!votes_in(&mut server, 1));

    server.hear(2, Message::Hello(settings(config(2))));
    assert!(server.machine.takes_part() && votes_in(&mut server, 1));
    assert!(votes_in(&mut server.crash(), 2), "a restart needs no second bootstrap");
}

/// Rule 4. A winner's wait ends once a majority has granted no lease for as long as that wait.
#[test]
fn the_silence_of_a_majority_ends_the_wait() {
    let mut server = Server::restart(config(0), Disk::default());
    bootstrap(&mut server);
    let silence = server.ops.iter().find_map(|op| match op {
        Op::Arm(timer @ Timer::Silence(_)) => Some(*timer),
        _ => None,
    });
    win(&mut server);

    server.hear(1, Message::Vacant(TERM));
    assert_eq!(request(&server), None, "one report is no majority");

    server.expire(silence.expect("a voter counts its silence from its start"));
    assert!(request(&server).is_some() && server.disarmed(Timer::Wait(TERM)));
}

/// A leader that cannot receive repeats its request. That must not delay the election of its successor.
#[test]
fn only_a_new_request_restarts_the_election_timer() {
    let mut leader = winner(config(0));
    let mut follower = Server::restart(config(1), Disk::default());
    bootstrap(&mut follower);
    let timer = Timer::Election(election::Timer::Election);
    leader.expire(Timer::Wait(TERM));
    relay(&leader, &mut follower);
    relay(&leader, &mut follower);
    assert!(!follower.armed(timer));

    relay(&follower, &mut leader);
    leader.expire(Timer::Election(election::Timer::Heartbeat));
    relay(&leader, &mut follower);
    assert!(follower.armed(timer));
}

/// Rule 5. A leader that resigns names a successor, which stands at once, and need not wait once the work has stopped.
#[test]
fn a_leader_that_resigns_hands_over() {
    let mut leader = winner(config(0));
    let mut successor = Server::restart(config(1), Disk::default());
    bootstrap(&mut successor);
    successor.ask(Input::Campaign);
    leader.expire(Timer::Wait(TERM));
    relay(&leader, &mut successor);
    relay(&successor, &mut leader);
    assert!(leader.machine.lease().is_some());

    leader.ask(Input::Resign);
    assert_eq!(leader.told(), [Output::Deposed(TERM)]);
    // The resignation, the request for a vote, and the vote.
    relay(&leader, &mut successor);
    relay(&successor, &mut leader);
    relay(&leader, &mut successor);
    assert!(successor.machine.election().is_leader());
    assert_eq!(request(&successor), None, "the old leader's work may still run");

    relay(&successor, &mut leader);
    leader.ask(leader.machine.confirmation(TERM).expect("the successor waits for it"));
    relay(&leader, &mut successor);
    assert!(request(&successor).is_some());
}

/// Rule 6. A disk that replaces a lost one asks all other voters for their terms, and votes only above them.
#[test]
fn a_replacement_votes_only_above_the_terms_of_all_others() {
    let mut server = Server::restart(config(0).with_generation(1), Disk::default());
    assert_eq!(server.sent(), [(1, Message::Recover(1)), (2, Message::Recover(1))]);
    let settings = settings(config(1));
    let reply = |generation, term| Message::RecoverReply { generation, settings, term: Term::new(term) };

    server.hear(1, reply(1, 7));
    server.hear(2, reply(0, 4));
    assert_eq!(server.machine.awaited(), nodes(&[2]), "a reply to the lost disk does not count");
    assert!(!votes_in(&mut server, 8));

    server.hear(2, reply(1, 5));
    assert!(!votes_in(&mut server, 7), "the lost disk may have voted in this term");
    assert!(votes_in(&mut server, 8));
}

fn timing() -> Timing {
    Timing::new(Duration::from_secs(2)).expect("the lease is in range")
}

fn config(id: u8) -> Config {
    Config::new(node(id), NodeSet::first(3), timing()).expect("it is a voter")
}

/// The settings that a new server tells its peers.
fn settings(config: Config) -> Settings {
    match Server::restart(config, Disk::default()).sent()[0] {
        (_, Message::Hello(settings)) => settings,
        other => panic!("a new server begins with Hello, not with {other:?}"),
    }
}

/// Both peers tell the server its own settings.
fn bootstrap(server: &mut Server) {
    let own = server.machine.election().id();
    for peer in (0..3).filter(|peer| node(*peer) != own) {
        server.hear(peer, Message::Hello(settings(config(peer))));
    }
}

/// A server that has just won term 1.
fn winner(config: Config) -> Server {
    let mut server = Server::restart(config, Disk::default());
    bootstrap(&mut server);
    win(&mut server);
    server
}

fn win(server: &mut Server) {
    server.ask(Input::Campaign);
    server.expire(Timer::Election(election::Timer::Election));
    let pre_vote = election::Message::PreVoteReply { term: Term::new(0), granted: true };
    server.hear(1, Message::Election(pre_vote, None));
    server.hear(1, Message::Election(election::Message::VoteReply { term: TERM, granted: true }, None));
    assert!(server.machine.election().is_leader());
}

/// The lease that the heartbeats of the server's last step ask for.
fn request(server: &Server) -> Option<Renewal> {
    server.sent().into_iter().find_map(|(_, message)| match message {
        Message::Election(election::Message::Heartbeat { .. }, renewal) => renewal,
        _ => None,
    })
}

fn grant(renewal: Renewal) -> Message {
    Message::Election(election::Message::HeartbeatReply { term: renewal.term }, Some(renewal))
}

/// Whether the server gives node 1 its vote in this term.
fn votes_in(server: &mut Server, term: u64) -> bool {
    let term = Term::new(term);
    let request = election::Message::RequestVote { term, credential: (), transfer: false };
    server.hear(1, Message::Election(request, None));
    server.sent_to(1) == [Message::Election(election::Message::VoteReply { term, granted: true }, None)]
}

/// Delivers the messages of the sender's last step. Afterwards, the receiver's `ops` are those of all its reactions.
fn relay(sender: &Server, receiver: &mut Server) {
    let number = |server: &Server| server.machine.election().id().get() as u8;
    let mut ops = Vec::new();
    for message in sender.sent_to(number(receiver)) {
        receiver.hear(number(sender), message);
        ops.append(&mut receiver.ops);
    }
    receiver.ops = ops;
}
