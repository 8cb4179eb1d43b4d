//! Deliberate bugs of the election with leases, each with the invariant that must catch it.

use althing::clock::Timing;
use althing::quorum::is_majority;
use althing::raft::Published;
use althing::raft::leadership::{Disk, Leadership, Renewal, Rules, Settings, Timer};
use althing::{NodeId, NodeSet};
use althing_check::{Missing, Mutation, Tamper};

use super::{Bounds, HALF_ROLLED_OUT, THREE_MEET};

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum Broken {
    Nothing,
    GrantCounts,
    IsGranted,
    Agrees,
    IsBootstrapped,
    MaySkipBootstrap,
    /// No rule: the wait is 1 % too short.
    Wait,
}

impl Broken {
    pub(super) fn timing_of_wait(self) -> Timing {
        let percent = if self == Self::Wait { 99 } else { 100 };
        Timing::new(Timing::default().lease() * percent / 100).expect("it is about a second")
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
        *self == Self::Agrees || Published.agrees(ours, theirs)
    }

    fn may_skip_bootstrap(&self, witness: NodeId, own: NodeId) -> bool {
        *self == Self::MaySkipBootstrap || Published.may_skip_bootstrap(witness, own)
    }

    fn is_bootstrapped(&self, agreed: NodeSet, voters: NodeSet) -> bool {
        *self == Self::IsBootstrapped && is_majority(agreed, voters)
            || Published.is_bootstrapped(agreed, voters)
    }
}

type Mutant = Mutation<Bounds, Broken, Leadership<Broken>>;

const NO_RENEWAL: Bounds = Bounds { heartbeats: 0, ..Bounds::DEFAULT };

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
        || Tamper { tardy: |timer| matches!(timer, Timer::Lease(_)).into(), ..Tamper::default() },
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
];
