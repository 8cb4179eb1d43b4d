//! Checks afterwards what servers have seen and done.

use std::path::Path;

use althing_check::audit::{AuditError, Audited};

use crate::store::Store;

/// Runs recorded servers again. They must do the same, and everything that makes a cluster safe must hold.
///
/// # Errors
/// The first violation, with its server and line.
pub fn audit(files: impl IntoIterator<Item = impl AsRef<Path>>) -> Result<Audited, AuditError> {
    althing_host::operator::audit::<Store>(files)
}
