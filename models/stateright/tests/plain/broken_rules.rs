//! Further mutants of the contract net's rules. Adding these to the public enum `ContractNetMutant` would break users' programs.

use althing::contract_net::ledger::ReleaseReason;
use althing::contract_net::rules::Moment;
use althing::contract_net::{Ack, Claim, Phase, Published, Rules, TaskId};

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) enum Mutant {
    AcceptedAgain,
    LeaseBeginsAtGo,
    LateGoCounts,
    /// After a crash, a contractor mistakes an old grant for the answer to its new claim.
    GoSurvivesCrash,
    /// The manager awards a task while another one has its things.
    TouchesIgnored,
    /// A cancelled task gives its things up at once.
    CancelFreesThings,
    /// The manager forgets a cancelled task whose worker may still run.
    ForgetsWhileStopping,
    /// A contractor drops its promises below the floor, but still handles messages about those tasks.
    FloorIgnored,
    /// A contractor that has passed is not asked again in that round.
    NoRecall,
    /// No task may take a contractor's last free slot.
    LastSlotStaysFree,
    YoungerTakesRoom,
    /// A dead worker's task goes to the end of the queue.
    ExpiredGoesLast,
    AbsenceUsesRounds,
    /// A round waits for a silent member, although the others might bid at a higher reserve.
    SilenceFreezesReserve,
    DependenciesIgnored,
    /// A contractor that has failed at a task competes for it like any other.
    FailuresIgnored,
    /// Only the contractors that have failed at a task back off.
    BackoffIsNotShared,
    FloorPassesOpenTask,
    /// Contractors never hear of the forgotten tasks above the floor.
    GapsAreNotTold,
    /// The last task of a chain keeps all earlier ones in the ledger.
    NeverDetaches,
    /// The manager forgets the account of a task's latest winner.
    ForgetsNamedAccount,
    /// The manager tells a contractor that it is not paid for a forgotten task.
    ForgottenMeansUnpaid,
}

impl Rules for Mutant {
    fn awaits_report(&self, phase: Phase) -> bool {
        *self == Self::AcceptedAgain && phase == Phase::Done || Published.awaits_report(phase)
    }

    fn lease_begins(&self, at: Moment) -> bool {
        if *self == Self::LeaseBeginsAtGo { at == Moment::Go } else { Published.lease_begins(at) }
    }

    fn go_counts(&self, granted: Claim, running: Option<Claim>) -> bool {
        match self {
            Self::LateGoCounts => true,
            Self::GoSurvivesCrash => running.is_some_and(|running| running.number == granted.number),
            _ => Published.go_counts(granted, running),
        }
    }

    fn may_touch(&self, holder: Option<TaskId>) -> bool {
        *self == Self::TouchesIgnored || Published.may_touch(holder)
    }

    fn keeps_things(&self, was_in_force: bool) -> bool {
        *self != Self::CancelFreesThings && Published.keeps_things(was_in_force)
    }

    fn keeps_record(&self, is_stopping: bool) -> bool {
        *self != Self::ForgetsWhileStopping && Published.keeps_record(is_stopping)
    }

    fn is_remembered(&self, task: TaskId, floor: TaskId) -> bool {
        *self == Self::FloorIgnored || Published.is_remembered(task, floor)
    }

    fn recalls(&self) -> bool {
        *self != Self::NoRecall && Published.recalls()
    }

    fn leaves_room(&self, older: u32, free: u32) -> bool {
        match self {
            Self::LastSlotStaysFree => older + 1 < free,
            Self::YoungerTakesRoom => true,
            _ => Published.leaves_room(older, free),
        }
    }

    fn goes_first(&self, cause: ReleaseReason) -> bool {
        *self != Self::ExpiredGoesLast && Published.goes_first(cause)
    }

    fn waits_for_absent(&self, is_raise_due: bool) -> bool {
        match self {
            Self::AbsenceUsesRounds => false,
            Self::SilenceFreezesReserve => true,
            _ => Published.waits_for_absent(is_raise_due),
        }
    }

    fn is_open(&self, phase: Phase) -> bool {
        *self == Self::DependenciesIgnored && matches!(phase, Phase::Waiting { .. })
            || Published.is_open(phase)
    }

    fn yields_to(&self, failures: u32, of_rival: u32) -> bool {
        *self != Self::FailuresIgnored && Published.yields_to(failures, of_rival)
    }

    fn shares_backoff(&self, own_failures: u32, all_failures: u32) -> bool {
        if *self == Self::BackoffIsNotShared {
            own_failures > 0
        } else {
            Published.shares_backoff(own_failures, all_failures)
        }
    }

    fn holds_floor(&self, phase: Phase) -> bool {
        *self != Self::FloorPassesOpenTask && Published.holds_floor(phase)
    }

    fn tells_gaps(&self) -> bool {
        *self != Self::GapsAreNotTold && Published.tells_gaps()
    }

    fn detaches(&self) -> bool {
        *self != Self::NeverDetaches && Published.detaches()
    }

    fn keeps_account(&self, is_named: bool) -> bool {
        *self != Self::ForgetsNamedAccount && Published.keeps_account(is_named)
    }

    fn ack_without_record(&self) -> Ack {
        if *self == Self::ForgottenMeansUnpaid { Ack::Stale } else { Published.ack_without_record() }
    }
}
