//! Starts the program, and waits for it.

use std::process::Command;
use std::thread::sleep;
use std::time::{Duration, Instant};

pub use althing_test_support::process::{Folder, Port, Process};

/// How long anything may take. It only ends tests that would hang.
pub const LIMIT: Duration = Duration::from_secs(60);

/// Repeats an attempt until it succeeds. If it never does, the test fails with the last error.
#[track_caller]
pub fn eventually<T>(mut attempt: impl FnMut() -> Result<T, String>) -> T {
    let started = Instant::now();
    loop {
        match attempt() {
            Ok(value) => return value,
            Err(error) => assert!(started.elapsed() < LIMIT, "{error}"),
        }
        sleep(Duration::from_millis(20));
    }
}

/// Repeats a question until the reply is right.
#[track_caller]
pub fn ask_until(mut ask: impl FnMut() -> String, is_right: impl Fn(&str) -> bool) -> String {
    eventually(|| {
        let reply = ask();
        if is_right(&reply) { Ok(reply) } else { Err(reply) }
    })
}

pub fn kv() -> Command {
    Command::new(env!("CARGO_BIN_EXE_kv"))
}
