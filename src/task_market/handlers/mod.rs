//! Handles requests and timers. `dispatch` hands each to its file, and `admission` decides what fits within the limits.

pub(super) mod admission;
pub(super) mod amending;
pub(super) mod briefing;
pub(super) mod dispatch;
pub(super) mod holding;
pub(super) mod kinds;
pub(super) mod posting;
pub(super) mod reading;
pub(super) mod size;
pub(super) mod splitting;
pub(super) mod waiters;
pub(super) mod waiting;
