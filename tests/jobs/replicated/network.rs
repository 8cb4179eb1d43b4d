//! A network that delays, reorders, loses and repeats messages, and whose links can be cut.

use std::collections::BTreeMap;

use althing::NodeId;
use althing::contract_net::jobs::JobManager;
use rand::RngExt;
use rand_chacha::ChaCha8Rng;

pub(super) type Message = althing::replicated::Message<JobManager>;

#[derive(Default)]
pub(super) struct Network {
    /// The probability that a message is lost. A late copy of it is as likely.
    pub(super) fault_rate: f64,
    /// The messages with their senders and receivers, by the millisecond of their arrival.
    in_flight: BTreeMap<u64, Vec<(NodeId, NodeId, Message)>>,
    /// Until when the link from one node to another is down.
    cuts: BTreeMap<(NodeId, NodeId), u64>,
}

impl Network {
    /// Cuts a node off from these others, in both directions.
    pub(super) fn cut(&mut self, node: NodeId, others: impl IntoIterator<Item = NodeId>, until: u64) {
        for other in others {
            self.cuts.insert((node, other), until);
            self.cuts.insert((other, node), until);
        }
    }

    pub(super) fn send(
        &mut self,
        from: NodeId,
        to: NodeId,
        message: Message,
        now: u64,
        random: &mut ChaCha8Rng,
    ) {
        let is_cut = self.cuts.get(&(from, to)).is_some_and(|until| now < *until);
        if is_cut || random.random_bool(self.fault_rate) {
            return;
        }

        if random.random_bool(self.fault_rate) {
            let arrival = now + random.random_range(1..2_000);
            self.in_flight.entry(arrival).or_default().push((from, to, message.clone()));
        }

        let delay = if random.random_bool(self.fault_rate) { random.random_range(1..50) } else { 2 };
        self.in_flight.entry(now + delay).or_default().push((from, to, message));
    }

    pub(super) fn take_arrivals(&mut self, now: u64) -> Vec<(NodeId, NodeId, Message)> {
        self.in_flight.remove(&now).unwrap_or_default()
    }
}
