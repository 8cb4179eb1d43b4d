//! The rules of the contract net, with one of them broken.

use althing::Capabilities;
use althing::contract_net::contractor::Promise;
use althing::contract_net::ids::{Claim, Epoch, Round, TaskId, Tenure};
use althing::contract_net::ledger::ReleaseReason;
use althing::contract_net::rules::{BidTerms, Moment};
use althing::contract_net::{Ack, Money, Phase, Published, Rules};

use althing_check::Missing;

/// The published rules with one of them broken.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, althing::relabel::Relabel)]
pub enum Broken {
    /// No rule is broken: for mutants of the host.
    Nothing,
    /// A contractor takes awards without a free slot.
    HasSlot,
    /// A bid for an earlier round counts.
    IsOfRound,
    /// Messages that may be lost are not sent again.
    Resends,
    /// The next award of a task has the same epoch.
    AwardEpoch,
    /// A report counts whichever award it is about.
    ReportCounts,
    /// A result is accepted even if the task is already done.
    AwaitsReportWhenDone,
    /// A result is accepted even if the task was cancelled.
    AwaitsReportWhenCancelled,
    /// A contractor takes the same award a second time.
    MayHold,
    /// A decline counts whichever award it is about.
    DeclineCounts,
    /// A task stays open for bids after it is awarded.
    IsOpen,
    /// A task is open for bids as soon as one of the tasks that it depends on is done.
    IsOpenEarly,
    /// No task is ever open.
    IsOpenNever,
    /// A late expiry counts whichever award it is about.
    ExpiryOfAnyAward,
    /// A late expiry counts whichever claim it is about.
    ExpiryOfAnyClaim,
    /// A contractor takes an award without a valid bid for it.
    BidStands,
    /// The manager awards tasks to contractors without room.
    HasRoom,
    /// An agent gets tasks that it cannot do.
    IsCapable,
    /// Tasks that touch the same thing are in progress at the same time.
    MayTouch,
    /// Anybody can renew a lease.
    ClaimCounts,
    /// Work begins with the award, before a claim is granted.
    StartsAtAward,
    /// After a crash, a contractor starts every task again, even if it is not idempotent.
    MayResume,
    /// A fenced resource accepts changes under an award that is over.
    PassesGate,
    /// A bid that equals the reserve is too high. A lax rule would overpay nobody, because the award rule checks the reserve too.
    IsAffordable,
    /// A round ends although a contractor without room has not passed.
    WaitsFor,
    /// A task takes a slot that is held for an older one.
    LeavesRoom,
    /// A task takes a thing for which an older one has lined up.
    IsNextToTouch,
    /// A contractor that has failed competes with those that have not.
    YieldsTo,
    /// A contractor that has failed is asked again at once.
    BacksOff,
    /// The floor rises above tasks that have not ended.
    HoldsFloor,
    /// A contractor handles messages about tasks below its floor or in a gap.
    IsRemembered,
    /// A contractor drops every promise below the floor or in a gap.
    KeepsPromise,
    /// A round ends although a contractor has not answered, or the team is empty.
    WaitsForAbsentNever,
    /// A round waits for a silent contractor even if a raise is due.
    WaitsForAbsentAlways,
    /// A contractor that has passed is never asked again in that round.
    Recalls,
    /// Only the contractors that have failed at a task wait for its backoff.
    SharesBackoff,
    /// The task of a dead worker goes to the end of the queue.
    GoesFirst,
    /// A report about a forgotten task is answered as stale.
    AckWithoutRecord,
    /// The manager ignores its first epoch.
    LiftEpoch,
    /// A contractor resumes an idempotent task after every crash.
    MayResumeAgain,
    /// The manager tells contractors only of its floor.
    TellsGaps,
    /// A task that must stay keeps its dependencies in the ledger.
    Detaches,
    /// An account is forgotten although a task's latest award names it.
    KeepsAccount,
}

impl Missing for Broken {
    const NOTHING: Self = Self::Nothing;
}

impl Rules for Broken {
    fn is_affordable(&self, price: Money, reserve: Money) -> bool {
        (*self != Self::IsAffordable || price < reserve) && Published.is_affordable(price, reserve)
    }

    fn is_open(&self, phase: Phase) -> bool {
        match phase {
            Phase::Awarded if *self == Self::IsOpen => true,
            Phase::Waiting { .. } if *self == Self::IsOpenEarly => true,
            Phase::Bidding if *self == Self::IsOpenNever => false,
            _ => Published.is_open(phase),
        }
    }

    fn is_of_round(&self, bid: Round, current: Round) -> bool {
        *self == Self::IsOfRound || Published.is_of_round(bid, current)
    }

    fn has_room(&self, load: u32, capacity: u32) -> bool {
        *self == Self::HasRoom || Published.has_room(load, capacity)
    }

    fn is_capable(&self, has: Capabilities, needs: Capabilities) -> bool {
        *self == Self::IsCapable || Published.is_capable(has, needs)
    }

    fn may_touch(&self, holder: Option<TaskId>) -> bool {
        *self == Self::MayTouch || Published.may_touch(holder)
    }

    fn claim_counts(&self, said: Tenure, current: Tenure) -> bool {
        *self == Self::ClaimCounts || Published.claim_counts(said, current)
    }

    fn award_epoch(&self, latest: Epoch) -> Option<Epoch> {
        if *self == Self::AwardEpoch && latest > Epoch::default() {
            return Some(latest);
        }
        Published.award_epoch(latest)
    }

    fn resends(&self) -> bool {
        *self != Self::Resends && Published.resends()
    }

    fn decline_counts(&self, said: Tenure, current: Tenure) -> bool {
        *self == Self::DeclineCounts || Published.decline_counts(said, current)
    }

    fn expiry_counts(&self, expired: (Epoch, Claim), running: (Epoch, Claim)) -> bool {
        match self {
            Self::ExpiryOfAnyAward => expired.1 == running.1,
            Self::ExpiryOfAnyClaim => expired.0 == running.0,
            _ => Published.expiry_counts(expired, running),
        }
    }

    fn report_counts(&self, said: Tenure, current: Tenure) -> bool {
        *self == Self::ReportCounts || Published.report_counts(said, current)
    }

    fn awaits_report(&self, phase: Phase) -> bool {
        *self == Self::AwaitsReportWhenDone && phase == Phase::Done
            || *self == Self::AwaitsReportWhenCancelled && phase == Phase::Cancelled
            || Published.awaits_report(phase)
    }

    fn may_hold(&self, epoch: Epoch, fence: Epoch) -> bool {
        *self == Self::MayHold && epoch == fence || Published.may_hold(epoch, fence)
    }

    fn bid_stands(&self, own: Option<BidTerms>, award: BidTerms) -> bool {
        *self == Self::BidStands || Published.bid_stands(own, award)
    }

    fn has_slot(&self, busy: u32, capacity: u32) -> bool {
        *self == Self::HasSlot || Published.has_slot(busy, capacity)
    }

    fn starts(&self, at: Moment) -> bool {
        if *self == Self::StartsAtAward { at == Moment::Award } else { Published.starts(at) }
    }

    fn may_resume(&self, begun: &Promise) -> bool {
        *self == Self::MayResume
            || *self == Self::MayResumeAgain && begun.idempotent
            || Published.may_resume(begun)
    }

    fn passes_gate(&self, epoch: Epoch, latest: Epoch) -> bool {
        *self == Self::PassesGate || Published.passes_gate(epoch, latest)
    }

    fn waits_for(&self, has_room: bool) -> bool {
        (*self != Self::WaitsFor || has_room) && Published.waits_for(has_room)
    }

    fn waits_for_absent(&self, is_raise_due: bool) -> bool {
        match self {
            Self::WaitsForAbsentNever => false,
            Self::WaitsForAbsentAlways => true,
            _ => Published.waits_for_absent(is_raise_due),
        }
    }

    fn recalls(&self) -> bool {
        *self != Self::Recalls && Published.recalls()
    }

    fn shares_backoff(&self, own_failures: u32, all_failures: u32) -> bool {
        let counted = if *self == Self::SharesBackoff { own_failures } else { all_failures };
        Published.shares_backoff(own_failures, counted)
    }

    fn goes_first(&self, cause: ReleaseReason) -> bool {
        *self != Self::GoesFirst && Published.goes_first(cause)
    }

    fn ack_without_record(&self) -> Ack {
        if *self == Self::AckWithoutRecord { Ack::Stale } else { Published.ack_without_record() }
    }

    fn lift_epoch(&self, next: Epoch, first: Epoch) -> Epoch {
        if *self == Self::LiftEpoch { next } else { Published.lift_epoch(next, first) }
    }

    fn leaves_room(&self, older: u32, free: u32) -> bool {
        Published.leaves_room(if *self == Self::LeavesRoom { 0 } else { older }, free)
    }

    fn is_next_to_touch(&self, older: Option<TaskId>) -> bool {
        *self == Self::IsNextToTouch || Published.is_next_to_touch(older)
    }

    fn yields_to(&self, failures: u32, of_rival: u32) -> bool {
        *self != Self::YieldsTo && Published.yields_to(failures, of_rival)
    }

    fn backs_off(&self) -> bool {
        *self != Self::BacksOff && Published.backs_off()
    }

    fn holds_floor(&self, phase: Phase) -> bool {
        *self != Self::HoldsFloor && Published.holds_floor(phase)
    }

    fn tells_gaps(&self) -> bool {
        *self != Self::TellsGaps && Published.tells_gaps()
    }

    fn detaches(&self) -> bool {
        *self != Self::Detaches && Published.detaches()
    }

    fn keeps_account(&self, is_named: bool) -> bool {
        *self != Self::KeepsAccount && Published.keeps_account(is_named)
    }

    fn is_remembered(&self, task: TaskId, floor: TaskId) -> bool {
        *self == Self::IsRemembered || Published.is_remembered(task, floor)
    }

    fn keeps_promise(&self, promise: &Promise, has_work: bool) -> bool {
        *self != Self::KeepsPromise && Published.keeps_promise(promise, has_work)
    }
}
