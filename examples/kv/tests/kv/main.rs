//! Tests of the server. They share a binary, so that their waits overlap.
//!
//! Most run servers as processes. A busy machine may stall those at any moment, so these tests expect an election at any
//! moment. What needs exact timing, or would wait out a long timeout, runs under [simulated] time.

mod audit;
mod counting;
mod crashes;
mod data;
mod farewell;
#[cfg(unix)]
mod files;
mod members;
mod operating;
mod process;
mod security;
mod servers;
mod simulated;
mod wiped;
