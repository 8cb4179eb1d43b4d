//! **One leader per term:** in Raft's election, no two servers are ever the leader of the same term.
//!
//! The properties judge only what the hosts see: the leaders that servers report, their messages and their disks.

use std::borrow::Borrow;
use std::collections::{BTreeMap, BTreeSet};

use althing::raft::election::{Ballot, Config, Election, Input, Message, Rules, Term, Timer};
use althing::{NodeId, NodeSet, Op};
use stateright::Property;

use crate::system::{Scenario, System};

/// The guarantee (Election Safety, in Figure 3 of the Raft paper).
pub const ONE_LEADER_PER_TERM: &str = "one leader per term";
/// The guarantee rests on this: a server that forgets its vote in a crash could vote again.
pub const VOTES_ARE_SYNCED: &str = "a vote is synced before it is sent";

const TIMERS: [Timer; 4] = [Timer::Election, Timer::Lease, Timer::Heartbeat, Timer::Quorum];

/// Servers that elect a leader.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct Servers<R> {
    /// The number of servers.
    pub count: u8,
    /// A server in this term starts no further election.
    pub last_term: Term,
    /// Turns off pre-vote and check-quorum, which are on by default, and lets only election timers expire.
    pub is_basic: bool,
    /// `Published` for the real protocol, or a mutant.
    pub rules: R,
}

/// What the hosts have seen.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct History {
    terms: BTreeMap<Term, Reports>,
    sent_unsynced_vote: bool,
}

/// What the servers have reported about one term.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct Reports {
    /// Every server that anybody has reported as the leader.
    leaders: NodeSet,
    /// Whether a server has reported itself. A follower's report does not show that its leader really leads.
    has_leader: bool,
}

/// The properties of [`Servers`], and of a scenario that wraps them.
pub(crate) fn properties<S, R>() -> Vec<Property<System<S>>>
where
    S: Scenario<History = History> + Borrow<Servers<R>>,
{
    vec![
        Property::<System<S>>::always(ONE_LEADER_PER_TERM, |_, state| {
            state.history.terms.values().all(|reports| reports.leaders.len() == 1)
        }),
        Property::<System<S>>::always(VOTES_ARE_SYNCED, |_, state| !state.history.sent_unsynced_vote),
        // Without this, servers that never elect anybody would pass.
        Property::<System<S>>::sometimes("every term has a leader", |system, state| {
            let led_terms = state.history.terms.values().filter(|reports| reports.has_leader);
            led_terms.count() as u64 == system.scenario.borrow().last_term.get()
        }),
    ]
}

impl<R: Rules> Scenario for Servers<R> {
    type Node = Election<(), R>;
    type History = History;

    fn properties() -> Vec<Property<System<Self>>> {
        properties::<Self, R>()
    }

    fn observe_op(history: &mut History, id: NodeId, op: &Op<Self::Node>, disk: &Ballot) {
        match *op {
            Op::Output(report) => {
                if let Some(leader) = report.leader {
                    let reports = history.terms.entry(report.term).or_default();
                    reports.leaders = reports.leaders.with(leader);
                    reports.has_leader |= leader == id;
                }
            }
            // A candidate votes for itself.
            Op::Send { message: Message::RequestVote { term, .. }, .. } => {
                history.sent_unsynced_vote |= *disk != Ballot { term, vote: Some(id) };
            }
            Op::Send { to, message: Message::VoteReply { term, granted: true } } => {
                history.sent_unsynced_vote |= *disk != Ballot { term, vote: Some(to) };
            }
            _ => {}
        }
    }

    fn describe(history: &History) -> String {
        let leaders = history.terms.iter().map(|(term, reports)| (term, reports.leaders));
        format!("leaders by term: {:?}", BTreeMap::from_iter(leaders))
    }

    fn configs(&self) -> BTreeMap<NodeId, Config<(), R>> {
        let voters = NodeSet::first(self.count);
        let mut configs = BTreeMap::new();

        for id in voters {
            let mut config = Config::new(id, voters).expect("each server is a voter").with_rules(self.rules);
            if self.is_basic {
                config = config.with_pre_vote(false).with_check_quorum(false);
            }
            configs.insert(id, config);
        }
        configs
    }

    /// All candidates are equally up to date, so `Input::Advance` would change nothing.
    fn inputs(&self, _server: &Self::Node) -> Vec<Input<()>> {
        Vec::new()
    }

    /// Even a timer that is not armed may expire, because a host can deliver an expiry late.
    fn timeouts(&self, server: &Self::Node, armed: &BTreeSet<Timer>) -> Vec<Timer> {
        let mut timers = Vec::from(TIMERS);
        timers.extend(armed.iter().filter(|timer| !TIMERS.contains(timer)));

        if server.term() >= self.last_term {
            timers.retain(|timer| *timer != Timer::Election);
        }
        if self.is_basic {
            timers.retain(|timer| !matches!(timer, Timer::Lease | Timer::Heartbeat | Timer::Quorum));
        }
        timers
    }
}

/// Three servers are the smallest cluster in which a leader does not need every vote.
pub fn three_servers<R: Rules>(rules: R) -> System<Servers<R>> {
    let scenario = Servers { count: 3, last_term: Term::new(1), is_basic: true, rules };
    System { scenario, max_crashes: 1, max_timeouts: None, duplicates: true }
}

/// Without [forging](crate::forging), the default settings add so many states that this search has only two servers.
/// Pre-votes and heartbeats can repeat within a term, so it also limits the timeouts.
///
/// This search misses bugs that need a third server, such as the mutant `StepDownForgetsVote`.
pub fn default_settings<R: Rules>(rules: R) -> System<Servers<R>> {
    let scenario = Servers { count: 2, last_term: Term::new(2), is_basic: false, rules };
    System { scenario, max_crashes: 1, max_timeouts: Some(3), duplicates: false }
}
