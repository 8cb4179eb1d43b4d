//! Tests the assignment solvers against brute force, another crate, and their own certificates.

mod capacity;
mod certificates;
mod epsilon;
mod estimate;
mod infeasible;
mod instances;
mod optimal;
mod validation;
mod vcg;
mod warm;
