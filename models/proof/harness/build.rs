//! Copies sources of the library without their `//!` lines, which `include!` refuses.

use std::path::{Path, PathBuf};
use std::{env, fs, io};

/// Files or folders in the library's `src`.
const SOURCES: &[&str] = &["outbox.rs", "raft/leadership"];

fn main() -> io::Result<()> {
    let folder = PathBuf::from(env::var("OUT_DIR").map_err(io::Error::other)?);
    for name in SOURCES {
        let source = Path::new("../../../src").join(name);
        println!("cargo::rerun-if-changed={}", source.display());
        copy(&source, &folder.join(name))?;
    }
    Ok(())
}

fn copy(from: &Path, to: &Path) -> io::Result<()> {
    if from.is_file() {
        return fs::write(to, fs::read_to_string(from)?.replace("//!", "//"));
    }
    fs::create_dir_all(to)?;
    for entry in fs::read_dir(from)? {
        let name = entry?.file_name();
        copy(&from.join(&name), &to.join(&name))?;
    }
    Ok(())
}
