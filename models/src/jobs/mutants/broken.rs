//! The ways to break jobs: a rule, a duration, or an event that the host passes on wrongly.

use std::time::Duration;

use althing::clock::Timing;
use althing::contract_net::jobs::{
    ContractorInput, JobContractor, JobManager, ManagerInput, Message, Rules, Timer,
};
use althing::contract_net::{self, Bid, Money, Published, TaskId, manager};
use althing::{Event, NodeId};
use althing_check::Missing;

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(in crate::jobs) enum Broken {
    Nothing,
    TimingInForce,
    /// `timing_in_force` again, for a mutant that has all invariants.
    TimingAsAnnounced,
    MayOffer,
    WaitsAfterFailure,
    WaitsAfterResult,
    ResultCounts,
    IsNewAttempt,
    AlwaysWaits,
    // These have a wrong duration.
    Margin,
    LongAuctions,
    // These pass on a wrong event.
    Prices,
    Payload,
    Renewal,
    Removal,
    Resubmission,
    Sender,
    Pass,
}

impl Missing for Broken {
    const NOTHING: Self = Self::Nothing;
}

impl contract_net::Rules for Broken {}

impl Rules for Broken {
    fn timing_in_force(&self, announced: Timing, configured: Timing) -> Timing {
        if matches!(self, Self::TimingInForce | Self::TimingAsAnnounced) {
            configured
        } else {
            Published.timing_in_force(announced, configured)
        }
    }

    fn may_offer(&self, has_attempt: bool) -> bool {
        *self == Self::MayOffer || Published.may_offer(has_attempt)
    }

    fn waits_for_stop(&self, has_failed: bool, is_still_stopping: bool) -> bool {
        *self == Self::AlwaysWaits
            || Published.waits_for_stop(
                has_failed && *self != Self::WaitsAfterFailure,
                is_still_stopping && *self != Self::WaitsAfterResult,
            )
    }

    fn result_counts(&self, is_withdrawn: bool) -> bool {
        *self == Self::ResultCounts || Published.result_counts(is_withdrawn)
    }

    fn is_new_attempt(&self, attempt: TaskId, forgotten: TaskId) -> bool {
        *self == Self::IsNewAttempt || Published.is_new_attempt(attempt, forgotten)
    }
}

impl Broken {
    pub(in crate::jobs) fn duration(self, timer: Timer) -> Duration {
        match timer {
            Timer::Manager(manager::Timer::Lease(..), timing) if self == Self::Margin => timing.lease(),
            Timer::Manager(manager::Timer::Bids(_), timing) if self == Self::LongAuctions => timing.lease(),
            _ => timer.duration(),
        }
    }

    pub(in crate::jobs) fn distort(
        self,
        manager: &JobManager<Self>,
        event: Event<JobManager<Self>>,
    ) -> Event<JobManager<Self>> {
        use contract_net::Message as Net;
        let net = |from, message| Event::Message { from, message: Message::Net(message) };
        match (self, event) {
            (Self::Prices, Event::Message { from, message: Message::Net(Net::Bid { task, round, bid }) }) => {
                net(from, Net::Bid { task, round, bid: Bid { cost: Money::new(!bid.cost.get()), ..bid } })
            }
            (Self::Payload, Event::Message { from, message: Message::Result(report, _) }) => {
                net(from, report)
            }
            (
                Self::Renewal,
                Event::Message { from, message: Message::Net(Net::Claim { task, epoch, claim }) },
            ) if claim.number > 1 => net(from, Net::Decline { task, epoch }),
            (
                Self::Removal,
                Event::Message { from, message: Message::Net(Net::Claim { task, epoch, .. }) },
            ) if manager.job("a").is_none() => net(from, Net::Decline { task, epoch }),
            (Self::Resubmission, Event::Input(ManagerInput::Submit(key, _)))
                if manager.job(&key).is_some() =>
            {
                Event::Input(ManagerInput::Remove(key))
            }
            (_, event) => event,
        }
    }

    pub(in crate::jobs) fn distort_for_contractor(
        self,
        event: Event<JobContractor<Self>>,
    ) -> Event<JobContractor<Self>> {
        match (self, event) {
            (Self::Sender, Event::Message { message, .. }) => {
                Event::Message { from: NodeId::default(), message }
            }
            (Self::Pass, Event::Input(ContractorInput::Bid(attempt, None))) => {
                Event::Input(ContractorInput::Bid(attempt, Some(Money::new(0))))
            }
            (_, event) => event,
        }
    }
}
