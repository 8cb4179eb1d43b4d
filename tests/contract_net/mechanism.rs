//! A manager refuses awards from a mechanism that ignores the bids.

use althing::Capabilities;
use althing::contract_net::award::{AwardRule, Choice, Pricing};
use althing::contract_net::ledger::UnallocatedReason;
use althing::contract_net::manager::{self, Input, Output, Timer};
use althing::contract_net::{AgentId, Bid, BidId, Ledger, Manager, Money, Phase, Refusal};

use crate::subject::*;

/// A mechanism that always returns the same choice, whatever the bids are.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct Pays {
    price: u64,
    agent: u32,
    bid: u64,
}

impl AwardRule for Pays {
    fn choose<'a>(&self, _: impl Iterator<Item = (AgentId, &'a Bid)> + Clone, _: Money) -> Option<Choice> {
        let (agent, bid) = (AgentId::new(self.agent), BidId::new(self.bid));
        Some(Choice { agent, bid, price: Money::new(self.price) })
    }

    fn pricing(&self) -> Pricing {
        Pricing::AsBid
    }
}

/// State table, Bidding, close: an award needs a matching bid (`AwardOnBid`) and a price within the reserve, whatever
/// the mechanism says. Otherwise the task is not awarded, but it still ends.
#[test]
fn a_choice_that_matches_no_bid_is_not_awarded() {
    let refused = [(39, 1, 1), (RESERVE + 1, 1, 1), (40, 2, 1), (40, 1, 0), (40, 1, 2)];
    for (price, agent, bid_id) in refused.into_iter().chain([(RESERVE, 1, 1)]) {
        let award = Pays { price, agent, bid: bid_id };
        let mut boss: Subject<Manager<Pays>> =
            Subject::restart(manager::Config::new(node(BOSS)).with_award(award), Ledger::default());
        for number in [1, 2] {
            let (node, capabilities) = (node(number), Capabilities::from_bits(0b10));
            boss.ask(Input::Join { node, capabilities, capacity: count(1) });
        }
        boss.ask(Input::Create { task: TASK, terms: terms() });
        for round in 1..=ROUNDS {
            boss.expire(Timer::Backoff(TASK, 1));
            boss.hear(2, pass(round));
            boss.hear(1, bids(round, bid(1, 40)));
            boss.expire(Timer::Bids(TASK));

            let refusal = Refusal::Mechanism { task: TASK, agent: AgentId::new(agent) };
            assert_eq!(boss.told().contains(&Output::Refused(refusal)), price != RESERVE);
        }
        let phase = boss.machine.ledger().task(TASK).map(|task| task.phase);
        let ended = Some(Phase::Unallocated(UnallocatedReason::NoRoom));
        let expected = if price == RESERVE { Some(Phase::Awarded) } else { ended };
        assert_eq!(phase, expected, "{price} to agent {agent} for bid {bid_id}");
    }
}
