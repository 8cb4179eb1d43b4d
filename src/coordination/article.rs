//! The calculation behind [the article](super)'s demonstration ("Serial vs Parallel: The Coordination Tax"), exactly
//! as its page runs it. Use it to compare the article's numbers with those of
//! [`Surface`](super::regimes::Surface).
//!
//! The two differ in three ways. In the article's model:
//!
//! - the parallel team syncs only once;
//! - the hybrid works in batches of two, twice as fast as one agent, however many agents there are;
//! - the parallel time is a lower bound, which no schedule may be able to reach.

use crate::coordination::laws::Load;
use crate::coordination::numbers::{Count, NonNegative};
use crate::coordination::regimes::{Job, Regime};
use crate::coordination::sync_cost::{Shape, SyncCost};

/// One row of the demonstration.
#[derive(Clone, Copy, PartialEq, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Row {
    /// How the team works.
    pub regime: Regime,
    /// The time it takes, including the overhead, in the same unit as the work.
    pub time: f64,
    /// The part of the time that goes into coordination.
    pub overhead: f64,
}

/// The three rows for `k` agents, where `c` is the article's coordination cost per agent, in the same unit
/// as the work:
///
/// | regime | time | overhead |
/// |---|---|---|
/// | serial | `W` | 0 |
/// | parallel | `max(L, W/k)` + overhead | `c k ln(k+1)` |
/// | hybrid | `W/2` + overhead | `c ceil(n/2)` |
///
/// A parallel "team" of one agent has no overhead.
pub fn rows(job: &Job, k: Count, c: NonNegative) -> [Row; 3] {
    let load: &Load = job.load();
    let parallel = SyncCost { price: c, shape: Shape::Article }.at(k);
    let hybrid = c.get() * f64::from(job.tasks().get().div_ceil(2));
    let row = |regime, time, overhead| Row { regime, time: time + overhead, overhead };
    [
        row(Regime::Serial, load.work(), 0.0),
        row(Regime::Parallel, load.at_least(k.into()), parallel),
        row(Regime::Hybrid, load.work() / 2.0, hybrid),
    ]
}

/// The fastest of the three regimes. If two are equally fast, the earlier row wins.
pub fn best(rows: &[Row; 3]) -> Regime {
    let [serial, others @ ..] = *rows;
    others.into_iter().fold(serial, |best, next| if next.time < best.time { next } else { best }).regime
}
