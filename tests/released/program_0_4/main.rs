//! A program written against what release 0.4.0 added. **Never adapt it:** if it fails, a user's program fails too.
//!
//! No function is called. The compiler checks their types, but generates no code for them, which keeps the build quick.
//! Some are generic, so that a stricter bound in the library is a compile error.
#![allow(deprecated)]
#![expect(dead_code)]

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

/// Each variant must have these fields. Use this for non-exhaustive variants.
macro_rules! variants {
    ($($owner:ident::$variant:ident { $($field:ident: $type:ty),* $(,)? })*) => {
        $(let _ = |value: $owner| {
            if let $owner::$variant { $($field,)* .. } = value { $(let _: $type = $field;)* }
        };)*
    };
}

mod election;
mod host;
mod jobs;
mod kit;
mod table;

fn is_send_future<T>(_: impl Future<Output = T> + Send) {}
