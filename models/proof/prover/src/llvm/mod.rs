//! Executes LLVM IR on symbolic terms. It knows what rustc emits for the harness, and stops at anything else.
//!
//! Flags such as `nuw`, attributes and `llvm.assume` only make more executions undefined, so it ignores them. For `undef`,
//! `poison` and memory that was never written, LLVM allows any value, and each must give a behaviour of the Rust source. Safe
//! Rust without I/O has only one, so a fixed pattern stands for them.
//!
//! It reads the text form itself: the crate `llvm-ir` needs LLVM's libraries, and not in the version that rustc has.

mod arithmetic;
mod instruction;
mod machine;
mod memory;
mod module;
mod tokens;

pub(crate) use arithmetic::OPERATIONS;
pub(crate) use machine::{Machine, Stop};
pub(crate) use module::Module;

/// The bits of an undefined value.
const UNDEFINED: u128 = u128::MAX / 3 * 2;
const POINTER_BITS: u32 = 64;
