//! Runs three servers, their workers and a client through random faults, and then through a calm. Times are in milliseconds.

use std::collections::{BTreeMap, BTreeSet};
use std::mem::take;
use std::num::NonZeroU32;
use std::time::Duration;

use althing::clock::Timing;
use althing::contract_net::jobs::session::{Input, SessionContractor};
use althing::contract_net::jobs::{ContractorInput, ContractorOutput, Timer};
use althing::contract_net::jobs::{JobManager, ManagerConfig, ManagerInput, ManagerOutput};
use althing::contract_net::{Money, TaskId, contractor};
use althing::raft::{self, LogWrite, Membership};
use althing::replicated::{self, Limits, Output, Outsider, Replicated, Rules, Write, outsider};
use althing::{Event, Machine, NodeId, NodeSet, Op};
use rand::seq::IteratorRandom;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::judge::{Judge, Law};
use super::network::{Message, Network};
use super::process::Process;

const SERVERS: NodeSet = NodeSet::first(3);
const MANAGER: NodeId = NodeId::outside(0);
const WORKERS: usize = 4;
const JOBS: usize = 40;
const ELECTION_TIMEOUT: Duration = Duration::from_millis(150);
/// The default `Timing` has a lease of one second, and work may take a quarter of that to stop.
const MAX_STOP_MILLIS: u64 = 230;
const STORM_MILLIS: u64 = 10_000;
const CALM_MILLIS: u64 = 60_000;

/// How long the servers let each timer of the manager run. A mutant changes that.
pub(super) type ManagerTimers = fn(Timer) -> Duration;

type Disk = replicated::Disk<<JobManager as Machine>::Durable>;

pub(super) struct Outcome {
    pub(super) breaches: BTreeMap<Law, String>,
    pub(super) witnesses: BTreeSet<Witness>,
}

/// Something that the storms must reach, or their laws would hold too easily.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Witness {
    TwoManagersRun,
    AllServersAreDownDuringWork,
    WorkOutlivesItsLeader,
    JobStartsAgain,
    ServerLeadsAfterASnapshot,
}

impl Witness {
    pub(super) const ALL: [Self; 5] = [
        Self::TwoManagersRun,
        Self::AllServersAreDownDuringWork,
        Self::WorkOutlivesItsLeader,
        Self::JobStartsAgain,
        Self::ServerLeadsAfterASnapshot,
    ];
}

struct Storm<R: Rules> {
    rules: R,
    manager_timers: ManagerTimers,
    random: ChaCha8Rng,
    now: u64,
    network: Network,
    servers: BTreeMap<NodeId, Process<Replicated<JobManager, R>>>,
    /// The servers that are down, with the time of their restart and their disk.
    stopped: BTreeMap<NodeId, (u64, Disk)>,
    workers: BTreeMap<NodeId, Worker>,
    /// Counts the starts of the manager.
    incarnations: u32,
    /// The servers that have installed a snapshot.
    restored: BTreeSet<NodeId>,
    judge: Judge,
    witnesses: BTreeSet<Witness>,
}

struct Worker {
    process: Process<Outsider<SessionContractor, JobManager>>,
    running: BTreeMap<TaskId, Work>,
}

struct Work {
    ends_at: u64,
    is_stopping: bool,
    /// The value of `Storm::incarnations` at its start.
    incarnation: u32,
}

pub(super) fn run(seed: u64, rules: impl Rules, manager_timers: ManagerTimers) -> Outcome {
    let mut storm = Storm {
        rules,
        manager_timers,
        random: ChaCha8Rng::seed_from_u64(seed),
        now: 0,
        network: Network::default(),
        servers: BTreeMap::new(),
        stopped: SERVERS.iter().map(|id| (id, (0, Disk::default()))).collect(),
        workers: BTreeMap::new(),
        incarnations: 0,
        restored: BTreeSet::new(),
        judge: Judge::default(),
        witnesses: BTreeSet::new(),
    };

    storm.network.fault_rate = [0.0, 0.01, 0.05][seed as usize % 3];
    while storm.now < STORM_MILLIS {
        if storm.random.random_ratio(1, 600) {
            storm.strike();
        }
        storm.tick();
    }

    storm.network.fault_rate = 0.0;
    while storm.now < STORM_MILLIS + CALM_MILLIS && !(0..JOBS).all(|job| storm.judge.has_result(job)) {
        storm.tick();
    }
    Outcome { breaches: storm.judge.verdict(JOBS), witnesses: storm.witnesses }
}

/// The faults and the clock.
impl<R: Rules> Storm<R> {
    fn strike(&mut self) {
        let until = self.now + self.random.random_range(1..3_000);
        let leader = self.leaders().next();
        let worker = self.workers.keys().copied().choose(&mut self.random);
        let server = SERVERS.iter().choose(&mut self.random).expect("there are servers");

        match (self.random.random_range(0..8), leader, worker) {
            (0, Some(leader), _) => self.crash_server(leader, until),
            // The workers still reach this leader, so it goes on awarding jobs until it notices.
            (1 | 2, Some(leader), _) => self.network.cut(leader, SERVERS.iter(), until),
            (3, _, Some(worker)) => self.crash_worker(worker),
            (4, _, Some(worker)) => self.network.cut(worker, SERVERS.iter(), until),
            (5, Some(leader), Some(worker)) => {
                self.crash_server(leader, until);
                self.network.cut(worker, SERVERS.iter(), until);
            }
            (6, ..) => {
                for id in SERVERS.iter() {
                    let until = self.now + self.random.random_range(1..500);
                    self.crash_server(id, until);
                }
                if self.workers.values().any(|worker| !worker.running.is_empty()) {
                    self.witnesses.insert(Witness::AllServersAreDownDuringWork);
                }
            }
            _ => self.crash_server(server, until),
        }
    }

    fn crash_server(&mut self, id: NodeId, until: u64) {
        if let Some(server) = self.servers.remove(&id) {
            self.stopped.insert(id, (until, server.crash(&mut self.random)));
        }
    }

    fn crash_worker(&mut self, id: NodeId) {
        let worker = self.workers.remove(&id).expect("it runs");
        for token in worker.running.into_keys() {
            self.judge.work_ends(id, token, None);
        }
    }

    fn tick(&mut self) {
        for (id, (_, disk)) in Vec::from_iter(self.stopped.extract_if(.., |_, (until, _)| *until <= self.now))
        {
            self.start_server(id, disk);
        }

        for (from, to, message) in self.network.take_arrivals(self.now) {
            if let Some(server) = self.servers.get_mut(&to) {
                server.inbox.push_back(Event::Message { from, message });
            } else if let Some(worker) = self.workers.get_mut(&to) {
                worker.process.inbox.push_back(Event::Message { from, message });
            }
        }

        for (id, mut server) in take(&mut self.servers) {
            self.run_server(id, &mut server);
            self.servers.insert(id, server);
        }
        for (id, mut worker) in take(&mut self.workers) {
            self.run_worker(id, &mut worker);
            self.workers.insert(id, worker);
        }

        if self.leaders().count() > 1 {
            self.witnesses.insert(Witness::TwoManagersRun);
        }
        self.now += 1;
    }

    fn leaders(&self) -> impl Iterator<Item = NodeId> {
        self.servers.iter().filter(|(_, server)| server.machine.machine().is_some()).map(|(id, _)| *id)
    }

    fn send(&mut self, from: NodeId, to: NodeId, message: Message) {
        self.network.send(from, to, message, self.now, &mut self.random);
    }
}

/// The servers and the client.
impl<R: Rules> Storm<R> {
    fn start_server(&mut self, id: NodeId, disk: Disk) {
        let members = Membership::new(SERVERS, NodeSet::EMPTY).expect("there are voters");
        let manager = ManagerConfig::new(MANAGER, Timing::default());
        // With such a short log, a server that was down needs a snapshot.
        let limits = Limits { log: 20, patience: 5, ..Limits::default() };
        let config = replicated::Config::new(raft::Config::new(id, members), manager);

        let server =
            Process::start(config.with_limits(limits).with_rules(self.rules), disk, &mut self.random);
        self.servers.insert(id, server);
    }

    fn run_server(&mut self, id: NodeId, server: &mut Process<Replicated<JobManager, R>>) {
        server.sync();

        // Each server is asked in turn, because the client does not know who leads. This also replaces the dead workers.
        if self.now % 300 == 100 * u64::from(id.get()) {
            server.inbox.push_back(Event::Input(replicated::Input::Machine(self.requests().collect())));
        }

        while let Some(effect) = server.next_effect(self.now, |timer| self.duration(timer)) {
            match effect {
                Op::Send { to, message } => self.send(id, to, message),
                Op::Output(Output::Begun(_)) => {
                    self.incarnations += 1;
                    if self.restored.contains(&id) {
                        self.witnesses.insert(Witness::ServerLeadsAfterASnapshot);
                    }
                    (0..JOBS).for_each(|job| self.read(&server.machine, job));
                }
                Op::Output(Output::Machine(ManagerOutput::Ended(key))) => {
                    self.read(&server.machine, key.parse().expect("a key is a number"));
                }
                Op::Output(Output::Machine(ManagerOutput::Enrolled(worker))) => self.start_worker(worker),
                _ => {}
            }
        }

        let is_install = |write: &_| matches!(write, Write::Raft(raft::Write::Log(LogWrite::Install(_))));
        if server.unsynced.iter().any(is_install) {
            self.restored.insert(id);
        }
    }

    fn duration(&mut self, timer: replicated::Timer<Timer>) -> Duration {
        match timer {
            replicated::Timer::Raft(timer) => self.random.random_range(timer.duration(ELECTION_TIMEOUT)),
            replicated::Timer::Machine(_, timer) => (self.manager_timers)(timer),
        }
    }

    /// The jobs arrive throughout the storm. The client submits even those again that have a result.
    fn requests(&self) -> impl Iterator<Item = ManagerInput> {
        let due_jobs = JOBS.min(8 + JOBS * self.now as usize / STORM_MILLIS as usize);
        let submit = |job: usize| ManagerInput::Submit(job.to_string().into(), job.to_string().into());

        (self.workers.len()..WORKERS).map(|_| ManagerInput::Enrol).chain((0..due_jobs).map(submit))
    }

    fn read(&mut self, server: &Replicated<JobManager, R>, job: usize) {
        if let Some(manager) = server.machine() {
            let result = manager.job(&job.to_string()).and_then(|job| job.result.as_deref());
            self.judge.client_reads(job, result);
        }
    }
}

/// The workers.
impl<R: Rules> Storm<R> {
    fn start_worker(&mut self, id: NodeId) {
        let capacity = NonZeroU32::new(self.random.random_range(1..=2)).expect("it is positive");
        let inner = contractor::Config::new(id, MANAGER, capacity).expect("it is not the manager");
        let config =
            outsider::Config { inner, service: outsider::Service { name: MANAGER, replicas: SERVERS } };

        let process = Process::start(config, (), &mut self.random);
        self.workers.entry(id).or_insert(Worker { process, running: BTreeMap::new() });
    }

    fn run_worker(&mut self, id: NodeId, worker: &mut Worker) {
        for (token, work) in worker.running.extract_if(.., |_, work| work.ends_at <= self.now) {
            // No two attempts have the same result, even if a mutant repeats their token.
            let result = (!work.is_stopping).then(|| format!("by {id} at {}", self.now));
            if result.is_some() && work.incarnation < self.incarnations {
                self.witnesses.insert(Witness::WorkOutlivesItsLeader);
            }

            self.judge.work_ends(id, token, result.clone());
            let answer = ContractorInput::Ended(token, result.map(Into::into));
            worker.process.inbox.push_back(Event::Input(Input::Answer(answer)));
        }

        while let Some(effect) = worker.process.next_effect(self.now, Timer::duration) {
            match effect {
                Op::Send { to, message } => self.send(id, to, message),
                Op::Output(ContractorOutput::Asked(offer, _)) => {
                    let answer =
                        ContractorInput::Bid(offer, Some(Money::new(self.random.random_range(1..100))));
                    worker.process.inbox.push_back(Event::Input(Input::Answer(answer)));
                }
                Op::Output(ContractorOutput::Start(token, task)) => {
                    let work = self.start_work(id, token, task.parse().expect("a task is its job's number"));
                    worker.running.insert(token, work);
                }
                Op::Output(ContractorOutput::Stop(token)) => {
                    if let Some(work) = worker.running.get_mut(&token) {
                        work.is_stopping = true;
                        work.ends_at = self.now + self.random.random_range(0..=MAX_STOP_MILLIS);
                    }
                }
                _ => {}
            }
        }
    }

    fn start_work(&mut self, worker: NodeId, token: TaskId, job: usize) -> Work {
        if self.judge.was_started(job) {
            self.witnesses.insert(Witness::JobStartsAgain);
        }
        self.judge.work_starts(worker, token, job);

        // Short jobs end while a leader is cut off, and long ones outlast a lease.
        let longest = if job.is_multiple_of(2) { 100 } else { 3_000 };
        let ends_at = self.now + self.random.random_range(1..longest);
        Work { ends_at, is_stopping: false, incarnation: self.incarnations }
    }
}
