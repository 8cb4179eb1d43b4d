//! One task in a first-price auction: the lowest bid wins and is the price.
//!
//! The article "Multi-Agent Coordination as Distributed Optimization" uses this rule.
//!
//! **Theorem** (Vickrey 1961; Krishna, "Auction Theory", 2.3, for a buyer instead of a seller). Let `n`
//! bidders have independent costs, uniform on `[0, 1]`, and let the reserve be 1. Then it is an
//! equilibrium to bid `b(c) = c + (1 - c) / n`. The lowest cost wins, and the expected payment is
//! `2 / (n + 1)`, the same as [at the second price](mod@crate::auction::second_price). Paying only what
//! was bid saves nothing, because bidders ask for more.
//!
//! **Conditions.** Bidders know how many they are and how costs are distributed, are indifferent to risk,
//! and bid once and in secret.
//!
//! **Not promised.** Truthful bids: a bidder that asks only for its cost earns nothing. Outside this
//! model, the lowest cost may not win. Nothing is said about bidders that collude or meet again.

/// The result of an auction for one task.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Sale<B> {
    /// Who does the task.
    pub seller: B,
    /// What the seller is paid: at least its bid, at most the reserve.
    pub price: u64,
}

/// Finds the lowest bid within the reserve, which is also the price. `None` if there is no such bid.
///
/// Bids and the reserve must have the same unit, which the host chooses. If bids are equal, the first
/// bidder in the order of `B` wins. So `B` can begin with anything else that should decide ties.
///
/// Takes O(n) time and no memory.
pub fn first_price<B: Ord>(bids: impl IntoIterator<Item = (B, u64)>, reserve: u64) -> Option<Sale<B>> {
    let within = bids.into_iter().filter(|(_, cost)| *cost <= reserve);
    let (seller, price) = within.min_by(|(a, of_a), (b, of_b)| (of_a, a).cmp(&(of_b, b)))?;
    Some(Sale { seller, price })
}
