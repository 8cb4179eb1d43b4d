//! What users of a replicated log notice, as liveness goals: as long as a majority is up and connected, a
//! leader emerges and stays, and whatever was begun comes to an end.

use althing::machine::Event;
use althing::node::NodeId;
use althing::quorum::is_majority;
use althing::raft::election::Timer;
use althing::raft::{Command, Disk, Raft, Rules};

use althing_check::{Faults, Goal, How, Liveness, Tamper};

use super::mutants::{Broken, Mutant};
use super::profiles::SHIPPED;
use super::properties::is_busy;
use super::{Bounds, Content, Server, priority};
use crate::election::liveness::{MORE_TERMS, expires};

/// Once faults end, all of these goals must be reached for good. They speak of the log that exists when the
/// faults end: nothing more is proposed, so that the runs are finite.
pub(super) fn liveness<R: Rules>(bounds: &Bounds) -> Liveness<Server<R>> {
    let terms = bounds.terms;
    let goal = |name, reached| Goal { name, how: How::AtLast, reached };
    let mut goals = vec![
        goal("LeaderStays", |servers| leader(servers).is_some()),
        goal("EntriesCommit", |servers| leader(servers).is_some_and(commits)),
        goal("FollowersCatchUp", |servers| leader(servers).is_some_and(|it| has_caught_up(it, servers))),
    ];
    if bounds.change > 0 {
        goals.push(goal("ChangesEnd", |servers| {
            leader(servers).is_some_and(|it| !it.membership().is_joint())
        }));
    }
    if bounds.transfers || bounds.reads > 0 {
        goals.push(goal("RequestsEnd", |servers| !servers.iter().any(|server| is_busy(server))));
    }
    if bounds.priorities > 0 {
        goals.push(goal("PreferredLeads", priority::preferred_leads));
    }
    Liveness {
        expires,
        may_be_first: can_win,
        may_be_down: |_| true,
        within: Box::new(move |server| server.term().get() <= terms.saturating_add(MORE_TERMS)),
        goals,
    }
}

/// Whether these are the bounds of a walk that can remove a server without its knowledge. Such a server can depose leaders for ever,
/// unless they have pre-vote and check-quorum (thesis, 4.2.3). So no goal is promised there.
pub(crate) fn can_be_disrupted(change: u64, faults: Faults) -> bool {
    // A walk limits at most one of these, and a profile limits both.
    let is_walk = faults.crashes == Faults::ENDLESS || faults.late_timers == Faults::ENDLESS;
    change > 0 && is_walk
}

/// Whether a majority would vote for this server: a majority of the old voters and of the new.
pub(crate) fn can_win<T: Command, R: Rules>(running: &[&Raft<T, R>], node: NodeId) -> bool {
    let position = |server: &Raft<T, R>| (server.log().last().term, server.log().last().index);
    running.iter().find(|server| server.id() == node).is_some_and(|candidate| {
        let votes = running.iter().filter(|voter| position(voter) <= position(candidate));
        let votes = votes.map(|voter| voter.id()).collect();
        let voters = candidate.membership().voters();
        voters.contains(node) && voters.halves().all(|half| is_majority(votes, half))
    })
}

/// The leader that all its members follow in its term.
pub(crate) fn leader<'a, T: Command, R: Rules>(servers: &[&'a Raft<T, R>]) -> Option<&'a Raft<T, R>> {
    let leads = |leader: &&Raft<T, R>| {
        let members = leader.membership();
        let mut others = servers.iter().filter(|server| members.contains(server.id()));
        leader.is_leader()
            && members.contains(leader.id())
            && others.all(|it| it.leader() == Some(leader.id()) && it.term() == leader.term())
    };
    servers.iter().copied().find(leads)
}

/// Whether everything in the leader's log is committed.
pub(super) fn commits<R: Rules>(leader: &Server<R>) -> bool {
    leader.commit() == leader.log().last().index
}

/// Whether every member has the leader's log, and knows what is committed.
pub(super) fn has_caught_up<R: Rules>(leader: &Server<R>, servers: &[&Server<R>]) -> bool {
    let members = leader.membership();
    let mut others = servers.iter().filter(|server| members.contains(server.id()));
    others.all(|it| it.log().last() == leader.log().last() && it.commit() == leader.commit())
}

/// The profiles in which all goals are reached. With three servers, they must be reached while any one of them
/// is down.
pub(super) const PROFILES: &[(&str, Bounds)] = &[
    ("three-servers", Bounds { terms: 1, log: 2, symmetry: true, ..Bounds::DEFAULT }),
    ("two-terms", Bounds { terms: 2, log: 1, symmetry: true, ..Bounds::DEFAULT }),
    ("two-servers", Bounds { nodes: 2, terms: 2, log: 2, crashes: 1, ..Bounds::DEFAULT }),
    ("as-it-ships", Bounds { nodes: 2, terms: 1, log: 2, crashes: 1, ..SHIPPED }),
    ("write-behind", Bounds { nodes: 2, terms: 2, log: 1, write_behind: true, ..Bounds::DEFAULT }),
    ("snapshots", Bounds { terms: 1, log: 1, compactions: true, symmetry: true, ..Bounds::DEFAULT }),
    ("transfer", TRANSFER),
    ("reads", Bounds { terms: 1, log: 0, reads: 1, symmetry: true, ..Bounds::DEFAULT }),
    ("priorities", priority::TWO),
    ("priorities-of-three", priority::THREE),
    ("equal-priorities", Bounds { priorities: 1, ..priority::TWO }),
];

/// The same for membership changes.
pub(super) const MEMBERSHIP_PROFILES: &[(&str, Bounds)] = &[
    ("one-to-two", Bounds { nodes: 2, voters: 1, terms: 2, log: 0, change: 3, ..Bounds::DEFAULT }),
    ("two-to-three", Bounds { voters: 2, terms: 1, log: 0, change: 7, ..Bounds::DEFAULT }),
    // The leader is removed. Only check-quorum keeps a removed server from disturbing the others.
    ("leader-removed", Bounds { nodes: 2, terms: 1, candidates: 1, log: 0, change: 2, ..SHIPPED }),
];

/// A transfer to any server, which may be down.
const TRANSFER: Bounds = Bounds { terms: 2, candidates: 1, log: 0, transfers: true, ..Bounds::DEFAULT };

/// Mutants that violate no invariant, but each misses a goal.
pub(super) const MUTANTS: &[Mutant] = &[
    Mutant::of_host(
        "transfer-never-given-up",
        "a failed transfer never ends, so the leader accepts nothing more (3.10)",
        || Tamper { ignores: ignores_quorum_timer, ..Tamper::default() },
        "RequestsEnd",
        TRANSFER,
    ),
    Mutant::of_rules(
        "leader-never-commits",
        "no entry counts as replicated, so nothing is ever committed (is_replicated)",
        Broken::NeverReplicated,
        "EntriesCommit",
        Bounds { nodes: 2, terms: 1, log: 1, ..Bounds::DEFAULT },
    ),
    Mutant::of_rules(
        "follower-never-catches-up",
        "after a refusal the leader repeats itself, so the follower never catches up (next_after_refusal)",
        Broken::NoWayBack,
        "FollowersCatchUp",
        Bounds { nodes: 2, terms: 1, log: 2, ..Bounds::DEFAULT },
    ),
];

/// Mutants of membership changes that miss a goal.
pub(super) const MEMBERSHIP_MUTANTS: &[Mutant] = &[
    Mutant::of_rules(
        "change-never-ends",
        "joint consensus never ends (may_leave_joint)",
        Broken::LeaveNever,
        "ChangesEnd",
        Bounds { nodes: 2, voters: 1, terms: 1, log: 0, change: 3, ..Bounds::DEFAULT },
    ),
    Mutant::of_rules(
        "dead-leader-protected",
        "a new voter refuses pre-votes, but never notices that its leader is silent (is_sure_of_leader)",
        Broken::IsSureOfLeader,
        "LeaderStays",
        NEW_AND_PLAIN,
    ),
    Mutant {
        name: "lost-log-unnoticed",
        rule: "a learner does not notice that it has lost its disk, so the leader sends it nothing (has_lost_entries)",
        broken: Broken::HasLostEntries,
        tamper: || Tamper { reads: learners_start_empty, ..Tamper::default() },
        at_random: false,
        expected: "FollowersCatchUp",
        bounds: Bounds {
            nodes: 2,
            voters: 1,
            terms: 1,
            log: 0,
            change: 1,
            learners: 2,
            crashes: 1,
            ..Bounds::DEFAULT
        },
    },
];

/// A third server joins. It has neither pre-vote nor check-quorum, unlike the others.
const NEW_AND_PLAIN: Bounds = Bounds {
    voters: 2,
    terms: 1,
    candidates: 1,
    log: 0,
    change: 7,
    pre_vote: true,
    plain: 4,
    ..Bounds::DEFAULT
};

/// A learner that restarts has lost its disk. Only servers that stand for election have voted.
fn learners_start_empty(disk: Disk<Content>) -> Disk<Content> {
    if disk.ballot().vote.is_none() { Disk::default() } else { disk }
}

fn ignores_quorum_timer(_: &Server<Broken>, event: &Event<Server<Broken>>) -> bool {
    matches!(event, Event::Timer(Timer::Quorum))
}
