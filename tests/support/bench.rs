//! Keeps `cargo test` from starting a measurement.

use std::{env, process};

/// Ends the program unless `cargo bench` has started it. `cargo test --all-targets` also starts each bench, unoptimised, but
/// without the argument `--bench`.
pub fn exit_unless_benchmarking() {
    if !env::args().any(|argument| argument == "--bench") {
        eprintln!("This benchmark measures only under `cargo bench`, or with the argument --bench.");
        process::exit(0);
    }
}
