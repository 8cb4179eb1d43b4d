//! The command `althing`, as its users call it.
#![allow(unreachable_pub, reason = "a test exports nothing")]

mod advice;
mod amdahl;
mod auction;
mod check;
mod command;
mod compare;
mod data;
mod docs;
mod fit;
mod fit_agents;
mod fit_answer;
mod fit_refusals;
mod limits;
mod liveness;
mod overview;
mod plan;
mod plan_advice;
mod plan_informal;
mod plan_lags;
mod plan_outlines;
mod plan_predecessors;
mod plan_rows;
mod plan_tables;
mod serial_fraction;
mod spill;
mod summary;
mod traces;
mod version;
mod walk;
mod wrong_columns;
