//! Tests of the `coordination` module. Every formula is checked against proven bounds, against published or
//! independently computed values, and against a simulation.
// Reference values are given with all 17 digits.
#![allow(clippy::excessive_precision)]

mod advisor;
mod intervals;
mod lambert;
mod laws;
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
