//! Tests of the `coordination` module. Its formulas are checked against analytic bounds, against published or
//! independently computed values, or against a simulation.
// Reference values are given with all 17 digits.
#![allow(clippy::excessive_precision)]

mod advisor;
mod intervals;
mod lambert;
mod laws;
mod local_search;
mod measured;
mod numbers;
mod ooda;
mod planner;
mod regimes;
mod schedules;
mod simulator;
mod support;
mod sync_cost;
mod use_when;
mod usl;
mod window;
