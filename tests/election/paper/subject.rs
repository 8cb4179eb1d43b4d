//! The server under test in elections, and shorthand for messages and configurations.

use althing::NodeSet;
use althing::raft::election::{Ballot, Config, Election, LeaderChanged, Message, Role, Term, Timer};
pub(crate) use althing_test_support::cluster::{node, nodes};
use althing_test_support::subject;
use easy_ext::ext;

/// The credential that every server starts with.
pub(crate) const OWN: u8 = 5;

pub(crate) type Subject = subject::Subject<Election<u8>>;

pub(crate) fn ballot(term: u64, vote: Option<u8>) -> Ballot {
    Ballot { term: Term::new(term), vote: vote.map(node) }
}

pub(crate) fn changed(term: u64, leader: Option<u8>) -> LeaderChanged {
    LeaderChanged { term: Term::new(term), leader: leader.map(node) }
}

/// Node 0 of a cluster of this size, as in the paper: without the thesis' pre-vote and check-quorum.
pub(crate) fn plain(size: u8) -> Config<u8> {
    careful(size).with_pre_vote(false).with_check_quorum(false)
}

/// Node 0 of a cluster of this size, with pre-vote and check-quorum.
pub(crate) fn careful(size: u8) -> Config<u8> {
    Config::new(node(0), NodeSet::first(size)).expect("node 0 is a voter").with_credential(OWN)
}

pub(crate) fn pre_vote(term: u64, credential: u8) -> Message<u8> {
    Message::PreVote { term: Term::new(term), credential }
}

pub(crate) fn pre_vote_reply(term: u64, granted: bool) -> Message<u8> {
    Message::PreVoteReply { term: Term::new(term), granted }
}

pub(crate) fn request_vote(term: u64, credential: u8) -> Message<u8> {
    Message::RequestVote { term: Term::new(term), credential, transfer: false }
}

pub(crate) fn vote_reply(term: u64, granted: bool) -> Message<u8> {
    Message::VoteReply { term: Term::new(term), granted }
}

pub(crate) fn heartbeat(term: u64) -> Message<u8> {
    Message::Heartbeat { term: Term::new(term) }
}

pub(crate) fn heartbeat_reply(term: u64) -> Message<u8> {
    Message::HeartbeatReply { term: Term::new(term) }
}

/// One message of each kind in this term, each as favourable to its sender as possible.
pub(crate) fn each_kind(term: u64) -> [Message<u8>; 6] {
    [
        pre_vote(term, OWN),
        pre_vote_reply(term, true),
        request_vote(term, OWN),
        vote_reply(term, true),
        heartbeat(term),
        heartbeat_reply(term),
    ]
}

/// Servers in term 3, one in each role, each with a different history.
pub(crate) fn each_role(config: Config<u8>) -> Vec<Subject> {
    let (size, plain) = (config.voters().len(), config.with_pre_vote(false));
    let mut following = Subject::restart(config, ballot(3, None));
    following.hear(1, heartbeat(3));
    let mut asking = Subject::restart(config.with_pre_vote(true), ballot(3, None));
    asking.expire(Timer::Election);
    let mut standing = Subject::restart(plain, ballot(2, None));
    standing.expire(Timer::Election);
    let mut leading = Subject::restart(plain, ballot(2, None));
    leading.expire(Timer::Election);
    for voter in 1..=size / 2 {
        leading.hear(voter, vote_reply(3, true));
    }
    assert!(leading.machine.is_leader());
    vec![Subject::restart(config, ballot(3, Some(2))), following, asking, standing, leading]
}

#[ext(SubjectExt)]
pub(crate) impl Subject {
    /// A follower with an empty disk.
    fn new(config: Config<u8>) -> Self {
        Self::restart(config, Ballot::default())
    }

    /// A candidate in term 1.
    fn candidate(size: u8) -> Self {
        let mut subject = Self::new(plain(size));
        subject.expire(Timer::Election);
        assert_eq!(subject.role(), Role::Candidate { votes: nodes(&[0]) });
        subject
    }

    /// The leader of term 1.
    fn leader(config: Config<u8>) -> Self {
        let size = config.voters().len();
        let mut subject = Self::new(config);
        subject.expire(Timer::Election);
        for voter in 1..=size / 2 {
            subject.hear(voter, pre_vote_reply(0, true));
        }
        for voter in 1..=size / 2 {
            subject.hear(voter, vote_reply(1, true));
        }
        assert!(subject.machine.is_leader());
        subject
    }

    fn role(&self) -> Role {
        self.machine.role()
    }

    fn term(&self) -> u64 {
        self.machine.term().get()
    }
}
