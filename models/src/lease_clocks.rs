//! Turns the durations of a [`Timing`](althing::clock::Timing) into ticks, with the worst clocks that it allows.
//!
//! A second lasts 2 ticks on the fastest clock and 2.4 on the slowest. That is a drift of one part in 11.

use std::time::Duration;

use althing_check::time::Window;

/// The holder's timer. Its deadline includes a quarter of the lease to stop.
pub(crate) fn holder(lease: Duration) -> Window {
    let slowest = (lease + lease / 4).as_millis() * 24;
    Window::between(fastest(lease), slowest.div_ceil(10_000) as u16)
}

/// The timer of a node that waits for the holder to stop.
pub(crate) fn successor(wait: Duration) -> Window {
    Window::from(fastest(wait))
}

/// The ticks of a timer once faults have ended.
pub(crate) fn calm(time: Duration) -> u8 {
    fastest(time).clamp(1, u8::MAX.into()) as u8
}

fn fastest(time: Duration) -> u16 {
    (time.as_millis() * 2 / 1_000) as u16
}

/// The same clocks in finer ticks, where the time to stop has a timer of its own. A tick is 250 ms on the slowest clock, and
/// 300 ms on the fastest.
pub(crate) mod fine {
    use super::{Duration, Window};

    pub(crate) fn holder(time: Duration) -> Window {
        Window::between(fastest(time), time.as_millis().div_ceil(250) as u16)
    }

    pub(crate) fn successor(wait: Duration) -> Window {
        Window::from(fastest(wait))
    }

    fn fastest(time: Duration) -> u16 {
        (time.as_millis() / 300) as u16
    }
}
