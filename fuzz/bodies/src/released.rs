//! The walks under the names that they were released with. They are inline, so that no other target compiles their models.

use std::sync::OnceLock;

use crate::walks::{self, Walks};

macro_rules! walk_functions {
    ($($name:ident: $models:ident,)*) => {$(
        #[doc(hidden)]
        #[inline]
        pub fn $name(bytes: &[u8]) {
            static WALKS: OnceLock<Walks> = OnceLock::new();
            WALKS.get_or_init(|| Walks::from_env(walks::$models())).run(bytes);
        }
    )*};
}

walk_functions! {
    contract_net_walk: contract_net,
    election_walk: election,
    paxos_walk: paxos,
    raft_walk: raft,
    replicated_walk: replicated,
    task_plan_walk: task_plan,
    task_server_walk: task_server,
}
