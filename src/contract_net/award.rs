//! Mechanisms that choose the winner of a task and its price. They are the single-task auctions of
//! [`auction`](crate::auction), where you find their theorems.

use core::cmp::Reverse;

use crate::auction::{Sale, Scale, Tender, first_price, second_price, second_score};
use crate::contract_net::ids::{AgentId, BidId, Digest, Money};
use crate::contract_net::message::Bid;
pub use crate::contract_net::message::Pricing;
use crate::machine::Value;
use crate::relabel::Relabel;

/// A mechanism that turns the bids of a round into an award.
///
/// It must be total and deterministic: it never panics, and the same bids always have the same winner, even
/// if some of them are equal.
pub trait AwardRule: Value + Copy {
    /// Chooses the winning bid and its price, which is at least the bid's cost and at most the reserve.
    /// `None` if every bid is above the reserve. No agent has more than one bid.
    fn choose<'a>(
        &self,
        bids: impl Iterator<Item = (AgentId, &'a Bid)> + Clone,
        reserve: Money,
    ) -> Option<Choice>;

    /// How the price depends on the bids. Announcements tell this to the bidders.
    ///
    /// Unless it is [`Pricing::AsBid`], a manager passes only the bids of agents with room to [`choose`](Self::choose).
    fn pricing(&self) -> Pricing;
}

/// The winning bid and its price.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Choice {
    /// The winner.
    pub agent: AgentId,
    /// Its bid.
    pub bid: BidId,
    /// What the winner will be paid.
    pub price: Money,
}

/// The agent with the lowest cost wins and is paid its bid. Ties go to the
/// better match, then to the shorter time, then to the lower agent number.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Relabel)]
pub struct LowestCost;

impl AwardRule for LowestCost {
    fn choose<'a>(
        &self,
        bids: impl Iterator<Item = (AgentId, &'a Bid)> + Clone,
        reserve: Money,
    ) -> Option<Choice> {
        let bids = bids.map(|(agent, bid)| {
            let suits = (Reverse(bid.capability_match), bid.time_estimate);
            ((suits, agent, bid.id), bid.cost.get())
        });
        let Sale { seller: (_, agent, bid), price } = first_price(bids, reserve.get())?;
        Some(Choice { agent, bid, price: Money::new(price) })
    }

    fn pricing(&self) -> Pricing {
        Pricing::AsBid
    }
}

/// Vickrey 1961: the agent with the lowest cost wins and is paid the second-lowest cost, or the reserve if
/// that is lower. So bidding its true cost is an agent's best choice in a single auction. Ties go to the
/// lower agent number.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Relabel)]
pub struct SecondPrice;

impl AwardRule for SecondPrice {
    fn choose<'a>(
        &self,
        bids: impl Iterator<Item = (AgentId, &'a Bid)> + Clone,
        reserve: Money,
    ) -> Option<Choice> {
        let bids = bids.map(|(agent, bid)| ((agent, bid.id), bid.cost.get()));
        let Sale { seller: (agent, bid), price } = second_price(bids, reserve.get())?;
        Some(Choice { agent, bid, price: Money::new(price) })
    }

    fn pricing(&self) -> Pricing {
        Pricing::SecondPrice
    }
}

/// Che 1993: cost, match and time each count, on a scale that the announcement states. The winner is paid the
/// cost at which its score would have equalled the second best. So bidding its true cost is an agent's best
/// choice.
///
/// An agent can still gain by overstating its match or understating its time. So use this rule only if
/// matches and times are known or enforced. Ties go to the lower agent number.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Relabel)]
pub struct SecondScore(pub Scale);

impl AwardRule for SecondScore {
    fn choose<'a>(
        &self,
        bids: impl Iterator<Item = (AgentId, &'a Bid)> + Clone,
        reserve: Money,
    ) -> Option<Choice> {
        let bids = bids.map(|(agent, &Bid { id, cost, capability_match, time_estimate })| {
            ((agent, id), Tender { cost: cost.get(), capability_match, time_estimate })
        });
        let Sale { seller: (agent, bid), price } = second_score(bids, self.0, reserve.get())?;
        Some(Choice { agent, bid, price: Money::new(price) })
    }

    fn pricing(&self) -> Pricing {
        Pricing::SecondScore(self.0)
    }
}

/// Chooses the award rule while the program runs.
impl AwardRule for Pricing {
    fn choose<'a>(
        &self,
        bids: impl Iterator<Item = (AgentId, &'a Bid)> + Clone,
        reserve: Money,
    ) -> Option<Choice> {
        match self {
            Self::AsBid => LowestCost.choose(bids, reserve),
            Self::SecondPrice => SecondPrice.choose(bids, reserve),
            Self::SecondScore(scale) => SecondScore(*scale).choose(bids, reserve),
        }
    }

    fn pricing(&self) -> Pricing {
        *self
    }
}

/// Combines all bids into one number; the same bids in the same order give the same number. Use it to notice
/// that a manager's records and somebody else's differ. It does not protect against deliberate forgery.
pub fn digest<'a>(bids: impl Iterator<Item = (AgentId, &'a Bid)>) -> Digest {
    // Odd numbers without a pattern. Each word of a bid has its own weight, so the multiplications can run in
    // parallel.
    const WEIGHTS: [u64; 4] =
        [0x9e37_79b9_7f4a_7c15, 0xbf58_476d_1ce4_e5b9, 0x94d0_49bb_1331_11eb, 0xff51_afd7_ed55_8ccd];
    Digest::new(bids.fold(0xcbf2_9ce4_8422_2325, |sum, (agent, bid)| {
        let who = u64::from(agent.get()) << 32 | u64::from(bid.capability_match);
        let words = [who, bid.id.get(), bid.cost.get(), bid.time_estimate].into_iter().zip(WEIGHTS);
        let own = words.fold(0, |own: u64, (word, weight)| own.wrapping_add(word.wrapping_mul(weight)));
        (sum ^ own).wrapping_mul(WEIGHTS[0]).rotate_left(29)
    }))
}

#[cfg(test)]
mod tests {
    use super::*;
    use alloc::vec::Vec;

    fn bid(cost: u64, capability_match: u32, time_estimate: u64) -> Bid {
        Bid { id: BidId::new(cost), cost: Money::new(cost), capability_match, time_estimate }
    }

    fn choose(rule: impl AwardRule, bids: &[Bid], reserve: u64) -> Option<(u32, u64)> {
        let bids = bids.iter().zip(0..).map(|(bid, agent)| (AgentId::new(agent), bid));
        let choice = rule.choose(bids, Money::new(reserve))?;
        Some((choice.agent.get(), choice.price.get()))
    }

    #[test]
    fn the_lowest_cost_wins_and_ties_are_broken_in_order() {
        let bids = [bid(5, 9, 1), bid(4, 1, 9), bid(4, 2, 9), bid(4, 2, 8), bid(4, 2, 8)];
        assert_eq!(choose(LowestCost, &bids, 9), Some((3, 4)));
        assert_eq!(choose(LowestCost, &bids, 3), None, "above the reserve");
        assert_eq!(choose(LowestCost, &[], 3), None);
    }

    #[test]
    fn the_second_price_is_the_next_cost_or_the_reserve() {
        assert_eq!(choose(SecondPrice, &[bid(5, 0, 0), bid(3, 0, 0), bid(9, 0, 0)], 8), Some((1, 5)));
        assert_eq!(choose(SecondPrice, &[bid(5, 0, 0), bid(3, 0, 0)], 4), Some((1, 4)));
        assert_eq!(
            choose(SecondPrice, &[bid(3, 0, 0), bid(3, 9, 0)], 4),
            Some((0, 3)),
            "a better match does not break a tie"
        );
        assert_eq!(choose(SecondPrice, &[bid(5, 0, 0)], 4), None);
    }

    #[test]
    fn the_best_score_is_paid_down_to_the_second() {
        let rule = SecondScore(Scale { per_match: 2, per_time: 1 });
        // Scores -3, 1 and 0: agent 1 would have been as good as agent 2 at a cost of 6.
        let bids = [bid(2, 0, 1), bid(5, 5, 4), bid(4, 5, 6)];
        assert_eq!(choose(rule, &bids, 9), Some((1, 6)));
        assert_eq!(choose(rule, &bids, 5), Some((1, 5)), "no more than the reserve");
        assert_eq!(choose(rule, &bids, 2), Some((0, 2)), "the others are above the reserve");
        assert_eq!(choose(rule, &bids, 1), None);
        assert_eq!(choose(rule, &[bid(3, 1, 4), bid(3, 1, 4)], 9), Some((0, 3)), "a tie");
        assert_eq!(rule.pricing(), Pricing::SecondScore(rule.0));
    }

    #[test]
    fn a_digest_tells_bids_apart() {
        let of = |bids: &[Bid]| digest(bids.iter().zip(0..).map(|(bid, agent)| (AgentId::new(agent), bid)));
        let all = [bid(1, 0, 0), bid(0, 1, 0), bid(0, 0, 1), bid(0, 0, 0)];
        let digests: Vec<_> = all.iter().map(|bid| of(&[*bid])).collect();
        assert!((0..4).all(|i| (0..i).all(|j| digests[i] != digests[j])));
        assert_ne!(of(&[all[0], all[1]]), of(&[all[1], all[0]]));
    }
}
