//! The host's side: admits guests, and carries their messages.

use std::collections::{BTreeMap, VecDeque};
use std::pin::Pin;
use std::sync::{Arc, Mutex};

use althing::NodeId;
use tokio::sync::futures::Notified;
use tokio::sync::{Notify, Semaphore, mpsc, oneshot};
use tokio::time::timeout;

use super::{Admission, Badge, Lanes, MAGIC, NEWCOMER, Reply, STANDBY_INTERVAL, Verdict};
use crate::network::MAX_HANDSHAKE;
use crate::network::handshake::{self, Failure};
use crate::network::inbox::Batch;
use crate::network::sockets::Stream;
use crate::round_trip::Portable;
use crate::{lock, log};

/// The limit on guests that are connected at once.
const MAX_GUESTS: usize = 10_000;

type Task = Pin<Box<dyn Future<Output = ()> + Send>>;

/// What an event loop needs from [`Guests`]. `P` is the loop's packet type, which hides the guests' message type.
pub(crate) trait Lobby<P>: Send + Sync {
    /// The name of the cluster in a guest's greeting.
    fn name(&self) -> &str;

    /// Without a connection, the message is lost.
    fn send(&self, to: NodeId, packet: P);

    /// Sets the addresses of the other hosts. Each handshake passes them on to the guest.
    fn set_hosts(&self, hosts: BTreeMap<NodeId, String>);

    /// Runs a connection whose greeting was accepted. `disk` is the id of this node's folder.
    fn serve(self: Arc<Self>, stream: Box<dyn Stream>, disk: u64, inbox: mpsc::Sender<Batch<P>>) -> Task;
}

/// A packet that can hold a guest's message. A guest can send no other packet.
pub(crate) trait Envelope<T>: Send + 'static {
    fn wrap(message: T) -> Self;
    fn into_message(self) -> Option<T>;
}

impl<T: Send + 'static> Envelope<T> for T {
    fn wrap(message: T) -> T {
        message
    }

    fn into_message(self) -> Option<T> {
        Some(self)
    }
}

/// A host's role, which decides whether it admits guests and which id their badges carry.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Office {
    /// It is the only host, and its badges have the id of its folder.
    Single,
    Standby,
    Leader {
        queue: u64,
        epoch: u64,
    },
}

/// An office that admits guests, until `end` completes.
struct Opening<'a> {
    office: Office,
    end: Notified<'a>,
}

/// The connected guests of a node.
pub(crate) struct Guests<T> {
    name: String,
    connected: Mutex<BTreeMap<NodeId, Arc<Lanes<T>>>>,
    /// Those that wait for a number.
    newcomers: Mutex<VecDeque<oneshot::Sender<NodeId>>>,
    /// Has a permit for each guest that may wait until this host leads.
    waiting_room: Semaphore,
    office: Mutex<Office>,
    /// A `watch` channel would wake the guests in a random order, and a simulation could not be repeated.
    office_changed: Notify,
    hosts: Mutex<BTreeMap<NodeId, String>>,
    is_urgent: fn(&T) -> bool,
}

impl<T> Guests<T> {
    pub(crate) fn new(name: String, office: Office, is_urgent: fn(&T) -> bool) -> Self {
        Self {
            name,
            connected: Mutex::default(),
            newcomers: Mutex::default(),
            waiting_room: Semaphore::new(MAX_GUESTS),
            office: Mutex::new(office),
            office_changed: Notify::new(),
            hosts: Mutex::default(),
            is_urgent,
        }
    }

    /// Ends the connections of all admitted guests.
    pub(crate) fn set_office(&self, office: Office) {
        *lock(&self.office) = office;
        self.office_changed.notify_waiters();
        lock(&self.connected).clear();
        lock(&self.newcomers).clear();
    }

    /// Gives the longest waiting newcomer a number that was never used.
    pub(crate) fn admit(&self, node: NodeId) {
        if let Some(newcomer) = lock(&self.newcomers).pop_front() {
            let _ = newcomer.send(node); // It may have given up.
        }
    }

    /// The longest waiting newcomer gets no number, and must connect again.
    pub(crate) fn turn_away(&self) {
        lock(&self.newcomers).pop_front();
    }
}

impl<T: Portable + Send + 'static, P: Envelope<T>> Lobby<P> for Guests<T> {
    fn name(&self) -> &str {
        &self.name
    }

    fn send(&self, to: NodeId, packet: P) {
        if let Some(lanes) = lock(&self.connected).get(&to)
            && let Some(message) = packet.into_message()
        {
            lanes.send(message);
        }
    }

    fn set_hosts(&self, hosts: BTreeMap<NodeId, String>) {
        *lock(&self.hosts) = hosts;
    }

    fn serve(self: Arc<Self>, mut stream: Box<dyn Stream>, disk: u64, inbox: mpsc::Sender<Batch<P>>) -> Task {
        Box::pin(async move {
            let (earlier, Opening { office, end }) = match self.await_office(&mut stream).await {
                Ok(opened) => opened,
                Err(failure) => return log::info!("a contractor has left before it was admitted: {failure}"),
            };
            let (issuer, epoch) = match office {
                Office::Leader { queue, epoch } => (queue, epoch),
                Office::Single | Office::Standby => (disk, 0),
            };

            let visit = async {
                let identified =
                    timeout(MAX_HANDSHAKE, self.identify(&mut stream, earlier, issuer, epoch, &inbox));
                match identified.await.unwrap_or(Err(Failure::Slow)) {
                    Ok(node) => self.carry(stream, node, &inbox).await,
                    Err(failure) => log::warn!("a contractor could not join: {failure}"),
                }
            };
            tokio::select! {
                biased;
                () = end => {}
                () = visit => {}
            }
        })
    }
}

impl<T: Portable> Guests<T> {
    /// Keeps a guest waiting while this host stands by. Returns the guest's earlier badge, and the office that admits it.
    async fn await_office(&self, stream: &mut impl Stream) -> Result<(Option<Badge>, Opening<'_>), Failure> {
        let Ok(_seat) = self.waiting_room.try_acquire() else {
            return Err(self.refuse_as_full(stream).await);
        };
        loop {
            let earlier =
                timeout(MAX_HANDSHAKE, handshake::read(stream, MAGIC)).await.unwrap_or(Err(Failure::Slow))?;

            match timeout(STANDBY_INTERVAL, self.opening()).await {
                Ok(opening) => return Ok((earlier, opening)),
                Err(_) => self.reply(stream, Verdict::Standby).await?,
            }
        }
    }

    async fn opening(&self) -> Opening<'_> {
        loop {
            let end = self.office_changed.notified(); // This comes first, so that no change goes unnoticed.
            let office = *lock(&self.office);
            if office != Office::Standby {
                return Opening { office, end };
            }
            end.await;
        }
    }

    async fn identify<P>(
        &self,
        stream: &mut impl Stream,
        earlier: Option<Badge>,
        issuer: u64,
        epoch: u64,
        inbox: &mpsc::Sender<Batch<P>>,
    ) -> Result<NodeId, Failure> {
        let is_valid =
            |badge: &Badge| badge.issuer == issuer && badge.node.server().is_err() && badge.node != NEWCOMER;
        let node = match earlier.filter(is_valid) {
            Some(badge) => badge.node,
            None if lock(&self.connected).len() >= MAX_GUESTS => {
                return Err(self.refuse_as_full(stream).await);
            }
            None => {
                let (sender, number) = oneshot::channel();
                let knock = inbox.reserve().await.map_err(|_| Failure::Closed)?;
                lock(&self.newcomers).push_back(sender);
                knock.send((NEWCOMER, None, Vec::new()));
                number.await.map_err(|_| Failure::Closed)?
            }
        };
        self.reply(stream, Verdict::Admitted(Admission { badge: Badge { issuer, node }, epoch })).await?;
        Ok(node)
    }

    async fn refuse_as_full(&self, stream: &mut impl Stream) -> Failure {
        let reason = format!("the manager has {MAX_GUESTS} contractors, which is its limit");
        let sent = self.reply(stream, Verdict::Refused(reason.clone())).await;
        sent.err().unwrap_or(Failure::WasRefused(reason))
    }

    async fn reply(&self, stream: &mut impl Stream, verdict: Verdict) -> Result<(), Failure> {
        let hosts = lock(&self.hosts).clone();
        handshake::write(stream, MAGIC, &Reply { verdict, hosts }).await
    }

    async fn carry<P: Envelope<T>>(
        &self,
        stream: Box<dyn Stream>,
        node: NodeId,
        inbox: &mpsc::Sender<Batch<P>>,
    ) {
        let lanes = Arc::new(Lanes::new(self.is_urgent));
        if let Some(older) = lock(&self.connected).insert(node, lanes.clone()) {
            older.close();
        }
        log::info!(contractor = node.get(), "a contractor has connected");

        let wrap = |messages: Vec<T>| (node, None, messages.into_iter().map(P::wrap).collect());
        let cause = lanes.carry(stream, inbox, wrap).await;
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
}
