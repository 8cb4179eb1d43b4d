//! A program written against what release 0.3.0 added. **Never adapt it:** if it fails, a user's program fails too.
//!
//! Functions with `expect(dead_code)` are never called. The compiler checks their types, but generates no code for them.
//! Some are generic, so that a stricter bound in the library is a compile error.
#![allow(deprecated)]

/// Each function, constant or variant must have this type.
macro_rules! types {
    ($($item:expr => $type:ty;)*) => { $(let _: $type = $item;)* };
}

/// Each struct must have these public fields. Use this for non-exhaustive structs.
macro_rules! fields {
    ($($owner:ty { $($field:ident: $type:ty),* $(,)? })*) => {
        $(let _ = |value: $owner| { $(let _: $type = value.$field;)* };)*
    };
}

/// Each type must meet the bounds in brackets. A change to a private field can remove an auto trait.
macro_rules! implements {
    ($($($type:ty),+ => [$($bounds:tt)+];)*) => {
        $({
            fn check<Checked: $($bounds)+>() {}
            $(check::<$type>();)+
        })*
    };
}

/// Each future must have this output type, and be `Send` so that it can be spawned.
macro_rules! futures {
    ($($future:expr => $output:ty;)*) => { $(crate::is_send_future::<$output>($future);)* };
}

mod election;
mod host;
mod jobs;
mod kit;
mod simulation;
mod table;
mod task_server;

/// What a test returns.
type Tested = Result<(), Box<dyn std::error::Error>>;

fn is_send_future<T>(_: impl Future<Output = T> + Send) {}

/// Runs a test on real time, with a limit that only ends a run that would hang.
async fn with_timeout(test: impl Future<Output = Tested>) -> Tested {
    tokio::time::timeout(std::time::Duration::from_secs(120), test).await?
}
