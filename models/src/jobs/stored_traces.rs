//! Reads the bounds of the traces that release 0.11.0 and earlier ones have stored.

use althing_check::bounds::BoundsError;

/// Drops two bounds of those releases. `sessions` counted the contractors with a session, and `resizes` applied only to
/// the others, which had a folder.
pub(super) fn migrate(bounds: &str) -> Result<String, BoundsError> {
    let value = |key: &str| bounds.split(',').find_map(|pair| pair.strip_prefix(key));
    if value("sessions=").is_some_and(|sessions| Some(sessions) != value("contractors=")) {
        return Err(BoundsError::Contradiction(
            "this trace has a contractor with a folder, so only release 0.11.0 or an earlier one can replay it",
        ));
    }

    let is_current = |pair: &&str| !pair.starts_with("sessions=") && !pair.starts_with("resizes=");
    let current: Vec<_> = bounds.split(',').filter(is_current).collect();
    Ok(current.join(","))
}
