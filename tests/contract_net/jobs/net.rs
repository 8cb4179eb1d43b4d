//! A manager and its contractors under simulated time. The bench `backlog` uses this, too.

use std::collections::BTreeMap;
use std::num::NonZeroU32;

use althing::clock::Timing;
use althing::contract_net::jobs::{
    ContractorInput, ContractorOutput, JobContractor, JobManager, ManagerConfig, ManagerInput, Message,
};
use althing::contract_net::{Money, contractor};
use althing::{Durable, Event, Machine, NodeId, Op, Outbox};

#[althing::roles]
pub(crate) enum Node {
    Manager(JobManager),
    Contractor(JobContractor),
}

/// Messages and bids take a millisecond. A result is its task and the number of its contractor.
pub(crate) struct Net {
    pub(crate) nodes: Vec<Node>,
    disks: Vec<<Node as Machine>::Durable>,
    /// By time in milliseconds, and then in order.
    agenda: BTreeMap<(u64, u64), (usize, Event<Node>)>,
    scheduled: u64,
    now: u64,
    /// A contractor's bid for a task, which is also how many milliseconds the work takes.
    cost: fn(usize, &str) -> Option<u64>,
    /// Called with each write and message. `true` is a crash before the write, or the loss of the message.
    pub(crate) fails: Box<dyn FnMut() -> bool>,
    pub(crate) writes: u64,
    /// Without `Hello`, which an idle contractor sends twice a second.
    pub(crate) messages: u64,
}

impl Net {
    pub(crate) fn new(contractors: usize, cost: fn(usize, &str) -> Option<u64>) -> Self {
        let mut net = Self {
            nodes: Vec::new(),
            disks: vec![Default::default(); contractors + 1],
            agenda: BTreeMap::new(),
            scheduled: 0,
            now: 0,
            cost,
            fails: Box::new(|| false),
            writes: 0,
            messages: 0,
        };
        (0..=contractors).for_each(|node| net.restart(node));
        net.run(10);
        net.writes = 0;
        net
    }

    pub(crate) fn submit(&mut self, tasks: u64) {
        for task in (0..tasks).map(|task| task.to_string()) {
            self.step(0, Event::Input(Node::Manager(ManagerInput::Submit(task.clone().into(), task.into()))));
        }
    }

    pub(crate) fn result(&self, task: u64) -> Option<&str> {
        self.nodes[0].as_manager()?.job(&task.to_string())?.result.as_deref()
    }

    pub(crate) fn run(&mut self, millis: u64) {
        let end = self.now + millis;
        while let Some(next) = self.agenda.first_entry().filter(|next| next.key().0 <= end) {
            self.now = next.key().0;
            let (node, event) = next.remove();
            self.step(node, event);
        }
        self.now = end;
    }

    pub(crate) fn crash(&mut self, node: usize) {
        self.nodes.remove(node);
        self.restart(node);
    }

    fn restart(&mut self, node: usize) {
        let config =
            contractor::Config::new(NodeId::outside(node as u32), NodeId::default(), NonZeroU32::MIN);
        let config = config.map_or(
            Node::Manager(ManagerConfig::new(NodeId::default(), Timing::default())),
            Node::Contractor,
        );
        let mut out = Outbox::new();
        self.agenda.retain(|_, (at, event)| *at != node || matches!(event, Event::Message { .. }));
        self.nodes.insert(node, Node::restart(config, self.disks[node].clone(), &mut out));
        self.perform(node, out);
    }

    fn step(&mut self, node: usize, event: Event<Node>) {
        let mut out = Outbox::new();
        self.nodes[node].step(event, &mut out);
        self.perform(node, out);
    }

    fn perform(&mut self, node: usize, mut out: Outbox<Node>) {
        for op in out.drain() {
            if let Op::Arm(timer) | Op::Disarm(timer) = op {
                self.agenda.retain(|_, due| *due != (node, Event::Timer(timer)));
            }
            match op {
                Op::Write(_) if (self.fails)() => return self.crash(node),
                Op::Write(write) => {
                    self.writes += 1;
                    self.disks[node].apply(&write);
                }
                Op::Send { to, message } if !(self.fails)() => {
                    self.messages += u64::from(!matches!(message, Message::Hello(_)));
                    self.schedule(
                        1,
                        to.index(),
                        Event::Message { from: NodeId::outside(node as u32), message },
                    );
                }
                Op::Arm(timer @ (Node::Manager(inner) | Node::Contractor(inner))) => {
                    self.schedule(inner.duration().as_millis() as u64, node, Event::Timer(timer));
                }
                Op::Output(Node::Contractor(output)) => self.answer(node, output),
                _ => {}
            }
        }
    }

    fn answer(&mut self, node: usize, output: ContractorOutput) {
        let (delay, input) = match output {
            ContractorOutput::Asked(attempt, task) => {
                (1, ContractorInput::Bid(attempt, (self.cost)(node, &task).map(Money::new)))
            }
            ContractorOutput::Start(attempt, task) => {
                let result = Some(format!("{task} by {node}").into());
                ((self.cost)(node, &task).expect("it has bid"), ContractorInput::Ended(attempt, result))
            }
            ContractorOutput::Stop(attempt) => (1, ContractorInput::Ended(attempt, None)),
            other => panic!("{other:?} is unknown"),
        };
        self.schedule(delay, node, Event::Input(Node::Contractor(input)));
    }

    fn schedule(&mut self, delay: u64, node: usize, event: Event<Node>) {
        self.scheduled += 1;
        self.agenda.insert((self.now + delay, self.scheduled), (node, event));
    }
}
