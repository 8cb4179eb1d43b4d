//! Tests of the models, and of the checking kit with the models as examples.

mod audited;
mod client_history;
mod common;
mod contract_net;
mod contract_net_timed;
mod estimate;
mod every_model;
mod late_refusal;
mod late_timers;
mod liveness;
mod liveness_limits;
mod mutants;
mod oracle;
mod pairs;
mod raft_single_server;
mod reduced_search;
mod reductions;
mod searches;
mod sentences;
mod spill;
mod task_plan;
mod task_server;
#[allow(dead_code, reason = "shared with the benches")]
mod twins;
mod walks;
