//! How long to wait between costly steps, such as checkpoints, when waiting longer has a cost of its own.
//!
//! All times are in one unit of your choice. Every function accepts any valid argument and is O(1).

use crate::coordination::lambert;
use crate::coordination::numbers::Positive;

/// The best batch size, `sqrt(2h/q)`, also called the economic order quantity (Harris 1913). It minimises
/// `h/b + q b/2`, where each batch costs `h` and holding one more item costs `q`. The result is a real
/// number.
pub fn economic_batch(h: Positive, q: Positive) -> f64 {
    libm::sqrt(2.0 * h.get()) / libm::sqrt(q.get())
}

/// How much work to do between two checkpoints: `sqrt(2 delta M)` (Young 1974). A checkpoint takes `delta`,
/// and `M` is the mean time between failures. This is an approximation for `delta` far below `M`.
pub fn young(delta: Positive, mean_time_between_failures: Positive) -> f64 {
    libm::sqrt(2.0 * delta.get()) * libm::sqrt(mean_time_between_failures.get())
}

/// The exact optimum that [`young`] approximates, if the times between failures are exponentially
/// distributed: `M (1 + W0(-e^(-1 - delta/M)))` (Daly 2006).
///
/// This interval minimises the time per unit of work, `M (e^((tau + delta)/M) - 1)/tau`. It is shorter than
/// both `M` and Young's interval, and approaches Young's for cheap checkpoints.
/// `tests/coordination/intervals.rs` tests these claims.
pub fn exponential_interval(delta: Positive, mean_time_between_failures: Positive) -> f64 {
    let m = mean_time_between_failures.get();
    m * lambert::one_plus_w0(delta.get() / m)
}
