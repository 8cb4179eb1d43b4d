//! Foreign nodes.
