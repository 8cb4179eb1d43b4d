//! The invariant, and a way to build every state that satisfies it.

use althing::raft::election::invariants::{
    Elections, election_safety, leader_completeness, leader_is_elected,
};
use althing::raft::election::{Ballot, Config, Election, Message, Role, Rules, Term};
use althing::{Machine, NodeId, NodeSet};

use super::choices::Choices;

/// Term 0, the terms in which states begin, and one more for servers that start an election in the last
/// one.
const TERMS: usize = 5;
const SERVERS: usize = 5;

/// Bounds on the size of the states.
pub(crate) struct Bounds {
    /// The smallest and the largest number of servers.
    pub(crate) servers: (usize, usize),
    /// Servers are in terms from 0 up to this one.
    pub(crate) terms: usize,
    /// All credentials are below this.
    pub(crate) credentials: usize,
    /// Whether pre-vote and check-quorum are on. If `None`, each is chosen.
    pub(crate) flags: Option<bool>,
    /// How many of the possible messages are picked to be in flight; all of them if `None`. If given, most
    /// votes in a term go to the candidate with the lowest id, and all possible granted votes and heartbeats
    /// are added. Without this bias, server 0, which takes the steps, would rarely win, lead or follow.
    pub(crate) in_flight: Option<usize>,
}

/// A message in flight. It is never removed, so it can be delivered late and repeatedly.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Flight {
    pub(crate) from: NodeId,
    pub(crate) to: NodeId,
    pub(crate) message: Message<u8>,
}

/// A cluster between two steps.
///
/// # The invariant
///
/// Let `cast` be the table of all votes ever written to a disk, by term and voter. Votes are only added to
/// it and never change. The *supporters* of a server in a term are the voters that voted for it. The server
/// *won* the term if they are more than half of all servers. Between two steps, a server's disk holds the
/// same ballot as its memory.
///
/// - *one vote*: each disk holds the vote that the table has for this server and term, and the table has no
///   votes by this server in later terms.
/// - *votes are for candidates*: a server that gets a vote in a term has also voted for itself in it.
/// - *counted votes*: a candidate counts only its own vote and those of its supporters in its term.
/// - *leaders won*: a leader won its term.
/// - *leaders are known*: the leader that a follower follows is another server, which won the follower's
///   term.
/// - *restriction*: no supporter of a candidate or leader in its term started with a greater credential than
///   the candidate has now, and no server's credential is smaller than at its start.
/// - For each message in flight:
///   - *no message from the future*: its term is at most the one on its sender's disk;
///   - *requests are honest*: the sender of a vote request has voted for itself in that term, and if it is
///     still candidate or leader in it, the request's credential is at most the sender's;
///   - *votes are durable*: a granted vote is in the table;
///   - *heartbeats are of winners*: the sender of a heartbeat won its term.
///
/// Two servers cannot both win a term: their supporters would overlap, but the table holds one vote per
/// voter and term. The table only grows, so the winner of a term stays the winner. That is Election Safety.
#[derive(Clone, Debug)]
pub(crate) struct World<R: Rules> {
    pub(crate) servers: Vec<Election<u8, R>>,
    /// The vote table, indexed as `cast[term][voter]`.
    pub(crate) cast: [[Option<NodeId>; SERVERS]; TERMS],
    pub(crate) in_flight: Vec<Flight>,
}

/// The invariant.
impl<R: Rules> World<R> {
    /// The clause that this state breaks, if any.
    pub(crate) fn violation(&self) -> Option<&'static str> {
        let broken = self.servers.iter().find_map(|server| self.server_violation(server));
        broken.or_else(|| self.in_flight.iter().find_map(|flight| self.flight_violation(flight)))
    }

    fn server_violation(&self, server: &Election<u8, R>) -> Option<&'static str> {
        let (id, Ballot { term, vote }) = (server.id(), server.durable());
        let reached = row(term);
        if self.cast[reached][id.index()] != vote
            || self.cast[reached + 1..].iter().any(|votes| votes[id.index()].is_some())
        {
            return Some("one vote");
        }
        let to_no_candidate = |votes: &[Option<NodeId>; SERVERS]| {
            votes[id.index()].is_some_and(|candidate| votes[candidate.index()] != Some(candidate))
        };
        if self.cast.iter().any(to_no_candidate) {
            return Some("votes are for candidates");
        }
        if server.credential() < server.config().credential() {
            return Some("restriction");
        }
        let supporters = self.supporters(term, id);
        let restricted = || supporters.iter().all(|voter| self.start(voter) <= server.credential());
        match server.role() {
            Role::Follower { leader: Some(leader) } => {
                (leader == id || !self.won(term, leader)).then_some("leaders are known")
            }
            Role::Follower { leader: None } | Role::PreCandidate { .. } => None,
            Role::Candidate { votes } if !votes.contains(id) || votes.union(supporters) != supporters => {
                Some("counted votes")
            }
            Role::Leader { .. } if !self.won(term, id) => Some("leaders won"),
            Role::Candidate { .. } | Role::Leader { .. } => (!restricted()).then_some("restriction"),
        }
    }

    pub(crate) fn flight_violation(&self, flight: &Flight) -> Option<&'static str> {
        let Flight { from, to, message } = *flight;
        let (sender, term) = (&self.servers[from.index()], message.term());
        if from == to || term > sender.term() {
            return Some("no message from the future");
        }
        let named = self.cast[row(term)][from.index()];
        let stands = matches!(sender.role(), Role::Candidate { .. } | Role::Leader { .. });
        match message {
            Message::RequestVote { credential, .. } => {
                let claims = stands && term == sender.term() && credential > sender.credential();
                (named != Some(from) || claims).then_some("requests are honest")
            }
            Message::VoteReply { granted: true, .. } => (named != Some(to)).then_some("votes are durable"),
            Message::Heartbeat { .. } => (!self.won(term, from)).then_some("heartbeats are of winners"),
            Message::VoteReply { granted: false, .. } | Message::HeartbeatReply { .. } => None,
            Message::PreVote { .. } | Message::PreVoteReply { .. } => None,
        }
    }

    /// The library's own invariant that this state breaks, if any. The clauses above should imply all of
    /// them.
    pub(crate) fn implied_violation(&self) -> Option<&'static str> {
        let terms = (0..TERMS as u64).map(Term::new);
        let winners = terms.flat_map(|term| {
            let won = move |server: &&Election<u8, R>| self.won(term, server.id());
            self.servers.iter().filter(won).map(move |server| (term, server.id()))
        });
        let elections = Elections::of_winners(winners);
        if !election_safety(&elections) {
            return Some("election_safety");
        }
        if !leader_is_elected(self.servers.iter(), &elections) {
            return Some("leader_is_elected");
        }
        (!leader_completeness(self.servers.iter())).then_some("leader_completeness")
    }

    fn supporters(&self, term: Term, candidate: NodeId) -> NodeSet {
        let votes = self.servers.iter().map(Election::id);
        votes.filter(|voter| self.cast[row(term)][voter.index()] == Some(candidate)).collect()
    }

    fn won(&self, term: Term, candidate: NodeId) -> bool {
        2 * usize::from(self.supporters(term, candidate).len()) > self.servers.len()
    }

    /// The credential with which this server started.
    fn start(&self, server: NodeId) -> u8 {
        self.servers[server.index()].config().credential()
    }
}

/// Building states.
impl<R: Rules> World<R> {
    /// A newly started cluster: all disks are empty.
    pub(crate) fn at_the_start(servers: usize, rules: R) -> Self {
        let mut out = althing::Outbox::new();
        let start = |id| Election::restart(config(id, servers, 0, rules), Ballot::default(), &mut out);
        let servers = ids(servers).map(start).collect();
        Self { servers, cast: [[None; SERVERS]; TERMS], in_flight: Vec::new() }
    }

    /// Builds a state from these choices. Every state that satisfies the invariant within the bounds can
    /// be built, and no other.
    pub(crate) fn build(choices: &mut Choices, bounds: &Bounds, rules: R) -> Self {
        let (fewest, most) = bounds.servers;
        let mut world = Self::at_the_start(fewest + choices.below(most - fewest + 1), rules);
        let pre_vote = bounds.flags.unwrap_or_else(|| choices.flip());
        let check_quorum = bounds.flags.unwrap_or_else(|| choices.flip());
        let count = world.servers.len();
        let reached: Vec<usize> = ids(count).map(|_| choices.below(bounds.terms + 1)).collect();
        for term in 1..=bounds.terms {
            world.cast_votes(choices, term, &reached, bounds.in_flight.is_some());
        }
        for id in ids(count) {
            let credential = choices.below(bounds.credentials) as u8;
            let config =
                config(id, count, credential, rules).with_pre_vote(pre_vote).with_check_quorum(check_quorum);
            let term = Term::new(reached[id.index()] as u64);
            let ballot = Ballot { term, vote: world.cast[row(term)][id.index()] };
            let role = Role::Follower { leader: None };
            world.servers[id.index()] = Election::from_parts(config, ballot, credential, role);
        }
        for id in ids(count) {
            world.give_role(choices, id, bounds.credentials);
        }
        world.in_flight = world.messages(choices, bounds);
        world
    }

    /// Some servers first vote for themselves; then the others may vote for one of these.
    fn cast_votes(&mut self, choices: &mut Choices, term: usize, reached: &[usize], gather: bool) {
        let voters: Vec<_> = ids(reached.len()).filter(|voter| reached[voter.index()] >= term).collect();
        let mut names = vec![None];
        for &voter in &voters {
            let named = choices.flip().then_some(voter);
            self.cast[term][voter.index()] = named;
            names.extend(named.map(Some));
        }
        let favourite = names.iter().flatten().next().copied();
        names.extend([favourite; 4].iter().filter(|_| gather));
        for &voter in &voters {
            if self.cast[term][voter.index()].is_none() {
                self.cast[term][voter.index()] = choices.pick(&names);
            }
        }
    }

    fn give_role(&mut self, choices: &mut Choices, id: NodeId, credentials: usize) {
        let server = self.servers[id.index()];
        let (config, ballot) = (*server.config(), server.durable());
        let mine = NodeSet::only(id);
        let others = config.voters().without(id);
        let supporters = self.supporters(ballot.term, id);
        let mut roles = vec![Role::Follower { leader: None }, Role::PreCandidate { votes: mine }];
        let leader = others.iter().find(|other| self.won(ballot.term, *other));
        roles.extend(leader.map(|leader| Role::Follower { leader: Some(leader) }));
        roles.extend(supporters.contains(id).then_some(Role::Candidate { votes: mine }));
        roles.extend(self.won(ballot.term, id).then_some(Role::Leader { active: mine }));
        let role = match choices.pick(&roles) {
            Role::Follower { leader } => Role::Follower { leader },
            Role::PreCandidate { .. } => Role::PreCandidate { votes: some_of(choices, others).with(id) },
            Role::Candidate { .. } => {
                Role::Candidate { votes: some_of(choices, supporters.without(id)).with(id) }
            }
            Role::Leader { .. } => Role::Leader { active: some_of(choices, others).with(id) },
        };
        let stands = matches!(role, Role::Candidate { .. } | Role::Leader { .. });
        let least = supporters.iter().filter(|_| stands).map(|voter| self.start(voter));
        let least = least.fold(config.credential(), u8::max);
        let credential = least + choices.below(credentials - usize::from(least)) as u8;
        self.servers[id.index()] = Election::from_parts(config, ballot, credential, role);
    }

    /// The messages in flight to and from server 0, which takes the steps: all possible ones, or as many
    /// as the bounds say. (The possible messages between other servers depend only on their states and on
    /// the votes in the table. A step of server 0 only adds votes.)
    fn messages(&self, choices: &mut Choices, bounds: &Bounds) -> Vec<Flight> {
        let stepping = self.servers[0].id();
        let others = self.servers[0].config().voters().without(stepping);
        let ways = others.iter().flat_map(|other| [(other, stepping), (stepping, other)]);
        let flights =
            ways.flat_map(|(from, to)| kinds(bounds).map(move |message| Flight { from, to, message }));
        let possible: Vec<_> = flights.filter(|flight| self.flight_violation(flight).is_none()).collect();
        match bounds.in_flight {
            None => possible,
            Some(_) if possible.is_empty() => possible,
            Some(count) => {
                let rare = possible.iter().copied().filter(|flight| {
                    matches!(
                        flight.message,
                        Message::VoteReply { granted: true, .. } | Message::Heartbeat { .. }
                    )
                });
                (0..count).map(|_| choices.pick(&possible)).chain(rare).collect()
            }
        }
    }
}

fn some_of(choices: &mut Choices, nodes: NodeSet) -> NodeSet {
    nodes.iter().filter(|_| choices.flip()).collect()
}

/// Every message with terms and credentials within the bounds.
fn kinds(bounds: &Bounds) -> impl Iterator<Item = Message<u8>> {
    let (terms, credentials) = (bounds.terms as u64, bounds.credentials as u8);
    (0..=terms).map(Term::new).flat_map(move |term| {
        let requests = (0..credentials).flat_map(move |credential| {
            [
                Message::PreVote { term, credential },
                Message::RequestVote { term, credential, transfer: false },
            ]
        });
        let answers = [false, true].into_iter().flat_map(move |granted| {
            [Message::PreVoteReply { term, granted }, Message::VoteReply { term, granted }]
        });
        requests.chain(answers).chain([Message::Heartbeat { term }, Message::HeartbeatReply { term }])
    })
}

fn ids(count: usize) -> impl Iterator<Item = NodeId> + Clone {
    NodeSet::first(count as u8).iter()
}

fn row(term: Term) -> usize {
    usize::try_from(term.get()).expect("the term fits the table")
}

fn config<R: Rules>(id: NodeId, servers: usize, credential: u8, rules: R) -> Config<u8, R> {
    let config = Config::new(id, NodeSet::first(servers as u8)).expect("every server is a voter");
    config.with_credential(credential).with_rules(rules)
}
