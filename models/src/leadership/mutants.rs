//! Deliberate bugs of the election with leases, each with the invariant that must catch it.

use std::ops::RangeInclusive;
use std::time::Duration;

use althing::clock::Timing;
use althing::quorum::is_majority;
use althing::raft::leadership::Timer::{Election, Grace, Lease, Silence, Wait};
use althing::raft::leadership::{self, Disk, Input, Leadership, Message, Output, Renewal, Rules, Settings};
use althing::raft::{Published, Term, election};
use althing::{Event, NodeId, NodeSet, Op};
use althing_check::{Missing, Mutation, Tamper};

use super::failover::{ALONE, HAND_OVER, RESTART, TAKEOVER};
use super::voter::{ELECTION, Timer, Voter};
use super::{Bounds, HALF_ROLLED_OUT, NO_RENEWAL, RESIGNS_ALONE, THREE_MEET, TWO, TWO_MEET};
use crate::effects::{STRANGER, without};

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum Broken {
    Nothing,
    GrantCounts,
    IsGranted,
    Agrees,
    IsBootstrapped,
    MaySkipBootstrap,
    /// `agrees` again, for a mutant that has all invariants.
    AgreesWithDisk,
    BreaksSilence,
    IsVacant,
    Outranks,
    IsSteady,
    MayHandOver,
    HandOverCovers,
    /// No rule: the wait is 1 % too short.
    Wait,
    // These break no rule either. The host has a wrong duration, or passes on a wrong event.
    NoWait,
    Timeout,
    Resignation,
    Heartbeat,
    Sender,
    Silence,
    FirstSilence,
    Grace,
    OldVacancy,
}

impl Broken {
    /// A replay stops at the first violation. These mutants have no invariants on single steps, so that their traces get to
    /// the overlap.
    pub(super) fn shows_overlap(self) -> bool {
        matches!(self, Self::Wait | Self::IsGranted | Self::GrantCounts | Self::Agrees)
            || MUTANTS.iter().any(|it| it.broken == self && it.bounds.fast > 0 && it.expected == "NoOverlap")
    }

    pub(super) fn duration(self, timer: leadership::Timer, timing: Timing) -> RangeInclusive<Duration> {
        let (shortest, longest) = timer.duration(timing).into_inner();
        match (self, timer) {
            (Self::Wait, Wait(_)) | (Self::Silence, Silence(_)) | (Self::Grace, Grace(_)) => {
                shortest * 99 / 100..=longest
            }
            (Self::NoWait, Wait(_)) | (Self::FirstSilence, Silence(Renewal { number: 0, .. })) => {
                Duration::ZERO..=longest
            }
            (Self::Timeout, Election(election::Timer::Election)) => shortest..=longest * 2,
            _ => shortest..=longest,
        }
    }

    pub(super) fn distort<R: Rules>(self, event: Event<Leadership<R>>, term: Term) -> Event<Leadership<R>> {
        match (self, event) {
            (Self::Resignation, Event::Input(Input::Resign)) => Event::Input(Input::Campaign),
            (Self::Heartbeat, Event::Timer(Election(election::Timer::Heartbeat))) => {
                Event::Timer(Election(election::Timer::Quorum))
            }
            (Self::Sender, Event::Message { from: STRANGER, message }) => {
                Event::Message { from: NodeId::default(), message }
            }
            (Self::OldVacancy, Event::Message { from, message: Message::Vacant(_) }) => {
                Event::Message { from, message: Message::Vacant(term) }
            }
            (_, event) => event,
        }
    }
}

impl Missing for Broken {
    const NOTHING: Self = Self::Nothing;
}

impl Rules for Broken {
    fn grant_counts(&self, granted: Renewal, pending: Renewal) -> bool {
        *self == Self::GrantCounts || Published.grant_counts(granted, pending)
    }

    fn is_granted(&self, grants: NodeSet, voters: NodeSet) -> bool {
        *self == Self::IsGranted || Published.is_granted(grants, voters)
    }

    fn agrees(&self, ours: Settings, theirs: Settings) -> bool {
        matches!(self, Self::Agrees | Self::AgreesWithDisk) || Published.agrees(ours, theirs)
    }

    fn may_skip_bootstrap(&self, witness: NodeId, own: NodeId) -> bool {
        *self == Self::MaySkipBootstrap || Published.may_skip_bootstrap(witness, own)
    }

    fn breaks_silence(&self, granted: Renewal, latest: Renewal) -> bool {
        let is_renewal = granted.term == latest.term && latest.number > 0;
        !(*self == Self::BreaksSilence && is_renewal) && Published.breaks_silence(granted, latest)
    }

    fn outranks(&self, volunteer: u8, leader: u8) -> bool {
        *self == Self::Outranks && volunteer == leader || Published.outranks(volunteer, leader)
    }

    fn is_steady(&self, timeouts: u8) -> bool {
        *self == Self::IsSteady && timeouts > 0 || Published.is_steady(timeouts)
    }

    fn is_vacant(&self, reporters: NodeSet, voters: NodeSet) -> bool {
        *self == Self::IsVacant && !reporters.is_empty() || Published.is_vacant(reporters, voters)
    }

    fn may_hand_over(&self, latest: Renewal) -> bool {
        *self == Self::MayHandOver || Published.may_hand_over(latest)
    }

    fn hand_over_covers(&self, resigned: Term, granted: Term) -> bool {
        *self == Self::HandOverCovers || Published.hand_over_covers(resigned, granted)
    }

    fn is_bootstrapped(&self, agreed: NodeSet, voters: NodeSet) -> bool {
        *self == Self::IsBootstrapped && is_majority(agreed, voters)
            || Published.is_bootstrapped(agreed, voters)
    }
}

fn sends_first(mut ops: Vec<Op<Voter<Broken>>>) -> Vec<Op<Voter<Broken>>> {
    ops.sort_by_key(|op| !matches!(op, Op::Send { .. }));
    ops
}

pub(super) type Mutant = Mutation<Bounds, Broken, Voter<Broken>>;

pub(super) const MUTANTS: &[Mutant] = &[
    Mutant::of_rules(
        "winner-waits-too-briefly",
        "a new leader's wait is too short for the drift",
        Broken::Wait,
        "NoOverlap",
        NO_RENEWAL,
    ),
    Mutant::of_host(
        "leader-stops-late",
        "the host takes more than a quarter of the lease to stop a leader",
        || Tamper { tardy: |timer| matches!(timer, Timer::Server(Lease(_))).into(), ..Tamper::default() },
        "NoOverlap",
        NO_RENEWAL,
    ),
    Mutant::of_rules(
        "leader-renews-alone",
        "a lease needs no majority (is_granted)",
        Broken::IsGranted,
        "NoOverlap",
        Bounds::DEFAULT,
    ),
    Mutant::of_rules(
        "old-grant-renews",
        "the grant of an earlier request renews a lease (grant_counts)",
        Broken::GrantCounts,
        "NoOverlap",
        Bounds { heartbeats: 2, ..Bounds::DEFAULT },
    ),
    Mutant::of_rules(
        "voters-may-differ",
        "servers accept peers that have other voters (agrees)",
        Broken::Agrees,
        "NoOverlap",
        HALF_ROLLED_OUT,
    ),
    Mutant::of_rules(
        "majority-bootstraps",
        "a majority starts a new cluster without the others (is_bootstrapped)",
        Broken::IsBootstrapped,
        "NoOverlap",
        HALF_ROLLED_OUT,
    ),
    Mutant::of_rules(
        "one-peer-bootstraps",
        "a server with an empty disk votes on the word of one peer (may_skip_bootstrap)",
        Broken::MaySkipBootstrap,
        "KnownToAll",
        THREE_MEET,
    ),
    Mutant::of_host(
        "leader-loses-disk",
        "the host restarts a server with an empty disk",
        || Tamper { reads: |_| Disk::default(), ..Tamper::default() },
        "TokensGrow",
        Bounds { nodes: 1, crashes: 1, ..NO_RENEWAL },
    ),
    Mutant::of_rules(
        "single-voter-never-waits",
        "a single voter leads again while its last work still stops",
        Broken::NoWait,
        "NoOverlap",
        RESIGNS_ALONE,
    ),
    Mutant::of_rules(
        "resignation-ignored",
        "a server that has resigned goes on",
        Broken::Resignation,
        "OnlyCandidatesWin",
        RESIGNS_ALONE,
    ),
    Mutant::of_host(
        "candidate-never-stands",
        "the host drops election timeouts",
        || Tamper { ignores: |_, event| *event == Event::Timer(ELECTION), ..Tamper::default() },
        "CandidatesStand",
        TWO_MEET,
    ),
    Mutant::of_host(
        "leader-not-told",
        "the application never hears that its lease has ended",
        || Tamper {
            performs: |ops| without(ops, |op| matches!(op, Op::Output(Output::Deposed(_)))),
            ..Tamper::default()
        },
        "LeasesReported",
        TWO,
    ),
    Mutant::of_rules(
        "healthy-leader-deposed",
        "a leader checks its quorum when it should send a heartbeat",
        Broken::Heartbeat,
        "DeposedForCause",
        TWO_MEET,
    ),
    Mutant::of_host(
        "lease-starts-late",
        "the host asks for a lease before it starts the timer",
        || Tamper { performs: sends_first, ..Tamper::default() },
        "LeaseRunsFromRequest",
        TWO_MEET,
    ),
    Mutant::of_host(
        "lease-without-end",
        "the host starts no timer for a lease",
        || Tamper {
            performs: |ops| without(ops, |op| matches!(op, Op::Arm(Timer::Server(Lease(_))))),
            ..Tamper::default()
        },
        "TimersRun",
        TWO_MEET,
    ),
    Mutant::of_rules(
        "slow-failover",
        "an election timeout can take twice as long",
        Broken::Timeout,
        "DurationsHold",
        TWO_MEET,
    ),
    Mutant::of_host(
        "voter-stores-nothing",
        "the host drops all writes",
        || Tamper { performs: |ops| without(ops, |op| matches!(op, Op::Write(_))), ..Tamper::default() },
        "RestartKeepsVotes",
        TWO_MEET,
    ),
    Mutant::of_host(
        "voter-answers-first",
        "the host sends before it writes",
        || Tamper { performs: sends_first, ..Tamper::default() },
        "PersistBeforeSend",
        TWO_MEET,
    ),
    Mutant::of_rules(
        "settings-may-change",
        "a server restarts with another lease than its disk has (agrees)",
        Broken::AgreesWithDisk,
        "SettingsCompared",
        Bounds { reconfigures: 1, crashes: 1, ..TWO_MEET },
    ),
    Mutant::of_rules(
        "stranger-counts",
        "the host takes a stranger for a voter",
        Broken::Sender,
        "StrangersAreHarmless",
        TWO_MEET,
    ),
    Mutant::of_rules(
        "silence-too-short",
        "a voter's silence is too short for the drift",
        Broken::Silence,
        "NoOverlap",
        Bounds { heartbeats: 0, ..TAKEOVER },
    ),
    Mutant::of_rules(
        "silence-from-first-grant",
        "a renewal does not restart the silence (breaks_silence)",
        Broken::BreaksSilence,
        "NoOverlap",
        ALONE,
    ),
    Mutant::of_rules(
        "restart-forgets-grant",
        "a voter reports a vacancy right after its start",
        Broken::FirstSilence,
        "NoOverlap",
        RESTART,
    ),
    Mutant::of_rules(
        "one-vacancy-ends-wait",
        "a winner trusts its own silence (is_vacant)",
        Broken::IsVacant,
        "NoOverlap",
        TAKEOVER,
    ),
    Mutant::of_rules(
        "grace-too-short",
        "the wait after a resignation is too short for the drift",
        Broken::Grace,
        "NoOverlap",
        HAND_OVER,
    ),
    Mutant::of_rules(
        "waiting-winner-hands-over",
        "a winner hands over before its own wait has ended (may_hand_over)",
        Broken::MayHandOver,
        // The overlap needs three voters and three terms, where the shortest run takes minutes to find.
        "LeaderHandsOver",
        ALONE,
    ),
    Mutant::of_rules(
        "old-hand-over-counts",
        "a hand-over also ends the wait for a later lease (hand_over_covers)",
        Broken::HandOverCovers,
        "NoOverlap",
        ALONE,
    ),
    Mutant::of_rules(
        "old-vacancy-counts",
        "the host takes a vacancy of any term for the current one",
        Broken::OldVacancy,
        "VacancyEndsWait",
        TAKEOVER,
    ),
    Mutant::of_host(
        "silence-never-starts",
        "the host starts no timer for a silence",
        || Tamper {
            performs: |ops| without(ops, |op| matches!(op, Op::Arm(Timer::Server(Silence(_))))),
            ..Tamper::default()
        },
        "SilenceRuns",
        ALONE,
    ),
    Mutant::of_host(
        "vacancy-not-reported",
        "the host sends no report of a vacancy",
        || Tamper {
            performs: |ops| without(ops, |op| matches!(op, Op::Send { message: Message::Vacant(_), .. })),
            ..Tamper::default()
        },
        "FollowersReport",
        TAKEOVER,
    ),
    Mutant::of_host(
        "stop-not-announced",
        "the successor never hears that the work has stopped",
        || Tamper {
            performs: |ops| without(ops, |op| matches!(op, Op::Send { message: Message::Stopped(_), .. })),
            ..Tamper::default()
        },
        "LeaderHandsOver",
        HAND_OVER,
    ),
    Mutant::of_host(
        "successor-never-stands",
        "the host drops the news of a resignation",
        || Tamper {
            ignores: |_, event| matches!(event, Event::Message { message: Message::Resigned { .. }, .. }),
            ..Tamper::default()
        },
        "SuccessorStands",
        HAND_OVER,
    ),
];
