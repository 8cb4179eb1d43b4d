use althing::task_market::Config;
use althing::task_market::server::State;
use althing_host::operator;
use anyhow::Result;
use clap::Args;

use super::print;
use crate::policy::{PolicyFlags, first_token};
use crate::program::AlthingMarket;

#[derive(Args)]
pub(crate) struct Restore {
    #[command(flatten)]
    restore: operator::Restore<AlthingMarket>,
    #[command(
        flatten,
        next_help_heading = "The old servers' flags, for a backup of data version 1, which lacks them"
    )]
    policy: PolicyFlags,
}

impl Restore {
    pub(crate) fn run(&self) -> Result<()> {
        let policy = self.policy.options(Config::default()).policy();
        let first_token = first_token()?;
        self.restore.run(|state: State| state.restored(policy, first_token))?;
        Ok(print(
            "Tasks that were in progress are open again, and every earlier token is refused. Open tasks wait for one lease \
             after the\nserver's start, so that their earlier agents have stopped.",
        )?)
    }
}
