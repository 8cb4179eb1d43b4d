//! Random teams with hidden costs and failure rates, compared with an allocation that knows the truth.

use std::collections::BTreeMap;

use althing::task_market::server::Options;
use althing_test_support::sized;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::bench::{Bench, START, bid, learnt, lowest_bid};

const KINDS: [&str; 2] = ["fix", "write"];
/// Of each kind.
const TASKS: usize = 100;

/// The truth about an agent and a kind: the means of one attempt.
#[derive(Clone, Copy)]
struct Skill {
    cost: f64,
    success: f64,
    millis: f64,
    bid: u64,
}

type Team = Vec<[Skill; 2]>;

/// Five agents whose costs differ up to eightfold. The first one always bids less than anybody's cost.
fn team(random: &mut ChaCha8Rng) -> Team {
    let agent = |agent| {
        let cost = 20.0 * libm::pow(8.0, random.random_range(0.0..1.0));
        let (success, millis) = (random.random_range(0.65..1.0), random.random_range(600.0..1600.0));
        [1.0, 2.0].map(|length| {
            let cost = cost * libm::exp(random.random_range(-0.6..0.6));
            let bid = if agent == 0 { 5 } else { (cost * random.random_range(0.8..1.2)) as u64 };
            Skill { cost, success, millis: millis * length * random.random_range(0.8..1.25), bid }
        })
    };
    (0..5).map(agent).collect()
}

/// The total cost, and the time. Agents give no time estimates.
fn run(team: &Team, options: Options, random: &mut ChaCha8Rng) -> (f64, f64) {
    let mut bench = Bench::new(options);
    let ask = |bench: &mut Bench, agent: usize| {
        let bids = [0, 1].map(|kind| (KINDS[kind], bid(team[agent][kind].bid, 0, 0)));
        bench.ask(&agent.to_string(), 0, &bids);
    };
    (0..team.len()).for_each(|agent| ask(&mut bench, agent));
    bench.post(&KINDS.repeat(TASKS));
    let (mut ends, mut total) = (BTreeMap::new(), 0.0);
    while bench.machine.state().list().unfinished() > 0 {
        for (name, holding) in &bench.held {
            let agent: usize = name.parse().expect("it is a number");
            let skill = team[agent][usize::from(bench.machine.state().kind(holding.task) == KINDS[1])];
            let end = || (bench.now + (skill.millis * random.random_range(0.7..1.3)) as u64, skill);
            ends.entry(agent).or_insert_with(end);
        }
        let next = ends.iter().min_by_key(|(_, (end, _))| *end).map(|(agent, it)| (*agent, *it));
        bench.advance(next.map_or(u64::MAX, |(_, (end, _))| end));
        if let Some((agent, (_, skill))) = next.filter(|(_, (end, _))| *end == bench.now) {
            let cost = (skill.cost * random.random_range(0.7..1.3)).round();
            bench.report(&agent.to_string(), random.random_bool(skill.success), Some(cost as u64));
            total += cost;
            ends.remove(&agent);
            ask(&mut bench, agent);
        }
    }
    (total, (bench.now - START) as f64)
}

/// The maximum of a function that rises and then falls.
fn peak(mut low: f64, mut high: f64, value: impl Fn(f64) -> f64) -> f64 {
    for _ in 0..40 {
        let (left, right) = (low + (high - low) / 3.0, high - (high - low) / 3.0);
        (low, high) = if value(left) < value(right) { (left, high) } else { (low, right) };
    }
    value(low)
}

/// What the team earns in a millisecond at these prices for results, if each agent does what pays best.
fn earnings(team: &Team, prices: [f64; 2], cost: impl Fn(Skill) -> f64) -> f64 {
    let rate = |skill: Skill, price: f64| (price * skill.success - cost(skill)) / skill.millis;
    team.iter().map(|agent| rate(agent[0], prices[0]).max(rate(agent[1], prices[1])).max(0.0)).sum()
}

/// The least expected time of any allocation, by the dual of its linear program.
fn shortest_time(team: &Team) -> f64 {
    peak(0.0, 1.0, |share| TASKS as f64 / earnings(team, [share, 1.0 - share], |_| 0.0))
}

/// The least expected cost of any allocation that takes this time, in the same way.
fn lowest_cost(team: &Team, time: f64) -> f64 {
    let time = time.max(shortest_time(team));
    let dual = |one, other| TASKS as f64 * (one + other) - time * earnings(team, [one, other], |it| it.cost);
    peak(0.0, 2_000.0, |one| peak(0.0, 2_000.0, |other| dual(one, other)))
}

/// The mean ratio of the cost to the lowest one at the same speed, and how many of the teams are within 15 %. `wait` is
/// a multiple of the shortest time.
fn excess(teams: usize, wait: Option<f64>) -> (f64, usize) {
    let (mut ratios, mut times, mut costs) = (Vec::new(), 0.0, 0.0);
    for seed in (2_000..).take(teams) {
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        let team = team(&mut random);
        let shortest = shortest_time(&team);
        let options = wait.map_or_else(lowest_bid, |wait| learnt((wait * shortest) as u64));
        let (cost, time) = run(&team, options, &mut random);
        ratios.push(cost / lowest_cost(&team, time));
        (times, costs) = (times + time / shortest, costs + cost);
    }
    let count = ratios.len() as f64;
    let (mean, worst) = (ratios.iter().sum::<f64>() / count, ratios.iter().copied().fold(0.0, f64::max));
    let near = ratios.iter().filter(|ratio| **ratio <= 1.15).count();
    let (time, cost) = (times / count, costs / count);
    println!(
        "wait {wait:?}: cost {cost:.0}, time {time:.2}, ratio {mean:.3}, worst {worst:.3}, {near} within 15 %"
    );
    (mean, near)
}

#[test]
fn learnt_awards_cost_on_average_within_15_percent_of_the_best_allocation_that_is_as_fast() {
    let teams = sized(2, 20);
    let (lowest_bid, _) = excess(teams, None);
    let (learnt, near): (Vec<_>, Vec<_>) =
        [0.5, 1.5, 2.0, 4.0].map(|wait| excess(teams, Some(wait))).into_iter().unzip();
    assert!(learnt.iter().all(|ratio| (0.95..lowest_bid).contains(ratio)), "{learnt:?} against {lowest_bid}");
    assert!(learnt.iter().all(|ratio| *ratio <= 1.15), "{learnt:?}");
    assert!(near.iter().sum::<usize>() >= 74 * teams / 20, "of {teams} teams, {near:?} are within 15 %");
}
