//! What coordination costs: when more agents help, how many to use, and how they should work together.
//!
//! `k` agents share the work `W`, but they also spend time on staying in sync: `T(k) = W/k + c g(k)`. This
//! module calculates when that pays off. The tests check its formulas against analytic bounds and against a
//! simulation. For Amdahl's law alone, call [`laws::amdahl`].
//!
//! Suppose you have twelve independent tasks of one hour each, and up to five agents. Should they work
//! together?
//!
//! ```
//! use althing::coordination::advisor::{Pattern, Workload, advise};
//! use althing::coordination::laws::Load;
//! use althing::coordination::regimes::Job;
//! use althing::coordination::sync_cost::{Shape, SyncCost};
//! use althing::coordination::{Count, NonNegative, Positive};
//!
//! // Twelve hours of work in twelve tasks. The longest chain of dependent tasks takes one hour.
//! let job = Job::new(Load::new(Positive::new(12.0)?, Positive::new(1.0)?)?, Count::new(12)?)?;
//! // To sync, one agent talks to each of the others for 0.15 hours.
//! let sync = SyncCost { price: NonNegative::new(0.15)?, shape: Shape::Linear };
//! let mut workload = Workload::new(job, Count::new(5)?, sync);
//! // The longer agents work without a sync, the more they have to redo.
//! workload.rework = NonNegative::new(0.02)?;
//!
//! let advice = advise(&workload)?;
//! assert_eq!(advice.decide, Pattern::Hierarchical);
//! // Yes: use four agents, and let them sync after every four tasks.
//! // They need at least 5.4 hours, not 12.
//! assert_eq!((advice.point.agents.get(), advice.point.batch.get()), (4, 4));
//! assert!(advice.point.time < 5.5);
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! These times are lower bounds. If you know the tasks and their dependencies, use the [`planner`]: its
//! advice rests on a verified schedule.
//!
//! # Modules
//!
//! | question | module | sources |
//! |---|---|---|
//! | How many agents does my task graph need, and how long will they take? | [`planner`] | Graham 1969 |
//! | Which pattern fits my workload, and why? | [`advisor`], [`criteria`] | the article |
//! | How many agents are worth their coordination? | [`sync_cost`] | |
//! | Serial, parallel or in batches? | [`regimes`] | Graham 1969, Harris 1913 |
//! | How much faster can `k` agents be? | [`laws`] | Amdahl 1967, Graham 1969, Brent 1974, Gustafson 1988, Karp and Flatt 1990, Gunther 2007 |
//! | How do my agents scale, according to measurements? | [`usl`] | Gunther 2007 |
//! | How much of a task graph can run in parallel? | [`dag`] | Graham 1969, Dilworth 1950 |
//! | Which agent does which task when? | [`schedule`] | Graham 1969, Topcuoglu 2002 |
//! | How often should agents that act sync? | [`ooda`] | Boyd |
//! | How often should they save their work? | [`intervals`] | Young 1974, Daly 2006 |
//!
//! The other modules support these: [`numbers`] has the checked number types, [`simulator`] runs a team
//! event by event, [`lambert`] computes Lambert's W, and [`article`] reproduces the article's
//! demonstration.
//!
//! All times and prices share one unit of your choice, and rates are per that unit.
//!
//! On these pages, *the article* is "Multi-Agent Coordination as Distributed Optimization" (January 2026).
//!
// This section links to the protocols.
#![cfg_attr(
    all(feature = "raft", feature = "contract-net-core"),
    doc = r#"
# The article

Much of this library follows the article. This is where to find its ideas, in the article's order:

| idea | where |
|---|---|
| **The fundamental tradeoff** | |
| total time is work divided by `k`, plus the cost of syncing | [`sync_cost`] |
| Amdahl's law, and its limit | [`laws::amdahl`], [`laws::amdahl_limit`] |
| the best place on the frontier between coordination and parallelism | [`regimes::Surface::optimum`] |
| **1. Consensus** | |
| leader election: terms, votes, heartbeats | [`raft::election`](crate::raft::election) |
| log replication | [`raft`](crate::raft) |
| an orchestrator that is replaced when it fails | [`raft::leadership`](crate::raft::leadership), whose leases keep two orchestrators from acting at once |
| **2. Markets** | |
| the allocation problem, solved by a central scheduler | [`auction::solve`](mod@crate::auction::solve), [`schedule`] |
| solving it again when something changes | [`auction::warm`](crate::auction::warm) |
| reverse auctions: the lowest bid wins | [`auction::first_price`](mod@crate::auction::first_price) |
| truthful bids | [`auction::second_price`](mod@crate::auction::second_price), [`auction::vcg`](crate::auction::vcg) |
| why markets are efficient: prices that prove it, and the surplus | [`auction::certificate`](crate::auction::certificate), [`auction::welfare`](crate::auction::welfare) |
| bids with a cost, a capability match and a time estimate | [`auction::scoring`](crate::auction::scoring) |
| the contract net: announce, bid, award, execute | [`contract_net`](crate::contract_net) |
| calibrated estimates, bandits, and learning from past costs | [`auction::cost_model`](crate::auction::cost_model) |
| **3. Serial vs parallel** | |
| the demonstration, with its numbers | [`article`] |
| the three regimes: serial, parallel, hybrid | [`regimes`] |
| the critical path | [`dag`], [`laws::Load`] |
| what determines the cost of coordination | [`advisor`], [`advisor::Workload`] |
| **4. OODA loops and Unix philosophy** | |
| tight and loose loops | [`ooda`] |
| agents with one clear role | [`capabilities`](crate::capabilities), [`advisor::Workload::specialists`] |
| structured messages between agents | [`contract_net::message`](crate::contract_net::message) |
| an orchestrator that puts single-purpose agents to work | [`contract_net::manager`](crate::contract_net::manager) |
| failing fast, with a reason | [`contract_net::refusal`](crate::contract_net::refusal) |
| a failed agent does not corrupt the state of others | [`contract_net::fence`](crate::contract_net::fence) |
| **Practical recommendations** | |
| when to use one agent, a hierarchy, a market or consensus | [`criteria`], [`advisor`] |
"#
)]

pub mod advisor;
pub mod article;
pub mod criteria;
pub mod dag;
pub mod intervals;
pub mod lambert;
pub mod laws;
pub mod numbers;
pub mod ooda;
pub mod planner;
pub mod regimes;
pub mod schedule;
pub mod simulator;
pub mod sync_cost;
pub mod usl;
mod workload;

pub use numbers::{Agents, Count, Exponent, Fraction, NonNegative, OutOfDomain, Positive};
