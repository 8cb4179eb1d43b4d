//! Copies the source of the outbox without its `//!` lines, which `include!` refuses.

use std::path::Path;
use std::{env, fs, io};

const SOURCE: &str = "../../../src/outbox.rs";

fn main() -> io::Result<()> {
    println!("cargo::rerun-if-changed={SOURCE}");
    let folder = env::var("OUT_DIR").map_err(io::Error::other)?;
    fs::write(Path::new(&folder).join("outbox.rs"), fs::read_to_string(SOURCE)?.replace("//!", "//"))
}
