//! The promises of the election, as invariants. They judge what applications, peers and operators can see.

use std::collections::BTreeSet;
use std::time::Duration;

use althing::clock::Timing;
use althing::observe::{Cause, History, Step};
use althing::raft::Term;
use althing::raft::election::{self, Message as Vote};
use althing::raft::leadership::Timer::{Election, Grace, Hello, Lease, Silence, Standby, Wait};
use althing::raft::leadership::{Input, Message, Output, Rules};
use althing::{Event, Machine, NodeId, NodeSet, Op};
use althing_check::{Cell, Cluster};

use super::Bounds;
use super::mutants::Broken;
use super::voter::{ELECTION, HEARTBEAT, HELLO, QUORUM, Settings, Timer, Voter};
use crate::effects::{STRANGER, armed, event, has_write, outputs, sent, try_restart, try_step};

/// What the applications were told.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Told {
    leaders: BTreeSet<NodeId>,
    latest: Term,
    has_reused_token: bool,
    /// Each server, with each peer that has greeted it. Their hosts know each other's disks from then on.
    met: BTreeSet<(NodeId, NodeId)>,
}

impl<R: Rules> History<Voter<R>> for Told {
    fn observe(&mut self, step: &Step<'_, Voter<R>>) {
        if let Cause::Event(Event::Message { from, message: Message::Hello(_) | Message::Bootstrapped(_) }) =
            step.cause
            && !step.before.is_reconfigured()
            && !is_ignored(step)
        {
            self.met.insert((step.node, *from));
        }
        for op in step.performed {
            match op {
                Op::Output(Output::Elected(term)) => {
                    self.has_reused_token |= *term <= self.latest;
                    self.latest = *term;
                    self.leaders.insert(step.node);
                }
                Op::Output(Output::Deposed(_)) => _ = self.leaders.remove(&step.node),
                _ => {}
            }
        }
        if step.crashed || matches!(step.cause, Cause::Restart) {
            self.leaders.remove(&step.node);
        }
    }
}

/// The checker skips a step that changes nothing and has no effects, so a history must not react to it.
fn is_ignored<R: Rules>(step: &Step<'_, Voter<R>>) -> bool {
    !step.crashed && step.performed.is_empty() && step.before == step.after
}

pub(super) fn add<R: Rules>(
    cluster: Cluster<Voter<R>, Told>,
    bounds: Bounds,
    broken: Broken,
) -> Cluster<Voter<R>, Told> {
    let mut cluster = cluster
        .always("NoOverlap", |view| {
            let stopping = view.cells().filter(|cell| cell.timers.contains(&Timer::Stop));
            view.history().leaders.len() + stopping.count() <= 1
        })
        .always("TokensGrow", move |view| {
            let Told { has_reused_token, latest, .. } = view.history();
            !has_reused_token && !(1..=bounds.above.into()).contains(&latest.get())
        });
    if !broken.shows_overlap() && bounds.fast > 0 {
        cluster = super::failover::add(cluster, bounds);
    }
    if bounds.priorities > 0 {
        cluster = cluster.each_step("StepsDownForPriority", move |step| {
            super::priority::steps_down_for_priority(step, bounds)
        });
    }
    if bounds.priorities > 0 && bounds.resigns && bounds.begin == 2 && bounds.fast >= bounds.nodes {
        cluster = cluster.sometimes("a winner has heard a volunteer for ten timeouts", |view| {
            view.machines().any(|voter| voter.streak.is_long_enough())
        });
    }
    if !broken.shows_overlap() {
        cluster = cluster
            .each_node("OnlyCandidatesWin", |Cell { machine: it, .. }| it.is_campaigning || it.is_follower())
            .each_step("CandidatesStand", candidates_stand)
            .each_step("LeasesReported", leases_reported)
            .each_step("DeposedForCause", deposed_for_cause)
            .each_step("LeaseRunsFromRequest", lease_runs_from_request)
            .each_node("TimersRun", timers_run)
            .each_step("DurationsHold", move |step| {
                armed(step.performed).all(|it| has_its_duration(it, broken))
            })
            .each_node("RestartKeepsVotes", restart_keeps_votes)
            .each_step("PersistBeforeSend", persist_before_send)
            .each_step("SettingsCompared", move |step| settings_compared(step, bounds))
            .each_step("StrangersAreHarmless", strangers_are_harmless);
    }
    if bounds.differs == 0 {
        cluster = cluster.sometimes("the last term has a leader", move |view| {
            view.history().latest.get() >= u64::from(bounds.terms)
        });
    }
    if bounds.begin == 0 && bounds.outdated == 0 {
        // If a server later loses its disk, any voter that knew the old disk can then refuse it.
        cluster = cluster.always("KnownToAll", move |view| {
            view.machines().filter(|it| it.takes_part).map(Voter::id).all(|server| {
                let mut peers = NodeSet::first(bounds.nodes).without(server).iter();
                peers.all(|peer| view.history().met.contains(&(server, peer)))
            })
        });
    }
    if bounds.begin == 2 && bounds.nodes > 2 && bounds.terms > bounds.above + 1 {
        cluster = cluster.sometimes("a winner waits while its predecessor acts", |view| {
            view.machines().filter(|it| it.has_won()).count() == 2
                && view.history().leaders.contains(&NodeId::default())
        });
    }
    cluster
}

/// A candidate stands at each election timeout or standby, except at the first one after it has resigned.
fn candidates_stand<R: Rules>(step: &Step<'_, Voter<R>>) -> bool {
    let Step { before, after, .. } = step;
    let stands = after.term() > before.term() || sent(step.performed).next().is_some();
    step.crashed
        || !event(step).is_some_and(|it| *it == Event::Timer(ELECTION) || before.is_its_standby(it))
        || stands == (before.is_campaigning && !before.is_yielding && !before.has_won())
}

/// Each lease is reported with `Elected` and `Deposed`, which carry its term. `Deposed` never waits for a write.
fn leases_reported<R: Rules>(step: &Step<'_, Voter<R>>) -> bool {
    let before = event(step).and(step.before.server.lease()).map(|lease| lease.term);
    let after = step.after.server.lease().map(|lease| lease.term);
    let expected = before.map(Output::Deposed).into_iter().chain(after.map(Output::Elected));
    let told = outputs(step.performed).copied().filter(|it| !matches!(it, Output::Refused(_)));
    let end = step.performed.iter().position(|op| matches!(op, Op::Output(Output::Deposed(_))));
    (step.crashed || told.eq(expected.filter(|_| before != after)))
        && after.is_none_or(|term| step.after.has_won() && term == step.after.term())
        && end.is_none_or(|end| !has_write(&step.performed[..end]))
}

/// A winner steps down when it resigns, when its lease ends, or for a reason of the election. No input makes a follower forget it.
fn deposed_for_cause<R: Rules>(step: &Step<'_, Voter<R>>) -> bool {
    let Step { before, after, .. } = step;
    let stays = after.has_won() && after.server.lease() >= before.server.lease();
    match event(step) {
        None | Some(Event::Timer(QUORUM)) => true,
        Some(Event::Input(_)) if !before.has_won() => {
            before.server.election().leader() == after.server.election().leader()
        }
        Some(_) if !before.has_won() => true,
        Some(Event::Input(Input::Resign) | Event::Timer(Timer::Work)) => !after.has_won(),
        Some(Event::Timer(Timer::Server(Lease(it)))) if before.server.lease() == Some(*it) => {
            !after.has_won()
        }
        Some(Event::Message { message: Message::Election(it, _), .. }) if it.term() > before.term() => true,
        Some(Event::Message { message: Message::VolunteerWithPriority(..), .. }) => true, // See `StepsDownForPriority`.
        Some(_) => stays,
    }
}

/// The timer of a lease starts before the request leaves. Peers are asked at once, and a grant counts only for its request.
fn lease_runs_from_request<R: Rules>(step: &Step<'_, Voter<R>>) -> bool {
    let peers = usize::from(step.after.settings.voters) - 1;
    let asks_after_arming = step.performed.iter().enumerate().all(|(at, op)| {
        let Op::Arm(Timer::Server(Lease(renewal))) = op else { return true };
        let request = Message::Election(Vote::Heartbeat { term: renewal.term }, Some(*renewal));
        step.crashed || sent(&step.performed[at..]).filter(|(_, it)| **it == request).count() == peers
    });
    let new = step.after.server.lease().filter(|it| step.before.server.lease() != Some(*it) && peers > 0);
    asks_after_arming
        && new.is_none_or(|renewal| {
            let grant = Message::Election(Vote::HeartbeatReply { term: renewal.term }, Some(renewal));
            matches!(event(step), Some(Event::Message { message, .. }) if *message == grant)
        })
}

/// Each lease ends, and each server has the timers that get it further. No timer of a lease outlives its purpose.
fn timers_run<R: Rules>(Cell { machine: it, timers, .. }: &Cell<Voter<R>>) -> bool {
    let runs = |timer| timers.contains(&timer);
    let lease = it.server.lease();
    let is_current = |timer: &Timer| match *timer {
        Timer::Server(Lease(renewal)) => it.has_won() && renewal.term == it.term() && Some(renewal) >= lease,
        Timer::Server(Wait(term)) => it.has_won() && term == it.term() && lease.is_none(),
        _ => true,
    };
    timers.iter().all(is_current)
        && lease.is_none_or(|lease| runs(Timer::Server(Lease(lease))) && runs(HEARTBEAT))
        && runs(HELLO) == (!it.takes_part && !it.is_reconfigured())
        && runs(ELECTION) == (it.takes_part && !it.has_won())
        && runs(QUORUM) == (it.has_won() && it.settings.voters > 1)
}

/// The manual's times for a failover follow from these, for the shortest lease and for the longest.
fn has_its_duration(timer: Timer, broken: Broken) -> bool {
    let Timer::Server(timer) = timer else { return true };
    let tenths = match timer {
        Hello | Election(election::Timer::Heartbeat) => [1, 1],
        Election(election::Timer::Election) => [10, 20],
        Wait(_) | Silence(_) => [15, 15],
        Grace(_) => [3, 3],
        Standby(_) => [1, 2],
        _ => [10, 10],
    };
    [Duration::from_millis(10), Duration::from_hours(24)].into_iter().all(|lease| {
        let [shortest, longest] = tenths.map(|tenths| lease * tenths / 10);
        Timing::new(lease).is_ok_and(|timing| broken.duration(timer, timing) == (shortest..=longest))
    })
}

/// A restart keeps the term and the vote, and needs no second bootstrap.
fn restart_keeps_votes<R: Rules>(Cell { config, disk, machine: it, .. }: &Cell<Voter<R>>) -> bool {
    let kept = |it: &Voter<R>| (it.term(), it.server.election().vote(), it.takes_part);
    let restarted = try_restart::<Voter<R>>(config, disk);
    restarted.is_reconfigured() || kept(&restarted) == kept(it)
}

fn persist_before_send<R: Rules>(step: &Step<'_, Voter<R>>) -> bool {
    step.sends().all(|(disk, ..)| disk == step.after.durable())
}

/// A server whose settings differ from its disk's or a peer's says so, and names both. It does nothing else then.
fn settings_compared<R: Rules>(step: &Step<'_, Voter<R>>, bounds: Bounds) -> bool {
    let Step { before, after, .. } = step;
    let is_unmoved = step.performed.is_empty() && before.server.election() == after.server.election();
    let witness = match event(step) {
        None => Some(step.node),
        Some(_) if before.is_reconfigured() => return is_unmoved,
        Some(_) if before.takes_part => None,
        Some(Event::Message { message, .. })
            if !matches!(message, Message::Hello(_) | Message::Bootstrapped(_)) =>
        {
            return is_unmoved;
        }
        Some(Event::Message { from, .. }) => Some(*from).filter(|it| it.get() < after.settings.voters.into()),
        Some(_) => None,
    };
    let Some(witness) = witness.filter(|node| Settings::first(bounds, *node) != after.settings) else {
        return !outputs(step.performed).any(|it| matches!(it, Output::Refused(_)));
    };
    let [Op::Output(Output::Refused(error))] = step.performed else { return step.crashed };
    error.to_string().split_once(&format!("server {}", witness.get())).is_some_and(|(ours, theirs)| {
        names(ours, after.settings) && names(theirs, Settings::first(bounds, witness))
    })
}

fn names(text: &str, Settings { voters, timing, above }: Settings) -> bool {
    let parts =
        [format!("{:?}", NodeSet::first(voters)), format!("{:?}", timing.lease()), format!("above {above}")];
    parts.iter().all(|part| text.contains(part))
}

/// The same message would change nothing if it came from a stranger, or from a second process with the receiver's id.
/// Only a stranger's greeting gets an answer, so that it learns of its mistake.
fn strangers_are_harmless<R: Rules>(step: &Step<'_, Voter<R>>) -> bool {
    let Some(&Event::Message { message, .. }) = event(step) else { return true };
    [STRANGER, step.node].into_iter().all(|from| {
        let (after, ops) = try_step(step.before, Event::Message { from, message });
        let is_answered = from == STRANGER && after.takes_part && matches!(message, Message::Hello(_));
        after.server == step.before.server
            && match ops[..] {
                [] => !is_answered,
                [Op::Send { to: STRANGER, message: Message::Bootstrapped(_) }] => is_answered,
                _ => false,
            }
    })
}
