//! Snapshots: how a follower that is far behind gets the state, and how long the log becomes meanwhile.

use althing::raft::{self, Index, Membership};
use althing::replicated::{Config, Input, Limits, Output, Refusal};
use althing::{Event, Machine, NodeSet};
use althing_test_support::cluster::node;
use althing_test_support::is_large;

use crate::replicas::Cluster;
use crate::store::{Ask, REPLACING_KEY};
use crate::told;

/// The leader shortens its log when it has 4 entries, and waits 3 heartbeats for an answer.
const SHORT: Limits = Limits {
    log: 4,
    log_bytes: u64::MAX,
    waiting: 1_000,
    waiting_bytes: u64::MAX,
    write_bytes: 2,
    patience: 3,
};

/// A cluster whose first replica leads. The last one is down, and misses 9 entries.
fn with_follower_behind(replicas: u8) -> Cluster {
    let mut cluster = Cluster::new(replicas, |config| config.with_limits(SHORT));
    cluster.lead(0);
    cluster.down = NodeSet::only(node(replicas - 1));
    for key in 0..9 {
        cluster.ask(0, [Ask::Put(key, key)]);
    }
    cluster
}

/// The entry after which the leader's log begins.
fn first(cluster: &Cluster) -> Index {
    cluster.replicas[0].raft().log().snapshot().last.index
}

/// How many entries the leader's log has.
fn length(cluster: &Cluster) -> u64 {
    cluster.replicas[0].raft().log().last().index.beyond(first(cluster))
}

#[test]
fn a_slow_follower_gets_the_state_in_parts() {
    let mut cluster = with_follower_behind(3);
    assert!(cluster.replicas[0].raft().log().snapshot().last.index.get() > 4, "the log was shortened");
    cluster.down = NodeSet::EMPTY;
    cluster.parts = 0;
    for _ in 0..3 {
        cluster.expire(0, raft::Timer::Heartbeat);
    }
    assert!(cluster.parts > 4, "only {} parts were sent", cluster.parts);
    assert_eq!(cluster.replicas[2].committed(), cluster.replicas[0].committed());
    cluster.restart(2);
    cluster.down = NodeSet::only(node(0));
    cluster.lead(2);
    cluster.ask(2, [Ask::Get(1), Ask::Get(8)]);
    assert_eq!(told(&cluster.outputs), [(1, Some(1)), (8, Some(8))]);
}

#[test]
fn a_state_of_another_version_is_refused() {
    let mut cluster = Cluster::new(3, |config| {
        let version = u32::from(config.id() == node(2));
        let limits = Limits { log: 1, ..config.limits() };
        config.with_limits(limits).with_version(version)
    });
    cluster.down = NodeSet::only(node(2));
    cluster.lead(0);
    cluster.ask(0, [Ask::Put(1, 5)]);
    cluster.down = NodeSet::EMPTY;
    cluster.outputs.clear();
    cluster.expire(0, raft::Timer::Heartbeat);
    cluster.expire(0, raft::Timer::Heartbeat);
    let refused =
        Output::Refused(raft::Request::Message(node(0)), Refusal::OtherVersion { ours: 1, theirs: 0 });
    assert!(cluster.outputs.contains(&(2, refused)), "{:?}", cluster.outputs);
}

#[test]
fn a_state_is_sent_unless_its_last_part_would_replace_the_others() {
    for (keys, is_sent) in [([1, 2], true), ([REPLACING_KEY; 2], true), ([1, REPLACING_KEY], false)] {
        let mut cluster = Cluster::new(3, |config| config.with_limits(SHORT));
        cluster.lead(0);
        cluster.down = NodeSet::only(node(2));
        for key in keys.repeat(5) {
            cluster.ask(0, [Ask::Put(key, 5)]);
        }
        cluster.down = NodeSet::EMPTY;
        cluster.outputs.clear();
        cluster.expire(0, raft::Timer::Heartbeat);
        cluster.expire(0, raft::Timer::Heartbeat);

        let refused = Output::Refused(raft::Request::Message(node(2)), Refusal::AddPartMissing);
        assert_eq!(cluster.outputs.contains(&(0, refused)), !is_sent, "{keys:?}");
        assert_eq!(cluster.parts > 0, is_sent, "{keys:?}");
    }
}

#[test]
fn the_log_stays_long_until_a_slow_follower_has_caught_up() {
    let mut cluster = with_follower_behind(3);
    cluster.down = NodeSet::EMPTY;
    cluster.most = 2;
    cluster.expire(0, raft::Timer::Heartbeat);
    let begin = first(&cluster);
    cluster.ask(0, (0..9).map(|key| Ask::Put(key, key + 1)));
    let mut heartbeats = 0;
    while cluster.replicas[2].committed() != cluster.replicas[0].committed() {
        // The follower gets one part or one entry. The next one is lost, and the host notices.
        cluster.expire(0, raft::Timer::Heartbeat);
        cluster.step(0, Event::Input(Input::Unreachable(node(2))));
        let last = cluster.replicas[2].raft().log().last().index;
        assert!(first(&cluster) == begin || first(&cluster) <= last, "it lacks entries that are gone");
        heartbeats += 1;
        assert!(heartbeats < 50, "it never catches up");
    }
    assert!(heartbeats > 10, "it was not slow");
    assert!(length(&cluster) <= 4, "the log has {} entries", length(&cluster));
}

#[test]
fn a_follower_that_fell_silent_does_not_make_the_log_grow() {
    let mut cluster = with_follower_behind(3);
    // It gets a part of the state, and is down from then on.
    cluster.down = NodeSet::EMPTY;
    cluster.most = 2;
    cluster.expire(0, raft::Timer::Heartbeat);
    cluster.down = NodeSet::only(node(2));
    let mut longest = 0;
    for key in 0..20 {
        cluster.ask(0, [Ask::Put(key, key)]);
        cluster.expire(0, raft::Timer::Heartbeat);
        longest = longest.max(length(&cluster));
    }
    assert!((5..10).contains(&longest), "the log had up to {longest} entries");
    assert!(length(&cluster) <= 4);
}

/// Its answers are so slow that the leader has a newer state each time.
#[test]
fn a_slow_follower_that_was_silent_gets_a_state_in_the_end() {
    let mut cluster = Cluster::new(3, |config| config.with_limits(SHORT));
    cluster.down = NodeSet::only(node(2));
    cluster.lead(0);
    for key in 0..9 {
        cluster.ask(0, [Ask::Put(key, key)]);
        cluster.expire(0, raft::Timer::Heartbeat);
    }
    (cluster.down, cluster.is_slow) = (NodeSet::EMPTY, true);
    for _ in 0..50 {
        cluster.ask(0, (0..5).map(|key| Ask::Put(key, key)));
        cluster.expire(0, raft::Timer::Heartbeat);
    }
    assert!(cluster.replicas[2].raft().commit().get() > 9, "it still lacks what it missed");
}

#[test]
fn the_log_has_a_limit_even_for_a_follower_that_is_catching_up() {
    let mut cluster = with_follower_behind(3);
    cluster.down = NodeSet::EMPTY;
    cluster.most = 2;
    cluster.expire(0, raft::Timer::Heartbeat);
    let mut longest = 0;
    for _ in 0..500 {
        cluster.ask(0, [Ask::Put(1, 1)]);
        longest = longest.max(length(&cluster));
    }
    assert_eq!(longest, 100 * SHORT.log - 1);
}

/// Each write has 2 bytes.
#[test]
fn the_log_has_a_limit_in_bytes() {
    let limits = Limits { log: 1_000, log_bytes: 100, ..SHORT };
    let mut cluster = Cluster::new(3, |config| config.with_limits(limits));
    cluster.lead(0);
    let longest = |cluster: &mut Cluster| {
        let lengths = (0..1_000).map(|_| {
            cluster.ask(0, [Ask::Put(1, 1)]);
            length(cluster)
        });
        lengths.max()
    };
    // Among them is the first entry of the leader, which has no bytes.
    assert_eq!(longest(&mut cluster), Some(50));
    cluster.down = NodeSet::only(node(2));
    cluster.ask(0, (0..9).map(|key| Ask::Put(key, key)));
    longest(&mut cluster);
    cluster.down = NodeSet::EMPTY;
    // It gets a part of the state, and then nothing for a while.
    cluster.most = 2;
    cluster.expire(0, raft::Timer::Heartbeat);
    assert_eq!(longest(&mut cluster), Some(499));
}

#[test]
fn a_very_long_log_is_shortened_in_pieces() {
    let mut cluster = Cluster::new(1, |config| config.with_limits(Limits { log: 30_000, ..SHORT }));
    cluster.lead(0);
    let (mut begins, mut longest) = (vec![first(&cluster)], 0);
    for _ in 0..30 {
        cluster.ask(0, [Ask::Put(1, 1); 2_000]);
        begins.push(first(&cluster));
        longest = longest.max(length(&cluster));
    }
    let most = begins.windows(2).map(|begins| begins[1].beyond(begins[0])).max();
    assert_eq!((most, longest < 35_000), (Some(5_000), true), "{begins:?}");
}

#[test]
fn a_state_that_is_no_longer_needed_is_forgotten() {
    // Only the first replica shortens its log early, so the second one can bring the third up to date without a state.
    let mut cluster = Cluster::new(3, |config| {
        let log = if config.id() == node(0) { 4 } else { 12 };
        config.with_limits(Limits { log, ..SHORT })
    });
    cluster.lead(0);
    cluster.down = NodeSet::only(node(2));
    for key in 0..9 {
        cluster.ask(0, [Ask::Put(key, key)]);
    }
    cluster.down = NodeSet::EMPTY;
    cluster.most = 2;
    cluster.expire(0, raft::Timer::Heartbeat);
    let received = |cluster: &Cluster| format!("{:?}", cluster.replicas[2].durable()).contains("Received");
    assert!(received(&cluster), "it has a part of the first leader's state");
    cluster.down = NodeSet::only(node(0));
    cluster.most = usize::MAX;
    cluster.lead(1);
    for key in 0..9 {
        cluster.ask(1, [Ask::Put(key, key)]);
        cluster.expire(1, raft::Timer::Heartbeat);
    }
    assert!(!received(&cluster));
}

/// It doesn't know who was a member before it joined. So it can't compact the first entries on their own.
#[test]
fn a_server_that_joins_late_shortens_its_log_too() {
    let mut cluster = Cluster::new(2, |config| config);
    cluster.compares_often = is_large();
    cluster.lead(0);
    let put = |cluster: &mut Cluster, batches: u32| {
        for _ in 0..batches {
            cluster.ask(0, (0..100).map(|key| Ask::Put(key, 1)));
        }
    };
    put(&mut cluster, 60);
    cluster.add(Config::new(raft::Config::new(node(2), Membership::UNKNOWN), ()));
    let members = Membership::new(NodeSet::first(3), NodeSet::EMPTY).expect("some voters");
    cluster.step(0, Event::Input(Input::Change(members)));
    put(&mut cluster, 70);
    let begin = cluster.replicas[2].raft().log().snapshot().last.index;
    assert!(begin.get() > 6_000, "{begin}");
}

#[test]
fn a_follower_that_has_lost_its_parts_gets_them_again() {
    let mut cluster = with_follower_behind(3);
    cluster.down = NodeSet::EMPTY;
    cluster.most = 3;
    cluster.expire(0, raft::Timer::Heartbeat);
    cluster.wipe(2);
    cluster.most = usize::MAX;
    for _ in 0..10 {
        cluster.expire(0, raft::Timer::Heartbeat);
    }
    assert_eq!(cluster.replicas[2].committed(), cluster.replicas[0].committed());
}
