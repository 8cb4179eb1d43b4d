//! Runs a machine.

use std::future::pending;
use std::mem;
use std::pin::pin;
use std::time::Duration;

use althing::hosted::Report;
use althing::machine::WriteOf;
use althing::{Event, Op, Outbox};
use tokio::sync::{mpsc, oneshot};
use tokio::task::yield_now;
use tokio::time::{Instant, sleep_until};

use super::background::Background;
use super::callers::Callers;
use super::error::{AskError, Error};
use super::operations::{Operation, Operators, Outcome, Status};
use super::order::{ORDERS, Order};
use super::packet::{Packet, PacketOf};
use super::recorder::{Recorded, Recorder};
use super::runnable::Runnable;
use super::timers::Timers;
use crate::journal::storage::Storage;
use crate::journal::{self, Group, Journal, Opened};
use crate::network::{Alarm, Inbox, Incoming, Network};

/// How many messages are handled before the machine's effects are performed.
const MESSAGES: usize = 4_096;

/// How long a node may take to stop. Until then, it waits for answers, and a leader for another node to take over.
const FAREWELL: Duration = Duration::from_secs(1);

/// How long a node goes on once another one has taken over. Until others know that, they send requests, and need to hear
/// that these have changed nothing.
const ECHO: Duration = Duration::from_millis(100);

/// A machine with everything that it needs.
pub(super) struct Driver<M: Runnable, S: Storage> {
    machine: Recorded<M>,
    /// The effects of the current batch.
    out: Outbox<M>,
    /// Effects that wait for the writes of the batch.
    later: Vec<Op<M>>,
    journal: Journal<M::Durable, S>,
    /// How long the disk takes.
    syncs: metrics::Histogram,
    group: Group<WriteOf<M>>,
    background: Background,
    /// How the latest checkpoint ends.
    checkpoint: Option<oneshot::Receiver<Result<(), journal::Error>>>,
    timers: Timers<M::Timer>,
    network: Network<PacketOf<M>>,
    callers: Callers<M>,
    operators: Operators,
    /// Somebody wants the node to stop, at this time at the latest.
    stop_by: Option<Instant>,
    has_handed_over: bool,
}

impl<M: Runnable, S: Storage> Driver<M, S> {
    pub(super) fn new(
        (config, recorder): (M::Config, Option<Recorder<M>>),
        Opened { state, journal, .. }: Opened<M::Durable, S>,
        network: Network<PacketOf<M>>,
        callers: Callers<M>,
        operators: Operators,
        timers: Timers<M::Timer>,
        background: Background,
    ) -> Self {
        let mut out = Outbox::new();
        let machine = Recorded::restart(recorder, config, state, &mut out);
        let (later, group, checkpoint) = (Vec::new(), Group::default(), None);
        Self {
            machine,
            out,
            later,
            journal,
            syncs: metrics::histogram!("althing_sync_seconds"),
            group,
            background,
            checkpoint,
            timers,
            network,
            callers,
            operators,
            stop_by: None,
            has_handed_over: false,
        }
    }

    /// Runs the machine until somebody stops it, the journal fails, or a peer knew the node with another disk.
    pub(super) async fn run(
        mut self,
        mut inbox: Inbox<PacketOf<M>>,
        mut orders: mpsc::Receiver<Order<M>>,
        mut alarms: mpsc::Receiver<Alarm>,
    ) -> Result<(), Error> {
        let node = self.network.id();
        // To end between two awaits is like a crash, which the machine must survive anyway.
        let result = tokio::select! {
            biased;
            Some(alarm) = alarms.recv() => Err(match alarm {
                Alarm::LostDisk(peer) => Error::LostDisk { node, peer },
                Alarm::Journal(error) => error.into(),
            }),
            result = self.handle_everything(&mut inbox, &mut orders) => result.map_err(Error::from),
        };
        // Also waits for those who are about to send. Otherwise, they would wait for an answer for ever.
        orders.close();
        while let Some(order) = orders.recv().await {
            if let Order::Ask(_, reply) = order {
                let _ = reply.send(Err(AskError::Stopped)); // The caller may have stopped waiting.
            }
        }
        self.callers.stop(&self.network);
        self.network.shutdown().await;
        let checkpoint = match self.checkpoint {
            Some(checkpoint) => checkpoint.await.ok(),
            None => None,
        };
        match (result, checkpoint) {
            // The journal has stopped because of the checkpoint.
            (Err(Error::Journal(journal::Error::Stopped)) | Ok(()), Some(Err(error))) => Err(error.into()),
            (result, _) => result,
        }
    }

    async fn handle_everything(
        &mut self,
        inbox: &mut Inbox<PacketOf<M>>,
        orders: &mut mpsc::Receiver<Order<M>>,
    ) -> Result<(), journal::Error> {
        self.perform().await?;
        self.save_if_due()?;
        let mut alarm = pin!(sleep_until(Instant::now()));
        while !self.may_stop() {
            let wake = [self.timers.next(), self.callers.next(), self.stop_by].into_iter().flatten().min();
            // To change it is expensive. If it goes off too early, nothing happens.
            if let Some(wake) = wake
                && (alarm.is_elapsed() || wake < alarm.deadline())
            {
                alarm.as_mut().reset(wake);
            }
            // Whatever comes first, the others have their turn below.
            tokio::select! {
                biased;
                Some(incoming) = inbox.next() => self.receive(incoming),
                order = orders.recv(), if self.stop_by.is_none() => self.obey(order.unwrap_or(Order::Stop)),
                result = end_of(&mut self.checkpoint) => result?,
                () = &mut alarm, if wake.is_some() => {}
            }
            // Whatever else has arrived shares the wait for the disk.
            (0..MESSAGES).map_while(|_| inbox.try_next()).for_each(|incoming| self.receive(incoming));
            if self.stop_by.is_none() {
                (0..ORDERS).map_while(|_| orders.try_recv().ok()).for_each(|order| self.obey(order));
            }
            self.pass_on_requests();
            self.perform().await?;
            self.let_timers_expire(inbox).await?;
            self.hand_over().await?;
            self.callers.deliver();
        }
        Ok(())
    }

    /// A message may have restarted or stopped a timer that was about to expire. It may even have arrived while this thread
    /// waited for the disk, and a heartbeat that nobody has read must not cost the leader its place.
    async fn let_timers_expire(&mut self, inbox: &mut Inbox<PacketOf<M>>) -> Result<(), journal::Error> {
        if self.timers.next().is_none_or(|next| next > Instant::now()) {
            return Ok(());
        }
        // The first time, the runtime finds out which connections have something to read. The second time, they read it.
        yield_now().await;
        yield_now().await;
        (0..MESSAGES).map_while(|_| inbox.try_next()).for_each(|incoming| self.receive(incoming));
        self.perform().await?;
        for timer in self.timers.take_expired() {
            self.machine.step(Event::Timer(timer), &mut self.out);
        }
        self.perform().await
    }

    fn receive(&mut self, incoming: Incoming<PacketOf<M>>) {
        match incoming {
            Incoming::Message { from, message: Packet::Message(message) } => {
                self.machine.step(Event::Message { from, message }, &mut self.out);
            }
            Incoming::Message { from, message: Packet::Operate(number, operation) } => {
                let outcome = self.operate(operation);
                // If this message is lost, the other node stops waiting after a while.
                let _ = self.network.send(from, &Packet::Outcome(number, outcome));
            }
            Incoming::Message { message: Packet::Outcome(number, outcome), .. } => {
                self.operators.hear(number, outcome);
            }
            Incoming::Message { from, message } => self.callers.receive(from, message, &self.network),
            Incoming::Unreachable(node) => {
                self.callers.lose_peer(node, &self.network);
                if let Some(input) = M::unreachable(node) {
                    self.machine.step(Event::Input(input), &mut self.out);
                }
            }
        }
    }

    fn obey(&mut self, order: Order<M>) {
        match order {
            Order::Ask(request, reply) => self.callers.ask(request, reply),
            Order::Input(input) => self.machine.step(Event::Input(input), &mut self.out),
            Order::Inspect(look) => look(&self.machine),
            Order::Operate(node, operation, operator) if node == self.network.id() => {
                let _ = operator.send(self.operate(operation)); // The operator may have stopped waiting.
            }
            Order::Operate(node, operation, operator) => {
                if self.network.is_connected(node)
                    && let Some(number) = self.operators.add(operator)
                {
                    let _ = self.network.send(node, &Packet::Operate(number, operation));
                }
            }
            Order::Stop if self.stop_by.is_none() => {
                self.stop_by = Some(Instant::now() + FAREWELL);
                self.callers.close();
            }
            Order::Stop => {}
        }
    }

    fn operate(&mut self, operation: Operation) -> Outcome {
        let connected = self.network.connected();
        match operation {
            Operation::Report => Outcome::Status(self.operators.complete(Status {
                machine: self.machine.status(),
                connected,
                waiting: self.callers.waiting(),
                unsent: self.network.unsent(),
                ..Status::default()
            })),
            Operation::Change(change) => {
                Outcome::Change(self.machine.change(change, connected).map(|step| {
                    let is_complete = step.is_none();
                    if let Some(input) = step {
                        tracing::info!(node = %self.network.id(), ?change, ?input, "changing the members");
                        self.machine.step(Event::Input(input), &mut self.out);
                    }
                    is_complete
                }))
            }
        }
    }

    fn may_stop(&self) -> bool {
        self.stop_by.is_some_and(|end| end <= Instant::now())
    }

    /// If the node is to stop, lets another one take over. But first, whoever has asked something gets an answer.
    async fn hand_over(&mut self) -> Result<(), journal::Error> {
        if self.stop_by.is_none() || self.has_handed_over || self.callers.awaits_answers() {
            return Ok(());
        }
        self.has_handed_over = true;
        match self.machine.hand_over() {
            Some(input) => self.machine.step(Event::Input(input), &mut self.out),
            None => self.stop_by = Some(Instant::now()),
        }
        self.perform().await
    }

    fn pass_on_requests(&mut self) {
        self.callers.look(&self.network);
        let requests = self.callers.distribute(&self.network);
        if !requests.is_empty() {
            for input in M::inputs(requests) {
                self.machine.step(Event::Input(input), &mut self.out);
            }
        }
    }

    /// Performs the effects of a batch. All its writes become durable together. An effect that need not wait for any of
    /// them comes first, so that other nodes can write at the same time.
    async fn perform(&mut self) -> Result<(), journal::Error> {
        self.machine.write_down();
        if self.out.is_empty() {
            return Ok(());
        }
        let (mut out, mut later) = (mem::take(&mut self.out), mem::take(&mut self.later));
        let mut must_wait = false;
        for op in out.drain() {
            match op {
                Op::Write(write) => {
                    if self.journal.prepare_for(&write)? {
                        self.network.refuse_older_peers();
                    }
                    self.group.push(&write)?;
                }
                Op::Sync => must_wait = true,
                effect if must_wait => later.push(effect),
                effect => self.perform_one(effect),
            }
        }
        if !self.group.is_empty() {
            // The network sends in tasks of its own, and they run on this thread.
            yield_now().await;
            let begin = Instant::now();
            self.journal.commit(&mut self.group)?;
            self.syncs.record(begin.elapsed());
        }
        later.drain(..).for_each(|effect| self.perform_one(effect));
        self.callers.end_batch(&self.network);
        (self.out, self.later) = (out, later);
        self.save_if_due()
    }

    /// Performs an effect whose time has come.
    fn perform_one(&mut self, effect: Op<M>) {
        match effect {
            Op::Write(_) | Op::Sync => {}
            Op::Send { to, message } => {
                if let Err(error) = self.network.send(to, &Packet::Message(message)) {
                    tracing::warn!(%to, "cannot send a message: {error}");
                }
            }
            Op::Arm(timer) => self.timers.arm(timer),
            Op::Disarm(timer) => self.timers.disarm(timer),
            Op::Output(output) => self.report(output),
        }
    }

    fn report(&mut self, output: M::Output) {
        match M::report(output) {
            Report::Answer(number, answer) => self.callers.end(number, Ok(answer), &self.network),
            Report::Refused(requests) => {
                for (number, request) in requests {
                    self.callers.refuse(number, request, &self.network);
                }
            }
            Report::Begun => self.callers.machine_began(),
            Report::Ended => self.callers.machine_ended(),
            Report::Leader(leader) => {
                self.operators.leader_changed = Instant::now();
                self.callers.follow(leader);
                if self.has_handed_over && leader.is_some_and(|leader| leader != self.network.id()) {
                    self.stop_by = self.stop_by.min(Some(Instant::now() + ECHO));
                }
            }
            Report::Other(output) => tracing::info!("{output:?}"),
        }
    }

    /// Begins a checkpoint if the journal has become long.
    fn save_if_due(&mut self) -> Result<(), journal::Error> {
        if self.journal.is_checkpoint_due() {
            let checkpoint = self.journal.checkpoint(self.machine.durable())?;
            self.checkpoint = Some(self.background.run(|| checkpoint.write()));
        }
        Ok(())
    }
}

/// Waits until the checkpoint that is being written has ended, if there is one.
async fn end_of(
    checkpoint: &mut Option<oneshot::Receiver<Result<(), journal::Error>>>,
) -> Result<(), journal::Error> {
    let Some(result) = checkpoint else { return pending().await };
    let result = result.await.unwrap_or(Err(journal::Error::Stopped)); // Its thread has panicked.
    *checkpoint = None;
    result
}
