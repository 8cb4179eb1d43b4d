//! Recognises a peer that has lost its disk. It has forgotten its votes and acknowledgements, so it must not take part again.
//!
//! Each data folder has a random id. After the handshake, both sides send theirs, with the id that they have stored for the
//! other side. Neither handles a message before it has made the peer's id durable.
//!
//! | who | bytes |
//! |---|---|
//! | the node that listens | 1 the number 1, 8 its id, 8 the peer's id or zeros |
//! | the node that connects, if it got that | 4 `0xffff_fffe`, 8 its id, 8 the peer's id or zeros |
//!
//! A node without ids takes the first line for beats. It sends a beat or a frame instead of its own line, and is accepted.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::hash::{BuildHasher, RandomState};
use std::sync::Mutex;

use althing::NodeId;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::sync::mpsc;

use super::handshake::Failure;
use super::sockets::Stream;
use crate::journal;

/// In place of a beat: the listener's ids follow.
const OFFER: u8 = 1;
/// In place of a frame's length: the dialler's ids follow.
const REPLY: [u8; 4] = (u32::MAX - 1).to_le_bytes();
/// In place of an id: the sender has never met the receiver.
const UNKNOWN: u64 = 0;

type Ids = BTreeMap<NodeId, u64>;
type Store = Box<dyn Fn(&Ids) -> Result<(), journal::Error> + Send + Sync>;

/// The disk ids that a node knows, including its own.
pub(crate) struct Disks {
    node: NodeId,
    own: u64,
    known: Mutex<Ids>,
    store: Store,
    alarm: mpsc::Sender<Alarm>,
}

/// Why the node must stop.
pub(crate) enum Alarm {
    /// This peer knew the node with another disk.
    LostDisk(NodeId),
    /// A peer's id cannot be stored.
    Journal(journal::Error),
}

impl Disks {
    /// Begins with the stored ids. If the node's own is missing, draws one and stores it.
    pub(crate) fn new(
        node: NodeId,
        mut known: Ids,
        store: Store,
    ) -> Result<(Self, mpsc::Receiver<Alarm>), journal::Error> {
        if let Entry::Vacant(own) = known.entry(node) {
            // Not from the node's seed, which a program may use again on a new disk.
            own.insert(RandomState::new().hash_one(node).max(UNKNOWN + 1));
            store(&known)?;
        }
        let (alarm, alarms) = mpsc::channel(1);
        Ok((Self { node, own: known[&node], known: Mutex::new(known), store, alarm }, alarms))
    }

    /// The listener's side. If the peer has no ids, returns the bytes that were read from its first frame.
    pub(super) async fn offer(&self, stream: &mut impl Stream, peer: NodeId) -> Result<Vec<u8>, Failure> {
        self.send(stream, &[OFFER], peer).await?;
        let mut start = [0; REPLY.len()];
        stream.read_exact(&mut start).await?;
        if start != REPLY {
            return Ok(start.to_vec());
        }
        self.admit(peer, stream.read_u64_le().await?, stream.read_u64_le().await?)?;
        Ok(Vec::new())
    }

    /// The dialler's side.
    pub(super) async fn reply(&self, stream: &mut impl Stream, peer: NodeId) -> Result<(), Failure> {
        if stream.read_u8().await? != OFFER {
            return Ok(());
        }
        let (theirs, ours) = (stream.read_u64_le().await?, stream.read_u64_le().await?);
        // First, so that a peer that is refused learns why.
        self.send(stream, &REPLY, peer).await?;
        self.admit(peer, theirs, ours)
    }

    async fn send(&self, stream: &mut impl Stream, start: &[u8], peer: NodeId) -> Result<(), Failure> {
        let theirs = crate::lock(&self.known).get(&peer).copied().unwrap_or(UNKNOWN);
        stream.write_all(&[start, &self.own.to_le_bytes(), &theirs.to_le_bytes()].concat()).await?;
        Ok(stream.flush().await?)
    }

    /// Judges a peer that has the disk `theirs`, and remembers this node with the disk `ours`.
    fn admit(&self, peer: NodeId, theirs: u64, ours: u64) -> Result<(), Failure> {
        let mut known = crate::lock(&self.known);
        // This comes first, or a leftover server of an earlier cluster with the same name could stop this one.
        if known.get(&peer).is_some_and(|known| *known != theirs) {
            return Err(Failure::LostDisk(peer));
        }
        if ours != UNKNOWN && ours != self.own {
            return Err(self.raise(Alarm::LostDisk(peer), Failure::LostDisk(self.node)));
        }
        if !known.contains_key(&peer) {
            let mut more = known.clone();
            more.insert(peer, theirs);
            (self.store)(&more).map_err(|error| self.raise(Alarm::Journal(error), Failure::NotStored))?;
            *known = more;
        }
        Ok(())
    }

    fn raise(&self, alarm: Alarm, failure: Failure) -> Failure {
        let _ = self.alarm.try_send(alarm); // The first alarm is enough.
        failure
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::super::BEAT;
    use super::*;

    struct Side {
        disks: Disks,
        stored: Arc<Mutex<Ids>>,
        alarms: mpsc::Receiver<Alarm>,
    }

    fn node(id: u8) -> NodeId {
        NodeId::new(id).unwrap()
    }

    fn side(id: u8, known: &[(u8, u64)]) -> Side {
        let known: Ids = known.iter().map(|(id, disk)| (node(*id), *disk)).collect();
        let stored = Arc::new(Mutex::new(known.clone()));
        let file = stored.clone();
        let store = move |ids: &Ids| {
            crate::lock(&file).clone_from(ids);
            Ok(())
        };
        let (disks, alarms) = Disks::new(node(id), known, Box::new(store)).unwrap();
        Side { disks, stored, alarms }
    }

    /// Whether the listener and the dialler accept the connection.
    async fn meet(listener: &Side, dialler: &Side) -> (bool, bool) {
        let (mut near, mut far) = tokio::io::duplex(64);
        let offered = listener.disks.offer(&mut near, dialler.disks.node);
        let (offered, replied) = tokio::join!(offered, dialler.disks.reply(&mut far, listener.disks.node));
        (offered.is_ok(), replied.is_ok())
    }

    #[tokio::test]
    async fn peers_store_each_other_when_they_first_meet() {
        let (a, b) = (side(0, &[]), side(1, &[]));
        assert_eq!(meet(&a, &b).await, (true, true));
        let both = Ids::from([(node(0), a.disks.own), (node(1), b.disks.own)]);
        assert_eq!((&*crate::lock(&a.stored), &*crate::lock(&b.stored)), (&both, &both));
        assert_eq!(meet(&b, &a).await, (true, true));
    }

    #[tokio::test]
    async fn a_wiped_node_is_refused_and_stops_whichever_side_connects() {
        let (mut old, mut wiped) = (side(0, &[(0, 10), (1, 11)]), side(1, &[]));
        assert_eq!(meet(&old, &wiped).await, (false, false));
        assert!(matches!(wiped.alarms.try_recv(), Ok(Alarm::LostDisk(peer)) if peer == node(0)));
        assert_eq!(meet(&wiped, &old).await, (false, false));
        assert!(wiped.alarms.try_recv().is_ok() && old.alarms.try_recv().is_err());
        assert_eq!(crate::lock(&old.stored)[&node(1)], 11);
    }

    #[tokio::test]
    async fn servers_of_two_clusters_with_one_name_refuse_each_other_and_go_on() {
        let (mut old, mut new) = (side(0, &[(0, 10), (1, 11)]), side(1, &[(0, 20), (1, 21)]));
        assert_eq!(meet(&old, &new).await, (false, false));
        assert!(old.alarms.try_recv().is_err() && new.alarms.try_recv().is_err());
    }

    #[tokio::test]
    async fn a_peer_whose_id_cannot_be_stored_is_never_admitted() {
        let mut full = side(0, &[]);
        full.disks.store = Box::new(|_| Err(journal::Error::Stopped));
        let other = side(1, &[]);
        assert_eq!((meet(&full, &other).await.0, meet(&full, &other).await.0), (false, false));
        assert!(matches!(full.alarms.try_recv(), Ok(Alarm::Journal(_))));
    }

    #[tokio::test]
    async fn a_peer_without_ids_is_accepted_and_loses_no_byte() {
        let new = side(0, &[(0, 10), (1, 11)]);
        let (mut near, mut far) = tokio::io::duplex(64);
        far.write_all(&BEAT.to_le_bytes()).await.unwrap();
        assert_eq!(new.disks.offer(&mut near, node(1)).await.unwrap(), BEAT.to_le_bytes());
        far.write_all(&[0]).await.unwrap();
        new.disks.reply(&mut near, node(1)).await.unwrap();
    }
}
