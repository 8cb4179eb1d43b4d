//! Chooses between the quick and the large version of a test.
//!
//! `cargo test` runs every test at small bounds and with few cases. With `TEST_SIZE=large`, the same tests make the
//! same assertions about much more, which is worth an optimised build. `.ci/long` runs them that way.

use std::env::{self, VarError};

/// The first value in a quick run, and the second in a large one.
pub fn sized<T>(quick: T, large: T) -> T {
    if is_large() { large } else { quick }
}

/// Whether this is a large run.
///
/// # Panics
/// If `TEST_SIZE` is misspelt, because a quick run would then pass for a large one.
pub fn is_large() -> bool {
    match env::var("TEST_SIZE").as_deref() {
        Ok("large") => true,
        Ok("quick") | Err(VarError::NotPresent) => false,
        other => panic!("TEST_SIZE must be `quick` or `large`, not {other:?}"),
    }
}
