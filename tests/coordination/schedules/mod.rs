//! Tests of task graphs and schedules: published examples, comparisons with simple implementations, and
//! invalid input.

mod exact;
mod examples;
mod files;
mod gantt;
mod graphs;
mod lists;
mod planted;
mod verify;
pub(crate) mod world;
