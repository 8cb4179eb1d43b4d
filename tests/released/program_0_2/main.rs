//! A program written against what release 0.2.0 added. **Never adapt it:** if it fails, a user's program fails too.
//!
//! Struct literals list every field and matches have no `_` arm, so a new field or variant is a compile error.
//!
//! Functions with `expect(dead_code)` are never called. The compiler checks their types, but generates no code for them, so
//! they can name the generic checker and host at almost no cost.
#![allow(deprecated)]

/// Each function, constant or variant must have this type.
macro_rules! types {
    ($($item:expr => $type:ty;)*) => { $(let _: $type = $item;)* };
}

/// Each struct must have these public fields. This is for those that may get more.
macro_rules! fields {
    ($($owner:ty { $($field:ident: $type:ty),* $(,)? })*) => {
        $(let _ = |value: $owner| { $(let _: $type = value.$field;)* };)*
    };
}

mod host;
mod kit;
mod library;
mod table;
mod task_server;

/// What a test returns.
type Tested = Result<(), Box<dyn std::error::Error>>;
