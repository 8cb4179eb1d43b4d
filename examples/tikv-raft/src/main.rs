//! Runs one of the checks and prints its report.

use std::process::ExitCode;

use althing_check::Limits;
use check_tikv_raft::{reads, safety};

fn main() -> ExitCode {
    let space = match std::env::args_os().nth(1).as_ref().and_then(|name| name.to_str()) {
        Some("safety") => safety(false).into_space(),
        Some("sends-early") => safety(true).into_space(),
        Some("stale-read") => reads(true).into_space(),
        Some("leader-reads") => reads(false).into_space(),
        _ => {
            eprintln!("usage: check-tikv-raft safety | sends-early | stale-read | leader-reads");
            return ExitCode::from(2);
        }
    };
    let findings = space.verify(&Limits::default());
    println!("{findings}");
    ExitCode::from(match (findings.is_ok(), findings.is_violated() || findings.is_complete()) {
        (true, _) => 0,
        (false, true) => 1,
        (false, false) => 3,
    })
}
