//! Paper 5.3, 5.4 and 5.5: commitment, and what crashes do to it.

use althing::Op;
use althing::raft::{Batch, Config, Message, Mode, Output, Term, Timer, Write, election};

use super::cluster::Cluster;
use super::subject::*;

fn granted(subject: &Subject) -> bool {
    let grants = |sent: &Message<u8>| match sent {
        Message::Election(election::Message::VoteReply { granted, .. }) => Some(*granted),
        Message::Election(_)
        | Message::Append { .. }
        | Message::AppendReply { .. }
        | Message::Committed { .. }
        | Message::Snapshot { .. }
        | Message::TimeoutNow { .. }
        | Message::Propose { .. } => None,
    };
    subject.sent().iter().find_map(|(_, sent)| grants(sent)).expect("the server has answered")
}

/// Paper 5.3: an entry is committed once it is on a majority of servers.
#[test]
fn an_entry_is_committed_once_a_majority_has_it() {
    for size in 1..=7_u8 {
        let mut leader = Subject::leader(plain(size));
        leader.ask(propose(&[9]));
        for follower in 1..size {
            let holders = follower; // The leader, and the followers before this one.
            assert_eq!(leader.commit(), if 2 * holders > size { 2 } else { 1 }, "{holders} of {size}");
            leader.hear(follower, reply(1, matches(2)));
        }
        assert_eq!(leader.commit(), 2, "{size}");
    }
}

/// Paper 5.3: repeated acknowledgements from one follower count once.
#[test]
fn an_acknowledgement_counts_once() {
    let mut leader = Subject::leader(plain(5));
    leader.ask(propose(&[9]));
    for _ in 0..3 {
        leader.hear(1, reply(1, matches(2)));
    }
    assert_eq!(leader.commit(), 1);
}

/// Paper 5.3: acknowledgements from non-members do not count.
#[test]
fn strangers_do_not_count() {
    let mut leader = Subject::leader(plain(3));
    leader.ask(propose(&[9]));
    let before = leader.machine.clone();
    for stranger in [3, 40, 127] {
        leader.hear(stranger, reply(1, matches(2)));
        assert_eq!((&leader.machine, &leader.ops), (&before, &vec![]));
    }
}

/// Paper 5.3: committing an entry also commits all entries before it.
#[test]
fn committing_an_entry_commits_all_before_it() {
    let mut leader = Subject::elected(plain(3), disk(3, &[1, 2, 2]));
    leader.hear(1, reply(4, matches(4)));
    assert_eq!(leader.told(), [Output::Committed(index(4))]);
}

/// Paper 5.3: the leader commits only up to the last entry that a majority has.
#[test]
fn only_entries_on_a_majority_are_committed() {
    let mut leader = Subject::leader(plain(5));
    leader.ask(propose(&[7, 8, 9]));
    for (follower, up_to, commit) in [(1, 4, 1), (2, 2, 2), (3, 3, 3), (2, 4, 4)] {
        leader.hear(follower, reply(1, matches(up_to)));
        assert_eq!(leader.commit(), commit);
    }
}

/// Paper 5.4.2: an entry of an earlier term is not committed by counting, even if all servers have it.
#[test]
fn an_earlier_entry_is_not_committed_by_counting() {
    let mut leader = Subject::elected(plain(5), disk(3, &[1, 2]));
    for follower in 1..5 {
        leader.hear(follower, reply(4, matches(2)));
        assert_eq!((leader.commit(), leader.told()), (0, vec![]));
    }
    leader.hear(1, reply(4, matches(3)));
    leader.hear(2, reply(4, matches(3)));
    assert_eq!(leader.commit(), 3, "an entry of the leader's own term commits it");
}

/// Paper 5.4.2 (Figure 8): an entry of an earlier term can still be overwritten after it has reached a
/// majority, so it must not be committed yet.
#[test]
fn figure_8() {
    let elected = |term, entries: &[u64]| Subject::elected(plain(5), disk(term, entries));
    // (c) Server 1 leads in term 4, and its entry of term 2 reaches a majority.
    let mut first = elected(3, &[1, 2]);
    first.hear(1, reply(4, matches(2)));
    first.hear(2, reply(4, matches(2)));
    assert_eq!(first.commit(), 0);
    // (d) Server 5 has an entry of term 3 in that place. Servers with the entry of term 2 can elect it,
    // and it replaces that entry.
    let mut voter = Subject::restart(plain(5), disk(4, &[1, 2]));
    voter.hear(4, request_vote(5, at(3, 2), false));
    assert!(granted(&voter));
    voter.hear(4, append(5, at(1, 1), 3, &[9], 0));
    assert_eq!(voter.terms(), [1, 3]);
    // (e) If the voter had server 1's entry of term 4 as well, server 5 could not be elected.
    let mut voter = Subject::restart(plain(5), disk(4, &[1, 2, 4]));
    voter.hear(4, request_vote(5, at(3, 2), false));
    assert!(!granted(&voter));
}

/// Paper 5.4.1: a server refuses its vote to a candidate whose log is less up-to-date than its own.
#[test]
fn a_voter_compares_the_logs() {
    for (candidate, up_to_date) in [
        (at(2, 3), true),
        (at(2, 4), true),
        (at(3, 1), true),
        (at(2, 2), false),
        (at(1, 9), false),
        (at(0, 0), false),
    ] {
        let mut voter = Subject::restart(plain(3), disk(3, &[1, 2, 2]));
        voter.hear(1, request_vote(4, candidate, false));
        assert_eq!(granted(&voter), up_to_date, "{candidate:?}");
    }
}

/// Paper 5.4.1: the voter compares its log as it is at the time of the vote.
#[test]
fn a_voter_compares_its_current_log() {
    let mut voter = Subject::restart(plain(3), disk(3, &[1, 2, 2]));
    voter.hear(1, append(3, at(2, 3), 3, &[9], 0));
    voter.hear(2, request_vote(4, at(2, 3), false));
    assert!(!granted(&voter));
    let mut voter = Subject::restart(plain(3), disk(3, &[1, 2, 2]));
    voter.hear(1, append(3, at(1, 1), 1, &[9], 0)); // This deletes the entries of term 2.
    voter.hear(2, request_vote(4, at(1, 2), false));
    assert!(granted(&voter));
}

/// Paper 5.4.1: a vote request carries the position of the candidate's last entry.
#[test]
fn a_candidate_shows_its_last_entry() {
    let mut subject = Subject::restart(plain(3), disk(3, &[1, 2]));
    subject.expire(Timer::Election);
    assert_eq!(subject.sent_to(1), [request_vote(4, at(2, 2), false)]);
    subject.hear(1, append(4, at(2, 2), 4, &[9, 9], 0));
    subject.expire(Timer::Election);
    assert_eq!(subject.sent_to(1), [request_vote(5, at(4, 4), false)]);
}

/// Paper 5.4.3: an entry committed by one leader is in the logs of all later leaders.
#[test]
fn later_leaders_have_all_committed_entries() {
    let config = |id| Config::new(id, members(&[0, 1, 2, 3, 4], &[])).with_options(PLAIN);
    let mut cluster = Cluster::new(5, config);
    cluster.lead(0);
    cluster.cut = nodes(&[3, 4]);
    cluster.ask(0, propose(&[7]));
    assert_eq!(cluster.server(0).commit(), index(2));
    cluster.cut = nodes(&[0]);
    for behind in [3, 4] {
        cluster.elect(behind);
        assert!(!cluster.server(behind).is_leader());
    }
    cluster.elect(1);
    assert!(cluster.server(1).is_leader());
    cluster.cut = nodes(&[]);
    cluster.lead(1);
    cluster.agree(&[0, 1, 2, 3, 4], cluster.server(1).log().last().index.get());
    assert_eq!(cluster.server(4).log().term_at(index(2)), Some(Term::new(1)));
}

/// Paper 5.3: a later message tells the followers what is committed.
#[test]
fn followers_commit_when_they_are_told() {
    let config = |id| Config::new(id, members(&[0, 1, 2], &[])).with_options(PLAIN);
    let mut cluster = Cluster::new(3, config);
    cluster.lead(0);
    cluster.ask(0, propose(&[7]));
    cluster.agree(&[0, 1, 2], 2);
}

/// Paper 5.5: receiving the same `Append` twice is harmless. The leader repeats it if the answer was
/// lost, or if the follower crashed before answering.
#[test]
fn an_append_can_be_repeated() {
    let mut subject = Subject::restart(plain(3), disk(3, &[1, 2, 2]));
    let message = append(4, at(1, 1), 4, &[7, 8], 2);
    subject.hear(1, message.clone());
    assert_eq!(subject.sent(), [(1, reply(4, matches(3)))]);
    let before = subject.machine.clone();
    subject.hear(1, message.clone());
    assert_eq!((&subject.machine, subject.written()), (&before, vec![]));
    assert_eq!(
        subject.sent(),
        [(1, reply(4, matches(2)))],
        "the answer covers at least the committed entries"
    );
    let mut subject = subject.crash();
    subject.hear(1, message);
    assert_eq!(subject.machine.log(), before.log());
    assert_eq!((subject.sent(), subject.written()), (vec![(1, reply(4, matches(3)))], vec![]));
}

/// Paper 5.5: a follower restarts from its disk and catches up.
#[test]
fn a_follower_comes_back_with_its_log() {
    let config = |id| Config::new(id, members(&[0, 1, 2], &[])).with_options(PLAIN);
    let mut cluster = Cluster::new(3, config);
    cluster.lead(0);
    cluster.ask(0, propose(&[7]));
    cluster.crash(2);
    assert_eq!(cluster.server(2).commit(), index(0));
    cluster.ask(0, propose(&[8]));
    cluster.expire(0, Timer::Heartbeat);
    cluster.agree(&[0, 1, 2], 3);
}

/// Paper 5.5: a follower that was cut off receives the entries that it missed.
#[test]
fn a_follower_that_was_cut_off_catches_up() {
    let config = |id| Config::new(id, members(&[0, 1, 2], &[])).with_options(PLAIN);
    let mut cluster = Cluster::new(3, config);
    cluster.lead(0);
    cluster.cut = nodes(&[2]);
    for command in 0..5 {
        cluster.ask(0, propose(&[command]));
    }
    cluster.cut = nodes(&[]);
    cluster.expire(0, Timer::Heartbeat);
    cluster.agree(&[0, 1, 2], 6);
}

/// Paper, Figure 2: the log is persistent. The commit index is not, and is found again after a restart.
#[test]
fn a_restarted_leader_finds_its_commit_index_again() {
    let mut leader = Subject::leader(plain(3));
    leader.ask(propose(&[7]));
    leader.hear(1, reply(1, matches(2)));
    assert_eq!(leader.commit(), 2);
    let mut leader = leader.crash();
    assert_eq!((leader.commit(), leader.last()), (0, at(1, 2)));
    leader.expire(Timer::Election);
    leader.hear(1, vote_reply(2));
    assert_eq!(leader.written(), [writes(2, 2, Batch::Noop)]);
    leader.hear(1, reply(2, matches(3)));
    assert_eq!(leader.told(), [Output::Committed(index(3))]);
}

/// Paper 5.2: a single server commits an entry as soon as it is on its own disk.
#[test]
fn a_single_server_commits_by_itself() {
    let mut subject = Subject::new(plain(1));
    subject.expire(Timer::Election);
    assert!(subject.machine.is_leader());
    assert_eq!(subject.commit(), 1);
    subject.ask(propose(&[7]));
    let write = subject.place(|op| *op == Op::Write(Write::Log(adds(1, 1, &[7]))));
    let committed = subject.place(|op| *op == Op::Output(Output::Committed(index(2))));
    assert!(subject.ops[write..committed].contains(&Op::Sync));
    assert_eq!(subject.sent(), []);
}

/// Paper 5.3: the leader sends one message at a time until it knows where the logs match. An answer about an
/// earlier entry does not tell it that.
#[test]
fn a_late_answer_does_not_end_a_probe() {
    let mut leader = Subject::elected(plain(3), disk(3, &[1, 2, 3]));
    leader.hear(1, reply(4, matches(2)));
    assert_eq!((leader.progress(1).mode, leader.sent()), (Mode::Probe { sent: true }, vec![]));
    leader.hear(1, reply(4, matches(3)));
    assert_eq!(leader.progress(1).mode, Mode::Replicate);
}
