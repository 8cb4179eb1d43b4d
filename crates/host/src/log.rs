//! The macros for all of the host's log lines. They are those of `tracing`, but go on without the line if the subscriber panics.
//!
//! That panic would end the node, or close each new connection of a node that seems healthy. In a destructor, it could abort the
//! process. Next to a job's work, it would count as a panic of that work.
//!
//! These are macros so that each line keeps its own module as its target. `tests/tidy` forbids `tracing` in all other files.

macro_rules! guarded {
    ($level:ident, $($line:tt)+) => {
        drop(std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| tracing::$level!($($line)+))))
    };
}

macro_rules! info {
    ($($line:tt)+) => { $crate::log::guarded!(info, $($line)+) };
}

// A macro with the name `warn` could not be exported, because of the attribute of that name.
macro_rules! warning {
    ($($line:tt)+) => { $crate::log::guarded!(warn, $($line)+) };
}

macro_rules! error {
    ($($line:tt)+) => { $crate::log::guarded!(error, $($line)+) };
}

pub(crate) use {error, guarded, info, warning as warn};
