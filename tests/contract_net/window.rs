//! Windows: several tasks are awarded together.

use althing::auction::{AssignmentProblem, Scale};
use althing::contract_net::award::{AwardRule, Choice, LowestCost, Pricing, SecondPrice, SecondScore};
use althing::contract_net::ledger::Event as Entry;
use althing::contract_net::manager::{self, Input, Timer};
use althing::contract_net::window::{ClearError, Lot, clear};
use althing::contract_net::{
    AgentId, Bid, BidId, Ledger, Manager, Message, Money, Phase, Refusal, Round, TaskId, Terms,
};
use proptest::prelude::*;

use crate::random::Random;
use crate::subject::*;

fn task(number: u64) -> TaskId {
    TaskId::new(number)
}

/// A manager that collects windows, with two tasks whose reserve is 50. Contractors 1 and 2 can each work on
/// `room` tasks at the same time.
fn window<A: AwardRule>(award: A, room: u32) -> Subject<Manager<A>> {
    let config = manager::Config::new(node(BOSS)).with_award(award).with_windows();
    let mut boss = Subject::restart(config, Ledger::default());
    for number in [1, 2] {
        let capabilities = terms().needs;
        boss.ask(Input::Join { node: node(number), capabilities, capacity: count(room) });
    }
    for number in [1, 2] {
        boss.ask(Input::Create { task: task(number), terms: terms() });
    }
    boss
}

fn says<A: AwardRule>(boss: &mut Subject<Manager<A>>, from: u8, costs: [u64; 2]) {
    for (number, cost) in (1..).zip(costs) {
        boss.hear(from, Message::Bid { task: task(number), round: Round::new(1), bid: bid(number, cost) });
    }
}

fn all() -> Input {
    Input::Clear([1, 2, 3].map(TaskId::new).into())
}

/// The agent and the price of each task, if it is awarded.
fn awarded<A: AwardRule>(boss: &Subject<Manager<A>>) -> Vec<Option<(u32, u64)>> {
    let ledger = boss.machine.ledger();
    let award = |number| ledger.task(task(number)).filter(|it| it.phase == Phase::Awarded)?.award;
    [1, 2].map(|number| award(number).map(|it| (it.agent.get(), it.price.get()))).to_vec()
}

/// One by one, the first task takes the only agent that can do the second one cheaply.
#[test]
fn tasks_cost_less_together_than_one_by_one() {
    let asks = |boss: &mut Subject<Manager>| {
        says(boss, 1, [10, 11]);
        says(boss, 2, [12, 40]);
    };
    let mut boss = window(LowestCost, 1);
    asks(&mut boss);
    assert_eq!(awarded(&boss), [None, None], "a window stays open although all have answered");
    boss.ask(all());
    assert_eq!(awarded(&boss), [Some((2, 12)), Some((1, 11))]);

    let mut boss = window(LowestCost, 1);
    asks(&mut boss);
    boss.expire(Timer::Bids(task(1)));
    boss.expire(Timer::Bids(task(2)));
    assert_eq!(awarded(&boss), [Some((1, 10)), Some((2, 40))], "a timer still ends the bidding for one task");
}

/// With one task, the payment is the second price. With two, it is what the winner's presence saves the
/// others.
#[test]
fn second_prices_in_a_window_are_those_of_vickrey_clarke_and_groves() {
    let mut boss = window(SecondPrice, 1);
    says(&mut boss, 1, [10, 11]);
    says(&mut boss, 2, [12, 40]);
    boss.ask(all());
    // Each agent is paid the total cost without it, minus the costs of the others. Agent 2: 10 + 50 - 11 =
    // 49. Agent 1: 12 + 50 - 12 = 50.
    assert_eq!(awarded(&boss), [Some((2, 49)), Some((1, 50))]);
    let mut boss = window(SecondPrice, 1);
    says(&mut boss, 1, [10, 11]);
    says(&mut boss, 2, [12, 40]);
    boss.ask(Input::Clear([task(1)].into()));
    assert_eq!(awarded(&boss)[0], Some((1, 12)));
}

#[test]
fn a_window_that_is_refused_changes_nothing() {
    let mut boss = window(SecondScore(Scale { per_match: 1, per_time: 1 }), 1);
    says(&mut boss, 1, [10, 11]);
    let before = boss.machine.clone();
    boss.ask(all());
    assert_eq!(boss.told(), [manager::Output::Refused(Refusal::Window(ClearError::Scored))]);
    assert_eq!(boss.machine, before);

    let mut boss = window(LowestCost, 1);
    boss.ask(Input::Create { task: task(3), terms: Terms::new(Money::new(u64::MAX)) });
    boss.hear(1, Message::Bid { task: task(3), round: Round::new(1), bid: bid(1, 5) });
    boss.ask(all());
    let refused = ClearError::TooFarApart { task: task(3), spread: Money::new(u64::MAX - 5) };
    assert_eq!(boss.told(), [manager::Output::Refused(Refusal::Window(refused))]);
    boss.expire(Timer::Bids(task(3)));
    let happened =
        boss.told().iter().any(|told| matches!(told, manager::Output::Happened(Entry::Awarded { .. })));
    assert!(happened, "the task can still be awarded on its own");
}

#[test]
fn a_reserve_may_exceed_the_lowest_bid_by_the_greatest_cost() {
    let greatest = u64::from(AssignmentProblem::MAX_COST);
    let refusal = |spread| {
        let lot =
            Lot { task: TASK, reserve: Money::new(5 + spread), bids: vec![(AgentId::new(1), bid(1, 5))] };
        clear(&[lot], |_| 1, Pricing::AsBid).err()
    };

    assert_eq!(refusal(greatest), None);
    assert_eq!(
        refusal(greatest + 1),
        Some(ClearError::TooFarApart { task: TASK, spread: Money::new(greatest + 1) })
    );
}

fn lots() -> impl Strategy<Value = (Vec<Lot>, Vec<u32>)> {
    let shift = prop_oneof![3 => Just(0), 1 => Just(u64::MAX - 100)];
    let costs = prop::collection::vec(prop::option::weighted(0.8, 0..20_u64), 4);
    let lot = (0..20_u64, shift, costs).prop_map(|(reserve, shift, costs)| {
        let bids = (0..).zip(costs).filter_map(|(agent, cost)| {
            let cost = Money::new(shift + cost?);
            let bid = Bid { id: BidId::new(7), cost, capability_match: 0, time_estimate: 0 };
            Some((AgentId::new(agent), bid))
        });
        Lot { task: TASK, reserve: Money::new(shift + reserve), bids: bids.collect() }
    });
    (prop::collection::vec(lot, 0..4), prop::collection::vec(0..3_u32, 4))
}

/// The highest total gain, found by trying everything.
fn greatest(lots: &[Lot], rooms: &mut [u32]) -> u64 {
    let Some((lot, rest)) = lots.split_first() else { return 0 };
    let mut best = greatest(rest, rooms);
    for (agent, bid) in &lot.bids {
        let agent = agent.get() as usize;
        if let (Some(gain), 1..) = (lot.reserve.get().checked_sub(bid.cost.get()), rooms[agent]) {
            rooms[agent] -= 1;
            best = best.max(gain + greatest(rest, rooms));
            rooms[agent] += 1;
        }
    }
    best
}

fn own(lots: &[Lot], choices: &[Option<Choice>], agent: AgentId) -> Vec<(u64, u64, u64)> {
    let chosen = lots.iter().zip(choices).filter_map(|(lot, choice)| Some((lot, (*choice)?)));
    let own = chosen.filter(|(_, choice)| choice.agent == agent);
    own.map(|(lot, choice)| {
        let (_, bid) = lot.bids.iter().find(|(bidder, _)| *bidder == agent).expect("it bid");
        assert_eq!(bid.id, choice.bid);
        (bid.cost.get(), choice.price.get(), lot.reserve.get())
    })
    .collect()
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(500))]

    /// Each award matches a bid, and its price is between that and the reserve. No agent gets too many tasks,
    /// and no other assignment gains more. Agents are paid their bids, or with second prices what their
    /// presence saves the others.
    #[test]
    fn awards_match_the_bids_and_gain_the_most((lots, rooms) in lots()) {
        let room = |agent: AgentId| rooms[agent.get() as usize];
        let best = greatest(&lots, &mut rooms.clone());
        for pricing in [Pricing::AsBid, Pricing::SecondPrice] {
            let choices = clear(&lots, room, pricing).expect("the amounts of each task are close");
            prop_assert_eq!(choices.len(), lots.len());
            let mut gain = 0;
            for agent in (0..4).map(AgentId::new) {
                let own = own(&lots, &choices, agent);
                prop_assert!(own.len() <= room(agent) as usize);
                let profit: u64 = own.iter().map(|(cost, price, _)| price - cost).sum();
                for (cost, price, reserve) in own {
                    prop_assert!(cost <= price && price <= reserve);
                    gain += reserve - cost;
                }
                let mut without = rooms.clone();
                without[agent.get() as usize] = 0;
                let due = best - greatest(&lots, &mut without);
                prop_assert_eq!(profit, if pricing == Pricing::AsBid { 0 } else { due });
            }
            prop_assert_eq!(gain, best);
        }
    }

    /// A caller may list the bids in any order, and several of one agent.
    #[test]
    fn only_the_lowest_bid_of_each_agent_counts((lots, rooms) in lots(), seed: u64) {
        let mut random = Random::new(seed);
        let mut cluttered = lots.clone();
        for lot in &mut cluttered {
            for (agent, bid) in lot.bids.clone() {
                let cost = Money::new(bid.cost.get() + 1 + random.below(3));
                lot.bids.push((agent, Bid { id: BidId::new(random.below(14)), cost, ..bid }));
            }
            lot.bids.sort_by_cached_key(|_| random.below(100));
        }

        let room = |agent: AgentId| rooms[agent.get() as usize];
        for pricing in [Pricing::AsBid, Pricing::SecondPrice] {
            prop_assert_eq!(clear(&cluttered, room, pricing), clear(&lots, room, pricing));
        }
    }
}
