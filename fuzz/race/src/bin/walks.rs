//! Takes random walks in one space until an invariant is violated: `BUG=abd walks SEED`.

use althing_check::walk::Walk;
use althing_fuzz_race::space;

/// As many as the checker's random search for a mutant takes.
const STEPS: usize = 60;

fn main() {
    let seed = std::env::args().nth(1).and_then(|seed| seed.parse::<u64>().ok());
    let (seed, space) = (seed.expect("the argument is a seed"), space());
    for count in 1.. {
        if let Err(violation) = Walk::new(&space).wander(seed << 32 | count, STEPS, || false) {
            return println!("{}\nwalks: {count}", violation.story(&space));
        }
    }
}
