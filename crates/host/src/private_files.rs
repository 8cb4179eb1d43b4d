//! Keeps the files with a machine's data, and the keys, away from other users and from git.

use std::fs::{DirBuilder, File, OpenOptions};
use std::io::{self, Write};
use std::path::Path;

/// Creates a folder that only its owner can read.
pub(crate) fn create_folder(path: &Path) -> io::Result<()> {
    let mut builder = DirBuilder::new();
    #[cfg(unix)]
    std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
    builder.recursive(true).create(path)
}

/// Opens a file for writing. If that creates it, only its owner can read it, even in a folder that others can.
pub(crate) fn options() -> OpenOptions {
    let mut options = File::options();
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    options.write(true);
    options
}

/// Takes the permissions of other users away from an existing file, if this user may and the file system has any.
#[cfg_attr(not(unix), expect(unused_variables))]
pub(crate) fn restrict(file: &File) {
    #[cfg(unix)]
    let _ = file.set_permissions(std::os::unix::fs::PermissionsExt::from_mode(0o600));
}

/// Lets git ignore the files in this folder that match the patterns. The user's own `.gitignore` stays as it is.
pub(crate) fn ignore_in_git(folder: &Path, patterns: &[&str]) -> io::Result<()> {
    let mut file = match File::create_new(folder.join(".gitignore")) {
        Err(error) if error.kind() == io::ErrorKind::AlreadyExists => return Ok(()),
        file => file?,
    };

    let lines: String =
        patterns.iter().chain(&[".gitignore"]).map(|pattern| format!("/{pattern}\n")).collect();
    file.write_all(lines.as_bytes())
}
