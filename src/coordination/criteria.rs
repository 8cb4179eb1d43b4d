//! [The article](super)'s recommendations on when to use which pattern, as comparisons of two numbers.
//!
//! "Practical recommendations" in the article has four lists of four points each. Every point becomes a
//! [`Criterion`] that compares two numbers of a [`Workload`]:
//!
//! | use | when | test | criterion |
//! |---|---|---|---|
//! | a single agent | the tasks fit in one context window | `n <= window/each` | [`Criterion::FitsContext`] |
//! | a single agent | the output needs a coherent style | syncing costs a team all it gains: `T(k*,b*) >= W` | [`Criterion::Coherent`] |
//! | a single agent | latency matters more than throughput | the critical path is nearly all of the work: `W/L < 1 + eps` | [`Criterion::LatencyBound`] |
//! | a single agent | the domain is narrow | one agent has every capability: `specialists <= 1` | [`Criterion::Narrow`] |
//! | a hierarchy | the work decomposes into subtasks | `n > 1` | [`Criterion::Decomposes`] |
//! | a hierarchy | you need explicit control flow | tasks depend on others, or differ in length: `L > W/n` | [`Criterion::Ordered`] |
//! | a hierarchy | reliability matters | agents can fail: `W/M > 0` | [`Criterion::Fails`] |
//! | a hierarchy | agents have different capabilities | `specialists > 1` | [`Criterion::Specialised`] |
//! | a market | similar agents have varying costs | `spread > 0` | [`Criterion::CostsVary`] |
//! | a market | tasks are interchangeable | on average, two can run at once: `W/L >= 2` | [`Criterion::Interchangeable`] |
//! | a market | it must scale without a central agent | the team is too large for one leader: `k* > 3` | [`Criterion::OutgrowsLeader`] |
//! | a market | agents have private information | an auction saves more than its bids cost | [`Criterion::AuctionPays`] |
//! | consensus | agents must agree on shared state | a decision is shared and irreversible | [`Criterion::Shared`] |
//! | consensus | there is no natural leader | there are enough agents to elect one: `k_max >= 2f + 1` | [`Criterion::Electable`] |
//! | consensus | fault tolerance is critical | `f >= 1` | [`Criterion::Faulty`] |
//! | consensus | you are building infrastructure | a shared, irreversible decision must survive faults | [`Criterion::Agreement`] |
//!
//! Only [`Criterion::Agreement`], [`Criterion::AuctionPays`] and [`Criterion::Gain`] decide which pattern
//! the [`advisor`](super::advisor) recommends. The others explain the advice: they tell you which of the
//! article's points apply.

use alloc::format;
use alloc::string::String;
use core::fmt;

use crate::coordination::regimes::Point;
use crate::coordination::sync_cost::FAN_OUT;
use crate::coordination::workload::Workload;

/// A point from the article's lists, or the question whether a team is worth it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
pub enum Criterion {
    /// All tasks fit in one context window.
    FitsContext,
    /// The best team is no faster than one agent, because syncing takes up what it gains.
    Coherent,
    /// Nearly all of the work lies on the critical path.
    LatencyBound,
    /// One agent has every capability that is needed.
    Narrow,
    /// There is more than one task.
    Decomposes,
    /// The critical path is longer than the average task: tasks depend on others, or differ in length.
    Ordered,
    /// Agents can fail during the work.
    Fails,
    /// The work needs agents with different capabilities.
    Specialised,
    /// Costs differ from agent to agent.
    CostsVary,
    /// On average, at least two tasks can run at the same time.
    Interchangeable,
    /// The best team has more agents than one agent can lead.
    OutgrowsLeader,
    /// An auction saves more than its bids cost.
    AuctionPays,
    /// There is a decision that is shared and irreversible.
    Shared,
    /// There are enough agents to elect a leader even if some crash.
    Electable,
    /// At least one fault must be tolerated.
    Faulty,
    /// A shared, irreversible decision must survive faults.
    Agreement,
    /// The best team is faster than one agent, by at least the required margin.
    Gain,
}

/// How the two numbers of a criterion must compare for it to hold.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
pub enum Relation {
    /// `<=`
    AtMost,
    /// `<`
    Below,
    /// `>=`
    AtLeast,
    /// `>`
    Above,
}

/// A criterion, with the two numbers it compares for a given workload.
#[derive(Clone, Copy, PartialEq, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Reason {
    /// The criterion.
    pub criterion: Criterion,
    /// The number on the left of the comparison.
    pub left: f64,
    /// The comparison.
    pub relation: Relation,
    /// The number on the right.
    pub right: f64,
}

impl Criterion {
    /// All criteria: the article's four lists in order, then `Gain`.
    pub const ALL: [Self; 17] = [
        Self::FitsContext,
        Self::Coherent,
        Self::LatencyBound,
        Self::Narrow,
        Self::Decomposes,
        Self::Ordered,
        Self::Fails,
        Self::Specialised,
        Self::CostsVary,
        Self::Interchangeable,
        Self::OutgrowsLeader,
        Self::AuctionPays,
        Self::Shared,
        Self::Electable,
        Self::Faulty,
        Self::Agreement,
        Self::Gain,
    ];

    /// Works out the two numbers to compare. `team` is the best team for the workload, if there can be one.
    pub fn of(self, workload: &Workload, team: Option<&Point>) -> Reason {
        use Relation::{Above, AtLeast, AtMost, Below};
        let load = workload.job.load();
        let (n, work, parallelism) = (workload.job.tasks().real(), load.work(), load.parallelism());
        let needed = 1.0 + workload.margin.get();
        let faults = workload.decision.map_or(0.0, |decision| f64::from(decision.faults));
        let (left, relation, right) = match self {
            Self::FitsContext => (n, AtMost, workload.batch_limit().map_or(n, |limit| limit.real())),
            Self::Coherent => (team.map_or(work, |team| team.time), AtLeast, work),
            Self::LatencyBound => (parallelism, Below, needed),
            Self::Narrow => (workload.specialists.real(), AtMost, 1.0),
            Self::Decomposes => (n, Above, 1.0),
            Self::Ordered => (load.span(), Above, work / n),
            Self::Fails => (workload.mean_time_between_failures.map_or(0.0, |m| work / m.get()), Above, 0.0),
            Self::Specialised => (workload.specialists.real(), Above, 1.0),
            Self::CostsVary => (workload.private.map_or(0.0, |private| private.spread.get()), Above, 0.0),
            Self::Interchangeable => (parallelism, AtLeast, 2.0),
            Self::OutgrowsLeader => (team.map_or(1.0, |team| team.agents.real()), Above, f64::from(FAN_OUT)),
            Self::AuctionPays => {
                let (found, bids) = team.map_or((0.0, 0.0), |team| workload.auction(team.agents));
                (found, Above, bids)
            }
            Self::Shared => (workload.decision.map_or(0.0, |_| 1.0), AtLeast, 1.0),
            Self::Electable => (workload.k_max.real(), AtLeast, 2.0 * faults + 1.0),
            Self::Faulty => (faults, AtLeast, 1.0),
            Self::Agreement => (faults, Above, 0.0),
            // If no margin is required, a team must still be strictly faster.
            Self::Gain => {
                let relation = if needed > 1.0 { AtLeast } else { Above };
                (team.map_or(0.0, |team| work / team.time), relation, needed)
            }
        };
        Reason { criterion: self, left: settled(left, right), relation, right }
    }

    fn what(self) -> &'static str {
        match self {
            Self::FitsContext => "number of tasks vs. tasks per context window",
            Self::Coherent => "time of the best team vs. one agent",
            Self::LatencyBound => "parallelism vs. the speed-up required",
            Self::Narrow | Self::Specialised => "agents needed to cover all capabilities",
            Self::Decomposes => "number of tasks",
            Self::Ordered => "critical path vs. the average task",
            Self::Fails => "expected number of failures",
            Self::CostsVary => "spread of costs",
            Self::Interchangeable => "tasks that can run at once, on average",
            Self::OutgrowsLeader => "best number of agents vs. how many one can lead",
            Self::AuctionPays => "savings of an auction vs. the cost of its bids",
            Self::Shared => "shared and irreversible decisions",
            Self::Electable => "agents available vs. agents needed for a vote",
            Self::Faulty => "faults to tolerate",
            Self::Agreement => "faults that a shared decision must survive",
            Self::Gain => "speed-up of the best team vs. the speed-up required",
        }
    }
}

/// Replaces `left` by `right` if they differ only by rounding. Otherwise the answer could depend on the
/// unit of time. Two different counts are never this close.
fn settled(left: f64, right: f64) -> f64 {
    if (left - right).abs() <= 1e-12 * right.abs() { right } else { left }
}

impl Reason {
    /// Whether the criterion holds.
    pub fn holds(&self) -> bool {
        match self.relation {
            Relation::AtMost => self.left <= self.right,
            Relation::Below => self.left < self.right,
            Relation::AtLeast => self.left >= self.right,
            Relation::Above => self.left > self.right,
        }
    }
}

impl fmt::Display for Reason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (what, left) = (self.criterion.what(), rounded(self.left));
        let relation = match (self.relation, self.holds()) {
            (Relation::AtMost, true) | (Relation::Above, false) => "at most",
            (Relation::Below, true) | (Relation::AtLeast, false) => "less than",
            (Relation::AtLeast, true) | (Relation::Below, false) => "at least",
            (Relation::Above, true) | (Relation::AtMost, false) => "more than",
        };
        match (self.left == 0.0, self.right == 0.0) {
            (true, _) => write!(f, "{what}: none"),
            (false, true) => write!(f, "{what}: {left}"),
            (false, false) if self.left == self.right => write!(f, "{what}: exactly {left}"),
            (false, false) => write!(f, "{what}: {left}, which is {relation} {}", rounded(self.right)),
        }
    }
}

/// A number with up to four decimals, or in scientific notation if that would hide it.
fn rounded(value: f64) -> String {
    if !(1e-3..1e12).contains(&value.abs()) {
        return format!("{value:.3e}");
    }
    format!("{value:.4}").trim_end_matches('0').trim_end_matches('.').into()
}
