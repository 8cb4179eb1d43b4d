//! Those who wait for answers, on this node and on others.

use std::collections::{HashMap, VecDeque};
use std::hash::{BuildHasherDefault, DefaultHasher};
use std::time::Duration;

use althing::NodeId;
use althing::hosted::Hosted;
use tokio::time::Instant;

use super::error::AskError;
use super::packet::{Packet, PacketOf};
use super::post::{Post, Reply};
use super::runnable::Runnable;
use crate::network::Network;

/// How many requests may wait for answers.
const MOST: usize = 1 << 16;

/// How often refused requests are retried.
const PAUSE: Duration = Duration::from_millis(10);

/// How long the answers of a former leader may still be on their way.
const DELAY: Duration = Duration::from_millis(100);

pub(super) struct Callers<M: Hosted> {
    id: NodeId,
    patience: Duration,
    post: Post<M>,
    /// The latest number. Numbers begin anywhere, so that an answer to an earlier process on this node reaches nobody.
    latest: u64,
    /// The hasher has no random keys, so that a simulation can be repeated. We choose the numbers, so nobody can make them
    /// collide.
    waiting: HashMap<u64, Waiting<M>, BuildHasherDefault<DefaultHasher>>,
    /// Requests that are not under way.
    ready: VecDeque<(u64, M::Request)>,
    /// Refused requests, to be retried after a pause.
    refused: Vec<(u64, M::Request)>,
    /// When to look at those who wait.
    next: Option<Instant>,
    /// The leader, as far as the machine on this node knows.
    leader: Option<NodeId>,
    /// The machine on this node is ready for requests.
    has_begun: bool,
    /// The machine has forgotten what it was asked.
    has_ended: bool,
    /// The node stops, and refuses the requests of others.
    is_closed: bool,
}

struct Waiting<M: Hosted> {
    caller: Caller<M>,
    deadline: Instant,
    /// The request was sent to a leader that has been replaced. The answer is lost if it has not come by then.
    lost_by: Option<Instant>,
    place: Place,
}

enum Caller<M: Hosted> {
    Here(Reply<M>),
    /// Another node, and its number for the request.
    There(NodeId, u64),
}

/// Where a request is.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Place {
    /// It waits here, and has changed nothing.
    Here,
    /// The machine on this node has it.
    Machine,
    /// It was sent to the machine on another node.
    Peer(NodeId),
}

impl<M: Runnable> Callers<M> {
    pub(super) fn new(id: NodeId, first: u64, patience: Duration, post: Post<M>) -> Self {
        Self {
            id,
            patience,
            post,
            latest: first,
            waiting: HashMap::default(),
            ready: VecDeque::new(),
            refused: Vec::new(),
            next: None,
            leader: None,
            has_begun: false,
            has_ended: false,
            is_closed: false,
        }
    }

    /// How many requests wait for an answer.
    pub(super) fn waiting(&self) -> u32 {
        self.waiting.len() as u32 // There is a limit.
    }

    /// Takes a request from this node.
    pub(super) fn ask(&mut self, request: M::Request, reply: Reply<M>) {
        if self.waiting.len() < MOST {
            self.add(request, Caller::Here(reply));
        } else {
            self.post.collect(reply, Err(AskError::NoLeader));
        }
    }

    fn add(&mut self, request: M::Request, caller: Caller<M>) {
        self.latest = self.latest.wrapping_add(1);
        let now = Instant::now();
        self.waiting.insert(
            self.latest,
            Waiting { caller, deadline: now + self.patience, lost_by: None, place: Place::Here },
        );
        self.ready.push_back((self.latest, request));
        self.next.get_or_insert(now + PAUSE);
    }

    /// Takes what another node says about requests.
    pub(super) fn receive(&mut self, from: NodeId, packet: PacketOf<M>, network: &Network<PacketOf<M>>) {
        match packet {
            Packet::Message(_) | Packet::Operate(..) | Packet::Outcome(..) | Packet::Directory(_) => {}
            Packet::Ask(number, request) if self.waiting.len() < MOST && !self.is_closed => {
                self.add(request, Caller::There(from, number));
            }
            // If this message is lost, the other node stops waiting after a while.
            Packet::Ask(number, request) => drop(network.send(from, &Packet::Refused(number, request))),
            Packet::Answer(number, answer) => self.end(number, Ok(answer), network),
            Packet::Refused(number, request) => self.refuse(number, request, network),
            Packet::Lost(number) => self.end(number, Err(AskError::Unknown), network),
        }
    }

    /// Sends requests to the leader, if that is another node. Returns the oldest of those that are for the machine on this
    /// node, up to the one for which `ends_batch` is true.
    pub(super) fn distribute(
        &mut self,
        mut ends_batch: impl FnMut(&M::Request) -> bool,
        network: &Network<PacketOf<M>>,
    ) -> Vec<(u64, M::Request)> {
        let elsewhere = self.leader.filter(|leader| *leader != self.id);
        let is_reachable = elsewhere.is_some_and(|leader| network.is_connected(leader));
        let is_starting = self.leader == Some(self.id) && !self.has_begun;
        let mut ours = Vec::new();
        for _ in 0..self.ready.len() {
            let Some((number, request)) = self.ready.pop_front() else { break };
            let Some(waiting) = self.waiting.get_mut(&number) else { continue };
            if matches!(&waiting.caller, Caller::Here(reply) if reply.is_closed()) {
                // The caller has given up, and may have asked again.
                self.waiting.remove(&number);
                continue;
            }
            match (elsewhere, &waiting.caller) {
                // It won't take long, and to refuse the request would take longer.
                (None, _) if is_starting => self.ready.push_back((number, request)),
                (None, _) => {
                    waiting.place = Place::Machine;
                    let is_last = ends_batch(&request);
                    ours.push((number, request));
                    if is_last {
                        break;
                    }
                }
                // A request travels only once. Otherwise, it could go round in circles.
                (Some(_), Caller::There(..)) => self.refuse(number, request, network),
                // Perhaps there is a new leader soon.
                (Some(_), _) if !is_reachable => self.refuse(number, request, network),
                (Some(leader), Caller::Here(_)) => {
                    waiting.place = Place::Peer(leader);
                    if let Err(error) = network.send(leader, &Packet::Ask(number, request)) {
                        self.end(number, Err(AskError::NotSent(error.to_string())), network);
                    }
                }
            }
        }
        ours
    }

    /// A request was refused, and has changed nothing.
    pub(super) fn refuse(&mut self, number: u64, request: M::Request, network: &Network<PacketOf<M>>) {
        let Some(waiting) = self.waiting.get_mut(&number) else { return };
        if let Caller::There(node, theirs) = waiting.caller {
            self.waiting.remove(&number);
            // If this message is lost, the other node stops waiting after a while.
            let _ = network.send(node, &Packet::Refused(theirs, request));
        } else {
            (waiting.place, waiting.lost_by) = (Place::Here, None);
            self.refused.push((number, request));
        }
    }

    /// A request has an answer, or never will. If nobody waits for it any more, does nothing.
    pub(super) fn end(
        &mut self,
        number: u64,
        result: Result<M::Answer, AskError>,
        network: &Network<PacketOf<M>>,
    ) {
        let Some(waiting) = self.waiting.remove(&number) else { return };
        match waiting.caller {
            Caller::Here(reply) => self.post.collect(reply, result),
            Caller::There(node, theirs) => {
                let packet = result.map_or(Packet::Lost(theirs), |answer| Packet::Answer(theirs, answer));
                if network.send(node, &packet).is_err() {
                    let _ = network.send(node, &Packet::Lost(theirs)); // The answer is too large.
                }
            }
        }
    }

    /// Another node is the leader now, or nobody.
    pub(super) fn follow(&mut self, leader: Option<NodeId>) {
        let now = Instant::now();
        self.leader = leader;
        self.next = self.next.map(|_| now);
        if leader.is_some() {
            let is_elsewhere = |place| matches!(place, Place::Peer(node) if Some(node) != leader);
            for waiting in self.waiting.values_mut().filter(|waiting| is_elsewhere(waiting.place)) {
                waiting.lost_by.get_or_insert(now + DELAY);
            }
        }
    }

    /// Messages to this node were lost, perhaps with requests.
    pub(super) fn lose_peer(&mut self, node: NodeId, network: &Network<PacketOf<M>>) {
        self.lose(|place| place == Place::Peer(node), network);
    }

    /// The machine on this node is ready for requests.
    pub(super) fn machine_began(&mut self) {
        self.has_begun = true;
        self.next = self.next.map(|_| Instant::now());
    }

    /// The machine has forgotten what it was asked.
    pub(super) fn machine_ended(&mut self) {
        (self.has_begun, self.has_ended) = (false, true);
    }

    /// Call this after each batch. Only then is it clear which requests were refused.
    pub(super) fn end_batch(&mut self, network: &Network<PacketOf<M>>) {
        if std::mem::take(&mut self.has_ended) {
            self.lose(|place| place == Place::Machine, network);
        }
    }

    /// Nobody knows what became of the requests in these places.
    fn lose(&mut self, is_lost: impl Fn(Place) -> bool, network: &Network<PacketOf<M>>) {
        let lost = self.waiting.iter().filter(|(_, waiting)| is_lost(waiting.place));
        for number in lost.map(|(number, _)| *number).collect::<Vec<_>>() {
            self.end(number, Err(AskError::Unknown), network);
        }
    }

    /// Hands out the answers that have come since the last time.
    pub(super) fn deliver(&mut self) {
        self.post.deliver();
    }

    /// When [`Callers::look`] has something to do.
    pub(super) fn next(&self) -> Option<Instant> {
        self.next
    }

    /// Retries refused requests, and gives up on those that have waited too long.
    pub(super) fn look(&mut self, network: &Network<PacketOf<M>>) {
        let now = Instant::now();
        if self.next.is_none_or(|next| next > now) {
            return;
        }
        let is_late =
            |waiting: &Waiting<M>| waiting.deadline <= now || waiting.lost_by.is_some_and(|end| end <= now);
        let late = self.waiting.iter().filter(|(_, waiting)| is_late(waiting));
        for (number, place) in late.map(|(number, waiting)| (*number, waiting.place)).collect::<Vec<_>>() {
            let error = if place == Place::Here { AskError::NoLeader } else { AskError::Unknown };
            self.end(number, Err(error), network);
        }
        self.ready.extend(self.refused.drain(..));
        self.next = (!self.waiting.is_empty()).then(|| now + PAUSE);
    }

    /// The node is about to stop. From now on, it refuses the requests of others.
    pub(super) fn close(&mut self) {
        self.is_closed = true;
    }

    /// Whether requests are under way that will have an answer.
    pub(super) fn awaits_answers(&self) -> bool {
        self.waiting.values().any(|waiting| waiting.place != Place::Here)
    }

    /// Removes and returns this node's requests that no machine has yet.
    pub(super) fn take_queued(&mut self) -> Vec<(M::Request, Reply<M>)> {
        let mut queued = Vec::new();
        for (number, request) in self.ready.drain(..).chain(self.refused.drain(..)) {
            if let Some(Waiting { caller: Caller::Here(reply), .. }) = self.waiting.remove(&number) {
                queued.push((request, reply));
            }
        }
        queued
    }

    /// The node stops.
    pub(super) fn stop(&mut self, network: &Network<PacketOf<M>>) {
        let all = self.waiting.iter().map(|(number, waiting)| (*number, waiting.place));
        for (number, place) in all.collect::<Vec<_>>() {
            let error = if place == Place::Here { AskError::Stopped } else { AskError::Unknown };
            self.end(number, Err(error), network);
        }
        self.deliver();
    }
}
