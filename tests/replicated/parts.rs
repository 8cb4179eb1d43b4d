//! One replica that compacts its log, or sends or receives a state. The tests play the other replicas.

use althing::raft::{self, Answer, Batch, Entries, Index, Membership, Position, Snapshot, Term};
use althing::replicated::{Config, Input, Limits, Message, Offer, Replicated, Timer};
use althing::{Event, Machine, Outbox};
use althing_test_support::cluster::{node, nodes};
use althing_test_support::subject::Subject;

use crate::keys::{KeySet, Keys};

type Replica = Subject<Replicated<KeySet>>;

/// The size of a write.
const KEY_BYTES: u64 = 8;

/// Node 0 is the only voter, and node 1 learns.
fn members() -> Membership {
    Membership::new(nodes(&[0]), nodes(&[1])).expect("some voters")
}

fn replica(id: u8, limits: Limits) -> Replica {
    let config = Config::new(raft::Config::new(node(id), members()), ()).with_limits(limits);
    Replica::restart(config, Default::default())
}

fn follower() -> Replica {
    replica(1, Limits::default())
}

/// The entry after which the log begins.
fn begin(replica: &Replicated<KeySet>) -> u64 {
    replica.raft().log().snapshot().last.index.get()
}

fn at(index: u64) -> Position {
    Position::new(Term::new(index.min(1)), Index::new(index))
}

/// Entries of term 1 that all write the same key.
fn append(after: u64, count: u64, commit: u64) -> Message<KeySet> {
    let term = Term::new(1);
    let entries = Some(Entries { term, batch: Batch::Commands(vec![0; count as usize].into()) });
    Message::Raft(raft::Message::Append {
        term,
        prev: at(after),
        entries,
        commit: Index::new(commit),
        round: 0,
    })
}

/// The leader of this term sends one of the two parts of its state up to this index.
fn part(term: u64, index: u64, number: u32, key: u64) -> Message<KeySet> {
    let snapshot = Snapshot { last: at(index), membership: members() };
    let offer = Offer { term: Term::new(term), snapshot, round: 0 };
    Message::Part { offer, version: 0, number, part: Keys::of([key]), is_last: number == 1 }
}

fn received(term: u64, index: u64, parts: u32) -> Message<KeySet> {
    Message::Received { term: Term::new(term), index: Index::new(index), parts }
}

fn reply(term: u64, answer: Answer) -> Message<KeySet> {
    Message::Raft(raft::Message::AppendReply { term: Term::new(term), answer, round: 0, priority: 0 })
}

#[test]
fn parts_of_different_states_are_never_mixed() {
    for (term, index) in [(1, 6), (2, 5)] {
        let mut follower = follower();
        follower.hear(0, part(1, 5, 0, 10));
        follower.hear(0, part(term, index, 1, 21));
        assert_eq!(follower.sent_to(0), [received(term, index, 0)]);

        follower.hear(0, part(term, index, 0, 20));
        follower.hear(0, part(term, index, 1, 21));
        assert_eq!(follower.machine.committed(), Some(Keys::of([20, 21])));
    }
}

#[test]
fn a_follower_that_has_the_entries_needs_no_parts() {
    // It has the state's last entry without knowing that it is committed, or has already compacted it.
    for (commit, matches) in [(0, 2), (8, 8)] {
        let mut follower = replica(1, Limits { log: 4, ..Limits::default() });
        follower.hear(0, append(0, 8, commit));

        follower.hear(0, part(1, 2, 0, 10));
        assert_eq!(follower.sent_to(0), [reply(1, Answer::Matches(Index::new(matches)))]);
        assert_eq!(follower.written(), []);
    }
}

#[test]
fn a_deposed_leader_is_told_so_and_its_part_is_not_stored() {
    let mut follower = follower();
    follower.hear(0, part(2, 5, 0, 10));
    follower.hear(0, part(2, 5, 1, 11));

    follower.hear(0, part(1, 9, 0, 20));
    assert_eq!(follower.sent_to(0), [reply(2, Answer::Stale)]);
    assert_eq!(follower.written(), []);
}

#[test]
fn compaction_keeps_the_latest_half() {
    let by_entries = Limits { log: 10, ..Limits::default() };
    let by_bytes = Limits { log_bytes: 10 * KEY_BYTES, ..Limits::default() };
    for limits in [by_entries, by_bytes] {
        let mut follower = replica(1, limits);
        follower.hear(0, append(0, 9, 9));
        assert_eq!(begin(&follower.machine), 0);
        follower.hear(0, append(9, 1, 10));
        assert_eq!(begin(&follower.machine), 5);
    }
}

#[test]
fn entries_that_a_snapshot_has_replaced_no_longer_count_towards_the_limit() {
    let most = 12_000;
    let limits = Limits { log: u64::MAX, log_bytes: most * KEY_BYTES, ..Limits::default() };

    // The snapshot arrives just before the log is full, or between two pieces of its compaction.
    for entries in [most - 1, most] {
        let mut follower = replica(1, limits);
        follower.hear(0, part(1, 20_000, 0, 10));
        follower.hear(0, append(0, entries, entries));
        follower.hear(0, part(1, 20_000, 1, 11));

        follower.hear(0, append(20_000, most - 1, 20_000 + most - 1));
        assert_eq!(begin(&follower.machine), 20_000, "after {entries} entries");
    }
}

/// With pieces of a fixed size, a log could grow faster than it is shortened.
#[test]
fn a_huge_log_loses_a_hundredth_of_its_old_entries_in_a_step() {
    let mut follower = replica(1, Limits { log: 2, ..Limits::default() }).machine;
    let message = append(0, 510_001, 510_001);
    follower.step(Event::Message { from: node(0), message }, &mut Outbox::new());
    assert_eq!(begin(&follower), 5_100);
}

const PATIENCE: u32 = 3;

/// A leader that has written this many keys after its first entry, and has begun to shorten its log.
fn leader(log: u64, keys: u64) -> Replica {
    let mut leader = replica(0, Limits { log, patience: PATIENCE, ..Limits::default() });
    leader.expire(Timer::Raft(raft::Timer::Election));
    leader.ask(Input::Machine((0..keys).map(|key| (key, key % 10)).collect()));
    leader
}

/// The numbers of the parts that the last event has sent.
fn parts_sent(leader: &Replica) -> Vec<u32> {
    let number = |message| match message {
        Message::Part { number, .. } => Some(number),
        Message::Machine(_) | Message::Raft(_) | Message::Received { .. } => None,
    };
    leader.sent_to(1).into_iter().filter_map(number).collect()
}

fn heartbeat(leader: &mut Replica) -> Vec<u32> {
    leader.expire(Timer::Raft(raft::Timer::Heartbeat));
    parts_sent(leader)
}

/// A leader whose state includes entry 8, and that has just sent the second part.
fn sender() -> Replica {
    let mut leader = leader(4, 9);
    assert_eq!(heartbeat(&mut leader), [0]);
    leader.hear(1, received(1, 8, 1));
    assert_eq!(parts_sent(&leader), [1]);
    leader
}

#[test]
fn an_answer_that_is_repeated_or_about_another_state_causes_no_part() {
    for stale in [received(1, 8, 1), received(0, 8, 2), received(1, 7, 2)] {
        let mut leader = sender();
        leader.hear(1, stale.clone());
        assert_eq!(leader.ops, [], "{stale:?}");
    }
}

#[test]
fn a_part_is_sent_again_only_when_the_patience_is_over() {
    let mut leader = sender();
    for beat in 1..=3 * PATIENCE {
        let expected = if beat % PATIENCE == 0 { vec![1] } else { vec![] };
        assert_eq!(heartbeat(&mut leader), expected, "heartbeat {beat}");
    }
}

#[test]
fn a_part_that_is_reported_as_lost_is_sent_with_the_next_heartbeat() {
    let mut leader = sender();
    leader.ask(Input::Unreachable(node(1)));
    assert_eq!(heartbeat(&mut leader), [1]);
}

#[test]
fn a_part_in_transit_is_neither_sent_again_nor_replaced() {
    for is_reported in [false, true] {
        let mut leader = leader(10, 10);
        let snapshot = begin(&leader.machine);
        assert_eq!(heartbeat(&mut leader), [0]);

        let mut sent = Vec::new();
        for _ in 0..3 * PATIENCE {
            if is_reported {
                leader.ask(Input::InTransit(node(1)));
            }
            sent.extend(heartbeat(&mut leader));
            leader.ask(Input::Machine((0..10).map(|key| (key, key)).collect()));
        }
        assert_eq!(sent.is_empty(), is_reported);
        assert_eq!(begin(&leader.machine) == snapshot, is_reported);
    }
}

/// Each piece replaces the state, so the follower would have to begin again.
#[test]
fn no_state_is_sent_until_the_last_piece_of_a_long_log_is_gone() {
    let mut leader = leader(11_000, 10_999);
    assert_eq!(begin(&leader.machine), 5_000);

    assert_eq!(heartbeat(&mut leader), [0; 0]);
    assert_eq!(begin(&leader.machine), 5_500);
    assert_eq!(heartbeat(&mut leader), [0]);
}
