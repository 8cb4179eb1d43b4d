//! Runs the bytes as a walk of Paxos, and checks every invariant after every step.
#![no_main]

use althing_fuzz_bodies::paxos_walk;

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| paxos_walk(bytes));
