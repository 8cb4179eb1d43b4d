//! Tests of `althing::part`.

mod laws;
mod mistakes;
mod pair;
mod scripted;
mod tuples;
mod twin;
