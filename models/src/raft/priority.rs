//! A preferred leader: the leadership moves only upwards and only after a wait, and priorities never keep a majority from electing.

use althing::machine::Event;
use althing::node::NodeId;
use althing::observe::Step;
use althing::raft::invariants::Chronicle;
use althing::raft::{Answer, Message, Rules, Timer, election};

use althing_check::{Cluster, Tamper};

use super::mutants::{Broken, Mutant};
use super::profiles::SHIPPED;
use super::{Bounds, Server, liveness};
use crate::effects::{event, try_step};

/// The wait that the manual promises, in election timeouts.
const WAIT: usize = 14;

pub(super) fn properties<R: Rules>(
    cluster: Cluster<Server<R>, Chronicle>,
    bounds: Bounds,
) -> Cluster<Server<R>, Chronicle> {
    let cluster = cluster
        .each_step("HandsOverUpwards", move |step| hands_over_upwards(step, bounds))
        .each_step("PreferredWaits", move |step| preferred_waits(step, bounds));

    // The leader needs a reply in each timeout of its wait. A network that keeps its messages can always repeat one.
    let can_wait = bounds.check_quorum && !bounds.in_flight && bounds.terms > 0;
    let has_preferred_voter = bounds.priorities >= 2 && bounds.nodes > 1 && bounds.voters == 0;
    if can_wait && has_preferred_voter && !bounds.transfers {
        return cluster.sometimes("a leader begins a transfer to a preferred server", |view| {
            view.machines().any(|server| target(server).is_some())
        });
    }
    cluster
}

fn target<R: Rules>(leader: &Server<R>) -> Option<NodeId> {
    leader.leading()?.transfer()
}

/// A transfer that the host has not asked for goes to a higher priority.
fn hands_over_upwards<R: Rules>(step: &Step<'_, Server<R>>, bounds: Bounds) -> bool {
    let is_new = |to: &NodeId| target(step.before) != Some(*to);
    matches!(event(step), Some(Event::Input(_)))
        || target(step.after).filter(is_new).is_none_or(|to| bounds.priority(to) > bounds.priority(step.node))
}

/// Lets all followers keep up with a copy of a new leader. If one has a higher priority, the leader must begin a transfer to the
/// highest in its fourteenth election timeout.
fn preferred_waits<R: Rules>(step: &Step<'_, Server<R>>, bounds: Bounds) -> bool {
    let members = step.after.membership();
    let followers = members.voters().all().without(step.node);
    let highest = followers.iter().max_by_key(|node| bounds.priority(*node));
    let preferred = highest.filter(|node| bounds.priority(*node) > bounds.priority(step.node));

    // A change of the members could remove either of the two meanwhile.
    let is_settled = !members.is_joint() && members.voters().contains(step.node);
    if step.before.is_leader() || !step.after.is_leader() || preferred.is_none() || !is_settled {
        return true;
    }

    let mut leader = step.after.clone();
    let targets = (0..WAIT).map(|_| {
        for from in followers {
            let answer = Answer::Matches(leader.log().last().index);
            let message = Message::AppendReply {
                term: leader.term(),
                answer,
                round: 0,
                priority: bounds.priority(from),
            };
            (leader, _) = try_step(&leader, Event::Message { from, message });
        }
        (leader, _) = try_step(&leader, Event::Timer(Timer::Quorum));
        target(&leader)
    });
    targets.eq([None; WAIT - 1].into_iter().chain([preferred]))
}

/// Whether the leader that all follow has the highest priority of the running voters.
pub(super) fn preferred_leads<R: Rules>(servers: &[&Server<R>]) -> bool {
    liveness::leader(servers).is_some_and(|leader| {
        let mut voters = servers.iter().filter(|server| leader.membership().voters().contains(server.id()));
        voters.all(|voter| voter.config().priority() <= leader.config().priority())
    })
}

/// The lower of two servers wins the first term.
pub(super) const TWO: Bounds =
    Bounds { nodes: 2, terms: 1, candidates: 1, log: 0, priorities: 2, heartbeats: false, ..SHIPPED };
/// The first of three servers wins the first term, and any one may then stay down. The last one is preferred.
pub(super) const THREE: Bounds = Bounds {
    terms: 1,
    candidates: 1,
    log: 0,
    priorities: 3,
    pre_vote: true,
    heartbeats: false,
    ..Bounds::DEFAULT
};

pub(super) const MUTANTS: &[Mutant] = &[
    Mutant::of_rules(
        "equals-hand-over",
        "a leader hands over to a server with its own priority, which hands back (outranks)",
        Broken::Outranks,
        "HandsOverUpwards",
        Bounds { priorities: 1, reduce: false, ..TWO },
    ),
    Mutant::of_rules(
        "nobody-waits",
        "a preferred server takes over as soon as it has kept up once (is_steady)",
        Broken::IsSteady,
        "PreferredWaits",
        Bounds { reduce: false, ..TWO },
    ),
];

pub(super) const LIVENESS_MUTANTS: &[Mutant] = &[
    Mutant::of_host(
        "priority-vetoes-vote",
        "a server gives no vote to a lower priority, which may have the only complete log",
        || Tamper { ignores: is_request_from_below, ..Tamper::default() },
        "LeaderStays",
        THREE,
    ),
    Mutant::of_rules(
        "preferred-never-leads",
        "no priority counts as higher than the leader's (outranks)",
        Broken::OutranksNever,
        "PreferredLeads",
        TWO,
    ),
];

/// Only one server has a priority, so all requests that it gets come from below.
fn is_request_from_below(server: &Server<Broken>, event: &Event<Server<Broken>>) -> bool {
    use election::Message::{PreVote, RequestVote};

    server.config().priority() > 0
        && matches!(
            event,
            Event::Message { message: Message::Election(PreVote { .. } | RequestVote { .. }), .. }
        )
}
