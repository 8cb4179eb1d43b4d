//! The flags that say which member of which cluster a server is.

use std::marker::PhantomData;
use std::net::SocketAddr;
use std::path::PathBuf;

use althing::{NodeId, NodeSet};
use clap::Args;

use super::default_folder::{self, default_folder};
use super::error::Error;
use super::program::Program;

/// The flags that say which member of which cluster a server is. They are part of [`ClusterFlags`](super::ClusterFlags). The
/// manager of a job queue takes only these, because its `Timing` sets the election timeout.
#[derive(Args)]
#[group(skip)]
#[command(about = None, long_about = None, next_help_heading = "Data and cluster")]
pub struct MemberFlags<P: Program> {
    #[arg(long, help = default_folder::help::<P>("Where to keep the data"), value_name = "DIR")]
    pub(crate) data: Option<PathBuf>,
    /// The number of this server
    #[arg(long, default_value = "0", value_parser = read_number, value_name = "NUMBER")]
    pub(crate) id: NodeId,
    /// All servers, and where this one reaches them: 0=127.0.0.1:7400,1=127.0.0.1:7401
    #[arg(long, value_delimiter = ',', value_parser = read_peer, value_name = "NUMBER=ADDRESS,...")]
    pub(crate) peers: Vec<(NodeId, String)>,
    /// Where the other servers connect
    #[arg(long, default_value = "127.0.0.1:0", value_name = "ADDRESS")]
    pub(crate) peer_listen: SocketAddr,
    /// The servers with which the cluster began, if others have joined since [default: all in --peers]
    #[arg(long, value_delimiter = ',', value_parser = read_number, value_name = "NUMBER,...")]
    founders: Vec<NodeId>,
    /// The cluster's name. If servers of several clusters could reach each other, give each cluster its own
    #[arg(long, default_value = P::NAME, value_name = "NAME")]
    pub(crate) cluster: String,
    /// Prefer this server as the leader, from 0 to 255. The highest one takes over once it has kept up for 14 election timeouts
    #[arg(long, default_value = "0", value_name = "NUMBER")]
    pub(crate) priority: u8,
    #[arg(skip)]
    program: PhantomData<fn() -> P>,
}

impl<P: Program> MemberFlags<P> {
    pub(crate) fn find_folder(&self) -> Result<PathBuf, Error> {
        self.data.clone().map_or_else(default_folder::<P>, Ok)
    }

    pub(crate) fn founders(&self) -> NodeSet {
        if self.founders.is_empty() {
            self.peers.iter().map(|(id, _)| *id).chain([self.id]).collect()
        } else {
            self.founders.iter().copied().collect()
        }
    }
}

/// Reads the number of a server.
///
/// # Errors
/// If it is no number, or too high.
pub fn read_number(text: &str) -> Result<NodeId, Error> {
    let number = text.trim().parse().ok().and_then(|number| NodeId::new(number).ok());
    number.ok_or_else(|| Error::Usage(format!("servers have numbers from 0 to {}", NodeId::LIMIT - 1)))
}

fn read_peer(text: &str) -> Result<(NodeId, String), Error> {
    let (number, address) =
        text.split_once('=').ok_or_else(|| Error::Usage("write it as NUMBER=ADDRESS".into()))?;
    Ok((read_number(number)?, address.to_string()))
}
