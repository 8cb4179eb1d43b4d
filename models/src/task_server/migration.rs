//! A cluster that begins with data of version 1, as the servers of an earlier release have left it.
//!
//! No such server is part of the model. Instead, the prologue runs today's servers, so the agents really hold their
//! awards and deadlines. Then each server stops, and starts again without the writes that version 1 doesn't have.

use std::collections::BTreeSet;

use althing::contract_net::AgentId;
use althing::contract_net::ledger::Command;
use althing::observe::Step;
use althing::replicated;
use althing::task_market::Rules;
use althing::task_market::server::{State, Write};
use althing::{Event, NodeId, Op};

use althing_check::bounds::BoundsError;
use althing_check::{Cluster, View};

use super::Bounds;
use super::clocks::UPGRADE_LEASE;
use super::member::{Input, Member, Message};
use super::properties::{Holds, Past, agents, servers};

/// The values of the bound `old` in which the logs differ.
const UNCOMMITTED_TAIL: u8 = 2;
const LAGGING_REPLICA: u8 = 3;

pub(super) fn check_bounds(bounds: &Bounds) -> Result<(), BoundsError> {
    if bounds.old > 0 && (bounds.begin < 2 || bounds.restored || bounds.terms < 2) {
        return Err(BoundsError::Contradiction("old needs begin=2, restored=0 and terms=2 or more"));
    }
    if bounds.replicas < bounds.old {
        return Err(BoundsError::Contradiction("old=2 needs two replicas, and old=3 three"));
    }
    Ok(())
}

/// What happens in the first term, after the election. Only one agent is told of an award, and the others may ask later.
pub(super) fn prologue<R: Rules>(bounds: &Bounds) -> Vec<(NodeId, Event<Member<R>>)> {
    let leader = NodeId::default();
    let followers = bounds.replicas().without(leader);
    let mut inputs = Vec::new();

    if bounds.old == LAGGING_REPLICA {
        inputs.extend(followers.iter().last().map(|node| (node, Input::CutOff(true))));
    }
    inputs.extend((1..=bounds.tasks).map(|task| (leader, Input::Post(task))));

    let mut askers = bounds.agents();
    if bounds.old != UNCOMMITTED_TAIL || bounds.agents > 1 {
        inputs.extend(askers.next().map(|node| (node, Input::Ask)));
    }
    if bounds.old == UNCOMMITTED_TAIL {
        inputs.extend(followers.iter().map(|node| (node, Input::CutOff(true))));
        inputs.extend(askers.next().map(|node| (node, Input::Ask)));
    }

    inputs.extend(bounds.replicas().iter().map(|node| (node, Input::RestartInVersion1)));
    inputs.into_iter().map(|(node, input)| (node, Event::Input(input))).collect()
}

/// The disk without what version 1 cannot record. The entries of the log keep their places.
pub(super) fn in_version_1(disk: replicated::Disk<State>) -> replicated::Disk<State> {
    let stranger = AgentId::new(u32::MAX);
    let no_change = Write::Command(Command::Leave { agent: stranger });
    disk.convert(
        |state| State::from(state.list().clone()),
        |write| if matches!(write, Write::Change(_)) { no_change.clone() } else { write },
    )
}

pub(super) fn add_properties<R: Rules>(
    mut cluster: Cluster<Member<R>, Past>,
    bounds: &Bounds,
) -> Cluster<Member<R>, Past> {
    let witnesses: [(_, _, Holds<R>); 5] = [
        ("a program runs while no replica has migrated", bounds.old != UNCOMMITTED_TAIL, |view| {
            agents(view).any(|agent| agent.program.is_some())
                && servers(view).all(|server| server.committed.version() == 1)
        }),
        ("the logs of version 1 end at different entries", bounds.old >= UNCOMMITTED_TAIL, |view| {
            let ends: BTreeSet<_> =
                servers(view).map(|server| server.replica.raft().log().last().index).collect();
            ends.len() > 1 && servers(view).all(|server| server.replica.raft().term().get() == 1)
        }),
        ("a program runs under the lease of the migration", bounds.renewals > 2, |view| {
            let mut leases = agents(view).filter_map(|agent| agent.program?.1[0]);
            leases.any(|lease| lease.duration() == UPGRADE_LEASE)
        }),
        ("a leader's migration is not committed yet", bounds.replicas > 1, |view| {
            servers(view).any(|server| server.replica.machine().is_some() && server.committed.version() == 1)
        }),
        ("only some replicas have migrated", bounds.replicas > 1, |view| {
            [1, 2].iter().all(|version| servers(view).any(|server| server.committed.version() == *version))
        }),
    ];
    for (name, _, holds) in witnesses.into_iter().filter(|(_, is_possible, _)| bounds.old > 0 && *is_possible)
    {
        cluster = cluster.sometimes(name, move |view| holds(view));
    }
    cluster.each_step("MigratesFirst", migrates_first).always("ReplicasAgree", replicas_agree)
}

fn migrates_first<R: Rules>(step: &Step<'_, Member<R>>) -> bool {
    let Some(server) = step.after.server() else { return true };
    let replies = step.performed.iter().any(|op| matches!(op, Op::Send { message: Message::Reply(..), .. }));
    server.replica.machine().is_none_or(|machine| machine.state().version() == 2)
        && (!replies || server.committed.version() == 2)
}

fn replicas_agree<R: Rules>(view: &View<'_, Member<R>, Past>) -> bool {
    servers(view).enumerate().all(|(place, one)| {
        let mut peers = servers(view).take(place);
        peers.all(|other| {
            one.replica.raft().commit() != other.replica.raft().commit() || one.committed == other.committed
        })
    })
}
