//! No `cargo test` command may start a measurement.

use std::fs;

use crate::links::root;

/// criterion tells a test from a measurement by itself, so `benches/core` needs no guard.
#[test]
fn every_other_bench_begins_with_the_guard() {
    let mut checked = 0;
    for folder in ["benches/extra", "crates/market/benches"] {
        for entry in fs::read_dir(root().join(folder)).unwrap() {
            let path = entry.unwrap().path();
            let file = if path.is_dir() { path.join("main.rs") } else { path };
            let source = fs::read_to_string(&file).unwrap_or_default();
            assert!(!source.contains("criterion_main!"), "{} needs a `main` of its own", file.display());

            if let Some((_, main)) = source.split_once("fn main(") {
                let first_statement = main.lines().nth(1).unwrap().trim();
                assert_eq!(
                    first_statement,
                    "althing_test_support::exit_unless_benchmarking();",
                    "{}",
                    file.display()
                );
                checked += 1;
            }
        }
    }
    assert!(checked >= 10, "only {checked} benches were found");
}
