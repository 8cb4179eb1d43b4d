//! What the models' random walks draw alike.
//!
//! Walks vary every bound, which a test checks. So a model's `draw` names all fields of its `Bounds`, and a new bound does not
//! compile until it is drawn. Most walks still have no limit on terms and faults, because long runs find more.

use std::ops::RangeInclusive;

use althing_check::Faults;
use althing_check::bounds::Number;
use althing_check::surroundings::Surroundings;
use althing_check::walk::Draw;

/// One walk in this many has each of the unusual settings.
pub(crate) const RARELY: u32 = 24;

/// The `usual` value, or rarely one of `others`.
pub(crate) fn usually<T: Number>(draw: &mut Draw, usual: T, others: RangeInclusive<u64>) -> T {
    if draw.one_in(RARELY) { draw.within(others) } else { usual }
}

/// Endless faults. Rarely, one kind of fault is limited, or the network is the one that keeps every message.
pub(crate) fn surroundings(draw: &mut Draw) -> Surroundings {
    let endless = Faults::ENDLESS;
    let mut faults = Faults {
        crashes: endless,
        losses: endless,
        duplicates: endless,
        cuts: endless,
        late_timers: endless,
    };
    let mut in_flight = true;

    let few = draw.within(0..=3);
    match draw.within::<u8>(1..=RARELY.into()) {
        1 => faults.crashes = few,
        2 => faults.losses = few,
        3 => faults.duplicates = few,
        4 => faults.cuts = few,
        5 => faults.late_timers = few,
        6 => {
            in_flight = false;
            faults = Faults { losses: 0, duplicates: 0, cuts: 0, ..faults };
        }
        _ => {}
    }
    Surroundings { faults, in_flight, symmetry: false }
}

/// Rarely one of a model's liveness profiles, and otherwise the `drawn` bounds.
///
/// It is for a model that has goals only if a bound says so. Those goals assume much that other bounds do not give, such as
/// spare rounds or voters that agree on their settings.
pub(crate) fn or_liveness_profile<B: Copy>(draw: &mut Draw, drawn: B, profiles: &[(&str, B)]) -> B {
    if draw.has_fixed_bounds() || !draw.one_in(RARELY) {
        return drawn;
    }
    let number: u64 = draw.within(1..=profiles.len() as u64);
    profiles[number as usize - 1].1
}
