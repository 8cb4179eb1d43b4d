//! The benchmarks that a plain `cargo bench` leaves out. Run one with `cargo bench -p althing-benches --bench NAME`.
