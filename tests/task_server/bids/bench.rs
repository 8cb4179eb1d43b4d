//! A server under simulated time.

use std::collections::BTreeMap;
use std::time::Duration;

use althing::contract_net::award::Pricing;
use althing::contract_net::ids::BidId;
use althing::contract_net::message::Bid;
use althing::contract_net::{Money, TaskId};
use althing::task_market::server::{Basis, Experience, Options, Report, State, Timer, Write};
use althing::task_market::{Answer, Ask, Holding, Posting, Request, TaskServer};
use althing::{Event, Machine, Op, Outbox};

use crate::server::{Server, options};

/// The time at the start, in milliseconds.
pub(super) const START: u64 = 1_000_000;

pub(super) struct Bench {
    pub options: Options,
    pub machine: TaskServer,
    pub now: u64,
    pub writes: Vec<Write>,
    /// The tasks that were handed out, and not reported on yet.
    pub held: BTreeMap<String, Holding>,
    timers: BTreeMap<Timer, u64>,
    /// The agent of each request.
    requests: Vec<String>,
}

pub(super) fn lowest_bid() -> Options {
    options(100_000, Pricing::AsBid, 0).with_retry_delay(Duration::ZERO)
}

pub(super) fn learnt(wait: u64) -> Options {
    lowest_bid().with_learnt_awards(Duration::from_millis(wait))
}

pub(super) fn bid(cost: u64, capability_match: u32, time_estimate: u64) -> Bid {
    Bid { id: BidId::new(0), cost: Money::new(cost), capability_match, time_estimate }
}

impl Bench {
    pub(super) fn new(options: Options) -> Self {
        Self::start(options, Server::new(options).machine.durable(), START)
    }

    pub(super) fn start(options: Options, state: State, now: u64) -> Self {
        let mut out = Outbox::new();
        let machine = TaskServer::restart(options, state, &mut out);
        let (writes, held, timers, requests) = Default::default();
        let mut bench = Self { options, machine, now, writes, held, timers, requests };
        bench.perform(out);
        bench
    }

    pub(super) fn restart(self) -> Self {
        Self { held: self.held, ..Self::start(self.options, self.machine.durable(), self.now) }
    }

    fn perform(&mut self, mut out: Outbox<TaskServer>) -> Option<Answer> {
        let mut latest = None;
        for op in out.drain() {
            match op {
                Op::Arm(timer) => {
                    _ = self.timers.insert(timer, self.now + timer.duration().as_millis() as u64)
                }
                Op::Disarm(timer) => _ = self.timers.remove(&timer),
                Op::Write(write) => self.writes.push(write),
                Op::Output((number, answer)) => {
                    let agent = &self.requests[number as usize];
                    if let Answer::Work(work) = &answer {
                        let holding =
                            Holding { agent: (&**agent).into(), task: work.task, epoch: work.epoch };
                        self.held.insert(agent.clone(), holding);
                    }
                    if number as usize + 1 == self.requests.len() {
                        latest = Some(answer);
                    }
                }
                Op::Sync | Op::Send { .. } => {}
            }
        }
        latest
    }

    fn step(&mut self, event: Event<TaskServer>) -> Option<Answer> {
        let mut out = Outbox::new();
        self.machine.step(event, &mut out);
        self.perform(out)
    }

    pub(super) fn send(&mut self, agent: &str, request: Request) -> Option<Answer> {
        self.requests.push(agent.into());
        self.step(Event::Input((self.requests.len() as u64 - 1, request.at(self.now))))
    }

    /// Goes to the next timer, or to `limit` if that comes first.
    pub(super) fn advance(&mut self, limit: u64) {
        let next =
            self.timers.iter().map(|(timer, due)| (*due, *timer)).min().filter(|(due, _)| *due <= limit);
        self.now = next.map_or(limit, |(due, _)| due);
        if let Some((_, timer)) = next {
            self.timers.remove(&timer);
            self.step(Event::Timer(timer));
        }
    }

    pub(super) fn pass(&mut self, millis: u64) {
        let end = self.now + millis;
        while self.now < end || self.timers.values().any(|due| *due <= end) {
            self.advance(end);
        }
    }

    pub(super) fn post_as(&mut self, posting: &Posting, kinds: &[&str]) -> Answer {
        let request =
            Request::post(kinds.iter().map(|kind| Posting { kind: (*kind).into(), ..posting.clone() }));
        self.send("", request).expect("there is an answer")
    }

    pub(super) fn post(&mut self, kinds: &[&str]) -> Answer {
        self.post_as(
            &Posting { attempts: 99.try_into().expect("it is not 0"), ..Posting::new("", "") },
            kinds,
        )
    }

    pub(super) fn asking(&self, agent: &str, cost: u64, bids: &[(&str, Bid)]) -> Ask {
        Ask {
            bids: bids.iter().map(|(kind, bid)| ((*kind).into(), *bid)).collect(),
            cost: Money::new(cost),
            seconds: 100_000,
            ..Ask::new(agent, self.now + self.requests.len() as u64)
        }
    }

    pub(super) fn ask(&mut self, agent: &str, cost: u64, bids: &[(&str, Bid)]) -> Option<Answer> {
        self.send(agent, Request::Ask(self.asking(agent, cost, bids)))
    }

    /// Delivers the agent's task, or reports a failure.
    pub(super) fn report(&mut self, agent: &str, is_done: bool, cost: Option<u64>) {
        let holding = self.held.remove(agent).expect("it has a task");
        let mut report = Report::default();
        report.cost = cost.map(Money::new);
        let report = Some(report.into());
        let request = match is_done {
            true => Request::Deliver { holding, result: "".into(), report },
            false => Request::GiveBack { holding, failed: true, why: "".into(), report },
        };
        // A repeated report must not count again.
        for _ in 0..2 {
            let answer = self.send(agent, request.clone());
            assert!(matches!(answer, Some(Answer::Accepted { .. } | Answer::GivenBack)), "{answer:?}");
        }
    }

    /// The agent does one task of the default kind, in a second.
    pub(super) fn introduce(&mut self, agent: &str, bid: u64, cost: u64) {
        self.post(&["default"]);
        self.ask(agent, bid, &[]);
        self.pass(1_000);
        self.report(agent, true, Some(cost));
    }

    pub(super) fn task_of(&self, agent: &str) -> Option<u64> {
        self.held.get(agent).map(|holding| holding.task.get())
    }

    pub(super) fn basis(&self, task: u64) -> &Basis {
        let details = self.machine.state().details(TaskId::new(task)).expect("it has details");
        details.basis.as_ref().expect("its award is explained")
    }

    pub(super) fn experience(&self, agent: &str, kind: &str) -> Option<&Experience> {
        self.machine.state().experience(self.machine.state().list().agent(agent)?, kind)
    }
}
