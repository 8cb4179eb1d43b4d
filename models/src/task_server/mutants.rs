//! Deliberate bugs of the server and its workers, each with the invariant that must catch it.

use std::time::Duration;

use althing::clock::Drift;
use althing::contract_net::award::Pricing;
use althing::contract_net::ids::Claim;
use althing::contract_net::lease::LeaseTooLong;
use althing::contract_net::rules::Moment;
use althing::contract_net::{Money, Published, Rules};
use althing::{NodeSet, Op, replicated};

use althing_check::cell::Tamper;
use althing_check::model::{Missing, Mutation};

use super::Bounds;
use super::member::{Member, Message, Reply, Timer};

/// The rule that a mutant breaks.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum Broken {
    Nothing,
    LeaseInForce,
    PricingInForce,
    MayEvict,
    KeepsTouches,
    MayUpgrade,
    LeaseAtUpgrade,
    MayReport,
    NoDrift,
    NoSlack,
    LeaseBegins,
    GoCounts,
}

impl Missing for Broken {
    const NOTHING: Self = Self::Nothing;
}

impl Rules for Broken {
    fn lease_in_force(&self, recorded: Duration, configured: Duration) -> Duration {
        if *self == Self::LeaseInForce { configured } else { Published.lease_in_force(recorded, configured) }
    }

    fn pricing_in_force(&self, recorded: Pricing, configured: Pricing, has_limit: bool) -> Pricing {
        if *self == Self::PricingInForce {
            configured
        } else {
            Published.pricing_in_force(recorded, configured, has_limit)
        }
    }

    fn may_evict(&self, is_full: bool) -> bool {
        *self == Self::MayEvict || Published.may_evict(is_full)
    }

    fn cancelled_task_keeps_touches(&self) -> bool {
        *self != Self::KeepsTouches && Published.cancelled_task_keeps_touches()
    }

    fn may_upgrade(&self, ready: NodeSet, members: NodeSet) -> bool {
        *self == Self::MayUpgrade || Published.may_upgrade(ready, members)
    }

    fn lease_at_upgrade(&self, longest: Duration) -> Duration {
        if *self == Self::LeaseAtUpgrade {
            Duration::from_secs(1)
        } else {
            Published.lease_at_upgrade(longest)
        }
    }

    fn may_report(&self, is_running: bool) -> bool {
        *self == Self::MayReport || Published.may_report(is_running)
    }

    fn manager_lease(&self, contractor: u64, slack: u64, drift: Drift) -> Result<u64, LeaseTooLong> {
        let slack = if *self == Self::NoSlack { 0 } else { slack };
        Published.manager_lease(contractor, slack, if *self == Self::NoDrift { Drift::NONE } else { drift })
    }

    fn lease_begins(&self, at: Moment) -> bool {
        if *self == Self::LeaseBegins { at == Moment::Go } else { Published.lease_begins(at) }
    }

    fn go_counts(&self, granted: Claim, running: Option<Claim>) -> bool {
        *self == Self::GoCounts || Published.go_counts(granted, running)
    }
}

type Mutant = Mutation<Bounds, Broken, Member<Broken>>;
type Ops = Vec<Op<Member<Broken>>>;

fn change_replies(mut ops: Ops, change: fn(&mut Reply)) -> Ops {
    for op in &mut ops {
        if let Op::Send { message: Message::Reply(_, reply), .. } = op {
            change(reply);
        }
    }
    ops
}

/// Answers through a follower, which tells its own lease.
fn follower_tells_lease(ops: Ops) -> Ops {
    change_replies(ops, |reply| {
        if let Reply::Work { lease, .. } | Reply::Renewed(lease) = reply {
            *lease = Duration::from_secs(OTHER_OPTIONS.lease.into());
        }
    })
}

fn pays_nothing(ops: Ops) -> Ops {
    change_replies(ops, |reply| {
        if let Reply::Paid(paid) = reply {
            *paid = Money::default();
        }
    })
}

/// Sends snapshots in version 1.
fn sends_bare_lists(mut ops: Ops) -> Ops {
    for op in &mut ops {
        if let Op::Send { message: Message::Replica(replicated::Message::Part { part, .. }), .. } = op {
            *part = part.list().clone().into();
        }
    }
    ops
}

/// An agent works, and the other one waits.
const WORKS: Bounds = Bounds { begin: 2, ..Bounds::DEFAULT };
/// The server restarts with a shorter lease, and pays the second price.
const OTHER_OPTIONS: Bounds = Bounds { options: 1, lease: 2, crashes: 1, terms: 2, ..Bounds::DEFAULT };
const CANCELS: Bounds = Bounds { tasks: 2, attempts: 1, cancels: true, renewals: 2, ..WORKS };

pub(super) const MUTANTS: &[Mutant] = &[
    Mutant::of_rules(
        "restart-shortens-leases",
        "a server that restarts applies its own lease to earlier awards (lease_in_force)",
        Broken::LeaseInForce,
        "DeadlineKept",
        Bounds { begin: 2, ..OTHER_OPTIONS },
    ),
    Mutant::of_host(
        "follower-tells-own-lease",
        "the server that passes an answer on tells its own lease, which is longer than the leader's",
        || Tamper { performs: follower_tells_lease, ..Tamper::default() },
        "DeadlineKept",
        Bounds { options: 2, crashes: 0, terms: 1, ..OTHER_OPTIONS },
    ),
    Mutant::of_rules(
        "cancel-frees-touches",
        "a cancelled task frees what it touches at once (cancelled_task_keeps_touches)",
        Broken::KeepsTouches,
        "DeadlineKept",
        CANCELS,
    ),
    Mutant::of_rules(
        "restart-changes-pricing",
        "a server that restarts applies its own pricing to earlier tasks (pricing_in_force)",
        Broken::PricingInForce,
        "PricingKept",
        Bounds { agents: 1, ..OTHER_OPTIONS },
    ),
    Mutant::of_rules(
        "restart-drops-results",
        "a server that restarts keeps earlier tasks only for its own time (may_evict)",
        Broken::MayEvict,
        "ResultsKept",
        Bounds { begin: 2, agents: 1, tidy: 1, ..OTHER_OPTIONS },
    ),
    Mutant::of_host(
        "snapshot-drops-promises",
        "a snapshot has the tasks, but not what was promised",
        || Tamper { performs: sends_bare_lists, ..Tamper::default() },
        "DeadlineKept",
        Bounds { restored: true, replicas: 3, log: 1, options: 1, lease: 2, ..WORKS },
    ),
    Mutant::of_rules(
        "upgrades-alone",
        "the leader switches to version 2 before the others can read it (may_upgrade)",
        Broken::MayUpgrade,
        "UpgradeWaits",
        Bounds { replicas: 2, agents: 1, announcements: 1, ..Bounds::DEFAULT },
    ),
    Mutant::of_rules(
        "upgrade-shortens-leases",
        "the switch to version 2 records a shorter lease than agents were told (lease_at_upgrade)",
        Broken::LeaseAtUpgrade,
        "DeadlineKept",
        Bounds { agents: 1, lease: 2, announcements: 1, ..WORKS },
    ),
    Mutant::of_rules(
        "server-ignores-drift",
        "the server's margin leaves out that clocks differ (manager_lease)",
        Broken::NoDrift,
        "DeadlineKept",
        WORKS,
    ),
    Mutant::of_rules(
        "server-ignores-slack",
        "the server's margin leaves no time to stop a program (manager_lease)",
        Broken::NoSlack,
        "OneProgram",
        Bounds { slack: 1, ..WORKS },
    ),
    Mutant::of_rules(
        "worker-confirms-early",
        "a worker gives a cancelled task back while its program still runs (may_report)",
        Broken::MayReport,
        "OneProgram",
        CANCELS,
    ),
    Mutant::of_rules(
        "worker-counts-from-answer",
        "a worker counts its lease from the answer, not from its request (lease_begins)",
        Broken::LeaseBegins,
        "OneProgram",
        Bounds::DEFAULT,
    ),
    Mutant::of_rules(
        "worker-takes-late-grants",
        "a worker starts its program although the lease has expired (go_counts)",
        Broken::GoCounts,
        "OneProgram",
        Bounds::DEFAULT,
    ),
    Mutant::of_host(
        "guard-kills-late",
        "the guard takes longer to kill a program than the server assumes",
        || Tamper { tardy: |timer| u16::from(matches!(timer, Timer::Worker(_))), ..Tamper::default() },
        "OneProgram",
        WORKS,
    ),
    Mutant::of_host(
        "server-pays-other-price",
        "the host pays another price than it has told",
        || Tamper { performs: pays_nothing, ..Tamper::default() },
        "PaidAsTold",
        WORKS,
    ),
];
