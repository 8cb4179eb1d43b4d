//! Tests each theorem that the modules of `althing::auction` state.
//!
//! Exact claims are tested exactly, on grids and at random. Claims about means are tested with fixed
//! seeds and must hold within four standard errors, unless a test says otherwise. A correct program fails
//! such a test for about one seed in 16,000.

mod assignment;
mod bandits;
mod calibration;
mod conformal;
mod escalation;
mod linucb;
mod normal;
mod one_task;
mod random;
mod records;
mod revenue;
mod scoring;
mod sequential;
mod welfare;
