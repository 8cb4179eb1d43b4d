//! Serves guests: processes that have no number, address or folder of their own.
//!
//! A guest greets as [`NEWCOMER`]. After that handshake, one connection carries both directions, in [lanes].
//!
//! | who | bytes |
//! |---|---|
//! | the guest | 8 `althing@`, 2 length of the rest, the rest: its earlier [`Badge`], if it has one |
//! | the host | the same, with the badge to use or the reason for a refusal |
//!
//! The inbox says `Unreachable` of a guest whose connection has ended, and of `NEWCOMER` once for each that needs a number.

mod lanes;
mod visit;
mod window;

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex};

use althing::NodeId;
use serde::{Deserialize, Serialize};
use tokio::sync::{mpsc, oneshot};
use tokio::time::timeout;

use super::MAX_HANDSHAKE;
use super::handshake::{self, Failure};
use super::inbox::Batch;
use super::sockets::Stream;
use crate::round_trip::Portable;
use crate::{lock, log};

pub(crate) use lanes::Lanes;
pub(crate) use visit::{Visit, Visitor};

/// The number in a guest's greeting.
pub(crate) const NEWCOMER: NodeId = NodeId::outside(u32::MAX);
const MAGIC: [u8; 8] = *b"althing@";
/// The limit on guests that are connected at once.
const MAX_GUESTS: usize = 10_000;

/// A guest's number, which is valid only at the folder that gave it out.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
struct Badge {
    disk: u64,
    node: NodeId,
}

/// The connected guests of a node.
pub(crate) struct Guests<T> {
    connected: Mutex<BTreeMap<NodeId, Arc<Lanes<T>>>>,
    /// Those that wait for a number.
    newcomers: Mutex<VecDeque<oneshot::Sender<NodeId>>>,
    is_urgent: fn(&T) -> bool,
}

impl<T> Guests<T> {
    pub(crate) fn new(is_urgent: fn(&T) -> bool) -> Self {
        Self { connected: Mutex::default(), newcomers: Mutex::default(), is_urgent }
    }

    /// Gives the longest waiting newcomer a number that was never used.
    pub(crate) fn admit(&self, node: NodeId) {
        if let Some(newcomer) = lock(&self.newcomers).pop_front() {
            let _ = newcomer.send(node); // It may have given up.
        }
    }

    /// Without a connection, the message is lost.
    pub(crate) fn send(&self, to: NodeId, message: T) {
        if let Some(lanes) = lock(&self.connected).get(&to) {
            lanes.send(message);
        }
    }
}

impl<T: Portable> Guests<T> {
    /// Runs a connection whose greeting was accepted. `disk` is the id of this node's folder.
    pub(super) async fn serve(&self, mut stream: Box<dyn Stream>, disk: u64, inbox: mpsc::Sender<Batch<T>>) {
        let identified = timeout(MAX_HANDSHAKE, self.identify(&mut stream, disk, &inbox)).await;
        let node = match identified.unwrap_or(Err(Failure::Slow)) {
            Ok(node) => node,
            Err(failure) => return log::warn!("a contractor could not join: {failure}"),
        };
        let lanes = Arc::new(Lanes::new(self.is_urgent));
        if let Some(older) = lock(&self.connected).insert(node, lanes.clone()) {
            older.close();
        }
        log::info!(contractor = node.get(), "a contractor has connected");
        let cause = lanes.carry(stream, &inbox, |messages| (node, None, messages)).await;
        {
            let mut connected = lock(&self.connected);
            if connected.get(&node).is_none_or(|current| !Arc::ptr_eq(current, &lanes)) {
                return;
            }
            connected.remove(&node);
        }
        log::info!(contractor = node.get(), "a contractor has disconnected: {cause}");
        let _ = inbox.send((node, None, Vec::new())).await; // The node may have stopped.
    }

    async fn identify(
        &self,
        stream: &mut impl Stream,
        disk: u64,
        inbox: &mpsc::Sender<Batch<T>>,
    ) -> Result<NodeId, Failure> {
        let earlier: Option<Badge> = handshake::read(stream, MAGIC).await?;
        let node =
            match earlier.filter(|it| it.disk == disk && it.node.server().is_err() && it.node != NEWCOMER) {
                Some(badge) => badge.node,
                None if lock(&self.connected).len() >= MAX_GUESTS => {
                    let reason = format!("the manager has {MAX_GUESTS} contractors, which is its limit");
                    handshake::write(stream, MAGIC, &Err::<Badge, _>(&reason)).await?;
                    return Err(Failure::WasRefused(reason));
                }
                None => {
                    let (sender, number) = oneshot::channel();
                    let knock = inbox.reserve().await.map_err(|_| Failure::Closed)?;
                    lock(&self.newcomers).push_back(sender);
                    knock.send((NEWCOMER, None, Vec::new()));
                    number.await.map_err(|_| Failure::Closed)?
                }
            };
        handshake::write(stream, MAGIC, &Ok::<_, String>(Badge { disk, node })).await?;
        Ok(node)
    }
}
