//! If you add an input to a protocol, or a timer to the election, this file stops compiling.
//!
//! The models deliver a new message once a node sends it, and expire a new timer once a node arms it. But only you know
//! when a host may give a new input. The election's model also expires unarmed timers, so it needs a list of them.
//!
//! Do what the comment on the failing line says, and then add your variant to that line's pattern.
#![expect(dead_code, reason = "only the compiler reads these functions")]

use althing::contract_net::{contractor, manager};
use althing::raft::election;

fn election_timers(timer: election::Timer) {
    use election::Timer::*;

    let (Election | Lease | Heartbeat | Quorum) = timer; // Add it to `TIMERS` in election.rs.
}

/// The model leaves out `Advance`.
fn election_inputs(input: election::Input<()>) {
    use election::Input::*;

    let Advance(()) = input; // Offer it in `Servers::inputs`.
}

/// The model leaves out `Clear`. Only `VariedMarket`, `ForgettingMarket` and `QueueMarket` offer `Cancel`, and only
/// `QueueMarket` offers `ForgetAll` and `ForgetAgent`.
#[rustfmt::skip] // The compiler must show the pattern and its comment on one line.
fn manager_inputs(input: manager::Input) {
    use manager::Input::*;

    let (Create { .. } | Cancel(_) | Clear(_) | Join { .. } | Leave(_) | Forget(_) | ForgetAll(_) | ForgetAgent(_)) = input; // Offer it in `Market::manager_inputs`.
}

/// Only `QueueMarket` offers `Pass`.
fn contractor_inputs(input: contractor::Input) {
    use contractor::Input::*;

    let (Bid { .. } | Pass { .. } | Finished { .. } | Failed { .. }) = input; // Offer it in `Market::contractor_inputs`.
}
