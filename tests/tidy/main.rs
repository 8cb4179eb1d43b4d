//! Tests of the repository itself: the style of the sources, the links, commands and Rust in the documents, and the layers of modules.

mod benches;
mod blocks;
mod commands;
mod compile_fail;
mod layers;
mod links;
#[cfg(target_os = "linux")]
mod parts;
mod proofs;
mod style;
