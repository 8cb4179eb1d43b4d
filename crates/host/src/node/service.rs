//! The layer of a node: requests, operators, and the handover before a shutdown.

use std::sync::Arc;
use std::time::Duration;

use althing::hosted::{self, Obstacle, Report};
use althing::{Event, NodeId, NodeSet};
use tokio::sync::watch;
use tokio::time::Instant;

use super::callers::Callers;
use super::error::AskError;
use super::founding::Founding;
use super::gossip::Gossip;
use super::operations::{Operation, Operators, Outcome, Status};
use super::order::Order;
use super::packet::{Packet, PacketOf};
use super::read_only::ReadOnly;
use super::runnable::Runnable;
use crate::journal::storage::Storage;
use crate::journal::{self, DiskIdFile};
use crate::log;
use crate::network::guests::Lobby;
use crate::network::{Compatibility, Incoming, Network};
use crate::runner::{self, Layer, Observer, TIME_SLICE};

/// How long a node may take to stop. Until then, it waits for answers, and a leader for another node to take over.
const FAREWELL: Duration = Duration::from_secs(1);

/// How long a node goes on once another one has taken over. Until others know that, they send requests, and need to hear
/// that these have changed nothing.
const ECHO: Duration = Duration::from_millis(100);

/// How long a node that stops during an election waits for the winner, counted from the election's start.
const ELECTION_GRACE: Duration = Duration::from_millis(100);

/// How long a founder's timers are put off at a time, while it awaits its peers.
const FOUNDING_PAUSE: Duration = Duration::from_millis(50);

/// How often a node gossips, and tells its machine which snapshots are still on their way.
const TICK: Duration = Duration::from_millis(100);

type Core<M> = runner::Core<M, PacketOf<M>>;

pub(super) struct Service<M: Runnable> {
    callers: Callers<M>,
    operators: Operators,
    leaders: watch::Sender<hosted::Status>,
    /// The leader that the current batch has reported last, if it has reported any change.
    reported: Option<Option<NodeId>>,
    /// Somebody wants the node to stop, at this time at the latest.
    stop_by: Option<Instant>,
    has_handed_over: bool,
    /// The latest input that has asked the machine to hand over, since the leader has last changed.
    hand_over: Option<M::Input>,
    /// This node has handed over, and another one leads.
    is_replaced: bool,
    /// The node has just lost its leader, so it does not stop before this time unless it learns of a new one.
    awaits_winner_until: Option<Instant>,
    /// How long a request may take.
    estimate: fn(&M::Request) -> Duration,
    /// Whether the latest batch has overrun the time slice.
    was_slow: bool,
    has_backlog: bool,
    founding: Founding,
    compatibility: Arc<Compatibility>,
    /// `Some` once the network has started.
    gossip: Option<Gossip>,
    next_tick: Instant,
    /// `Some` once the folder was deleted.
    read_only: Option<ReadOnly<M>>,
    pub(super) backup_command: Option<String>,
    /// Looks after the node's guests, if it takes any.
    pub(super) observer: Option<Box<dyn Observer<M, PacketOf<M>>>>,
}

impl<M: Runnable> Layer<M> for Service<M> {
    type Packet = PacketOf<M>;
    type Order = Order<M>;

    /// Outputs are answers, and callers know that those can get lost.
    const IS_STRICT: bool = false;
    const OUTLIVES_FOLDER: bool = true;

    fn packet(message: M::Message) -> PacketOf<M> {
        Packet::Message(message)
    }

    fn guests(&self) -> Option<Arc<dyn Lobby<PacketOf<M>>>> {
        self.observer.as_ref()?.guests()
    }

    fn backup_command(&self) -> Option<&str> {
        self.backup_command.as_deref()
    }

    fn recall_peers(&mut self, known: NodeSet) {
        if let Founding::Undecided { met, .. } = &mut self.founding {
            *met = known;
        }
    }

    fn compatibility(&self) -> Option<Arc<Compatibility>> {
        Some(self.compatibility.clone())
    }

    fn open_files(
        &mut self,
        file: DiskIdFile<impl Storage>,
        network: &Network<PacketOf<M>>,
    ) -> Result<(), journal::Error> {
        self.gossip = Some(Gossip::start(file, network)?);
        Ok(())
    }

    fn is_snapshot(message: &M::Message) -> bool {
        M::is_snapshot(message)
    }

    fn is_journalled(message: &M::Message) -> bool {
        M::is_journalled(message)
    }

    fn sample(machine: &M) -> M::Durable {
        machine.compacted()
    }

    fn receive(&mut self, incoming: Incoming<PacketOf<M>>, core: &mut Core<M>) {
        self.meet_peers(core);
        match incoming {
            Incoming::Message { from, message: Packet::Message(message) }
                if let Some(observer) = self.observer_of(from) =>
            {
                observer.handle(Event::Message { from, message }, core);
            }
            Incoming::Unreachable(node) if let Some(observer) = self.observer_of(node) => {
                observer.connection_changed(node, core);
            }
            Incoming::Message { message: Packet::Message(_), .. } if self.founding.holds_back() => {}
            // The successor may stop, too. If it could hand back to this node, which is about to end, nobody would lead.
            Incoming::Message { message: Packet::Message(_), .. } if self.is_replaced => {}
            Incoming::Message { from, message: Packet::Message(message) } => {
                core.step(Event::Message { from, message });
            }
            Incoming::Message { from, message: Packet::Operate(number, operation) } => {
                let outcome = self.operate(operation, core);
                // If this message is lost, the other node stops waiting after a while.
                let _ = core.network.send(from, &Packet::Outcome(number, outcome));
            }
            Incoming::Message { message: Packet::Outcome(number, outcome), .. } => {
                self.operators.hear(number, outcome);
            }
            Incoming::Message { message: Packet::Directory(directory), .. } => {
                core.network.learn_addresses(&directory);
                // A restarted founder takes a stored disk id as proof that it has met that peer, so it stores no hearsay yet.
                if !self.founding.holds_back() {
                    core.network.learn_disks(directory);
                }
            }
            Incoming::Message { from, message } => self.callers.receive(from, message, &core.network),
            Incoming::Unreachable(node) => {
                self.callers.lose_peer(node, &core.network);
                if let Some(gossip) = &mut self.gossip {
                    gossip.lose_peer(node);
                }
                if let Some(input) = M::unreachable(node) {
                    core.step(Event::Input(input));
                }
            }
        }
    }

    fn obey(&mut self, order: Option<Order<M>>, core: &mut Core<M>) {
        match order.unwrap_or(Order::Stop) {
            Order::Ask(request, reply) => match &mut self.read_only {
                None => self.callers.ask(request, reply),
                Some(read_only) => {
                    let _ = reply.send(read_only.ask(&core.machine, request)); // The caller may have stopped waiting.
                }
            },
            Order::Input(_) if self.read_only.is_some() => {}
            Order::Input(input) => core.step(Event::Input(input)),
            Order::Inspect(look) => look(&core.machine),
            Order::Operate(node, operation, operator) if node == core.network.id() => {
                let _ = operator.send(self.operate(operation, core)); // The operator may have stopped waiting.
            }
            Order::Operate(node, operation, operator) => {
                if core.network.is_connected(node)
                    && let Some(number) = self.operators.add(operator)
                {
                    let _ = core.network.send(node, &Packet::Operate(number, operation));
                }
            }
            Order::LimitBatches(estimate) => self.estimate = estimate,
            Order::Stop if self.stop_by.is_none() => {
                self.stop_by = Some(Instant::now() + FAREWELL);
                self.callers.close();
            }
            Order::Stop => {}
        }
    }

    fn postpone(&mut self, timer: M::Timer, due: Duration, now: Duration) -> Option<Duration> {
        if self.founding.holds_back() {
            return Some(now + FOUNDING_PAUSE);
        }
        self.observer.as_mut()?.postpone(timer, due, now)
    }

    fn close_batch(&mut self, core: &mut Core<M>) {
        if let Some(observer) = &mut self.observer {
            observer.close_batch(core, false);
        }
        self.callers.look(&core.network);
        if self.next_tick <= Instant::now() {
            self.tick(core);
        }

        let began = Instant::now();
        loop {
            let mut left = Some(if self.was_slow { Duration::ZERO } else { TIME_SLICE });
            let ends_batch = |request: &M::Request| {
                left = left.and_then(|left| left.checked_sub((self.estimate)(request)));
                left.is_none()
            };
            let requests = self.callers.distribute(ends_batch, &core.network);
            self.has_backlog = left.is_none();
            if requests.is_empty() {
                return;
            }
            for input in M::inputs(requests) {
                core.step(Event::Input(input));
            }
            self.was_slow = began.elapsed() > TIME_SLICE;
            if self.was_slow || !self.has_backlog {
                return;
            }
        }
    }

    fn has_backlog(&self) -> bool {
        self.has_backlog || self.observer.as_ref().is_some_and(|observer| observer.has_backlog())
    }

    fn output(&mut self, output: M::Output, core: &Core<M>) {
        if let Some(observer) = &mut self.observer {
            observer.output(output.clone());
        }
        match M::report(output) {
            Report::Answer(number, answer) => self.callers.end(number, Ok(answer), &core.network),
            Report::Refused(requests) => {
                for (number, request) in requests {
                    self.callers.refuse(number, request, &core.network);
                }
            }
            Report::Begun => self.callers.machine_began(),
            Report::Ended => self.callers.machine_ended(),
            Report::Leader(leader) => {
                self.operators.leader_changed = Instant::now();
                self.callers.follow(leader);
                if let Some(leader) = leader {
                    core.network.accept_snapshots_from(leader, core.background);
                }
                self.reported = Some(leader);
                self.hand_over = None;
                self.awaits_winner_until = leader.is_none().then(|| Instant::now() + ELECTION_GRACE);
                if self.has_handed_over && leader.is_some_and(|leader| leader != core.network.id()) {
                    self.is_replaced = true;
                    self.stop_by = self.stop_by.min(Some(Instant::now() + ECHO));
                }
            }
            Report::Other(output) => match M::programming_error(&output) {
                Some(error) => log::error!(node = %core.network.id(), "{error}"),
                None => log::info!("{output:?}"),
            },
        }
    }

    fn settled(&mut self, core: &mut Core<M>) {
        self.meet_peers(core);
        if let Some(observer) = &mut self.observer {
            observer.settled(&core.machine, &mut core.timers);
        }
        self.callers.end_batch(&core.network);
        self.callers.deliver();
        if let Some(leader) = self.reported.take() {
            self.leaders.send_replace(hosted::Status { leader, ..core.machine.status() });
        }
    }

    /// If the node is to stop, lets another one take over. But first, whoever has asked something gets an answer.
    fn end_turn(&mut self, core: &mut Core<M>) {
        self.awaits_winner_until.take_if(|end| *end <= Instant::now());
        if self.stop_by.is_none() || self.callers.awaits_answers() {
            return;
        }

        // This node may be a stopping leader's successor. If it stopped after the others had voted for it, they would all wait
        // for an election timeout. So this node finishes the election, and then hands over.
        if self.awaits_winner_until.is_some() {
            return;
        }

        // For as long as it leads, the node chooses again: its successor may have stopped or fallen silent meanwhile.
        if self.has_handed_over && core.machine.status().leader != Some(core.network.id()) {
            return;
        }
        self.has_handed_over = true;

        report_disconnected_voters(core);
        match core.machine.hand_over() {
            Some(input) if self.hand_over.as_ref() == Some(&input) => {}
            Some(input) => {
                self.hand_over = Some(input.clone());
                core.step(Event::Input(input));
            }
            None => self.stop_by = Some(Instant::now()),
        }
    }

    fn lose_folder(&mut self, core: &Core<M>) {
        let read_only = self.read_only.insert(ReadOnly::new());
        for (request, reply) in self.callers.take_queued() {
            let _ = reply.send(read_only.ask(&core.machine, request)); // The caller may have stopped waiting.
        }
        self.callers.stop(&core.network);
        self.leaders.send_replace(hosted::Status { leader: None, ..core.machine.status() });
    }

    fn wake_at(&self) -> Option<Instant> {
        let times = [Some(self.next_tick), self.callers.next(), self.stop_by.and(self.awaits_winner_until)];
        times.into_iter().flatten().min()
    }

    fn stop_by(&self) -> Option<Instant> {
        self.stop_by
    }

    fn stop(mut self, unhandled: Vec<Order<M>>, core: &Core<M>) {
        for order in unhandled {
            if let Order::Ask(_, reply) = order {
                let _ = reply.send(Err(AskError::Stopped)); // The caller may have stopped waiting.
            }
        }
        self.callers.stop(&core.network);
    }
}

impl<M: Runnable> Service<M> {
    pub(super) fn new(
        callers: Callers<M>,
        operators: Operators,
        leaders: watch::Sender<hosted::Status>,
        peers: NodeSet,
        compatibility: Compatibility,
    ) -> Self {
        Self {
            callers,
            operators,
            leaders,
            reported: None,
            stop_by: None,
            has_handed_over: false,
            hand_over: None,
            is_replaced: false,
            awaits_winner_until: None,
            estimate: |_| Duration::ZERO,
            was_slow: false,
            has_backlog: false,
            founding: Founding::Undecided { peers, met: NodeSet::EMPTY },
            compatibility: Arc::new(compatibility),
            gossip: None,
            next_tick: Instant::now(),
            read_only: None,
            backup_command: None,
            observer: None,
        }
    }

    /// The observer, if this node is a guest.
    fn observer_of(&mut self, node: NodeId) -> Option<&mut dyn Observer<M, PacketOf<M>>> {
        self.observer.as_deref_mut().filter(|_| node.server().is_err())
    }

    fn meet_peers(&mut self, core: &Core<M>) {
        if self.founding.holds_back() {
            self.founding.meet(core.network.id(), &*core.machine, core.network.connected());
        }
    }

    fn tick(&mut self, core: &mut Core<M>) {
        self.next_tick = Instant::now() + TICK;
        self.gossip(core);

        let status = core.machine.status();
        let members = status.voters.union(status.learners);
        if let Some(guests) = self.guests() {
            guests.set_hosts(core.network.addresses(members));
        }
        for member in members {
            if core.network.is_in_transit(member)
                && let Some(input) = M::in_transit(member)
            {
                core.step(Event::Input(input));
            }
        }
    }

    fn gossip(&mut self, core: &Core<M>) {
        let status = core.machine.status();
        if let Some(gossip) = &mut self.gossip {
            gossip.update::<M>(status.voters.union(status.learners), &core.network);
        }
    }

    fn operate(&mut self, operation: Operation, core: &mut Core<M>) -> Outcome {
        let connected = core.network.connected();
        match operation {
            Operation::Report => Outcome::Status(Box::new(self.operators.complete(Status {
                machine: core.machine.status(),
                connected,
                waiting: self.callers.waiting(),
                unsent: core.network.unsent(),
                refused: self.compatibility.refusals(),
                used_numbers: core.network.used_numbers(),
                has_lost_folder: self.read_only.is_some(),
                ..Status::default()
            }))),
            Operation::Change(_) if self.read_only.is_some() => Outcome::Change(Err(Obstacle::NoLeader)),
            Operation::Change(change) => {
                // A new server thus knows all used numbers before its first log entry, however soon the others leave.
                self.gossip(core);
                Outcome::Change(core.machine.change(change, connected).map(|step| {
                    let is_complete = step.is_none();
                    if let Some(input) = step {
                        log::info!(node = %core.network.id(), ?change, ?input, "changing the members");
                        core.step(Event::Input(input));
                    }
                    is_complete
                }))
            }
        }
    }
}

/// Tells a leader which voters have no connection, before it chooses its successor. The network has reported them already,
/// but a dead voter's last answer can be handled after that report, and then the voter seems to be back.
fn report_disconnected_voters<M: Runnable>(core: &mut Core<M>) {
    let id = core.network.id();
    let status = core.machine.status();
    if status.leader != Some(id) {
        return;
    }

    let connected = core.network.connected();
    let disconnected = status.voters.without(id).iter().filter(|voter| !connected.contains(*voter));
    for input in disconnected.filter_map(M::unreachable) {
        core.step(Event::Input(input));
    }
}
