use std::sync::{Arc, Mutex};
use std::vec::IntoIter;

use althing::{NodeId, NodeSet};
use tokio::sync::{Notify, mpsc};

use super::voters::Pass;

/// What the network has for the machine's host.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Incoming<T> {
    /// A message has arrived.
    Message {
        /// The sender.
        from: NodeId,
        /// What it sent.
        message: T,
    },
    /// Messages to this node were lost, or may have been. Unread reports about the same node are merged.
    Unreachable(NodeId),
}

/// Hands out what arrives.
///
/// If you don't read it, the peers have to wait, and lose their messages when their queues are full.
#[derive(Debug)]
pub struct Inbox<T> {
    batches: mpsc::Receiver<Batch<T>>,
    from: NodeId,
    pass: Option<Pass>,
    /// What is left of the current batch, which `from` has sent.
    messages: IntoIter<T>,
    losses: Arc<Losses>,
}

/// Messages that arrived together, and who sent them. Without any, a [guest](super::guests) is unreachable.
pub(super) type Batch<T> = (NodeId, Option<Pass>, Vec<T>);

impl<T> Inbox<T> {
    pub(super) fn new(batches: mpsc::Receiver<Batch<T>>, losses: Arc<Losses>) -> Self {
        Self { batches, from: NodeId::default(), pass: None, messages: Vec::new().into_iter(), losses }
    }

    /// Waits for something to arrive. Returns `None` once the network has shut down, or a task that it
    /// [needs](super#connections) has panicked.
    ///
    /// Nothing is lost if you stop waiting.
    pub async fn next(&mut self) -> Option<Incoming<T>> {
        loop {
            if let Some(incoming) = self.try_next() {
                return Some(incoming);
            }
            tokio::select! {
                biased;
                batch = self.batches.recv() => {
                    if let Some(loss) = self.open(batch?) {
                        return Some(loss);
                    }
                }
                () = self.losses.changed.notified() => {}
            }
        }
    }

    /// What has already arrived. After [`next`](Self::next), handle this too before you wait for the disk.
    pub fn try_next(&mut self) -> Option<Incoming<T>> {
        loop {
            if self.pass.as_ref().is_none_or(Pass::is_valid)
                && let Some(message) = self.messages.next()
            {
                return Some(Incoming::Message { from: self.from, message });
            }
            if let Some(node) = self.losses.take() {
                return Some(Incoming::Unreachable(node));
            }
            let batch = self.batches.try_recv().ok()?;
            if let Some(loss) = self.open(batch) {
                return Some(loss);
            }
        }
    }

    fn open(&mut self, (from, pass, messages): Batch<T>) -> Option<Incoming<T>> {
        let loss = messages.is_empty().then_some(Incoming::Unreachable(from));
        (self.from, self.messages) = (from, messages.into_iter());
        self.pass = pass;
        loss
    }
}

/// The peers that have lost messages since the host was last told.
#[derive(Debug, Default)]
pub(super) struct Losses {
    nodes: Mutex<NodeSet>,
    changed: Notify,
}

impl Losses {
    pub(super) fn report(&self, node: NodeId) {
        let mut nodes = crate::lock(&self.nodes);
        *nodes = nodes.with(node);
        self.changed.notify_one();
    }

    fn take(&self) -> Option<NodeId> {
        let mut nodes = crate::lock(&self.nodes);
        let node = nodes.iter().next()?;
        *nodes = nodes.without(node);
        Some(node)
    }
}
