//! Runs the bytes as a walk of a cluster, and checks every invariant after every step.
#![no_main]

use std::sync::LazyLock;

use althing_fuzz_bodies::walks::{Walks, election};

static WALKS: LazyLock<Walks> = LazyLock::new(|| Walks::from_env(election()));

libfuzzer_sys::fuzz_target!(init: LazyLock::force(&WALKS), |bytes: &[u8]| WALKS.run(bytes));
