//! Decides which agent gets which task, and when. `awarding` has the entry points, and `queue` finds the candidates.

pub(super) mod award_policy;
pub(super) mod awarding;
pub(super) mod choosing;
pub(super) mod delaying;
pub(super) mod explaining;
pub(super) mod forecast;
pub(super) mod last_attempt;
pub(super) mod learning;
pub(super) mod leases;
pub(super) mod queue;
pub(super) mod skills;
pub(super) mod team;
pub(super) mod turns;
