//! The properties of a replicated log: invariants, witnesses, and recovery once faults end.

use althing::node::NodeSet;
use althing::raft::election::Timer;
use althing::raft::invariants::{self, Chronicle, Member};
use althing::raft::{Index, Message, Raft, Rules};

use althing_check::{Cluster, MAX_NODES, Recovery, Scene, View};

use super::{Bounds, Content, Server, liveness};

fn members<'a, R: Rules>(view: &View<'a, Server<R>, Chronicle>) -> Vec<Member<'a, Content, R>> {
    view.cells().map(|cell| Member { server: &cell.machine, disk: &cell.disk }).collect()
}

pub(super) fn invariants<R: Rules>(cluster: Cluster<Server<R>, Chronicle>) -> Cluster<Server<R>, Chronicle> {
    cluster
        .always("ElectionSafety", |view| invariants::election_safety(view.history()))
        .each_step("VoteOnce", invariants::vote_once)
        .always("LeaderIsElected", |view| invariants::leader_is_elected(&members(view), view.history()))
        .always("PreVoteEarned", |view| invariants::pre_vote_earned(view.history()))
        .each_step("LeaderAppendOnly", invariants::leader_append_only)
        .always("CreatedByLeader", |view| invariants::created_by_leader(&members(view), view.history()))
        .always("LogMatching", |view| invariants::log_matching(&members(view)))
        .always("LeaderCompleteness", |view| invariants::leader_completeness(&members(view), view.history()))
        .always("StateMachineSafety", |view| invariants::state_machine_safety(&members(view), view.history()))
        .always("CommittedOnQuorum", |view| invariants::committed_on_quorum(&members(view), view.history()))
        .each_step("CommitsOwnTerm", invariants::commits_own_term)
        .each_step("Monotonic", invariants::monotonic)
        .each_node("Ordering", |node| invariants::ordering(&node.machine))
        .each_step("PersistBeforeSend", invariants::persist_before_send)
        .always("Progress", |view| invariants::progress(&members(view)))
        .each_node("MembershipInLog", |node| invariants::membership_in_log(&node.machine))
        .always("MembershipPath", |view| invariants::membership_path(&members(view), view.history()))
        .each_step("MembersStand", invariants::members_stand)
        .each_step("JournalIsReadable", invariants::journal_is_readable)
        .each_step("SnapshotIsExact", invariants::snapshot_is_exact)
        .each_node("LeaderIsVoter", |node| invariants::leader_is_voter(&node.machine))
        .each_step("LeavesSuccessor", invariants::leaves_successor)
        .each_step("HandsOverAll", invariants::hands_over_all)
        .each_step("QuietTransfer", invariants::quiet_transfer)
        .each_step("LeadsOn", invariants::leads_on)
        .each_step("HeartbeatsReachAll", invariants::heartbeats_reach_all)
        .each_step("HeartbeatReassures", invariants::heartbeat_reassures)
        .each_step("RefusesWithReason", invariants::refuses_with_reason)
        .each_step("TellsLeader", invariants::tells_leader)
        .each_node("TimersRun", |node| invariants::timers_run(&node.machine, &node.timers))
        .always("LinearizableRead", |view| invariants::linearizable_read(view.history()))
        .each_step("ReadAsksAnew", invariants::read_asks_anew)
        .each_step("NoSurprise", invariants::no_surprise)
        .always("LeaderStickiness", |view| invariants::leader_stickiness(view.history()))
        .always("CheckQuorum", |view| invariants::check_quorum(view.history()))
        .recoverable("Recoverability", recovery())
}

/// Adds the witnesses: situations that must occur within these bounds. Otherwise, an invariant might hold only because
/// nothing happens.
pub(super) fn witnesses<R: Rules>(
    mut cluster: Cluster<Server<R>, Chronicle>,
    bounds: &Bounds,
) -> Cluster<Server<R>, Chronicle> {
    let (nodes, terms, log) = (bounds.nodes, bounds.terms, bounds.log);
    if terms == 0 {
        return cluster;
    }
    cluster = cluster
        .sometimes("a leader", |view| view.machines().any(Raft::is_leader))
        .sometimes("an entry is committed", |view| !view.history().committed().is_empty());
    if nodes == 1 {
        return cluster;
    }
    if bounds.heartbeats || bounds.prompt_commit || log > 1 {
        cluster = cluster.sometimes("a follower commits", |view| {
            view.machines().any(|server| !server.is_leader() && server.commit() > Index::default())
        });
    }
    if terms > 1 {
        cluster = cluster.sometimes("leaders commit in two terms", |view| {
            let by = view.history().committed().iter().map(|entry| entry.by);
            by.clone().min() != by.max()
        });
    }
    if terms > 1 && nodes > 2 && bounds.voters == 0 && bounds.candidates != 1 {
        cluster = cluster.sometimes("logs differ", logs_differ);
    }
    if log > 1 {
        cluster = cluster.sometimes("a command is committed", |view| {
            view.machines().any(|server| server.log().commands(Index::default(), server.commit()).count() > 0)
        });
    }
    if bounds.compactions && nodes > 2 {
        cluster = cluster.sometimes("a snapshot is offered", |view| {
            view.messages().any(|message| matches!(message, Message::Snapshot { .. }))
        });
    }
    if bounds.reads > 0 {
        cluster = cluster.sometimes("a read waits", |view| view.history().reads() > 0);
    }
    if bounds.reads > 0 && terms > 1 && nodes > 2 {
        cluster = cluster.sometimes("a read waits at a deposed leader", |view| {
            let by = view.history().committed().last().map(|entry| entry.by);
            view.machines().any(|server| has_reads(server) && by > Some(server.term()))
        });
    }
    if bounds.transfers && terms > 1 {
        cluster = cluster.sometimes("a server is told to stand", |view| {
            view.messages().any(|message| matches!(message, Message::TimeoutNow { .. }))
        });
    }
    if bounds.change > 0 && bounds.change != bounds.initial() {
        cluster = cluster.sometimes("two memberships at once", |view| {
            view.machines().any(|server| server.membership().is_joint())
        });
    }
    if bounds.change > 0 {
        cluster = cluster.sometimes("a change completes", |view| {
            view.machines().any(|server| {
                server.membership_index() > Index::default()
                    && !server.membership().is_joint()
                    && server.membership_index() <= server.commit()
            })
        });
    }
    cluster
}

fn has_reads<R: Rules>(server: &Server<R>) -> bool {
    server.leading().is_some_and(|leading| leading.reads().tokens().count() > 0)
}

fn logs_differ<R: Rules>(view: &Scene<'_, Server<R>, Chronicle>) -> bool {
    let terms = |index: u64| {
        let logs = view.machines().filter_map(move |server| server.log().term_at(Index::new(index)));
        (logs.clone().min(), logs.max())
    };
    (1..=8).map(terms).any(|(least, most)| least != most)
}

/// Once faults end, the servers take turns at timing out first, until the cluster has recovered: all members
/// follow one leader and have the same log, which is committed completely. No membership change, transfer or
/// read may be left unfinished. That may take up to 54 rounds.
pub fn recovery<R: Rules>() -> Recovery<Server<R>> {
    Recovery {
        // Each server gets three turns of two rounds. In the first round it may only learn the current term.
        // If another server's turn came next, that would start a newer term.
        rounds: 6 * MAX_NODES,
        schedule: |round, nodes| {
            let turn = round / 2 % usize::from(nodes.len());
            let first = nodes.iter().nth(turn).map_or(NodeSet::EMPTY, NodeSet::only);
            vec![
                (Timer::Lease, nodes),
                (Timer::Election, first),
                (Timer::Heartbeat, nodes),
                (Timer::Heartbeat, nodes),
                (Timer::Quorum, nodes),
            ]
        },
        answers: |_| None,
        goal: has_recovered,
    }
}

fn has_recovered<R: Rules>(servers: &[&Server<R>]) -> bool {
    let is_done = |leader: &Server<R>| {
        liveness::commits(leader)
            && liveness::has_caught_up(leader, servers)
            && !leader.membership().is_joint()
    };
    liveness::leader(servers).is_some_and(is_done) && !servers.iter().any(|server| is_busy(server))
}

/// Whether a read or a transfer is unfinished.
pub(super) fn is_busy<R: Rules>(server: &Server<R>) -> bool {
    has_reads(server) || server.leading().is_some_and(|leading| leading.transfer().is_some())
}
