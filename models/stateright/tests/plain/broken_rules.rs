//! Further mutants of the contract net's rules. Adding these to the public enum `ContractNetMutant` would break users' programs.

use althing::contract_net::rules::Moment;
use althing::contract_net::{Claim, Phase, Published, Rules, TaskId};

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
}
