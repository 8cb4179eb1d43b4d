//! Runs the bytes as a walk of the task server and its agents, and checks every invariant after every step.
#![no_main]

use althing_fuzz_bodies::task_server_walk;

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| task_server_walk(bytes));
