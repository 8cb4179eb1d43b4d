//! Runs a workload, and records what a user can see of it.

mod agents;
mod sizes;
mod sweeps;

use std::collections::BTreeMap;
use std::num::NonZeroU32;

use althing::clock::Timing;
use althing::contract_net::participant::{Config, Disk, Input, Output, Participant, Timer};
use althing::contract_net::{
    Ack, Epoch, Ledger, LowestCost, Manager, Message, Phase, Published, Round, Rules, TaskId, contractor,
    ledger, manager,
};
use althing::{Capabilities, Durable, Event, Machine, NodeId, Op, Outbox};

use super::workload::{Span, Workload};

/// A message takes from 1 millisecond to this long, so messages overtake each other.
pub(super) const MAX_DELAY: u64 = 5;
const MANAGER: NodeId = NodeId::outside(0);

pub(super) struct Host<'a, R: Rules = Published> {
    workload: &'a Workload,
    pub(super) now: u64,
    rng: fastrand::Rng,
    nodes: Vec<Node<R>>,
    /// What is due, by its time and then in the order in which it was scheduled.
    agenda: BTreeMap<Due, (NodeId, Happening<R>)>,
    scheduled: u64,
    /// All work that has begun, in that order.
    pub(super) shifts: Vec<Shift>,
    /// All requests for a bid that have reached an agent, in that order.
    pub(super) asked: Vec<Request>,
    /// What the agents were told about their awards.
    pub(super) settlements: Vec<Settlement>,
    loses_next_ack: bool,
    /// The manager's events, with their times.
    pub(super) events: Vec<(u64, ledger::Event)>,
    pub(super) manager_writes: u64,
    pub(super) manager_syncs: u64,
    /// When the manager's latest sync ends.
    synced_at: u64,
    /// For each task with planned dependents, when the last of them is created.
    needed_until: BTreeMap<TaskId, u64>,
    pub(super) messages: u64,
    /// The most timers that the manager has had at once.
    pub(super) most_timers: usize,
}

type Due = (u64, u64);

struct Node<R: Rules> {
    config: Config<LowestCost, R>,
    machine: Participant<LowestCost, R>,
    disk: Disk,
    timers: BTreeMap<Timer, Due>,
    /// For each task at work, its index in `shifts`, and when it will end.
    work: BTreeMap<TaskId, (usize, Due)>,
    is_dead: bool,
    is_down: bool,
}

/// One agent's work on one task.
#[derive(Clone, Copy, Debug)]
pub(super) struct Shift {
    pub(super) agent: usize,
    pub(super) task: usize,
    pub(super) epoch: Epoch,
    pub(super) start: u64,
    pub(super) end: u64,
}

/// An agent was asked to bid.
#[derive(Clone, Copy, Debug)]
pub(super) struct Request {
    pub(super) time: u64,
    pub(super) agent: usize,
    pub(super) task: usize,
    pub(super) round: Round,
    /// Whether the agent has passed, or bid above the reserve.
    pub(super) is_unwilling: bool,
}

/// An agent was told that its award is over.
#[derive(Clone, Copy, Debug)]
pub(super) struct Settlement {
    pub(super) task: TaskId,
    pub(super) epoch: Epoch,
    pub(super) ack: Ack,
}

enum Happening<R: Rules> {
    Event(Event<Participant<LowestCost, R>>),
    Restart,
    Death,
    Outage,
    Recovery,
    NewLedger,
}

impl<'a> Host<'a> {
    /// Runs the workload until nothing is left to do, or until this time.
    pub(super) fn run(workload: &'a Workload, until: u64) -> Self {
        Self::run_with(Published, workload, until)
    }

    pub(super) fn new(workload: &'a Workload) -> Self {
        Self::with(Published, workload)
    }
}

impl<'a, R: Rules> Host<'a, R> {
    pub(super) fn run_with(rules: R, workload: &'a Workload, until: u64) -> Self {
        let mut host = Self::with(rules, workload);
        host.run_until(until);
        host
    }

    pub(super) fn with(rules: R, workload: &'a Workload) -> Self {
        let manager = manager::Config::new(MANAGER).with_rules(rules);
        let manager = if workload.windows { manager.with_windows() } else { manager };
        let mut host = Self {
            workload,
            now: 0,
            rng: fastrand::Rng::with_seed(workload.seed),
            nodes: vec![Node::new(Config::Manager(manager))],
            agenda: BTreeMap::new(),
            scheduled: 0,
            shifts: Vec::new(),
            asked: Vec::new(),
            settlements: Vec::new(),
            loses_next_ack: workload.loses_first_ack,
            events: Vec::new(),
            manager_writes: 0,
            manager_syncs: 0,
            synced_at: 0,
            needed_until: BTreeMap::new(),
            messages: 0,
            most_timers: 0,
        };

        for index in 0..workload.agents.len() {
            host.add_agent(index, rules);
        }
        for (planned, task) in workload.tasks.iter().zip((0..).map(TaskId::new)) {
            host.input(planned.created_at, MANAGER, manager::Input::Create { task, terms: planned.terms() });
            if let Some(dependency) = planned.after {
                host.needed_until.insert(TaskId::new(dependency), planned.created_at);
            }
            if let Some(time) = planned.cancelled_at {
                host.input(time, MANAGER, manager::Input::Cancel(task));
            }
        }
        for &(time, node) in &workload.restarts {
            host.schedule(time, NodeId::outside(node), Happening::Restart);
        }
        if let Some(time) = workload.new_ledger_at {
            host.schedule(time, MANAGER, Happening::NewLedger);
        }
        host
    }

    fn add_agent(&mut self, index: usize, rules: R) {
        let agent = self.workload.agents[index];
        let node = NodeId::outside(index as u32 + 1);
        let capacity = NonZeroU32::new(agent.capacity).expect("an agent has a slot");
        let config = contractor::Config::new(node, MANAGER, capacity).expect("it is not the manager");
        self.nodes.push(Node::new(Config::Contractor(config.with_rules(rules))));

        let capabilities = Capabilities::from_bits(agent.skills);
        for time in std::iter::once(agent.joins_at).chain(agent.rejoins_at) {
            self.input(time, MANAGER, manager::Input::Join { node, capabilities, capacity });
        }
        if let Some(time) = agent.dies_at {
            self.schedule(time, node, Happening::Death);
        }
        if let Some(time) = agent.leaves_at {
            self.input(time, MANAGER, manager::Input::Leave(node));
        }

        let Span(start, end) = agent.down_during;
        if start < end {
            self.schedule(start, node, Happening::Outage);
            self.schedule(end, node, Happening::Recovery);
        }
    }

    /// Returns whether anything is left to do.
    pub(super) fn run_until(&mut self, until: u64) -> bool {
        while let Some(next) = self.agenda.first_entry().filter(|next| next.key().0 <= until) {
            let ((time, _), (id, happening)) = next.remove_entry();
            self.now = time;
            let node = &self.nodes[id.index()];
            if node.is_dead || node.is_down && !matches!(happening, Happening::Recovery) {
                continue;
            }

            match happening {
                Happening::Event(event) => self.step(id, event),
                Happening::Restart => self.restart(id),
                Happening::Death => {
                    self.stop_node(id);
                    self.nodes[id.index()].is_dead = true;
                }
                Happening::Outage => {
                    self.stop_node(id);
                    self.nodes[id.index()].is_down = true;
                }
                Happening::Recovery => {
                    self.nodes[id.index()].is_down = false;
                    self.restart(id);
                }
                Happening::NewLedger => self.replace_ledger(),
            }
        }
        !self.agenda.is_empty()
    }

    pub(super) fn ledger(&self) -> &Ledger {
        &self.nodes[0].disk.ledger
    }

    pub(super) fn phase(&self, task: usize) -> Option<Phase> {
        self.ledger().task(TaskId::new(task as u64)).map(|known| known.phase)
    }

    pub(super) fn manager(&self) -> &Manager<LowestCost, R> {
        self.nodes[0].machine.manager().expect("node 0 is the manager")
    }

    /// In ascending order.
    pub(super) fn unstaffed_tasks(&self) -> Vec<usize> {
        let mut tasks = Vec::from_iter(self.manager().unstaffed_tasks().map(|task| task.get() as usize));
        tasks.sort_unstable();
        tasks
    }

    /// Whether the task backs off, and has failed more than once.
    pub(super) fn is_in_shared_backoff(&self, task: usize) -> bool {
        let id = TaskId::new(task as u64);
        let failures = self
            .events
            .iter()
            .filter(|(_, event)| matches!(event, ledger::Event::Released { task, .. } if *task == id));
        self.manager().auction(id).is_some_and(|auction| auction.backoff().is_some()) && failures.count() > 1
    }

    pub(super) fn count_done(&self) -> usize {
        self.events.iter().filter(|(_, event)| matches!(event, ledger::Event::Accepted { .. })).count()
    }

    /// How many rounds have ended because nobody wanted the task.
    pub(super) fn count_unwanted_rounds(&self) -> usize {
        let is_unwanted =
            |event| matches!(event, ledger::Event::Reannounced { .. } | ledger::Event::Unallocated { .. });
        self.events.iter().filter(|(_, event)| is_unwanted(*event)).count()
    }

    /// When work on the task first began.
    pub(super) fn start_of(&self, task: usize) -> Option<u64> {
        self.shifts.iter().find(|shift| shift.task == task).map(|shift| shift.start)
    }

    fn step(&mut self, id: NodeId, event: Event<Participant<LowestCost, R>>) {
        let node = &mut self.nodes[id.index()];
        match &event {
            Event::Timer(timer) => {
                node.timers.remove(timer);
            }
            Event::Input(Input::Contractor(
                contractor::Input::Finished { task, .. } | contractor::Input::Failed { task, .. },
            )) => {
                node.work.remove(task);
            }
            Event::Input(_) | Event::Message { .. } => {}
        }

        let mut out = Outbox::new();
        node.machine.step(event, &mut out);
        self.perform(id, out);
    }

    fn restart(&mut self, id: NodeId) {
        self.stop_node(id);
        let node = &mut self.nodes[id.index()];
        let mut out = Outbox::new();
        node.machine = Participant::restart(node.config, node.disk.clone(), &mut out);
        self.perform(id, out);
    }

    /// The time is a first epoch above all earlier ones, because no task has had an award in each millisecond.
    fn replace_ledger(&mut self) {
        let manager = &mut self.nodes[0];
        let old = std::mem::take(&mut manager.disk).ledger;
        if let Config::Manager(config) = &mut manager.config {
            *config = config.with_first_epoch(Epoch::new(self.now));
        }
        self.restart(MANAGER);

        for (id, agent) in old.agents().filter(|(_, agent)| agent.is_member) {
            let join = manager::Input::Join {
                node: id.node(),
                capabilities: agent.capabilities,
                capacity: agent.capacity,
            };
            self.input(self.now, MANAGER, join);
        }
        for (task, known) in old.tasks() {
            self.input(self.now, MANAGER, manager::Input::Create { task, terms: known.terms.clone() });
        }
    }

    /// Ends the node's work, and drops its timers.
    fn stop_node(&mut self, id: NodeId) {
        let node = &mut self.nodes[id.index()];
        for due in std::mem::take(&mut node.timers).into_values() {
            self.agenda.remove(&due);
        }
        for (shift, due) in std::mem::take(&mut node.work).into_values() {
            self.agenda.remove(&due);
            self.shifts[shift].end = self.now;
        }
    }

    fn perform(&mut self, id: NodeId, mut out: Outbox<Participant<LowestCost, R>>) {
        for op in out.drain() {
            let start = if id == MANAGER { self.now.max(self.synced_at) } else { self.now };
            match op {
                Op::Write(write) => {
                    self.nodes[id.index()].disk.apply(&write);
                    self.manager_writes += u64::from(id == MANAGER);
                }
                Op::Sync if id == MANAGER => {
                    self.manager_syncs += 1;
                    self.synced_at = start + self.workload.millis_to_sync;
                }
                Op::Sync => {}
                Op::Send { message: Message::ReportAck { ack: Ack::Accepted, .. }, .. }
                    if self.loses_next_ack =>
                {
                    self.loses_next_ack = false;
                }
                Op::Send { to, message } => {
                    self.messages += 1;
                    for delay in self.draw_delays() {
                        self.schedule(
                            start + delay,
                            to,
                            Happening::Event(Event::Message { from: id, message }),
                        );
                    }
                }
                Op::Arm(timer) => {
                    self.disarm(id, timer);
                    let millis = timer.duration(Timing::default()).as_millis() as u64;
                    let due = self.schedule(start + millis, id, Happening::Event(Event::Timer(timer)));
                    self.nodes[id.index()].timers.insert(timer, due);
                }
                Op::Disarm(timer) => self.disarm(id, timer),
                Op::Output(Output::Manager(manager::Output::Happened(event))) => self.note(event),
                Op::Output(Output::Manager(manager::Output::Refused(_))) => {}
                Op::Output(Output::Contractor(output)) => self.obey(id, output),
            }
        }
        self.most_timers = self.most_timers.max(self.nodes[0].timers.len());
    }

    /// The delay of each copy of a message that arrives.
    fn draw_delays(&mut self) -> Vec<u64> {
        if self.workload.has_fixed_delay {
            return vec![MAX_DELAY];
        }

        let mut delays = Vec::new();
        if self.rng.u32(0..100) >= self.workload.percent_lost {
            delays.push(self.rng.u64(1..=MAX_DELAY));
        }
        if self.rng.u32(0..100) < self.workload.percent_lost {
            delays.push(self.rng.u64(1..=3_000));
        }
        delays
    }

    fn note(&mut self, event: ledger::Event) {
        self.events.push((self.now, event));
        if let ledger::Event::Accepted { task, .. }
        | ledger::Event::Cancelled { task, .. }
        | ledger::Event::Unallocated { task, .. }
        | ledger::Event::Released { task, next: None, .. } = event
            && self.workload.forgets
        {
            self.input(self.now, MANAGER, manager::Input::Forget(task));
        }
    }

    fn disarm(&mut self, id: NodeId, timer: Timer) {
        if let Some(due) = self.nodes[id.index()].timers.remove(&timer) {
            self.agenda.remove(&due);
        }
    }

    fn input(&mut self, time: u64, id: NodeId, input: impl Into<Input>) -> Due {
        self.schedule(time, id, Happening::Event(Event::Input(input.into())))
    }

    fn schedule(&mut self, time: u64, id: NodeId, happening: Happening<R>) -> Due {
        self.scheduled += 1;
        let due = (time, self.scheduled);
        self.agenda.insert(due, (id, happening));
        due
    }
}

impl<R: Rules> Node<R> {
    fn new(config: Config<LowestCost, R>) -> Self {
        Self {
            config,
            machine: Participant::restart(config, Disk::default(), &mut Outbox::new()),
            disk: Disk::default(),
            timers: BTreeMap::new(),
            work: BTreeMap::new(),
            is_dead: false,
            is_down: false,
        }
    }
}
