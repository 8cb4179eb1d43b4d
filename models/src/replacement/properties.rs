//! The promises of a replacement, as invariants.

use std::collections::{BTreeMap, BTreeSet};

use althing::observe::{History, Step};
use althing::raft::Term;
use althing::raft::leadership::{Message, Output};
use althing::roster::{Folder, Roster, Verdict};
use althing::{Event, NodeId, NodeSet};
use althing_check::{Cell, Cluster, View};

use super::Bounds;
use super::process::{HELLO, Packet, Process, Rules, Timer};
use crate::effects::{STRANGER, event, outputs, sent, try_restart};

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Elections {
    winners: BTreeSet<(Term, NodeId)>,
    latest_token: Term,
    has_reused_token: bool,
}

impl<R: Rules> History<Process<R>> for Elections {
    fn observe(&mut self, step: &Step<'_, Process<R>>) {
        if step.after.has_won() {
            self.winners.insert((step.after.term(), step.node));
        }
        for output in outputs(step.performed) {
            if let Output::Elected(token) = *output {
                self.has_reused_token |= token <= self.latest_token;
                self.latest_token = token;
            }
        }
    }
}

pub(super) fn add<R: Rules>(
    cluster: Cluster<Process<R>, Elections>,
    bounds: Bounds,
) -> Cluster<Process<R>, Elections> {
    let mut cluster = cluster
        .always("OneWinner", |view| view.history().winners.iter().is_sorted_by(|a, b| a.0 < b.0))
        .always("OldFolderRefused", old_folder_refused)
        .each_step("VerdictsHold", |step| {
            verdicts_hold(step) && other_meetings_hold(step) && awaits_all_peers(step)
        })
        .each_step("OutsidersAreHarmless", outsiders_are_harmless)
        .each_step("RecoveryAnswered", recovery_answered)
        .each_step("RepliesCounted", |step| replies_counted(step) && awaits_no_more(step))
        .each_node("RestartKeepsAll", restart_keeps_all);
    if !bounds.differs {
        cluster = cluster.sometimes("the last replacement takes part", |view| {
            view.machines().filter(|it| it.folder.generation > 0).last().is_some_and(|it| it.takes_part)
        });
    }
    if bounds.leases > 0 {
        cluster = cluster
            .always("NoOverlap", |view| view.machines().filter(|it| it.server.lease().is_some()).count() <= 1)
            .always("TokensGrow", |view| !view.history().has_reused_token);
    }
    if bounds.leases > 0 && bounds.candidates > 0 {
        cluster = cluster.sometimes("the last term has a lease", move |view| {
            view.history().latest_token.get() >= bounds.terms.into()
        });
    }
    cluster
}

/// Once another folder of its voter takes part, a folder that is not newer has nobody left to elect a leader with.
fn old_folder_refused<R: Rules>(view: &View<'_, Process<R>, Elections>) -> bool {
    let active = || view.machines().filter(|it| it.takes_part);
    let is_retired = |old: &&Process<R>| {
        active().any(|it| {
            it.voter == old.voter && it.node != old.node && it.folder.generation >= old.folder.generation
        })
    };
    active()
        .filter(is_retired)
        .all(|old| !active().any(|it| it.node != old.node && it.knows(old.node) && old.knows(it.node)))
}

/// The peer of a handshake, its voter and its roster.
fn handshake<R: Rules>(step: &Step<'_, Process<R>>) -> Option<(NodeId, NodeId, BTreeMap<NodeId, Folder>)> {
    let Event::Message { from, message: Packet::Roster(theirs) } = event(step)? else { return None };
    step.before
        .is_online
        .then(|| (*from, step.before.bounds.identity(*from).0, theirs.iter().copied().collect()))
}

/// A message that the server gets to see, and the node that has sent it.
pub(super) fn delivery<R: Rules>(step: &Step<'_, Process<R>>) -> Option<(NodeId, Message)> {
    let &Event::Message { from, message: Packet::Server(message) } = event(step)? else { return None };
    (step.before.is_online && step.before.knows(from) && !step.crashed).then_some((from, message))
}

/// A host uses a connection only to a stored folder. It stops exactly when its peer names a rival that is not older.
fn verdicts_hold<R: Rules>(step: &Step<'_, Process<R>>) -> bool {
    let Step { before, after, .. } = step;
    let Some((from, peer, theirs)) = handshake(step) else { return true };
    let own = before.folder;
    let rival = theirs.get(&before.voter).filter(|it| **it != own && it.generation >= own.generation);
    let is_first_meeting = !before.roster.known().contains_key(&peer);
    match before.roster.clone().meet(peer, &theirs, true) {
        Verdict::Admitted => rival.is_none() && after.knows(from) && !after.roster.awaited().contains(peer),
        Verdict::Pending => rival.is_none() && is_first_meeting && !after.roster.awaited().is_empty(),
        Verdict::Displaced(by) => rival == Some(&by) && (is_first_meeting || before.knows(from)),
        _ => !is_first_meeting && !before.knows(from) && after == before,
    }
}

/// The model has no incoming connections, strangers, first meetings or groups of two. So this repeats each handshake in those cases.
fn other_meetings_hold<R: Rules>(step: &Step<'_, Process<R>>) -> bool {
    let Some((from, peer, theirs)) = handshake(step) else { return true };
    let &Process { voter, folder: own, ref roster, bounds, .. } = step.before;
    let folder = theirs[&peer];
    let has_rival = theirs.get(&voter).is_some_and(|it| *it != own && it.generation >= own.generation);
    let is_plain = own.generation == 0 && !has_rival;

    // An incoming connection is admitted only if its folder is already known.
    let caller = roster.clone().meet(peer, &theirs, false) == Verdict::Admitted;

    // A first folder admits whoever answers at a peer's address. A replacement never trusts a single peer, even if it has no other.
    let pair = NodeSet::only(voter).with(peer);
    let new_folder_admits = |voters: NodeSet| {
        let shown = theirs.iter().filter(|(node, _)| voters.contains(**node)).map(|(node, it)| (*node, *it));
        Roster::new(voter, voters, [(voter, own)].into()).meet(peer, &shown.collect(), true)
            == Verdict::Admitted
    };

    // Among first folders, a stranger gets an answer, so that it learns of its mistake. It has only one folder, too.
    let mut copy = roster.clone();
    let mut admits_stranger = |folder| {
        let shown = theirs.clone().into_iter().chain([(STRANGER, folder)]);
        copy.meet(STRANGER, &shown.collect(), false) == Verdict::Admitted
    };

    caller == (step.before.knows(from) && !has_rival)
        && [pair, NodeSet::first(bounds.voters)].into_iter().all(|it| new_folder_admits(it) == is_plain)
        && admits_stranger(folder) == (is_plain && folder.generation == 0)
        && (folder.generation > 0 || !admits_stranger(Folder::new(99, 0)))
}

/// A folder that has met nobody names all other voters to its operator.
fn awaits_all_peers<R: Rules>(step: &Step<'_, Process<R>>) -> bool {
    let Process { voter, ref roster, bounds, .. } = *step.after;
    let comes_online = matches!(event(step), Some(Event::Timer(Timer::Dial))) && !step.before.is_online;
    // A wiped folder stores each peer that it meets, and so may restart with some of them.
    let has_met_nobody = comes_online && roster.known().len() == 1;
    !has_met_nobody || roster.awaited() == NodeSet::first(bounds.voters).without(voter)
}

/// The same handshake would neither change nor stop a voter if it came from a mere caller, from a known id of another group,
/// or from a process that is no voter.
fn outsiders_are_harmless<R: Rules>(step: &Step<'_, Process<R>>) -> bool {
    let Some((_, peer, theirs)) = handshake(step) else { return true };
    let roster = &step.before.roster;
    let is_harmless = |sender, shown: &BTreeMap<_, _>, has_dialled| {
        let mut copy = roster.clone();
        let verdict = copy.meet(sender, shown, has_dialled);
        !matches!(verdict, Verdict::Displaced(_)) && copy.show(peer) == roster.show(peer)
    };
    let foreign = NodeSet::first(step.before.bounds.voters).iter().map(|it| (it, Folder::new(99, 9)));
    let with_stranger = theirs.clone().into_iter().chain([(STRANGER, theirs[&peer])]);
    is_harmless(peer, &theirs, false)
        && is_harmless(peer, &BTreeMap::new(), true)
        && is_harmless(STRANGER, &with_stranger.collect(), true)
        && (!roster.known().contains_key(&peer) || is_harmless(peer, &foreign.collect(), true))
}

/// A server tells its term if and only if it takes part.
fn recovery_answered<R: Rules>(step: &Step<'_, Process<R>>) -> bool {
    let Some((from, Message::Recover(asked))) = delivery(step) else { return true };
    let told = sent(step.performed).find_map(|(to, packet)| match *packet {
        Packet::Server(Message::RecoverReply { generation, term, .. }) if to == from => {
            Some((generation, term))
        }
        _ => None,
    });
    told == step.before.takes_part.then_some((asked, step.before.term()))
}

/// A reply to this folder ends the wait for its sender. One with other settings is reported instead.
fn replies_counted<R: Rules>(step: &Step<'_, Process<R>>) -> bool {
    let Step { before, after, .. } = step;
    let Some((from, Message::RecoverReply { generation, .. })) = delivery(step) else { return true };
    let bounds = before.bounds;
    let is_reported = outputs(step.performed).any(|it| matches!(it, Output::Refused(_)));
    if before.takes_part {
        after == before && step.performed.is_empty()
    } else if bounds.differs && step.node == bounds.replacement() {
        after == before && is_reported
    } else {
        let awaited = after.server.awaited();
        !is_reported
            && awaited.is_empty() == after.takes_part
            && (generation != before.folder.generation || !awaited.contains(bounds.identity(from).0))
    }
}

/// A recovery names all voters that it waits for from the start, so no reply adds one.
fn awaits_no_more<R: Rules>(step: &Step<'_, Process<R>>) -> bool {
    let awaited = step.before.server.awaited();
    delivery(step).is_none() || step.after.server.awaited().iter().all(|voter| awaited.contains(voter))
}

/// A restart keeps the roster, the term and the vote. It repeats a recovery if and only if that was not complete.
fn restart_keeps_all<R: Rules>(Cell { config, disk, machine: it, timers, .. }: &Cell<Process<R>>) -> bool {
    let kept =
        |it: &Process<R>| (it.roster.known().clone(), it.term(), it.server.election().vote(), it.takes_part);
    let (node, bounds, rules) = *config;
    // The settings are stored, too, so another lease is refused.
    let changed = (node, Bounds { differs: !bounds.differs, ..bounds }, rules);
    kept(&try_restart(config, disk)) == kept(it)
        && timers.contains(&HELLO) != it.takes_part
        && (node != bounds.replacement() || !try_restart::<Process<R>>(&changed, disk).takes_part)
}
