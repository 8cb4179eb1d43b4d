//! Takes any step of a `Contractor` or a `Manager`, and ties it to `spec/one-worker.lisp`.
//!
//! The ties judge one task, which has any number. The event may be about that task or about another one.
//!
//! Conditions here often use `&` and `|` in place of `&&` and `||`, because each branch would multiply the paths.

pub(crate) mod contractor;
pub(crate) mod gaps;
pub(crate) mod manager;
mod message;
pub(crate) mod queue;
pub(crate) mod ranges;
pub(crate) mod winners;
