//! Chooses how a node with a journal recognises the folders of its peers.

use std::sync::Arc;

use althing::NodeId;
use tokio::sync::mpsc;

use super::dial::Peer;
use super::disks::{Alarm, Disks, Store, Trust};
use super::handshake::Failure;
use super::sockets::Stream;
use super::voters::{Pass, Voters};
use crate::journal::Folders;

pub(crate) enum Admission {
    /// Each id keeps its first folder.
    Fixed(Disks),
    Replaceable(Voters),
}

impl Admission {
    /// Begins with the stored folders, which include the node's own.
    pub(crate) fn new(
        node: NodeId,
        trust: Trust,
        known: Folders,
        store: Store,
    ) -> (Self, mpsc::Receiver<Alarm>) {
        let (alarm, alarms) = mpsc::channel(1);
        let admission = match trust.generation.and(trust.configured) {
            Some(voters) => Self::Replaceable(Voters::new(node, voters, known, store, alarm)),
            None => Self::Fixed(Disks::new(node, trust, known, store, alarm)),
        };
        (admission, alarms)
    }

    /// The listener's side. Also returns the bytes that were read from the peer's first frame.
    pub(super) async fn offer(
        &self,
        stream: &mut impl Stream,
        peer: NodeId,
        version: u16,
        link: Option<Arc<Peer>>,
    ) -> Result<(Option<Pass>, Vec<u8>), Failure> {
        match self {
            Self::Fixed(disks) => {
                let dial_back = || link.iter().for_each(|link| link.is_back.notify_one());
                Ok((None, disks.offer(stream, peer, dial_back).await?))
            }
            Self::Replaceable(voters) => {
                Ok((Some(voters.offer(stream, peer, version, link).await?), Vec::new()))
            }
        }
    }

    /// The dialler's side.
    pub(super) async fn reply(
        &self,
        stream: &mut impl Stream,
        peer: NodeId,
        version: u16,
    ) -> Result<(), Failure> {
        match self {
            Self::Fixed(disks) => disks.reply(stream, peer).await,
            Self::Replaceable(voters) => voters.reply(stream, peer, version).await,
        }
    }
}
