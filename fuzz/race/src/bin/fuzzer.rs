//! A fuzz target for the bug that `BUG` names. `MODE` says how it runs an input.
#![no_main]

use std::sync::LazyLock;

use althing_check::Space;
use althing_check::walk::{Walk, Weights};
use althing_fuzz_race::space;

static MODE: LazyLock<String> = LazyLock::new(|| std::env::var("MODE").expect("MODE names the mode"));
static KEPT: LazyLock<Space> = LazyLock::new(space);

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| match MODE.as_str() {
    "kept" => KEPT.fuzz(bytes),
    "fresh" => space().fuzz(bytes),
    "positions" => by_positions(&space(), bytes),
    other => panic!("there is no mode {other}"),
});

/// The obvious encoding, to compare with: a weight for each kind of step, and then positions in the list of possible steps.
fn by_positions(space: &Space, bytes: &[u8]) {
    let Some((weights, rest)) = bytes.split_first_chunk() else { return };
    let mut walk = Walk::new(space);
    walk.set_weights(Weights::new(*weights));
    for [high, low] in rest.as_chunks().0 {
        if let Err(violation) = walk.step(u32::from_be_bytes([*high, *low, 0, 0])) {
            panic!("{}", violation.story(space));
        }
    }
}
