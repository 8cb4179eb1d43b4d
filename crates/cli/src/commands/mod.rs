//! One module per command, with its arguments, its help, the work itself and its output.

pub mod amdahl;
pub mod auction;
pub mod fit;
pub mod overview;
pub mod plan;
