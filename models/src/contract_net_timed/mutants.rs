//! Deliberate bugs in the leases: each breaks one rule, or the host, and names the invariant that must catch
//! it. That is `ExclusiveExecution` for most.
//!
//! See also the [table of mutants](althing::contract_net#mutants).

use althing::clock::Drift;
use althing::contract_net::contractor::{self, Write};
use althing::contract_net::lease::{self, LeaseTooLong};
use althing::contract_net::participant::{self, Timer};
use althing::contract_net::rules::{Moment, Published, Rules};
use althing::contract_net::{Claim, Epoch};
use althing::outbox::Op;

use althing_check::{Missing, Mutation, Tamper};

use super::{Agent, Bounds};

/// The published rules with one of them broken.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, althing::relabel::Relabel)]
pub enum Broken {
    /// No rule is broken: for mutants of the host.
    Nothing,
    /// The manager's lease is only as long as the contractor's.
    ManagerLease,
    /// The contractor's lease begins with the grant, not with the claim.
    LeaseBegins,
    /// Work begins with the award, before a claim is granted.
    Starts,
    /// A grant counts even after the lease of its claim has expired.
    GoCounts,
    /// The expiry of a lease ends the award, even if the lease was renewed.
    ExpiryCounts,
    /// A cancelled task frees its things at once.
    KeepsThings,
    /// A cancelled task is forgotten while it keeps its things.
    KeepsRecord,
}

impl Rules for Broken {
    fn manager_lease(&self, contractor: u64, slack: u64, drift: Drift) -> Result<u64, LeaseTooLong> {
        if *self == Self::ManagerLease {
            Ok(contractor)
        } else {
            lease::manager_minimum(contractor, slack, drift)
        }
    }

    fn lease_begins(&self, at: Moment) -> bool {
        at == if *self == Self::LeaseBegins { Moment::Go } else { Moment::Claim }
    }

    fn starts(&self, at: Moment) -> bool {
        at == if *self == Self::Starts { Moment::Award } else { Moment::Go }
    }

    fn go_counts(&self, granted: Claim, running: Option<Claim>) -> bool {
        *self == Self::GoCounts || Published.go_counts(granted, running)
    }

    fn expiry_counts(&self, expired: (Epoch, Claim), running: (Epoch, Claim)) -> bool {
        *self == Self::ExpiryCounts || Published.expiry_counts(expired, running)
    }

    fn keeps_things(&self, was_in_force: bool) -> bool {
        *self != Self::KeepsThings && Published.keeps_things(was_in_force)
    }

    fn keeps_record(&self, is_stopping: bool) -> bool {
        *self != Self::KeepsRecord && Published.keeps_record(is_stopping)
    }
}

impl Missing for Broken {
    const NOTHING: Self = Self::Nothing;
}

/// A mutant of the leases.
pub type Mutant = Mutation<Bounds, Broken, Agent<Broken>>;

/// Exact clocks, and the shortest leases.
const EXACT: Bounds = Bounds { contractor_lease: 1, drift: 0, claims: 1, ..Bounds::DEFAULT };

/// The mutants that an invariant must catch.
pub static MUTANTS: [Mutant; 11] = [
    Mutant::of_rules(
        "no-margin",
        "the manager's lease has no margin (manager_lease)",
        Broken::ManagerLease,
        "ExclusiveExecution",
        Bounds { contractor_lease: 1, claims: 1, ..Bounds::DEFAULT },
    ),
    Mutant::of_rules(
        "lease-begins-at-go",
        "the contractor's lease begins with the grant (lease_begins)",
        Broken::LeaseBegins,
        "ExclusiveExecution",
        EXACT,
    ),
    Mutant::of_rules(
        "work-begins-at-award",
        "work begins with the award (starts)",
        Broken::Starts,
        "ExclusiveExecution",
        EXACT,
    ),
    Mutant::of_rules(
        "late-go-counts",
        "a grant counts after the lease of its claim (go_counts)",
        Broken::GoCounts,
        "ExclusiveExecution",
        EXACT,
    ),
    Mutant::of_rules(
        "old-lease-counts",
        "a lease that was renewed expires late, and ends the award (expiry_counts)",
        Broken::ExpiryCounts,
        "ExclusiveExecution",
        Bounds { late_timers: 1, ..EXACT },
    ),
    Mutant::of_host(
        "stops-too-late",
        "the host takes longer than slack to stop",
        || Tamper { tardy: a_tick_late, ..Tamper::default() },
        "ExclusiveExecution",
        Bounds { contractor_lease: 1, slack: 1, drift: 0, claims: 1, ..Bounds::DEFAULT },
    ),
    Mutant::of_host(
        "claims-named-alike",
        "claims have the same numbers again after a restart",
        || Tamper { performs: forgets_restarts, ..Tamper::default() },
        "ExclusiveExecution",
        Bounds { contractor_lease: 1, drift: 0, claims: 1, crashes: 2, idempotent: true, ..Bounds::DEFAULT },
    ),
    Mutant::of_host(
        "decline-forgotten",
        "a contractor forgets in a crash that it declined an award",
        || Tamper { performs: forgets_declines, ..Tamper::default() },
        "ExclusiveExecution",
        Bounds { contractor_lease: 1, drift: 0, claims: 1, expiry: true, crashes: 1, ..Bounds::DEFAULT },
    ),
    Mutant::of_host(
        "decline-not-written",
        "a contractor declines an award without writing that down",
        || Tamper { performs: forgets_declines, ..Tamper::default() },
        "DurableBeforeReport",
        Bounds { contractor_lease: 1, drift: 0, claims: 1, expiry: true, ..Bounds::DEFAULT },
    ),
    Mutant::of_rules(
        "cancel-frees-things",
        "a cancelled task frees its things while its worker goes on (keeps_things)",
        Broken::KeepsThings,
        "ExclusiveTouch",
        Bounds { rounds: 1, successor: true, ..EXACT },
    ),
    Mutant::of_rules(
        "forgotten-while-stopping",
        "a cancelled task is forgotten at once, so a restart frees its things (keeps_record)",
        Broken::KeepsRecord,
        "ExclusiveTouch",
        Bounds { rounds: 1, successor: true, crashes: 1, ..EXACT },
    ),
];

type Ops = Vec<Op<Agent<Broken>>>;

fn a_tick_late(timer: &Timer) -> u16 {
    u16::from(matches!(timer, Timer::Contractor(contractor::Timer::Lease(..))))
}

fn forgets_restarts(mut ops: Ops) -> Ops {
    ops.retain(|op| !matches!(op, Op::Write(participant::Write::Contractor(Write::Resume(_)))));
    ops
}

fn forgets_declines(mut ops: Ops) -> Ops {
    ops.retain(|op| !matches!(op, Op::Write(participant::Write::Contractor(Write::Decline { .. }))));
    ops
}
