//! Creates the certificates of a cluster.

use althing_host::certificates::Certificates;
use althing_host::operator::{CertificateFlags, numbers};
use anyhow::Result;
use clap::Args;

use crate::program::Kv;

#[derive(Args)]
pub struct Certify {
    #[command(flatten)]
    flags: CertificateFlags,
}

impl Certify {
    pub fn run(&self) -> Result<()> {
        let Certificates { folder, days, nodes, .. } = self.flags.create::<Kv>()?;
        let (folder, numbers) = (folder.display(), numbers(nodes));
        println!(
            "{folder} has certificates for the servers {numbers}, valid for {days} days.

1. Copy ca.pem, node-N.pem and node-N.key to server N. Keep ca.key to yourself: whoever has it can join the cluster.
2. Write a password into a file, and start each server with
     --certificates {folder} --password-file FILE
3. Clients need ca.pem and the password:
     redis-cli --tls --cacert {folder}/ca.pem --askpass"
        );
        Ok(())
    }
}
