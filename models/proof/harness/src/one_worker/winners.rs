//! Arbitrary winners. The proof holds for any award rule and any result of the auction's solver.

use althing::contract_net::award::{Choice, Pricing};
use althing::contract_net::window::{ClearError, Lot};
use althing::contract_net::{AgentId, AwardRule, Bid, BidId, Money};

use super::message::pricing;
use crate::any::{Any, Part};

/// An award rule that chooses any agent or none, even one that has not bid.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) struct AnyWinners {
    /// The inputs, for the queue.
    pub(super) any: Any,
    /// The manager asks a rule again only while it rejects the winner, so one choice can lead to each result.
    of_task: Option<Choice>,
    of_window: [Option<Choice>; 2],
    is_window_refused: bool,
    pricing: Pricing,
}

impl AnyWinners {
    pub(super) fn new(any: &Any) -> Self {
        Self {
            any: *any,
            of_task: choice(&Part(any, "winner-")),
            of_window: [choice(&Part(any, "first-lot-")), choice(&Part(any, "second-lot-"))],
            is_window_refused: any.flag("is-window-refused"),
            pricing: pricing(&Part(any, "rule-")),
        }
    }

    pub(super) fn of(rule: &impl AwardRule) -> &Self {
        <dyn std::any::Any>::downcast_ref(rule).expect("the harness has no other rule")
    }
}

impl AwardRule for AnyWinners {
    fn choose<'a>(&self, _: impl Iterator<Item = (AgentId, &'a Bid)> + Clone, _: Money) -> Option<Choice> {
        self.of_task
    }

    fn pricing(&self) -> Pricing {
        self.pricing
    }
}

/// The harness's manager calls this in place of `window::clear`: see `build.rs`.
pub(crate) fn of_window(rule: &impl AwardRule, lots: &[Lot]) -> Result<Vec<Option<Choice>>, ClearError> {
    let rule = AnyWinners::of(rule);
    // The manager only passes an error on, so one stands for all.
    if rule.is_window_refused { Err(ClearError::TooLarge) } else { Ok(rule.of_window[..lots.len()].to_vec()) }
}

fn choice(any: &Part<'_>) -> Option<Choice> {
    let choice = Choice {
        agent: AgentId::new(any.small_number("agent")),
        bid: BidId::new(any.number("bid")),
        price: Money::new(any.number("price")),
    };
    any.flag("exists").then_some(choice)
}
