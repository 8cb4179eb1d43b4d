//! Paper 6, thesis 4.1 to 4.3: membership changes.

use althing::Op;
use althing::raft::{
    Batch, Config, Input, Membership, Message, Options, Output, Refusal, Request, Timer, election,
};

use super::cluster::Cluster;
use super::subject::*;

fn change(to: Membership) -> Batch<u8> {
    Batch::Change(to)
}

fn cluster(size: u8, initial: Membership) -> Cluster {
    Cluster::new(size, |id| {
        // A server that joins later learns the members from the leader.
        let known = if initial.contains(id) { initial } else { Membership::UNKNOWN };
        Config::new(id, known).with_options(PLAIN)
    })
}

/// Paper 6, thesis 4.1: a server uses the latest membership in its log, whether or not it is committed.
#[test]
fn a_membership_is_in_use_once_it_is_in_the_log() {
    let mut follower = Subject::restart(plain(3), disk(3, &[1]));
    let next = joint(&[0, 1, 2], &[0, 1, 3], &[]);
    follower.hear(1, append_batch(3, at(1, 1), change(next), 0));
    assert_eq!((follower.machine.membership(), follower.machine.membership_index()), (next, index(2)));
    assert_eq!(follower.commit(), 0);
    follower.expire(Timer::Election);
    let asked: Vec<_> = follower.sent().into_iter().map(|(to, _)| to).collect();
    assert_eq!(asked, [1, 2, 3]);
    let mut leader = Subject::leader(plain(3));
    leader.ask(Input::Change(members(&[0, 1, 3], &[])));
    assert_eq!(leader.machine.membership(), next);
    assert_eq!(leader.written(), [writes(1, 1, change(next))]);
    assert_eq!(leader.sent_to(1), [append_batch(1, at(1, 1), change(next), 1)]);
    assert_eq!(leader.sent_to(3), [append(1, at(1, 2), 1, &[], 0)], "the new servers are probed as well");
}

/// Thesis 4.1: if the entry with the latest membership is deleted, the previous membership is in use
/// again.
#[test]
fn a_deleted_membership_is_no_longer_in_use() {
    let mut follower = Subject::restart(plain(3), disk(3, &[1]));
    follower.hear(1, append_batch(3, at(1, 1), change(members(&[0, 1, 2], &[5])), 0));
    follower.hear(1, append_batch(3, at(3, 2), change(joint(&[0, 1, 2], &[4], &[5])), 0));
    follower.hear(2, append_batch(4, at(3, 2), Batch::Noop, 0));
    assert_eq!(follower.machine.membership(), members(&[0, 1, 2], &[5]));
    assert_eq!(follower.machine.membership_index(), index(2));
    follower.hear(2, append(5, at(1, 1), 5, &[9], 0));
    assert_eq!(follower.machine.membership(), members(&[0, 1, 2], &[]));
    assert_eq!(follower.machine.membership_index(), index(0));
}

/// Paper 6: the membership is in the log, so it survives a restart.
#[test]
fn a_restart_finds_the_membership() {
    let mut follower = Subject::restart(plain(3), disk(3, &[1]));
    let next = joint(&[0, 1, 2], &[3], &[4]);
    follower.hear(1, append_batch(3, at(1, 1), change(next), 0));
    follower.hear(1, append(3, at(3, 2), 3, &[7], 3));
    follower.ask(Input::Compact(index(3)));
    assert_eq!(follower.machine.log().snapshot(), snapshot(at(3, 3), next));
    assert_eq!(follower.crash().machine.membership(), next);
}

/// The leader of servers 0, 1 and 2 in term 1, which has started a change to 2, 3 and 4.
fn changing() -> Subject {
    let mut leader = Subject::leader(plain(3));
    leader.ask(Input::Change(members(&[2, 3, 4], &[])));
    assert_eq!(leader.machine.membership(), joint(&[0, 1, 2], &[2, 3, 4], &[]));
    leader
}

/// Paper 6, thesis 4.3: during the joint phase an entry needs a majority of the old and of the new voters
/// to be committed.
#[test]
fn a_joint_entry_needs_both_majorities() {
    for (holders, committed) in
        [(&[1, 2][..], false), (&[3, 4], false), (&[2], false), (&[1, 3, 4], true), (&[2, 3], true)]
    {
        let mut leader = changing();
        for holder in holders {
            leader.hear(*holder, reply(1, matches(2)));
        }
        assert_eq!(leader.commit() >= 2, committed, "{holders:?}");
    }
}

/// Paper 6, thesis 4.3: during the joint phase a candidate needs both majorities.
#[test]
fn a_joint_election_needs_both_majorities() {
    for (voters, elected) in
        [(&[1, 2][..], false), (&[3, 4], false), (&[2], false), (&[1, 3, 4], true), (&[2, 3], true)]
    {
        let mut candidate = changing().crash();
        candidate.expire(Timer::Election);
        voters.iter().for_each(|voter| candidate.hear(*voter, vote_reply(2)));
        assert_eq!(candidate.machine.is_leader(), elected, "{voters:?}");
    }
}

/// Paper 6: the leader moves on to the new membership as soon as the joint membership is committed, and
/// not before.
#[test]
fn the_old_members_are_left_once_the_joint_membership_is_committed() {
    let mut leader = changing();
    leader.hear(2, reply(1, matches(2)));
    assert_eq!(leader.last(), at(1, 2));
    assert!(leader.machine.membership().is_joint());
    leader.hear(3, reply(1, matches(2)));
    assert_eq!(leader.written(), [writes(2, 1, change(members(&[2, 3, 4], &[])))]);
    assert_eq!(leader.machine.membership(), members(&[2, 3, 4], &[]));
}

/// Paper 6: committing an entry before the joint membership does not end the joint phase.
#[test]
fn committing_an_earlier_entry_does_not_end_the_joint_phase() {
    let mut leader = Subject::leader(plain(3));
    leader.ask(propose(&[7]));
    leader.ask(Input::Change(members(&[2, 3, 4], &[])));
    for from in [2, 3] {
        leader.hear(from, reply(1, matches(2)));
    }
    assert_eq!((leader.commit(), leader.last()), (2, at(1, 3)));
    assert!(leader.machine.membership().is_joint());
}

/// Paper 6: if the leader fails during a change, the next leader completes it.
#[test]
fn a_change_survives_its_leader() {
    let mut cluster = cluster(5, members(&[0, 1, 2], &[]));
    cluster.lead(0);
    cluster.cut = nodes(&[2, 3, 4]);
    cluster.ask(0, Input::Change(members(&[2, 3, 4], &[])));
    assert!(cluster.server(1).membership().is_joint(), "only server 1 has received the entry");
    cluster.cut = nodes(&[0]);
    cluster.elect(1);
    cluster.cut = nodes(&[]);
    assert_eq!(cluster.server(1).membership(), members(&[2, 3, 4], &[]));
    assert!(!cluster.server(1).is_leader(), "it is no longer a member");
    cluster.lead(3);
    let last = cluster.server(3).log().last().index.get();
    cluster.agree(&[2, 3, 4], last);
}

/// Paper 6: during a change all old and new members receive entries, and any of them can lead.
#[test]
fn old_and_new_members_can_lead_a_change() {
    for next in [1, 2, 3, 4] {
        let mut cluster = cluster(5, members(&[0, 1, 2], &[]));
        cluster.lead(0);
        cluster.cut = nodes(&[1]);
        cluster.ask(0, Input::Change(members(&[2, 3, 4], &[])));
        cluster.cut = nodes(&[0]);
        cluster.elect(3);
        cluster.cut = nodes(&[]);
        cluster.elect(next);
        cluster.elect(2);
        cluster.lead(2);
        assert_eq!(cluster.server(2).membership(), members(&[2, 3, 4], &[]), "{next}");
    }
}

/// Thesis 4.1: a new change must wait until the previous one is committed.
#[test]
fn one_change_at_a_time() {
    let mut leader = changing();
    leader.ask(Input::Change(members(&[0, 1], &[])));
    leader.refused(Request::Change, Refusal::ChangeUnderWay(index(2)));
    leader.hear(2, reply(1, matches(2)));
    leader.hear(3, reply(1, matches(2)));
    leader.ask(Input::Change(members(&[0, 1], &[])));
    leader.refused(Request::Change, Refusal::ChangeUnderWay(index(3)));
    let mut leader = Subject::leader(plain(3));
    leader.ask(Input::Change(members(&[0, 1, 2], &[5])));
    leader.ask(Input::Change(members(&[0, 1, 2], &[6])));
    leader.refused(Request::Change, Refusal::ChangeUnderWay(index(2)));
    leader.hear(1, reply(1, matches(2)));
    leader.ask(Input::Change(members(&[0, 1, 2], &[6])));
    assert_eq!(leader.machine.membership(), members(&[0, 1, 2], &[6]));
}

/// Thesis 4.1 (and Ongaro, 2015): a leader starts no change before it has committed an entry of its term.
#[test]
fn no_change_before_an_entry_of_the_own_term_is_committed() {
    let mut leader = Subject::elected(plain(3), disk(3, &[1, 2]));
    leader.ask(Input::Change(members(&[0, 1], &[])));
    leader.refused(Request::Change, Refusal::NotReady);
    leader.hear(1, reply(4, matches(3)));
    leader.ask(Input::Change(members(&[0, 1], &[])));
    assert!(leader.machine.membership().is_joint());
}

/// Thesis 4.1: invalid memberships, and changes that cannot start now, are refused with the reason.
#[test]
fn an_invalid_change_is_refused() {
    let mut leader = Subject::leader(plain(3));
    for unsound in [Membership::UNKNOWN, joint(&[0, 1, 2], &[3], &[])] {
        leader.ask(Input::Change(unsound));
        leader.refused(Request::Change, Refusal::InvalidMembership);
    }
    leader.ask(Input::Change(members(&[0, 1, 2], &[])));
    leader.refused(Request::Change, Refusal::NoChange);
    leader.ask(Input::Transfer(node(1)));
    leader.ask(Input::Change(members(&[0, 1], &[])));
    leader.refused(Request::Change, Refusal::Transferring { to: node(1) });
    let mut follower = Subject::new(plain(3));
    follower.ask(Input::Change(members(&[0, 1], &[])));
    follower.refused(Request::Change, Refusal::NotLeader { leader: None });
}

/// Paper 6, thesis 4.3: a change that affects only learners takes a single step.
#[test]
fn learners_change_in_one_step() {
    let mut leader = Subject::leader(plain(3));
    leader.ask(Input::Change(members(&[0, 1, 2], &[3])));
    leader.hear(2, reply(1, matches(2)));
    assert_eq!((leader.commit(), leader.last()), (2, at(1, 2)));
    leader.ask(Input::Change(members(&[0, 1, 2], &[])));
    leader.hear(2, reply(1, matches(3)));
    assert_eq!((leader.commit(), leader.last()), (3, at(1, 3)));
    leader.ask(propose(&[7]));
    assert_eq!(leader.sent_to(3), []);
}

fn with_learner() -> Config {
    Config::new(node(0), members(&[0, 1, 2], &[3])).with_options(PLAIN)
}

/// Thesis 4.2.1: a new server first catches up as a learner: it receives entries, but does not count
/// towards the majority.
#[test]
fn a_learner_receives_entries_and_does_not_count() {
    let mut leader = Subject::leader(with_learner());
    leader.ask(propose(&[7]));
    assert_eq!(leader.sent_to(3), [append(1, at(1, 1), 1, &[7], 1)]);
    leader.hear(3, reply(1, matches(2)));
    assert_eq!(leader.commit(), 1);
    leader.hear(1, reply(1, matches(2)));
    assert_eq!(leader.commit(), 2);
}

/// Thesis 4.2.1: a learner does not start elections; it waits until it has a vote.
#[test]
fn a_learner_starts_no_election() {
    let config = Config::new(node(0), members(&[1, 2], &[0])).with_options(PLAIN);
    let mut learner = Subject::restart(config, disk(3, &[1]));
    learner.expire(Timer::Election);
    assert_eq!(learner.ops, [Op::Arm(Timer::Election)]);
    learner.hear(1, append_batch(3, at(1, 1), change(members(&[1, 2], &[0, 5])), 0));
    learner.expire(Timer::Election);
    assert_eq!(
        learner.ops,
        [Op::Arm(Timer::Election)],
        "an uncommitted change that leaves it a learner makes no difference"
    );
    learner.hear(1, append_batch(3, at(3, 2), change(joint(&[1, 2], &[0, 1, 2], &[])), 0));
    learner.expire(Timer::Election);
    assert_eq!(learner.term(), 4);
}

/// Thesis 4.2.1: a new server does not know the members, and learns them from the leader.
#[test]
fn a_new_server_learns_the_members() {
    let mut cluster = cluster(4, members(&[0, 1, 2], &[]));
    cluster.elect(3);
    assert_eq!(cluster.server(3).term().get(), 0);
    cluster.lead(0);
    cluster.ask(0, propose(&[1, 2, 3]));
    cluster.ask(0, Input::Change(members(&[0, 1, 2], &[3])));
    cluster.agree(&[0, 1, 2, 3], 5);
    cluster.ask(0, Input::Change(members(&[0, 1, 2, 3], &[])));
    cluster.agree(&[0, 1, 2, 3], 7);
    assert_eq!(cluster.server(3).membership(), members(&[0, 1, 2, 3], &[]));
    cluster.lead(3);
}

/// Thesis 4.1: a server answers servers that are not in its membership. Otherwise no server could be
/// added.
#[test]
fn a_server_answers_non_members() {
    let mut subject = Subject::restart(plain(3), disk(3, &[1]));
    subject.hear(9, append(4, at(1, 1), 4, &[7], 0));
    assert_eq!(subject.sent(), [(9, reply(4, matches(2)))]);
    subject.hear(8, request_vote(5, at(4, 2), false));
    assert_eq!(subject.sent().len(), 1);
    assert_eq!(subject.disk.ballot(), ballot(5, Some(8)));
}

/// Thesis 4.2.2: a leader that is being removed leads until the membership without it is committed, and
/// does not count itself meanwhile.
#[test]
fn a_removed_leader_leads_until_its_removal_is_committed() {
    let mut leader = changing();
    leader.hear(2, reply(1, matches(2)));
    leader.hear(3, reply(1, matches(2)));
    assert_eq!(leader.last(), at(1, 3));
    leader.hear(2, reply(1, matches(3)));
    assert!(
        leader.machine.is_leader() && leader.commit() == 2,
        "one of three voters has the entry; the leader does not count"
    );
    leader.ask(propose(&[7]));
    assert_eq!(leader.last(), at(1, 4), "it still accepts proposals");
    leader.hear(3, reply(1, matches(3)));
    assert_eq!(leader.commit(), 3);
    assert!(!leader.machine.is_leader());
    assert!(leader.ops.contains(&Op::Disarm(Timer::Heartbeat)));
    let told = leader.place(
        |op| matches!(op, Op::Send { message: Message::Committed { last, .. }, .. } if *last == at(1, 3)),
    );
    let resigned = leader.place(|op| *op == Op::Disarm(Timer::Heartbeat));
    assert!(told < resigned, "it tells the others about the commit before it resigns");
    leader.expire(Timer::Election);
    assert_eq!(leader.term(), 1, "it does not start another election");
}

/// Thesis 4.2.2: a server that is about to lose its vote may be the only one that can be elected until
/// that change is committed. Its own vote does not count.
#[test]
fn a_server_may_be_elected_until_the_loss_of_its_vote_is_committed() {
    let config = plain(3);
    let mut subject = Subject::restart(config, disk(3, &[1]));
    subject.hear(1, append_batch(3, at(1, 1), change(joint(&[0, 1, 2], &[1, 2], &[])), 2));
    subject.hear(1, append_batch(3, at(3, 2), change(members(&[1, 2], &[])), 2));
    subject.expire(Timer::Election);
    assert_eq!(subject.sent_to(1), [request_vote(4, at(3, 3), false)]);
    subject.hear(1, vote_reply(4));
    assert!(!subject.machine.is_leader(), "one vote of two; its own does not count");
    subject.hear(2, vote_reply(4));
    assert!(subject.machine.is_leader());
    subject.hear(1, reply(4, matches(4)));
    subject.hear(2, reply(4, matches(4)));
    assert!(!subject.machine.is_leader(), "it resigns once the change is committed");
    subject.expire(Timer::Election);
    assert_eq!(subject.ops, [Op::Arm(Timer::Election)]);
}

/// Thesis 4.2.2: a leader that becomes a learner steps down in the same way.
#[test]
fn a_leader_that_becomes_a_learner_steps_down() {
    let mut leader = Subject::leader(plain(3));
    leader.ask(Input::Change(members(&[1, 2], &[0])));
    leader.hear(1, reply(1, matches(2)));
    leader.hear(2, reply(1, matches(2)));
    assert!(leader.machine.is_leader());
    leader.hear(1, reply(1, matches(3)));
    leader.hear(2, reply(1, matches(3)));
    assert!(!leader.machine.is_leader());
    assert_eq!(leader.machine.membership(), members(&[1, 2], &[0]));
}

/// Thesis 4.2.2: a leader that keeps its vote keeps leading.
#[test]
fn a_leader_that_keeps_its_vote_keeps_leading() {
    let mut cluster = cluster(4, members(&[0, 1, 2], &[]));
    cluster.lead(0);
    cluster.ask(0, Input::Change(members(&[0, 3], &[])));
    assert!(cluster.server(0).is_leader());
    assert_eq!(cluster.server(3).membership(), members(&[0, 3], &[]));
    cluster.ask(0, Input::Change(members(&[0], &[])));
    cluster.ask(0, propose(&[7]));
    let last = cluster.server(0).log().last().index.get();
    cluster.agree(&[0], last);
    cluster.ask(0, Input::Change(members(&[0, 1], &[2])));
    let last = cluster.server(0).log().last().index.get();
    cluster.agree(&[0, 1, 2], last);
}

/// Paper 6: a single server starts sending heartbeats and checking its quorum when it gets its first
/// follower.
#[test]
fn a_single_server_starts_heartbeats_when_it_gets_a_follower() {
    let options = Options { check_quorum: true, ..PLAIN };
    let mut leader = Subject::new(plain(1).with_options(options));
    leader.expire(Timer::Election);
    assert!(!leader.ops.contains(&Op::Arm(Timer::Heartbeat)));
    leader.ask(Input::Change(members(&[0], &[1])));
    assert!(leader.ops.contains(&Op::Arm(Timer::Heartbeat)));
    assert!(leader.ops.contains(&Op::Arm(Timer::Quorum)));
    leader.ask(Input::Change(members(&[0], &[])));
    leader.expire(Timer::Heartbeat);
    assert_eq!(leader.ops, []);
}

/// Thesis 4.2.3: a server that hears its leader ignores vote requests and their terms, unless the leader
/// itself wants the election (3.10).
#[test]
fn removed_servers_do_not_disturb() {
    let options = Options { pre_vote: true, check_quorum: true, ..PLAIN };
    for transfer in [false, true] {
        let mut subject = Subject::restart(plain(3).with_options(options), disk(3, &[1]));
        subject.hear(1, append(3, at(1, 1), 3, &[], 0));
        subject.hear(9, request_vote(7, at(3, 9), transfer));
        assert_eq!(subject.term(), if transfer { 7 } else { 3 });
    }
    let mut leader = Subject::restart(plain(3).with_options(options), disk(3, &[1]));
    leader.expire(Timer::Election);
    leader.hear(
        1,
        Message::Election(election::Message::PreVoteReply { term: leader.machine.term(), granted: true }),
    );
    leader.hear(1, vote_reply(4));
    leader.hear(9, request_vote(7, at(3, 9), false));
    assert!(leader.machine.is_leader(), "a leader counts as hearing from a leader");
}

/// Thesis 6.2: during the joint phase a leader steps down unless it hears from both majorities.
#[test]
fn a_joint_leader_checks_both_majorities() {
    let options = Options { check_quorum: true, ..PLAIN };
    for (heard, leads) in [(&[1, 2][..], false), (&[3, 4], false), (&[2, 3], true)] {
        let mut leader = Subject::leader(plain(3).with_options(options));
        leader.expire(Timer::Quorum);
        leader.ask(Input::Change(members(&[2, 3, 4], &[])));
        heard.iter().for_each(|from| leader.hear(*from, reply(1, matches(1))));
        leader.expire(Timer::Quorum);
        assert_eq!(leader.machine.is_leader(), leads, "{heard:?}");
    }
}

/// Paper 6: several changes in a row; some voters become learners and then voters again.
#[test]
fn members_change_again_and_again() {
    let mut cluster = cluster(6, members(&[0, 1, 2], &[]));
    cluster.lead(0);
    for (voters, learners) in
        [(&[0, 1, 2][..], &[3, 4][..]), (&[0, 3, 4], &[1]), (&[3, 4, 5], &[0, 1]), (&[0, 1, 2], &[])]
    {
        let leader = (0..6).find(|number| cluster.server(*number).is_leader()).expect("there is a leader");
        cluster.ask(leader, propose(&[7]));
        cluster.ask(leader, Input::Change(members(voters, learners)));
        let removed = !voters.contains(&leader);
        assert_eq!(cluster.server(leader).is_leader(), !removed);
        if removed {
            cluster.lead(voters[1]);
        }
        let leader = if removed { voters[1] } else { leader };
        let last = cluster.server(leader).log().last().index.get();
        cluster.agree(voters, last);
        assert_eq!(cluster.server(leader).membership(), members(voters, learners));
    }
    let refused = |(_, output): &(u8, Output)| matches!(output, Output::Refused(..));
    assert!(!cluster.told.iter().any(refused));
}

/// Thesis 6.2: new voters get a full timeout to answer, and only a leader that checks its quorum has that timer.
#[test]
fn a_change_restarts_only_a_quorum_timer_that_runs() {
    for check_quorum in [false, true] {
        let config = plain(3).with_options(Options { check_quorum, ..PLAIN });
        let target = members(&[0, 1, 2], &[3]);

        let mut leader = Subject::leader(config);
        leader.ask(Input::Change(target));
        assert_eq!(leader.armed(Timer::Quorum), check_quorum);

        let mut follower = Subject::new(config);
        follower.hear(1, append_batch(1, at(0, 0), Batch::Change(target), 0));
        assert!(!follower.armed(Timer::Quorum));
    }
}
