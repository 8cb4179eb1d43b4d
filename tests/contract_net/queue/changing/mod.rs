//! Each law for a team that changes, on generated workloads in which passes, members and speeds change with time.
//!
//! A law takes the rules as its argument. One test runs it with the published rules, and another shows that it fails without its rule.

mod absence;
mod failures;
mod growth;
mod passes;
mod payments;

use super::generated::healthy;
use super::workload::{Agent, RESERVE, SLOW_ANSWER, Span, Workload};

/// The team has stopped changing by then, and its slow answers have arrived.
const SETTLED: u64 = 10_000 + SLOW_ANSWER;
/// Every task that can be done is done by then.
const END: u64 = 180_000;

/// The agents join late, leave and come back, pass for a while, and are slow for a while. Apart from that, each bids within the
/// reserve for every task that it can do.
fn changing(seed: u64) -> (Workload, fastrand::Rng) {
    let (mut workload, mut rng) = healthy(seed);
    for task in &mut workload.tasks {
        task.passers = 0;
    }
    for agent in &mut workload.agents {
        agent.cost = agent.cost.min(RESERVE);
        add_changes(agent, &mut rng);
    }
    (workload, rng)
}

fn add_changes(agent: &mut Agent, rng: &mut fastrand::Rng) {
    if rng.u8(0..4) == 0 {
        agent.joins_at = rng.u64(0..3_000);
    } else if let Some(Span(start, end)) = maybe_span(rng) {
        agent.leaves_at = Some(start);
        agent.rejoins_at = Some(end);
    }

    agent.passes_during = [(); 2].map(|()| maybe_span(rng).unwrap_or_default());
    agent.slow_during = maybe_span(rng).unwrap_or_default();
}

fn add_outages(workload: &mut Workload, rng: &mut fastrand::Rng) {
    for agent in &mut workload.agents {
        agent.down_during = maybe_span(rng).unwrap_or_default();
    }
}

fn maybe_span(rng: &mut fastrand::Rng) -> Option<Span> {
    let start = rng.u64(1..5_000);
    rng.bool().then(|| Span(start, start + rng.u64(1..5_000)))
}
