use std::path::PathBuf;

use althing::NodeId;
use clap::Args;

use super::member_flags::read_number;
use super::program::Program;
use crate::certificates::{self, AUTHORITY_DAYS, Certificates};

/// The command `certificates`.
#[derive(Args)]
#[group(skip)]
#[command(about = None, long_about = None)]
pub struct CertificateFlags {
    /// Where to put them. If the folder has an authority already, it signs them
    #[arg(default_value = "certificates", value_name = "DIR")]
    folder: PathBuf,
    /// The numbers of the servers
    #[arg(long, default_value = "0", value_delimiter = ',', value_parser = read_number, value_name = "NUMBER,...")]
    servers: Vec<NodeId>,
    /// Names and addresses with which clients reach these servers, besides localhost
    #[arg(long, value_delimiter = ',', value_name = "NAME,...")]
    hosts: Vec<String>,
    /// How long they are valid
    #[arg(long, default_value = "365", value_parser = clap::value_parser!(u32).range(1..=i64::from(AUTHORITY_DAYS)))]
    days: u32,
}

impl CertificateFlags {
    /// Creates the certificates, and returns what was created.
    ///
    /// # Errors
    /// If some of them exist, or the folder cannot be used.
    pub fn create<P: Program>(&self) -> Result<Certificates, certificates::Error> {
        let certificates = Certificates {
            folder: self.folder.clone(),
            program: P::NAME.into(),
            nodes: self.servers.iter().copied().collect(),
            hosts: self.hosts.clone(),
            days: self.days,
        };
        certificates.create().map(|()| certificates)
    }
}
