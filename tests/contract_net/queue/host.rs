//! Runs a workload, and records what a user can see of it.

use std::collections::BTreeMap;
use std::num::NonZeroU32;

use althing::clock::Timing;
use althing::contract_net::participant::{Config, Disk, Input, Output, Participant, Timer};
use althing::contract_net::{
    Bid, BidId, Digest, Epoch, Ledger, Manager, Money, Phase, TaskId, contractor, ledger, manager,
};
use althing::{Capabilities, Durable, Event, Machine, NodeId, Op, Outbox};

use super::workload::Workload;

/// A message takes from 1 millisecond to this long, so messages overtake each other.
pub(super) const MAX_DELAY: u64 = 5;
/// A worker notices `Stop` only after this long, which is nearly all that the default timing allows.
const MILLIS_TO_STOP: u64 = 200;
const MANAGER: NodeId = NodeId::outside(0);

pub(super) struct Host<'a> {
    workload: &'a Workload,
    pub(super) now: u64,
    rng: fastrand::Rng,
    nodes: Vec<Node>,
    /// What is due, by its time and then in the order in which it was scheduled.
    agenda: BTreeMap<Due, (NodeId, Happening)>,
    scheduled: u64,
    /// All work that has begun, in that order.
    pub(super) shifts: Vec<Shift>,
    /// When an agent was asked to bid for which task.
    pub(super) asked: Vec<(u64, usize)>,
    /// The manager's events, with their times.
    pub(super) events: Vec<(u64, ledger::Event)>,
    pub(super) manager_writes: u64,
    pub(super) messages: u64,
    /// The most timers that the manager has had at once.
    pub(super) most_timers: usize,
}

type Due = (u64, u64);

struct Node {
    config: Config,
    machine: Participant,
    disk: Disk,
    timers: BTreeMap<Timer, Due>,
    /// For each task at work, its index in `shifts`, and when it will end.
    work: BTreeMap<TaskId, (usize, Due)>,
    is_dead: bool,
}

/// One agent's work on one task.
#[derive(Clone, Copy, Debug)]
pub(super) struct Shift {
    pub(super) agent: usize,
    pub(super) task: usize,
    pub(super) start: u64,
    pub(super) end: u64,
}

enum Happening {
    Event(Event<Participant>),
    Restart,
    Death,
}

impl<'a> Host<'a> {
    /// Runs the workload until nothing is left to do, or until this time.
    pub(super) fn run(workload: &'a Workload, until: u64) -> Self {
        let mut host = Self::new(workload);
        host.run_until(until);
        host
    }

    pub(super) fn new(workload: &'a Workload) -> Self {
        let manager = manager::Config::new(MANAGER);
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
            events: Vec::new(),
            manager_writes: 0,
            messages: 0,
            most_timers: 0,
        };

        for (agent, node) in workload.agents.iter().zip((1..).map(NodeId::outside)) {
            let capacity = NonZeroU32::new(agent.capacity).expect("an agent has a slot");
            let config = contractor::Config::new(node, MANAGER, capacity).expect("it is not the manager");
            host.nodes.push(Node::new(Config::Contractor(config)));

            let capabilities = Capabilities::from_bits(agent.skills);
            host.input(0, MANAGER, manager::Input::Join { node, capabilities, capacity });
            if let Some(time) = agent.dies_at {
                host.schedule(time, node, Happening::Death);
            }
            if let Some(time) = agent.leaves_at {
                host.input(time, MANAGER, manager::Input::Leave(node));
            }
        }

        for (planned, task) in workload.tasks.iter().zip((0..).map(TaskId::new)) {
            host.input(planned.created_at, MANAGER, manager::Input::Create { task, terms: planned.terms() });
            if let Some(time) = planned.cancelled_at {
                host.input(time, MANAGER, manager::Input::Cancel(task));
            }
        }
        for &(time, node) in &workload.restarts {
            host.schedule(time, NodeId::outside(node), Happening::Restart);
        }
        host
    }

    /// Returns whether anything is left to do.
    pub(super) fn run_until(&mut self, until: u64) -> bool {
        while let Some(next) = self.agenda.first_entry().filter(|next| next.key().0 <= until) {
            let ((time, _), (id, happening)) = next.remove_entry();
            self.now = time;
            if self.nodes[id.index()].is_dead {
                continue;
            }

            match happening {
                Happening::Event(event) => self.step(id, event),
                Happening::Restart => self.restart(id),
                Happening::Death => {
                    self.stop_node(id);
                    self.nodes[id.index()].is_dead = true;
                }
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

    pub(super) fn manager(&self) -> &Manager {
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

    /// When work on the task first began.
    pub(super) fn start_of(&self, task: usize) -> Option<u64> {
        self.shifts.iter().find(|shift| shift.task == task).map(|shift| shift.start)
    }

    /// The size of all machines, disks and timers, whatever the size of their numbers.
    pub(super) fn size(&self) -> usize {
        let text = |node: &Node| format!("{:?}{:?}{:?}", node.machine, node.disk, node.timers);
        self.nodes
            .iter()
            .map(|node| text(node).chars().filter(|letter| !letter.is_ascii_digit()).count())
            .sum()
    }

    fn step(&mut self, id: NodeId, event: Event<Participant>) {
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

    fn perform(&mut self, id: NodeId, mut out: Outbox<Participant>) {
        for op in out.drain() {
            match op {
                Op::Write(write) => {
                    self.nodes[id.index()].disk.apply(&write);
                    self.manager_writes += u64::from(id == MANAGER);
                }
                Op::Sync => {}
                Op::Send { to, message } => {
                    self.messages += 1;
                    for delay in self.draw_delays() {
                        self.schedule(
                            self.now + delay,
                            to,
                            Happening::Event(Event::Message { from: id, message }),
                        );
                    }
                }
                Op::Arm(timer) => {
                    self.disarm(id, timer);
                    let millis = timer.duration(Timing::default()).as_millis() as u64;
                    let due = self.schedule(self.now + millis, id, Happening::Event(Event::Timer(timer)));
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

    fn obey(&mut self, id: NodeId, output: contractor::Output) {
        let index = id.index() - 1;
        let agent = self.workload.agents[index];
        match output {
            contractor::Output::Asked { task, round, .. } => {
                self.asked.push((self.now, task.get() as usize));
                let cost = Money::new(agent.cost);
                let bid = Bid { id: BidId::new(1), cost, capability_match: 0, time_estimate: 0 };
                let passes = index < 64 && self.workload.tasks[task.get() as usize].passers >> index & 1 == 1;
                let answer = if passes {
                    contractor::Input::Pass { task, round }
                } else {
                    contractor::Input::Bid { task, round, bid }
                };
                self.input(self.now + agent.millis_to_bid, id, answer);
            }
            contractor::Output::Start { task, epoch } => self.start_work(id, task, epoch),
            contractor::Output::Stop { task, epoch } => {
                if let Some((shift, due)) = self.nodes[id.index()].work.remove(&task) {
                    self.agenda.remove(&due);
                    let end = due.0.min(self.now + MILLIS_TO_STOP);
                    self.end_shift(shift, end, task, contractor::Input::Failed { task, epoch });
                }
            }
            contractor::Output::Settled { .. } | contractor::Output::Refused(_) => {}
        }
    }

    fn start_work(&mut self, id: NodeId, task: TaskId, epoch: Epoch) {
        let shift =
            Shift { agent: id.index() - 1, task: task.get() as usize, start: self.now, end: self.now };
        self.shifts.push(shift);

        let latest = self.shifts.len() - 1;
        if self.workload.agents[shift.agent].is_broken {
            self.end_shift(latest, self.now, task, contractor::Input::Failed { task, epoch });
        } else {
            let end = self.now + self.workload.tasks[shift.task].millis;
            self.end_shift(
                latest,
                end,
                task,
                contractor::Input::Finished { task, epoch, result: Digest::new(1) },
            );
        }
    }

    /// Plans the end of a shift, and what the worker then reports.
    fn end_shift(&mut self, shift: usize, end: u64, task: TaskId, report: contractor::Input) {
        self.shifts[shift].end = end;
        let id = NodeId::outside(self.shifts[shift].agent as u32 + 1);
        let due = self.input(end, id, report);
        self.nodes[id.index()].work.insert(task, (shift, due));
    }

    fn disarm(&mut self, id: NodeId, timer: Timer) {
        if let Some(due) = self.nodes[id.index()].timers.remove(&timer) {
            self.agenda.remove(&due);
        }
    }

    fn input(&mut self, time: u64, id: NodeId, input: impl Into<Input>) -> Due {
        self.schedule(time, id, Happening::Event(Event::Input(input.into())))
    }

    fn schedule(&mut self, time: u64, id: NodeId, happening: Happening) -> Due {
        self.scheduled += 1;
        let due = (time, self.scheduled);
        self.agenda.insert(due, (id, happening));
        due
    }
}

impl Node {
    fn new(config: Config) -> Self {
        Self {
            config,
            machine: Participant::restart(config, Disk::default(), &mut Outbox::new()),
            disk: Disk::default(),
            timers: BTreeMap::new(),
            work: BTreeMap::new(),
            is_dead: false,
        }
    }
}
