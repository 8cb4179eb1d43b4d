//! Under second prices, no lie pays at a manager, even if other bidders are full or have left.

use althing::Capabilities;
use althing::auction::Scale;
use althing::contract_net::award::Pricing;
use althing::contract_net::manager::{self, Input, Timer};
use althing::contract_net::{Ledger, Manager, Message, Money, Phase, Round, TaskId, Terms};
use althing_test_support::sized;

use crate::random::Random;
use crate::subject::*;

/// What has become of a bidder when the auction closes.
#[derive(Clone, Copy, PartialEq, Debug)]
enum Status {
    Free,
    Full,
    Departed,
}

#[derive(Clone, Copy, Debug)]
enum Close {
    LastBid,
    Timer,
    Window,
}

#[derive(Clone, Debug)]
struct Auction {
    pricing: Pricing,
    close: Close,
    reserve: u64,
    bids: Vec<(u64, Status)>,
}

impl Auction {
    fn generate(random: &mut Random) -> Self {
        // All bids have the same match and time, so scores rank them by cost.
        let scored = Pricing::SecondScore(Scale { per_match: 1, per_time: 1 });
        let rules = [
            (Pricing::SecondPrice, Close::LastBid),
            (Pricing::SecondPrice, Close::Timer),
            (Pricing::SecondPrice, Close::Window),
            (scored, Close::LastBid),
            (scored, Close::Timer),
        ];
        let (pricing, close) = rules[random.index(rules.len())];

        let statuses = [Status::Free, Status::Free, Status::Full, Status::Departed];
        let bids = (0..=random.below(5)).map(|_| (random.below(10), statuses[random.index(4)])).collect();
        Self { pricing, close, reserve: 4 + random.below(6), bids }
    }

    /// The index of the winner, and its price.
    fn run(&self) -> Option<(usize, u64)> {
        let config = manager::Config::new(node(BOSS)).with_award(self.pricing);
        let mut boss: Subject<Manager<Pricing>> = Subject::restart(config, Ledger::default());
        // One more contractor keeps the auction open by staying silent.
        let last = self.bids.len() as u8 + 1;
        for number in 1..=last {
            let capabilities = Capabilities::of([number]).expect("below 128");
            boss.ask(Input::Join { node: node(number), capabilities, capacity: count(1) });

            // Only an older task can fill a bidder's room.
            if self.bids.get(usize::from(number) - 1).is_some_and(|(_, status)| *status == Status::Full) {
                boss.ask(Input::Create { task: filler(number), terms: terms().needing(capabilities) });
            }
        }
        boss.ask(Input::Create { task: TASK, terms: Terms::new(Money::new(self.reserve)) });

        for (number, &(cost, status)) in (1..).zip(&self.bids) {
            boss.hear(number, bids(1, bid(1, cost)));
            match status {
                Status::Free => {}
                Status::Full => {
                    let task = filler(number);
                    boss.hear(number, Message::Bid { task, round: Round::new(1), bid: bid(2, 1) });
                    assert_eq!(boss.machine.ledger().task(task).map(|task| task.phase), Some(Phase::Awarded));
                }
                Status::Departed => boss.ask(Input::Leave(node(number))),
            }
        }

        match self.close {
            Close::LastBid => boss.hear(last, bids(1, bid(1, self.reserve + 1))),
            Close::Timer => boss.expire(Timer::Bids(TASK)),
            Close::Window => boss.ask(Input::Clear([TASK].into())),
        }
        let award = boss.machine.ledger().task(TASK)?.award?;
        Some((award.agent.get() as usize - 1, award.price.get()))
    }

    /// What a bidder earns above its true cost if it asks for `asked`.
    fn profit(&self, bidder: usize, asked: u64) -> i128 {
        let mut changed = self.clone();
        changed.bids[bidder].0 = asked;
        let won = changed.run().filter(|(winner, _)| *winner == bidder);
        won.map_or(0, |(_, price)| i128::from(price) - i128::from(self.bids[bidder].0))
    }
}

/// The task that only this bidder can do.
fn filler(bidder: u8) -> TaskId {
    TaskId::new(100 + u64::from(bidder))
}

#[test]
fn a_bidder_without_room_does_not_set_the_price() {
    for asked in [10, 25] {
        let bids = vec![(asked, Status::Free), (20, Status::Full), (90, Status::Free)];
        let auction = Auction { pricing: Pricing::SecondPrice, close: Close::Timer, reserve: 100, bids };
        assert_eq!(auction.run(), Some((0, 90)));
    }
}

#[test]
fn the_cheapest_free_bidder_is_paid_the_next_free_bid_or_the_reserve() {
    for seed in 0..sized(300, 10_000) {
        let auction = Auction::generate(&mut Random::new(seed));
        let mut eligible = auction.bids.clone();
        eligible.retain(|(cost, status)| *status == Status::Free && *cost <= auction.reserve);
        eligible.sort_by_key(|(cost, _)| *cost);
        let due = eligible.get(1).map_or(auction.reserve, |(cost, _)| *cost);

        let found = auction.run().map(|(winner, price)| (auction.bids[winner], price));
        assert_eq!(found, eligible.first().map(|lowest| (*lowest, due)), "{auction:?}");
    }
}

#[test]
fn no_lie_pays() {
    for seed in 0..sized(100, 3_000) {
        let auction = Auction::generate(&mut Random::new(seed));
        for (bidder, &(cost, _)) in auction.bids.iter().enumerate() {
            let honest = auction.profit(bidder, cost);
            for lie in 0..=auction.reserve + 1 {
                assert!(auction.profit(bidder, lie) <= honest, "bidder {bidder} asks {lie} in {auction:?}");
            }
        }
    }
}
