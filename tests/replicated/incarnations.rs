//! When the machine begins and ends, and which events and effects belong to one of its lives.

use althing::raft::{self, Answer, Index, Membership, Position, Snapshot, Term};
use althing::replicated::{Config, Incarnation, Input, Limits, Message, Offer, Output, Replicated, Timer};
use althing::{Event, NodeId, NodeSet, Op};
use althing_test_support::cluster::node;
use althing_test_support::subject::Subject;

use crate::echo::Echo;
use crate::keys::Keys;
use crate::replicas::Cluster;
use crate::store::{Ask, Store};

const CLIENT: NodeId = NodeId::outside(200);

fn incarnation(term: u64, number: u32) -> Incarnation {
    Incarnation { term: Term::new(term), number }
}

/// The beginnings and ends that the replicas have reported since the last call or request.
fn lives(cluster: &mut Cluster) -> Vec<(u8, Output<Store>)> {
    let outputs = cluster.outputs.drain(..);
    outputs.filter(|(_, output)| matches!(output, Output::Begun(_) | Output::Ended(_))).collect()
}

#[test]
fn only_a_leader_runs_the_machine_and_numbers_its_lives_within_the_term() {
    let limits = Limits { write_bytes: 1, ..Limits::default() };
    let mut cluster = Cluster::new(3, |config| config.with_limits(limits));
    cluster.lead(0);
    assert_eq!(lives(&mut cluster), [(0, Output::Begun(incarnation(1, 1)))]);

    // The write is too large, so the machine restarts.
    cluster.ask(0, [Ask::Put(1, 5)]);
    let restart = [(0, Output::Ended(incarnation(1, 1))), (0, Output::Begun(incarnation(1, 2)))];
    assert_eq!(lives(&mut cluster), restart);

    // A leader that hears nobody steps down without learning of a later term.
    cluster.down = NodeSet::only(node(0));
    cluster.expire(0, raft::Timer::Quorum);
    cluster.expire(0, raft::Timer::Quorum);
    assert_eq!(lives(&mut cluster), [(0, Output::Ended(incarnation(1, 2)))]);

    cluster.down = NodeSet::EMPTY;
    cluster.lead(0);
    assert_eq!(lives(&mut cluster), [(0, Output::Begun(incarnation(2, 1)))]);
}

type Replica = Subject<Replicated<Echo>>;

fn voters(count: u8) -> Membership {
    Membership::new(NodeSet::first(count), NodeSet::EMPTY).expect("some voters")
}

/// The first of two voters. It needs no pre-votes.
fn follower() -> Replica {
    let options = raft::Options { pre_vote: false, ..raft::Options::default() };
    let config = raft::Config::new(node(0), voters(2)).with_options(options);
    Replica::restart(Config::new(config, ()), Default::default())
}

/// The leader of term 1. Its first entry is committed.
fn leader() -> Replica {
    let mut replica = follower();
    replica.expire(Timer::Raft(raft::Timer::Election));
    let vote = raft::election::Message::VoteReply { term: Term::new(1), granted: true };
    replica.hear(1, Message::Raft(raft::Message::Election(vote)));
    acknowledge(&mut replica, 1, 0);
    replica
}

fn acknowledge(leader: &mut Replica, index: u64, round: u64) {
    let answer = Answer::Matches(Index::new(index));
    leader.hear(
        1,
        Message::Raft(raft::Message::AppendReply { term: Term::new(1), answer, round, priority: 0 }),
    );
}

fn store(key: u64) -> Event<Replicated<Echo>> {
    Event::Message { from: CLIENT, message: Message::Machine(key) }
}

#[test]
fn each_answer_waits_for_its_own_write() {
    let mut leader = leader();
    for key in [7, 8, 9] {
        leader.step(store(key));
        assert_eq!(leader.told(), []);
    }

    for (index, key) in [(2, 7), (3, 8), (4, 9)] {
        acknowledge(&mut leader, index, 0);
        assert_eq!(leader.told(), [Output::Machine((CLIENT, key))]);
    }
}

#[test]
fn the_host_is_asked_to_start_and_stop_the_timers_of_the_server() {
    let election = Timer::Raft(raft::Timer::Election);
    let mut replica = follower();
    assert!(replica.armed(election));

    replica.expire(election);
    let vote = raft::election::Message::VoteReply { term: Term::new(1), granted: true };
    replica.hear(1, Message::Raft(raft::Message::Election(vote)));
    assert!(replica.disarmed(election));
    assert!(replica.armed(Timer::Raft(raft::Timer::Heartbeat)));
}

#[test]
fn only_a_timer_of_the_current_life_reaches_the_machine() {
    let mut leader = leader();
    for other in [incarnation(0, 1), incarnation(1, 2)] {
        leader.expire(Timer::Machine(other, ()));
        assert_eq!(leader.ops, []);
    }

    let current = Timer::Machine(incarnation(1, 1), ());
    leader.expire(current);
    assert_eq!(leader.ops, [Op::Disarm(current)]);
}

#[test]
fn a_replica_tells_which_events_its_machine_would_handle() {
    let timer = |number| Event::Timer(Timer::Machine(incarnation(1, number), ()));
    let (leader, follower) = (leader().machine, follower().machine);

    for event in [store(7), Event::Input(Input::one((CLIENT, 7))), timer(1)] {
        assert!(leader.handles(&event), "{event:?}");
        assert!(!follower.handles(&event), "{event:?}");
    }
    for event in [timer(2), Event::Input(Input::Transfer(node(1)))] {
        assert!(!leader.handles(&event), "{event:?}");
    }
}

/// Otherwise, the machine would go on from a state that no replica will ever have.
#[test]
fn a_write_that_the_log_refuses_ends_the_life_of_the_machine() {
    let mut replica = follower();
    let term = Term::new(1);
    let snapshot = Snapshot { last: Position::new(term, Index::LIMIT.previous()), membership: voters(1) };
    let offer = Offer { term, snapshot, round: 0 };
    replica.hear(1, Message::Part { offer, version: 0, number: 0, part: Keys::default(), is_last: true });
    replica.expire(Timer::Raft(raft::Timer::Election));

    replica.step(store(7));
    assert_eq!(replica.told(), [Output::Ended(incarnation(2, 1)), Output::Begun(incarnation(2, 2))]);
    assert_eq!(replica.machine.latest(), Some(Keys::default()));
}
