//! Deliberate bugs of a replacement, each with the invariant that must catch it.

use std::collections::BTreeMap;

use althing::raft::leadership::{self, Message, Output};
use althing::raft::{Ballot, Published, Term};
use althing::roster::{self, Folder};
use althing::{NodeId, NodeSet, Op};
use althing_check::{Missing, Mutation, Tamper};

use super::process::{Packet, Process, Rules, Write};
use super::{Bounds, LOST_GRANT, LOST_VOTE, OTHER_LEASE, PLAIN, RETIRED_RETURNS, TWICE, TWINS, TWO_AT_ONCE};
use crate::effects::without;

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum Broken {
    Nothing,
    ReplyCounts,
    IsRecovered,
    RecoveredVote,
    RecoveredTerm,
    Silence,
    IsCurrent,
    Supersedes,
    IsNew,
    Believes,
    IsWelcome,
    RostersAgree,
    IsUnanimous,
}

impl Missing for Broken {
    const NOTHING: Self = Self::Nothing;
}

impl Rules for Broken {
    type OfRoster = Self;

    fn of_roster(self) -> Self {
        self
    }

    fn is_hasty(self) -> bool {
        self == Self::Silence
    }
}

impl leadership::Rules for Broken {
    fn reply_counts(&self, asked_by: u32, generation: u32) -> bool {
        *self == Self::ReplyCounts || Published.reply_counts(asked_by, generation)
    }

    fn is_recovered(&self, replied: NodeSet, peers: NodeSet) -> bool {
        *self == Self::IsRecovered || Published.is_recovered(replied, peers)
    }

    fn recovered_ballot(&self, latest: Term, own: NodeId) -> Ballot {
        match self {
            Self::RecoveredVote => Ballot { term: latest, vote: None },
            Self::RecoveredTerm => Ballot::default(),
            _ => Published.recovered_ballot(latest, own),
        }
    }
}

impl roster::Rules for Broken {
    fn is_current(&self, folder: Folder, known: Folder) -> bool {
        *self == Self::IsCurrent && folder.generation < known.generation
            || roster::Published.is_current(folder, known)
    }

    fn supersedes(&self, new: Folder, old: Folder) -> bool {
        *self == Self::Supersedes && new.generation == old.generation
            || roster::Published.supersedes(new, old)
    }

    fn is_new(&self, theirs: &BTreeMap<NodeId, Folder>) -> bool {
        *self == Self::IsNew || roster::Published.is_new(theirs)
    }

    fn believes(&self, has_dialled: bool) -> bool {
        *self == Self::Believes || roster::Published.believes(has_dialled)
    }

    fn is_welcome(&self, named: Option<Folder>, own: Folder) -> bool {
        *self == Self::IsWelcome || roster::Published.is_welcome(named, own)
    }

    fn rosters_agree(&self, one: &BTreeMap<NodeId, Folder>, other: &BTreeMap<NodeId, Folder>) -> bool {
        *self == Self::RostersAgree || roster::Published.rosters_agree(one, other)
    }

    fn is_unanimous(&self, agreed: NodeSet, peers: NodeSet) -> bool {
        *self == Self::IsUnanimous || roster::Published.is_unanimous(agreed, peers)
    }
}

pub(super) type Mutant = Mutation<Bounds, Broken, Process<Broken>>;

pub(super) const MUTANTS: &[Mutant] = &[
    Mutant::of_rules(
        "old-reply-recovers",
        "a replacement counts a reply to its predecessor (reply_counts)",
        Broken::ReplyCounts,
        "OneWinner",
        TWICE,
    ),
    Mutant::of_rules(
        "one-peer-recovers",
        "a replacement needs the term of only one peer (is_recovered)",
        Broken::IsRecovered,
        "OneWinner",
        LOST_VOTE,
    ),
    Mutant::of_rules(
        "replacement-votes-again",
        "a replacement may vote in the latest term (recovered_ballot)",
        Broken::RecoveredVote,
        "OneWinner",
        LOST_VOTE,
    ),
    Mutant::of_rules(
        "replacement-forgets-term",
        "a replacement begins in term 0 (recovered_ballot)",
        Broken::RecoveredTerm,
        "TokensGrow",
        Bounds { begin: 1, candidates: 0b10, leases: 1, ..LOST_VOTE },
    ),
    Mutant::of_rules(
        "lost-grant-ignored",
        "a replacement reports a vacancy while a grant of the old folder still runs",
        Broken::Silence,
        "NoOverlap",
        LOST_GRANT,
    ),
    Mutant::of_rules(
        "old-folder-votes",
        "a voter still talks to a retired folder (is_current)",
        Broken::IsCurrent,
        "OneWinner",
        Bounds { begin: 3, ..LOST_VOTE },
    ),
    Mutant::of_rules(
        "same-generation-replaces",
        "a folder replaces one of its own generation (supersedes)",
        Broken::Supersedes,
        "VerdictsHold",
        TWINS,
    ),
    Mutant::of_rules(
        "other-group-replaces",
        "a folder of another group counts as a replacement (is_new)",
        Broken::IsNew,
        "OutsidersAreHarmless",
        PLAIN,
    ),
    Mutant::of_rules(
        "any-caller-replaces",
        "a replacement need not answer at its voter's address (believes)",
        Broken::Believes,
        "OutsidersAreHarmless",
        PLAIN,
    ),
    Mutant::of_rules(
        "replacements-cross",
        "a new folder adopts a roster that does not name it yet (is_welcome)",
        Broken::IsWelcome,
        "OldFolderRefused",
        TWO_AT_ONCE,
    ),
    Mutant::of_rules(
        "retired-folder-helps",
        "a new folder ignores that its peers show different rosters (rosters_agree)",
        Broken::RostersAgree,
        "OneWinner",
        RETIRED_RETURNS,
    ),
    Mutant::of_rules(
        "first-roster-adopted",
        "a new folder adopts the roster of a single peer (is_unanimous)",
        Broken::IsUnanimous,
        "OldFolderRefused",
        Bounds { candidates: 0, ..RETIRED_RETURNS },
    ),
    Mutant::of_host(
        "recovery-unanswered",
        "a voter never tells its term",
        || Tamper {
            performs: |ops| {
                without(ops, |op| {
                    matches!(op, Op::Send { message: Packet::Server(Message::RecoverReply { .. }), .. })
                })
            },
            ..Tamper::default()
        },
        "RecoveryAnswered",
        PLAIN,
    ),
    Mutant::of_host(
        "other-lease-unreported",
        "a replacement with another lease reports nothing",
        || Tamper {
            performs: |ops| without(ops, |op| matches!(op, Op::Output(Output::Refused(_)))),
            ..Tamper::default()
        },
        "RepliesCounted",
        OTHER_LEASE,
    ),
    Mutant::of_host(
        "roster-not-stored",
        "the host keeps its roster only in memory",
        || Tamper {
            performs: |ops| without(ops, |op| matches!(op, Op::Write(Write::Roster(_)))),
            ..Tamper::default()
        },
        "RestartKeepsAll",
        PLAIN,
    ),
];
