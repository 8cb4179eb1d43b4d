//! Every guarantee can fail: random runs break it if the rule that protects it is missing, or if the host
//! violates the contract of a machine.

use althing::clock::Drift;
use althing::contract_net::contractor::Promise;
use althing::contract_net::ids::{Claim, Epoch, Round, Tenure};
use althing::contract_net::lease::LeaseTooLong;
use althing::contract_net::ledger::ReleaseReason;
use althing::contract_net::rules::{BidTerms, Moment};
use althing::contract_net::{Ack, Phase, Published, Rules};
use althing_test_support::sized;

use crate::world::{Host, Plan, World};

/// The published rules with one of them broken. `docs/checking/invariants.md` lists these names, up to `LateGoCounts`.
/// The later ones break the laws for a team that changes, in the tests of [`queue`](crate::queue).
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) enum Mutant {
    EagerBidder,
    StaleBid,
    NeverSentAgain,
    SameEpochAgain,
    Zombie,
    AcceptedAgain,
    AwardTakenTwice,
    LateDecline,
    Resurrected,
    AwardedTwice,
    BidBindsForEver,
    LateExpiry,
    BegunTooEarly,
    NoMargin,
    LeaseBeginsAtGo,
    WorkBeginsAtAward,
    LateGoCounts,
    PassIsFinal,
    AbsenceIsAPass,
    AbsenceHoldsReserve,
    ResumesForEver,
    OwnBackoffOnly,
    LostTaskGoesLast,
    ForgottenIsStale,
    FirstEpochIgnored,
    GapsUntold,
    ChainsStay,
    AccountsStay,
    NamedAccountGoes,
}

impl Rules for Mutant {
    fn has_slot(&self, busy: u32, capacity: u32) -> bool {
        *self == Self::EagerBidder || Published.has_slot(busy, capacity)
    }

    fn is_of_round(&self, bid: Round, current: Round) -> bool {
        *self == Self::StaleBid || Published.is_of_round(bid, current)
    }

    fn resends(&self) -> bool {
        *self != Self::NeverSentAgain && Published.resends()
    }

    fn award_epoch(&self, latest: Epoch) -> Option<Epoch> {
        if *self == Self::SameEpochAgain && latest > Epoch::default() {
            Some(latest)
        } else {
            Published.award_epoch(latest)
        }
    }

    fn report_counts(&self, said: Tenure, current: Tenure) -> bool {
        *self == Self::Zombie || Published.report_counts(said, current)
    }

    fn awaits_report(&self, phase: Phase) -> bool {
        *self == Self::AcceptedAgain && phase == Phase::Done
            || *self == Self::Resurrected && phase == Phase::Cancelled
            || Published.awaits_report(phase)
    }

    fn may_hold(&self, epoch: Epoch, fence: Epoch) -> bool {
        *self == Self::AwardTakenTwice && epoch == fence || Published.may_hold(epoch, fence)
    }

    fn decline_counts(&self, said: Tenure, current: Tenure) -> bool {
        *self == Self::LateDecline || Published.decline_counts(said, current)
    }

    fn is_open(&self, phase: Phase) -> bool {
        *self == Self::AwardedTwice && phase == Phase::Awarded
            || *self == Self::BegunTooEarly && matches!(phase, Phase::Waiting { .. })
            || Published.is_open(phase)
    }

    fn bid_stands(&self, own: Option<BidTerms>, award: BidTerms) -> bool {
        *self == Self::BidBindsForEver || Published.bid_stands(own, award)
    }

    fn expiry_counts(&self, expired: (Epoch, Claim), running: (Epoch, Claim)) -> bool {
        *self == Self::LateExpiry || Published.expiry_counts(expired, running)
    }

    fn manager_lease(&self, contractor: u64, slack: u64, drift: Drift) -> Result<u64, LeaseTooLong> {
        if *self == Self::NoMargin {
            Ok(contractor)
        } else {
            Published.manager_lease(contractor, slack, drift)
        }
    }

    fn lease_begins(&self, at: Moment) -> bool {
        if *self == Self::LeaseBeginsAtGo { at == Moment::Go } else { Published.lease_begins(at) }
    }

    fn starts(&self, at: Moment) -> bool {
        if *self == Self::WorkBeginsAtAward { at == Moment::Award } else { Published.starts(at) }
    }

    fn go_counts(&self, granted: Claim, running: Option<Claim>) -> bool {
        *self == Self::LateGoCounts || Published.go_counts(granted, running)
    }

    fn recalls(&self) -> bool {
        *self != Self::PassIsFinal && Published.recalls()
    }

    fn waits_for_absent(&self, is_raise_due: bool) -> bool {
        *self == Self::AbsenceHoldsReserve
            || *self != Self::AbsenceIsAPass && Published.waits_for_absent(is_raise_due)
    }

    fn may_resume(&self, begun: &Promise) -> bool {
        *self == Self::ResumesForEver && begun.idempotent || Published.may_resume(begun)
    }

    fn shares_backoff(&self, own_failures: u32, all_failures: u32) -> bool {
        if *self == Self::OwnBackoffOnly {
            own_failures > 0
        } else {
            Published.shares_backoff(own_failures, all_failures)
        }
    }

    fn goes_first(&self, cause: ReleaseReason) -> bool {
        *self != Self::LostTaskGoesLast && Published.goes_first(cause)
    }

    fn ack_without_record(&self) -> Ack {
        if *self == Self::ForgottenIsStale { Ack::Stale } else { Published.ack_without_record() }
    }

    fn lift_epoch(&self, next: Epoch, first: Epoch) -> Epoch {
        if *self == Self::FirstEpochIgnored { next } else { Published.lift_epoch(next, first) }
    }

    fn tells_gaps(&self) -> bool {
        *self != Self::GapsUntold && Published.tells_gaps()
    }

    fn detaches(&self) -> bool {
        *self != Self::ChainsStay && Published.detaches()
    }

    fn keeps_account(&self, is_named: bool) -> bool {
        *self == Self::AccountsStay || *self != Self::NamedAccountGoes && Published.keeps_account(is_named)
    }
}

/// Runs many seeds until one breaks this property first. Others may break it only after another property.
fn breaks(rules: impl Rules, host: Host, property: &str) {
    breaks_from(0, rules, host, property);
}

/// The same for a rare failure. A quick run begins with the seed `known`, which shows it.
fn breaks_from(known: u64, rules: impl Rules, host: Host, property: &str) {
    let mut others = std::collections::BTreeMap::new();
    for seed in sized(known, 0)..8_000 {
        let plan = Plan { host, ..Plan::new(seed, 1 + (seed % 3) as u8, 1 + seed % 3, 300) };
        if let Err(broken) = World::new(plan.without(rules)).run() {
            let name = broken.split(" after ").next().unwrap_or_default();
            if name == property {
                return;
            }
            *others.entry(name.to_owned()).or_insert(0) += 1;
        }
    }
    panic!("{rules:?}, {host:?}: no run broke {property} first, but these: {others:?}");
}

#[test]
fn a_contractor_that_ignores_its_capacity_works_on_too_much() {
    breaks_from(2_515, Mutant::EagerBidder, Host::Honest, "WithinCapacity");
}

#[test]
fn a_bid_for_an_earlier_round_wins() {
    breaks(Mutant::StaleBid, Host::Honest, "AwardOnBid");
}

#[test]
fn without_resending_a_task_never_ends() {
    breaks(Mutant::NeverSentAgain, Host::Patient, "a task does not end");
}

#[test]
fn an_award_in_the_same_epoch_goes_to_two_agents() {
    breaks(Mutant::SameEpochAgain, Host::Honest, "SingleAward");
    breaks(Mutant::SameEpochAgain, Host::Honest, "EpochsAscend");
}

#[test]
fn a_report_about_an_earlier_award_is_paid() {
    breaks_from(472, Mutant::Zombie, Host::Honest, "AcceptedCurrent");
}

#[test]
fn a_repeated_report_is_paid_twice() {
    breaks(Mutant::AcceptedAgain, Host::Honest, "AcceptedOnce");
}

#[test]
fn an_award_that_is_sent_before_it_is_written_is_not_durable() {
    breaks(Published, Host::SendsFirst, "DurableBeforeAward");
}

#[test]
fn a_manager_that_forgets_an_epoch_uses_it_twice() {
    breaks(Published, Host::ForgetsAwards, "SingleAward");
}

#[test]
fn a_contractor_that_forgets_its_fence_starts_twice() {
    breaks_from(1_184, Published, Host::ForgetsPromises, "StartedOnce");
}

#[test]
fn a_contractor_that_takes_an_award_again_starts_twice() {
    breaks_from(173, Mutant::AwardTakenTwice, Host::Honest, "StartedOnce");
}

#[test]
fn a_decline_of_an_earlier_award_releases_the_current_one() {
    breaks_from(2_241, Mutant::LateDecline, Host::Honest, "ReleaseOnDecline");
}

#[test]
fn a_late_report_completes_a_cancelled_task() {
    breaks_from(446, Mutant::Resurrected, Host::Honest, "AcceptedCurrent");
}

#[test]
fn a_task_is_awarded_while_another_agent_has_it() {
    breaks(Mutant::AwardedTwice, Host::Honest, "ReleaseBeforeAward");
}

#[test]
fn a_contractor_takes_an_award_after_its_bid_has_expired() {
    breaks(Mutant::BidBindsForEver, Host::Honest, "AwardOnBid");
}

#[test]
fn the_late_expiry_of_an_old_lease_ends_the_current_award() {
    breaks(Mutant::LateExpiry, Host::Late, "ReleaseOnExpiry");
}

#[test]
fn a_failure_under_an_earlier_award_ends_the_current_one() {
    breaks_from(212, Mutant::Zombie, Host::Honest, "ReleaseOnFailure");
}

#[test]
fn a_task_begins_before_another_that_it_depends_on() {
    breaks_from(5_072, Mutant::BegunTooEarly, Host::Honest, "DependenciesFirst");
}

/// With the published rules, the same small worlds break nothing. So the missing rule is what breaks them.
#[test]
fn the_published_rules_hold_in_the_same_worlds() {
    for seed in 0..sized(100, 1_000) {
        let host = [Host::Honest, Host::Patient, Host::Late][seed as usize % 3];
        let plan = Plan { host, ..Plan::new(seed, 1 + (seed % 3) as u8, 1 + seed % 3, 300) };
        World::new(plan).run().unwrap_or_else(|broken| panic!("seed {seed}: {broken}"));
    }
}
