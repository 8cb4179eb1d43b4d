//! Once faults have ended, a replacement recovers and gets a lease, although the old folder still runs.

use althing::Event;
use althing::clock::Timing;
use althing_check::{Goal, How, Liveness, Tamper};

use super::mutants::Mutant;
use super::process::{HELLO, Process, Rules, Timer};
use super::{Bounds, PLAIN};
use crate::lease_clocks;

/// The published rules never need as many.
const MAX_TERMS: u64 = 6;

const LEADS: Bounds = Bounds { candidates: 0b1000, cut: 2, works: true, ..PLAIN };

pub(super) const PROFILES: &[(&str, Bounds)] = &[("crash", Bounds { crashes: 1, ..LEADS })];

pub(super) const MUTANTS: &[Mutant] = &[Mutant::of_host(
    "replacement-asks-once",
    "a replacement never repeats its question",
    || Tamper { ignores: |_, event| *event == Event::Timer(HELLO), ..Tamper::default() },
    "ReplacementLeads",
    LEADS,
)];

pub(super) fn liveness<R: Rules>() -> Liveness<Process<R>> {
    let reached = |all: &[&Process<R>]| all.iter().all(|it| !it.wants_lease);
    Liveness {
        expires: |timer, _| match timer {
            Timer::Dial => 1,
            Timer::Server(timer) => lease_clocks::calm(*timer.duration(Timing::default()).start()),
        },
        may_be_first: |all, first| first == all[0].node,
        may_be_down: |_| false,
        within: Box::new(|it| it.term().get() <= MAX_TERMS),
        goals: vec![Goal { name: "ReplacementLeads", how: How::AtLast, reached }],
    }
}
