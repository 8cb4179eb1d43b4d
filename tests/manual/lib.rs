//! Runs the Rust in these pages as doctests.

#[cfg(doctest)]
#[doc = include_str!("../../README.md")]
struct Readme;

#[cfg(doctest)]
#[doc = include_str!("../../docs/library/coordination.md")]
struct Coordination;
