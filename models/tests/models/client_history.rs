//! What clients see is linearizable, according to stateright's tester.
//!
//! Several clients add to a counter and read it. It is replicated on three servers, with retries, crashes,
//! partitions and changes of leader. Some order of the operations must explain all answers, and respect which
//! operation ended before another began.
//!
//! The answer to an addition is the new sum. So the test notices if an addition is lost, if a retry is
//! applied again (thesis 6.3), or if a read is out of date (thesis 6.4).

use std::collections::{BTreeMap, BTreeSet};

use althing::raft::{Command, Config, Disk, Input, Membership, Message, Options, Output, Raft, Timer};
use althing::raft::{Index, Published, Request, Rules, Term, election};
use althing::{Durable, Event, Machine, NodeId, NodeSet, Op, Outbox};
use althing_check::walk::choices;
use althing_test_support::sized;
use stateright::semantics::{ConsistencyTester, LinearizabilityTester, SequentialSpec};

const SERVERS: u8 = 3;
const CLIENTS: u8 = 4;
/// Operations per client. The tester needs exponential time, so they are few.
const OPERATIONS: u64 = 5;

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Operation {
    Add(u64),
    Read,
}

/// The specification of the counter: each operation returns the sum after it.
#[derive(Clone, Default, Debug)]
struct Counter(u64);

impl SequentialSpec for Counter {
    type Op = Operation;
    type Ret = u64;

    fn invoke(&mut self, operation: &Operation) -> u64 {
        if let Operation::Add(count) = operation {
            self.0 += count;
        }
        self.0
    }
}

/// The replicated command.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Addition {
    client: u8,
    number: u64,
    add: u64,
}

impl Command for Addition {
    fn bytes(&self) -> u64 {
        size_of::<Self>() as u64
    }
}

/// The published rules with one of them broken.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Broken {
    ReadWithoutMajority,
    ReadBeforeCommit,
    AnyRoundConfirms,
}

impl election::Rules for Broken {}

impl Rules for Broken {
    fn may_answer_read(&self, by: NodeSet, voters: althing::quorum::Voters) -> bool {
        *self == Self::ReadWithoutMajority || Published.may_answer_read(by, voters)
    }

    fn may_read(&self, committed: Option<Term>, current: Term) -> bool {
        *self == Self::ReadBeforeCommit || Published.may_read(committed, current)
    }

    fn confirms(&self, answered: u64, read: u64) -> bool {
        // Some implementations identify a read by the host's number. If that is used again, a late answer
        // confirms the wrong read.
        (*self == Self::AnyRoundConfirms && answered > 0) || answered >= read
    }
}

struct Host<R: Rules> {
    server: Raft<Addition, R>,
    disk: Disk<Addition>,
    timers: BTreeSet<Timer>,
    applied: Index,
    sum: u64,
    /// The last request of each client, and its answer (thesis 6.3).
    sessions: BTreeMap<u8, (u64, u64)>,
    /// Reads, and the index up to which the log must be applied before each is answered.
    reads: Vec<(u64, Index)>,
}

#[derive(Clone, Copy)]
struct Client {
    /// The number of the latest operation; 0 before the first.
    number: u64,
    waits_for: Option<Operation>,
}

struct World<R: Rules> {
    config: Vec<Config<R>>,
    hosts: Vec<Host<R>>,
    network: Vec<(NodeId, NodeId, Message<Addition>)>,
    /// The server that is cut off from the others.
    alone: Option<NodeId>,
    clients: [Client; CLIENTS as usize],
    history: LinearizabilityTester<u8, Counter>,
    /// Whether servers recognise retries.
    dedupes: bool,
    random: Box<dyn Iterator<Item = u32>>,
    /// How many operations were answered.
    done: u64,
}

impl<R: Rules> World<R> {
    fn new(seed: u64, rules: R, dedupes: bool) -> Self {
        let nodes = NodeSet::first(SERVERS);
        let mut random = Box::new(choices(seed));
        let mut bit = || random.next().unwrap_or_default().is_multiple_of(2);
        let options =
            Options { pre_vote: bit(), check_quorum: bit(), prompt_commit: bit(), ..Options::default() };
        let membership = Membership::new(nodes, NodeSet::EMPTY).expect("voters");
        let of = |node| Config::new(node, membership).with_options(options).with_rules(rules);
        let mut world = Self {
            config: nodes.iter().map(of).collect(),
            hosts: Vec::new(),
            network: Vec::new(),
            alone: None,
            clients: [Client { number: 0, waits_for: None }; CLIENTS as usize],
            history: LinearizabilityTester::new(Counter(0)),
            dedupes,
            random,
            done: 0,
        };
        for node in nodes {
            let (config, mut out) = (world.config[node.index()], Outbox::new());
            let server = Raft::restart(config, Disk::default(), &mut out);
            world.hosts.push(Host {
                server,
                disk: Disk::default(),
                timers: BTreeSet::new(),
                applied: Index::default(),
                sum: 0,
                sessions: BTreeMap::new(),
                reads: Vec::new(),
            });
            world.perform(node, out);
        }
        world
    }

    fn pick(&mut self, among: usize) -> usize {
        self.random.next().unwrap_or_default() as usize % among
    }

    fn node(&mut self) -> NodeId {
        NodeId::new(self.pick(SERVERS.into()) as u8).expect("a server")
    }

    fn step(&mut self) {
        match self.pick(200) {
            0..130 if !self.network.is_empty() => self.deliver(),
            0..150 => self.expire(),
            150..194 => self.ask(),
            194 => self.alone = Some(self.node()),
            195 | 196 => self.alone = None,
            197 => self.restart(),
            _ => self.network.truncate(self.network.len() / 2), // Lose the latest messages.
        }
    }

    fn deliver(&mut self) {
        // Mostly deliver the oldest message, but one time in four any. One in twenty stays in the network, to
        // arrive again.
        let at = if self.pick(4) > 0 { 0 } else { self.pick(self.network.len()) };
        let (from, to, message) =
            if self.pick(20) == 0 { self.network[at].clone() } else { self.network.remove(at) };
        if self.alone.is_none_or(|node| node != from && node != to) {
            self.handle(to, Event::Message { from, message });
        }
    }

    fn expire(&mut self) {
        let node = self.node();
        let timers: Vec<_> = self.hosts[node.index()].timers.iter().copied().collect();
        if !timers.is_empty() {
            let timer = timers[self.pick(timers.len())];
            self.hosts[node.index()].timers.remove(&timer);
            self.handle(node, Event::Timer(timer));
        }
    }

    fn restart(&mut self) {
        let node = self.node();
        let (config, mut out) = (self.config[node.index()], Outbox::new());
        let host = &mut self.hosts[node.index()];
        host.server = Raft::restart(config, host.disk.clone(), &mut out);
        (host.applied, host.sum) = (Index::default(), 0);
        host.timers.clear();
        host.sessions.clear();
        host.reads.clear();
        self.perform(node, out);
    }

    /// A client begins an operation, or repeats the one that it waits for. Any server may get the request.
    fn ask(&mut self) {
        let (id, node) = (self.pick(CLIENTS.into()) as u8, self.node());
        let client = self.clients[usize::from(id)];
        let operation = match client.waits_for {
            Some(operation) => operation,
            None if client.number == OPERATIONS => return,
            None => {
                let operation =
                    if self.pick(2) == 0 { Operation::Read } else { Operation::Add(1 + u64::from(id)) };
                let number = client.number + 1;
                self.clients[usize::from(id)] = Client { number, waits_for: Some(operation) };
                self.history.on_invoke(id, operation).expect("a client has one operation at a time");
                operation
            }
        };
        let number = self.clients[usize::from(id)].number;
        let input = match operation {
            Operation::Add(add) => {
                Input::Propose([Addition { client: id, number, add }].into_iter().collect())
            }
            Operation::Read => Input::Read(u64::from(id) << 32 | number),
        };
        self.handle(node, Event::Input(input));
    }

    /// Answers the client, if it still waits for this operation. One in four answers is lost.
    fn answer(&mut self, id: u8, number: u64, sum: u64) {
        let client = &mut self.clients[usize::from(id)];
        if client.number == number
            && client.waits_for.is_some()
            && !self.random.next().unwrap_or_default().is_multiple_of(4)
        {
            client.waits_for = None;
            self.history.on_return(id, sum).expect("the operation was begun");
            self.done += 1;
        }
    }

    fn handle(&mut self, node: NodeId, event: Event<Raft<Addition, R>>) {
        let mut out = Outbox::new();
        self.hosts[node.index()].server.step(event, &mut out);
        self.perform(node, out);
    }

    fn perform(&mut self, node: NodeId, mut out: Outbox<Raft<Addition, R>>) {
        for op in out.drain() {
            let host = &mut self.hosts[node.index()];
            match op {
                Op::Write(write) => host.disk.apply(&write),
                Op::Sync => {}
                Op::Send { to, message } => self.network.push((node, to, message)),
                Op::Arm(timer) => drop(host.timers.insert(timer)),
                Op::Disarm(timer) => drop(host.timers.remove(&timer)),
                Op::Output(Output::Committed(index)) => self.apply(node, index),
                Op::Output(Output::Read { token, index }) => host.reads.push((token, index)),
                Op::Output(Output::Refused(Request::Message(from), why)) => {
                    panic!("{node} refuses an honest message of {from}: {why}")
                }
                Op::Output(Output::Leader(_) | Output::Restore(_) | Output::Refused(..)) => {}
            }
        }
        self.serve(node);
    }

    fn apply(&mut self, node: NodeId, index: Index) {
        let host = &mut self.hosts[node.index()];
        let commands = host.server.log().commands(host.applied, index);
        let requests: Vec<_> = commands.map(|(_, request)| request.clone()).collect();
        host.applied = index;
        for Addition { client, number, add } in requests {
            let host = &mut self.hosts[node.index()];
            let known = host.sessions.get(&client).copied().filter(|_| self.dedupes);
            let sum = match known {
                Some((last, sum)) if last == number => sum,
                Some((last, _)) if last > number => continue, // The client no longer waits for this.
                Some(_) | None => {
                    host.sum += add;
                    host.sum
                }
            };
            host.sessions.insert(client, (number, sum));
            self.answer(client, number, sum);
        }
    }

    fn serve(&mut self, node: NodeId) {
        let host = &mut self.hosts[node.index()];
        let (applied, sum) = (host.applied, host.sum);
        let ready: Vec<_> = host.reads.extract_if(.., |(_, index)| *index <= applied).collect();
        ready.into_iter().for_each(|(token, _)| self.answer((token >> 32) as u8, token & 0xFFFF_FFFF, sum));
    }
}

/// How many operations were answered, or `None` if no order explains the answers.
fn run<R: Rules>(seed: u64, rules: R, dedupes: bool) -> Option<u64> {
    let mut world = World::new(seed, rules, dedupes);
    (0..3_000).for_each(|_| world.step());
    world.history.is_consistent().then_some(world.done)
}

#[test]
fn the_answers_to_clients_are_linearizable() {
    let seeds = sized(20, 200);
    let mut done = 0;
    for seed in 0..seeds {
        let of_run = run(seed, Published, true);
        done += of_run.unwrap_or_else(|| panic!("seed {seed}: no order of operations explains the answers"));
    }
    let possible = seeds * u64::from(CLIENTS) * OPERATIONS;
    assert!(2 * done > possible, "only {done} of {possible} operations were answered");
}

#[test]
fn a_broken_rule_is_noticed() {
    let caught = |rules| (0..2_000).find(|seed| run(*seed, rules, true).is_none());
    for rules in [Broken::ReadWithoutMajority, Broken::ReadBeforeCommit, Broken::AnyRoundConfirms] {
        let seed = caught(rules);
        println!("{rules:?}: seed {seed:?}");
        assert!(seed.is_some(), "{rules:?} was not caught");
    }
}

#[test]
fn a_retry_that_is_applied_again_is_noticed() {
    assert!((0..200).any(|seed| run(seed, Published, false).is_none()));
}
