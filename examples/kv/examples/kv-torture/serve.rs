//! A server as a process of its own. It runs what `kv` runs, but may have a worse disk, and bugs.

use althing_torture::cluster::end_with_parent;
use althing_torture::disk::{Disk, Kind};
use anyhow::Result;
use clap::Args;
use kv::server::{self, Options};
use kv::workload::ServerRules;

#[derive(Args)]
pub struct Serve {
    #[command(flatten)]
    options: Options,
    #[arg(long, value_enum)]
    disk: Kind,
    #[arg(long)]
    unconfirmed_reads: bool,
}

impl Serve {
    /// Serves until the process is killed, or the one that has started it is gone.
    #[tokio::main(flavor = "current_thread")]
    pub async fn run(self) -> Result<()> {
        end_with_parent();
        let (kind, rules) = (self.disk, ServerRules { confirms_reads: !self.unconfirmed_reads });
        server::run(&self.options, rules, move |folder| Disk::open(&folder, kind)).await
    }
}
