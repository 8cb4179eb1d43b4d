//! The handshake of an election's voters, whose folders can be replaced. A [`Roster`] makes the decisions.
//!
//! From version 2 on, the listener and then the dialler send their rosters, framed like the greeting. With a peer of version 1,
//! they exchange [disk ids](super::disks), which count as folders of generation 0.
//!
//! Only a peer's dialling task admits its replacement, between two connections. So nothing is sent to a retired folder. What
//! comes from one is dropped when it leaves the inbox, because its [`Pass`] has expired.

use std::sync::{Arc, Mutex};

use althing::roster::{Folder, Roster, Verdict};
use althing::{NodeId, NodeSet};
use tokio::io::AsyncReadExt;
use tokio::sync::{Notify, mpsc};

use super::dial::Peer;
use super::disks::{Alarm, OFFER, REPLY, Store, UNKNOWN, send_ids};
use super::handshake::{self, Failure};
use super::sockets::Stream;
use crate::journal::Folders;
use crate::lock;

const ROSTER: [u8; 8] = *b"althing=";
const FIRST_VERSION_WITH_ROSTERS: u16 = 2;

pub(crate) struct Voters {
    node: NodeId,
    voters: NodeSet,
    own: Folder,
    /// Its known folders are always durable.
    roster: Arc<Mutex<Roster>>,
    changed: Notify,
    store: Store,
    alarm: mpsc::Sender<Alarm>,
}

/// The folder behind an incoming connection.
#[derive(Clone, Debug)]
pub(super) struct Pass {
    roster: Arc<Mutex<Roster>>,
    peer: NodeId,
    folder: Folder,
}

impl Pass {
    pub(super) fn is_valid(&self) -> bool {
        lock(&self.roster).admits(self.peer, self.folder)
    }
}

impl Voters {
    /// `known` includes this node.
    pub(super) fn new(
        node: NodeId,
        voters: NodeSet,
        known: Folders,
        store: Store,
        alarm: mpsc::Sender<Alarm>,
    ) -> Self {
        let own = known[&node];
        let roster = Arc::new(Mutex::new(Roster::new(node, voters, known)));
        Self { node, voters, own, roster, changed: Notify::new(), store, alarm }
    }

    /// The listener's side. `link` is this node's own connection to the peer.
    pub(super) async fn offer(
        &self,
        stream: &mut impl Stream,
        peer: NodeId,
        version: u16,
        mut link: Option<Arc<Peer>>,
    ) -> Result<Pass, Failure> {
        self.send(stream, &[OFFER], peer, version).await?;
        let (folder, theirs) = self.read(stream, REPLY, peer, version).await?;
        loop {
            let changed = self.changed.notified();
            if self.meet(peer, &theirs, false)? {
                return Ok(Pass { roster: self.roster.clone(), peer, folder });
            }
            // A new folder dials often anyway, and two of them would wake each other without a pause.
            let is_new = self.own.generation > 0 && !lock(&self.roster).awaited().is_empty();
            if let Some(link) = link.take().filter(|_| !is_new) {
                link.is_back.notify_one();
                link.has_rival.notify_waiters();
                // A replacement hangs up until it is admitted.
                if folder.generation > 0 {
                    return Err(Failure::Unconfirmed(peer));
                }
            }
            changed.await;
        }
    }

    /// The dialler's side.
    pub(super) async fn reply(
        &self,
        stream: &mut impl Stream,
        peer: NodeId,
        version: u16,
    ) -> Result<(), Failure> {
        let (_, theirs) = self.read(stream, [OFFER], peer, version).await?;
        // First, so that a peer that is refused learns why.
        self.send(stream, &REPLY, peer, version).await?;
        let known: NodeSet = theirs.keys().copied().collect();
        if self.meet(peer, &theirs, true)? {
            Ok(())
        } else if known != self.voters && known.without(self.node).len() > 1 {
            // A peer that knows no third voter may be a replacement too, so its roster says nothing about its list.
            Err(Failure::OtherVoters { peer, ours: self.voters, theirs: known })
        } else {
            Err(Failure::Awaits(lock(&self.roster).awaited()))
        }
    }

    /// Whether a new connection would replace the peer's folder. This sends no reply, so the peer keeps its current connection.
    pub(super) async fn finds_replacement(
        &self,
        stream: &mut impl Stream,
        peer: NodeId,
        version: u16,
    ) -> Result<bool, Failure> {
        let (folder, theirs) = self.read(stream, [OFFER], peer, version).await?;
        let mut copy = lock(&self.roster).clone();
        Ok(!copy.admits(peer, folder) && copy.meet(peer, &theirs, true) == Verdict::Admitted)
    }

    async fn send(
        &self,
        stream: &mut impl Stream,
        start: &[u8],
        peer: NodeId,
        version: u16,
    ) -> Result<(), Failure> {
        let ours = lock(&self.roster).show(peer);
        if version >= FIRST_VERSION_WITH_ROSTERS {
            handshake::write(stream, ROSTER, &ours).await
        } else if self.own.generation > 0 {
            Err(Failure::CannotReplace(peer))
        } else {
            send_ids(stream, start, self.own.id, ours.get(&peer).copied()).await
        }
    }

    /// Returns the peer's folder and its roster.
    async fn read<const N: usize>(
        &self,
        stream: &mut impl Stream,
        start: [u8; N],
        peer: NodeId,
        version: u16,
    ) -> Result<(Folder, Folders), Failure> {
        let mut theirs = Folders::new();
        if version >= FIRST_VERSION_WITH_ROSTERS {
            theirs = handshake::read(stream, ROSTER).await?;
        } else {
            let mut found = [0; N];
            stream.read_exact(&mut found).await?;
            if found != start {
                return Err(Failure::NotANode); // Every release with an election has disk ids.
            }
            for node in [peer, self.node] {
                let id = stream.read_u64_le().await?;
                theirs.extend((id != UNKNOWN).then_some((node, Folder::new(id, 0))));
            }
        }
        Ok((*theirs.get(&peer).ok_or(Failure::NotANode)?, theirs))
    }

    /// Returns whether the peer is admitted, or else may still be.
    fn meet(&self, peer: NodeId, theirs: &Folders, has_dialled: bool) -> Result<bool, Failure> {
        let mut roster = lock(&self.roster);
        let mut next = roster.clone();
        let verdict = next.meet(peer, theirs, has_dialled);
        if next.known() != roster.known() {
            (self.store)(next.known())
                .map_err(|error| Alarm::Journal(error).raise(&self.alarm, Failure::NotStored))?;
            self.changed.notify_waiters();
            if let (Some(_), Some(Folder { generation, .. })) = (roster.known().get(&peer), theirs.get(&peer))
            {
                tracing::warn!(node = %self.node, generation, "voter {} was replaced, and its old folder is refused from now on", peer.get());
            }
        }
        *roster = next;
        let refusal = Failure::OtherFolder(peer);
        match verdict {
            Verdict::Admitted => Ok(true),
            Verdict::Pending => Ok(false),
            Verdict::Displaced(Folder { generation: 0, .. }) => {
                Err(Alarm::LostDisk(peer).raise(&self.alarm, refusal))
            }
            Verdict::Displaced(Folder { generation, .. }) => {
                Err(Alarm::Replaced { peer, generation }.raise(&self.alarm, refusal))
            }
            _ => Err(refusal),
        }
    }
}

#[cfg(test)]
mod tests;
