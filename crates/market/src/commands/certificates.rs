use althing_host::operator::CertificateFlags;
use anyhow::Result;
use clap::Args;

use super::print;
use crate::program::AlthingMarket;

/// Creates the certificates that servers need to let other machines in.
#[derive(Args)]
pub(crate) struct Certify {
    #[command(flatten)]
    flags: CertificateFlags,
}

impl Certify {
    /// Creates them, and says what to do next.
    ///
    /// # Errors
    /// If some of them exist, or the folder cannot be used.
    pub(crate) fn run(&self) -> Result<()> {
        let created = self.flags.create::<AlthingMarket>()?;
        let (folder, days) = (created.folder.display(), created.days);
        Ok(print(&format!(
            "{folder} has the certificates, valid for {days} days.

1. Copy ca.pem, node-N.pem and node-N.key to server N. Keep ca.key to yourself: whoever has it can join the servers.
2. Create a token for each agent:   althing-market token add NAME
3. Start each server with           --certificates {folder} --tokens althing-tokens
4. Clients need their token, and    --ca {folder}/ca.pem
   Node clients (MCP) need          NODE_EXTRA_CA_CERTS={folder}/ca.pem

If the host has a certificate that clients trust already, give it to the server with --tls-cert and --tls-key."
        ))?)
    }
}
