//! Foreign nodes.

pub(crate) trait Digests: Send + Sync {}
