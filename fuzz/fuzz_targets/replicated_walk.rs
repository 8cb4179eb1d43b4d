//! Runs the bytes as a walk of a replicated machine, and checks every invariant after every step.
#![no_main]

use althing_fuzz_bodies::replicated_walk;

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| replicated_walk(bytes));
