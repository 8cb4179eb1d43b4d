//! The files of `examples/kv` that read requests.

#[path = "../../../../examples/kv/src/command.rs"]
pub(crate) mod command;
#[path = "../../../../examples/kv/src/input.rs"]
pub(crate) mod input;
#[path = "../../../../examples/kv/src/memory.rs"]
pub(crate) mod memory;
#[path = "../../../../examples/kv/src/resp.rs"]
pub(crate) mod resp;
#[path = "../../../../examples/kv/src/text.rs"]
pub(crate) mod text;
