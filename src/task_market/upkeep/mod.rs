//! What the server does for the list as a whole: it forgets ended tasks, and switches a cluster to a newer version.

pub(super) mod tidying;
pub(super) mod upgrade;
