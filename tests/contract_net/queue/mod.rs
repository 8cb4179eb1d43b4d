//! The laws of the manager's queue, on a host that keeps all its duties and does nothing else. Time is simulated, and all
//! settings are the defaults.

mod changing;
mod endless;
mod generated;
mod host;
mod team_changes;
mod workload;
mod workloads;
