//! Learns from finished work: what an agent's tasks cost, how far to trust its bids and estimates, and
//! which agent to try next.
//!
//! ```
//! use althing::auction::cost_model::{
//!     Calibration, Coverage, Dynamics, Finite, Normal, Records, Report, Settings,
//! };
//!
//! let mut records = Records::new(Settings {
//!     // A task costs about 50, with a standard deviation of 30.
//!     prior: Normal::new(50.into(), 900.into())?,
//!     dynamics: Dynamics::new(Finite::ZERO, 100.into())?,
//!     calibration: Calibration::new(Finite::ONE, 100.into())?,
//!     window: 20.try_into()?,
//! });
//! // Agent 1 needs twice the time that it estimates.
//! for n in 10..30 {
//!     let report = Report { agent: 1, capability: 0, bid: n, cost: n, estimate: n, time: 2 * n };
//!     records.learn(&report)?;
//! }
//! // So a task that it estimates at 15 will be done within 30, in at least 9 of 10 cases.
//! assert_eq!(records.done_within(1, 0, 15, Coverage::new(9, 10)?), Some(30));
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! | source | purpose | module |
//! |---|---|---|
//! | DeGroot 1970; Kalman 1960 | estimates a cost that drifts, from noisy reports | [`normal`] |
//! | Hoerl and Kennard 1970; MarketBench | estimates the true cost behind a bid | [`calibration`] |
//! | Vovk, Gammerman and Shafer 2005 | bounds how long a task will take | [`conformal`] |
//! | Capen, Clapp and Campbell 1971 | picks the cheapest agent despite noisy estimates | [`winners_curse`] |
//! | Auer, Cesa-Bianchi and Fischer 2002 | picks an agent to try | [`ucb1`] |
//! | Li et al. 2010; Abbasi-Yadkori et al. 2011 | picks an agent to try, by task features | [`linucb`] |
//! | Thompson 1933 | picks an agent to try, at random | [`thompson`] |
//! | | keeps all of these estimates for every agent | [`records`] |
//! | | finite numbers that can be compared and hashed | [`finite`] |
//!
//! Everything here is plain state that can be compared and is serialised without loss. The same reports
//! in the same order give the same bits on every platform, because the elementary functions come from
//! `libm`.

pub mod calibration;
pub mod conformal;
pub mod finite;
pub mod linucb;
pub mod normal;
pub mod records;
pub mod thompson;
pub mod ucb1;
pub mod winners_curse;

pub use calibration::Calibration;
pub use conformal::{Coverage, Times};
pub use finite::{Finite, InvalidInput};
pub use linucb::LinUcb;
pub use normal::{Dynamics, Normal};
pub use records::{Record, Records, Report, Settings};
pub use ucb1::Ucb1;
