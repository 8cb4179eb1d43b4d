//! The manager's side: keeps the jobs, and turns them into attempts.

use alloc::collections::BTreeSet;
use alloc::vec::Vec;
use core::num::NonZeroU32;

use super::backlog::Backlog;
use super::disk::{Attempt, Job, Jobs, ManagerDisk, ManagerWrite};
use super::message::STILL_STOPPING;
use super::{ManagerConfig, ManagerInput, ManagerOutput, Message, Rules, Text, Timer};
use crate::capabilities::Capabilities;
use crate::clock::Timing;
use crate::contract_net::ledger::{Command, Phase, ReleaseReason, UnallocatedReason};
use crate::contract_net::{
    self as net, LowestCost, Manager, Money, Outcome, Published, TaskId, Tenure, Terms, manager,
};
use crate::machine::{Event, Machine};
use crate::node::NodeId;
use crate::outbox::{Op, Outbox, Persistent};

const MAX_JOBS: usize = 1_000_000;
const MAX_BYTES: u64 = 1 << 30;

type Inner<R> = Manager<LowestCost, R>;

/// Keeps jobs until they are removed, and awards each to the lowest bidder. See the [module](super).
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct JobManager<R = Published> {
    timing: Timing,
    reports_setbacks: bool,
    inner: Inner<R>,
    jobs: Persistent<Jobs>,
    backlog: Backlog,
    /// The contractors that were asked about the latest attempt, while its auction is open.
    invited: BTreeSet<NodeId>,
    /// The attempts that are over in the ledger, and keep their keys until their [`Timer::Grace`] expires.
    stopping: BTreeSet<TaskId>,
}

impl<R: Rules> Machine for JobManager<R> {
    type Config = ManagerConfig<R>;
    type Durable = ManagerDisk;
    type Input = ManagerInput;
    type Message = Message;
    type Timer = Timer;
    type Output = ManagerOutput;

    fn restart(config: Self::Config, disk: ManagerDisk, out: &mut Outbox<Self>) -> Self {
        let ManagerConfig { id, timing, reports_setbacks, rules } = config;
        let mut ops = Outbox::new();
        let inner = Manager::restart(manager::Config::new(id).with_rules(rules), disk.ledger, &mut ops);
        let open = disk.jobs.by_key.iter().filter(|(_, job)| job.result.is_none());
        let mut open: Vec<_> = open.map(|(key, job)| (job.number, key.clone())).collect();
        open.sort_unstable();
        let jobs = Persistent::restored(disk.jobs);
        // Nobody is invited, so an interrupted auction ends without an award.
        let mut manager = Self {
            timing,
            reports_setbacks,
            inner,
            jobs,
            backlog: Backlog::default(),
            invited: BTreeSet::new(),
            stopping: BTreeSet::new(),
        };
        manager.pass_on(ops, out);
        // A contractor that has not connected again would seem to pass on the first job.
        for member in manager.inner.ledger().able(Capabilities::NONE).collect::<Vec<_>>() {
            manager.drive(Event::Input(manager::Input::Leave(member.node())), out);
        }
        open.into_iter().for_each(|(_, key)| manager.restore(key));
        manager.advance(Vec::new(), out);
        manager
    }

    fn durable(&self) -> ManagerDisk {
        ManagerDisk { ledger: self.inner.durable(), jobs: (*self.jobs).clone() }
    }

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        let mut news = Vec::new();
        match event {
            Event::Input(ManagerInput::Submit(key, task)) => self.submit(key, task, out),
            Event::Input(ManagerInput::Remove(key)) => {
                news.extend(self.remove(key, out).map(ManagerOutput::Ended))
            }
            Event::Message { from, message } => match message {
                Message::Hello(capacity) => self.join(from, capacity, out),
                Message::Result(report, result) => {
                    news.extend(self.store_result(from, report, result, out).map(ManagerOutput::Ended));
                    self.drive(Event::Message { from, message: report }, out);
                }
                Message::Net(message) => self.receive(from, message, out),
                Message::Announce(..) => {}
            },
            Event::Timer(Timer::Manager(timer, _)) => {
                if let manager::Timer::Bids(attempt) = timer {
                    // Otherwise, every auction would wait for a dead contractor. A live one joins again, and goes on with
                    // the next job, in case that it cannot bid for this one in time.
                    for node in self.silent(attempt) {
                        news.push(ManagerOutput::Unanswered(node));
                        self.pass(node, attempt);
                        self.drive(Event::Input(manager::Input::Leave(node)), out);
                    }
                }
                self.drive(Event::Timer(timer), out);
            }
            Event::Timer(Timer::Backoff(place, ..)) => self.backlog.wake(place),
            Event::Timer(Timer::Reoffer(..)) => self.backlog.expire_passes(),
            Event::Timer(Timer::Grace(attempt, _)) => {
                if self.stopping.remove(&attempt) {
                    news.extend(self.end_attempt(attempt, out));
                }
            }
            Event::Timer(Timer::Contractor(..) | Timer::Report(_) | Timer::Hello) => {}
        }
        self.advance(news, out);
    }
}

impl<R: Rules> JobManager<R> {
    /// The job with this key.
    pub fn job(&self, key: &str) -> Option<&Job> {
        self.jobs.by_key.get(key)
    }

    /// The keys of all jobs, in ascending order.
    pub fn keys(&self) -> impl Iterator<Item = &str> {
        self.jobs.by_key.keys().map(|key| &**key)
    }

    /// The manager within. Its tasks are the current attempts.
    pub fn manager(&self) -> &Manager<LowestCost, R> {
        &self.inner
    }

    fn rules(&self) -> R {
        self.inner.config().rules()
    }

    fn submit(&mut self, key: Text, task: Text, out: &mut Outbox<Self>) {
        if self.job(&key).is_none() && self.jobs.by_key.len() < MAX_JOBS && self.jobs.bytes < MAX_BYTES {
            self.jobs.record(ManagerWrite::Submit { key: key.clone(), task }, out);
            self.enqueue(key);
        }
    }

    /// If an attempt has this key, its end enqueues the job instead.
    fn enqueue(&mut self, key: Text) {
        if self.rules().may_offer(self.jobs.attempts.values().any(|attempt| attempt.key == key)) {
            self.backlog.push(key);
        }
    }

    /// Enqueues a job at a restart. An attempt without an award ends in that same step, and its job must keep its place.
    fn restore(&mut self, key: Text) {
        let was_awarded = |id| self.inner.ledger().task(id).is_some_and(|task| task.award.is_some());
        let has_attempt = self.jobs.attempts.iter().any(|(id, it)| it.key == key && was_awarded(*id));
        if self.rules().may_offer(has_attempt) {
            self.backlog.push(key);
        }
    }

    fn remove(&mut self, key: Text, out: &mut Outbox<Self>) -> Option<Text> {
        self.job(&key)?;
        self.jobs.record(ManagerWrite::Remove(key.clone()), out);
        self.backlog.remove(&key);
        // An award cannot be cancelled like this, because its contractor may not hear of it.
        let latest = self.jobs.latest_attempt;
        if self.inner.auction(latest).is_some() && self.is_withdrawn(latest) {
            self.drive(Event::Input(manager::Input::Cancel(latest)), out);
        }
        Some(key)
    }

    fn is_withdrawn(&self, attempt: TaskId) -> bool {
        self.jobs.attempts.get(&attempt).is_some_and(|attempt| attempt.is_withdrawn)
    }

    fn join(&mut self, node: NodeId, capacity: NonZeroU32, out: &mut Outbox<Self>) {
        match self.inner.ledger().agent(node.into()) {
            Some(known) if known.is_member && known.capacity == capacity => return,
            Some(_) => self.drive(Event::Input(manager::Input::Leave(node)), out),
            None => self.backlog.wake_all(),
        }
        self.invited.remove(&node);
        self.drive(
            Event::Input(manager::Input::Join { node, capabilities: Capabilities::NONE, capacity }),
            out,
        );
    }

    fn receive(&mut self, from: NodeId, message: net::Message, out: &mut Outbox<Self>) {
        let attempt = message.task();
        if matches!(message, net::Message::Claim { .. }) && self.is_withdrawn(attempt) {
            return;
        }
        if let net::Message::Refuse { busy, .. } = message
            && self.silent(attempt).contains(&from)
        {
            if busy {
                // It is still stopping other work, and would refuse the complete backlog. It joins again when it has room.
                self.drive(Event::Input(manager::Input::Leave(from)), out);
            } else {
                self.pass(from, attempt);
            }
        }
        self.drive(Event::Message { from, message }, out);
    }

    fn pass(&mut self, node: NodeId, attempt: TaskId) {
        if let Some(attempt) = self.jobs.attempts.get(&attempt) {
            self.backlog.pass(node, &attempt.key);
        }
    }

    /// Stores a result that the ledger is about to accept, and returns its key. After a crash between the two, the report
    /// comes again.
    fn store_result(
        &mut self,
        from: NodeId,
        report: net::Message,
        result: Text,
        out: &mut Outbox<Self>,
    ) -> Option<Text> {
        let net::Message::Report { task, epoch, outcome: Outcome::Done(digest) } = report else {
            return None;
        };
        let accept = Command::Accept { task, tenure: Tenure { epoch, agent: from.into() }, result: digest };
        self.inner.ledger().decide(self.rules(), &accept).ok()?;
        let Attempt { key, is_withdrawn, .. } = self.jobs.attempts.get(&task)?.clone();
        if !self.rules().result_counts(is_withdrawn) || self.job(&key)?.result.is_some() {
            return None;
        }
        self.jobs.record(ManagerWrite::Finish { key: key.clone(), result }, out);
        self.backlog.remove(&key);
        Some(key)
    }

    /// The members that have not answered in the attempt's auction.
    fn silent(&self, attempt: TaskId) -> BTreeSet<NodeId> {
        let Some(auction) = self.inner.auction(attempt) else { return BTreeSet::new() };
        let mut silent: BTreeSet<_> = auction.invited().collect();
        auction.answered().for_each(|node| _ = silent.remove(&node));
        silent
    }

    /// Does whatever the latest event has made possible, and then outputs the news.
    fn advance(&mut self, mut news: Vec<ManagerOutput>, out: &mut Outbox<Self>) {
        self.complete_auction(out);
        let is_over = |id: &TaskId| self.inner.ledger().task(*id).is_none_or(|task| task.phase.is_terminal());
        let over: Vec<_> = self.jobs.attempts.keys().copied().filter(is_over).collect();
        for attempt in over {
            if !self.may_be_stopping(attempt) {
                news.extend(self.end_attempt(attempt, out));
            } else if self.stopping.insert(attempt) {
                out.arm(Timer::Grace(attempt, self.timing_of(attempt)));
            }
        }
        while let Some(key) =
            self.backlog.unwanted(self.inner.ledger().able(Capabilities::NONE).map(|it| it.node()))
        {
            news.push(ManagerOutput::Unwanted(key.clone()));
            self.back_off(key, out);
        }
        if self.inner.auction(self.jobs.latest_attempt).is_none() {
            self.invited.clear();
            self.begin_attempt(out);
        }
        news.retain(|output| self.reports_setbacks || matches!(output, ManagerOutput::Ended(_)));
        // This comes last, so that a host can make all writes of the step durable together.
        news.into_iter().for_each(|output| out.output(output));
    }

    /// This reads only the ledger, so a restarted manager waits again.
    fn may_be_stopping(&self, attempt: TaskId) -> bool {
        self.inner.ledger().task(attempt).is_some_and(|task| {
            let has_failed =
                task.phase == Phase::Unallocated(UnallocatedReason::Released(ReleaseReason::Failed));
            self.rules().waits_for_stop(has_failed, task.result == Some(STILL_STOPPING))
        })
    }

    /// The inner manager asks all members, so this answers for those that were not invited. It also would wait for its timer
    /// if nobody bids.
    fn complete_auction(&mut self, out: &mut Outbox<Self>) {
        let task = self.jobs.latest_attempt;
        let Some(round) = self.inner.auction(task).map(manager::Auction::round) else { return };
        for from in &self.silent(task) - &self.invited {
            self.drive(
                Event::Message { from, message: net::Message::Refuse { task, round, busy: true } },
                out,
            );
        }
        if self.inner.auction(task).is_some_and(manager::Auction::is_complete) {
            self.drive(Event::Timer(manager::Timer::Bids(task)), out);
        }
    }

    fn begin_attempt(&mut self, out: &mut Outbox<Self>) {
        let free = self.inner.ledger().agents().filter(|(_, agent)| agent.is_member && agent.has_room());
        let free: Vec<_> = free.map(|(agent, _)| agent.node()).collect();
        let Some(attempt) = self.jobs.latest_attempt.next() else { return };
        let Some((key, invited)) = self.backlog.take(&free) else {
            if !free.is_empty()
                && let Some(doublings) = self.backlog.schedule_reoffer()
            {
                out.arm(Timer::Reoffer(doublings, self.timing));
            }
            return;
        };
        self.invited = invited;
        self.jobs.record(ManagerWrite::Begin { attempt, key, timing: self.timing }, out);
        let terms = Terms { rounds: NonZeroU32::MIN, ..Terms::new(Money::new(u64::MAX)) };
        self.drive(Event::Input(manager::Input::Create { task: attempt, terms }), out);
        self.complete_auction(out);
    }

    fn end_attempt(&mut self, attempt: TaskId, out: &mut Outbox<Self>) -> Option<ManagerOutput> {
        let Attempt { key, is_withdrawn, .. } = self.jobs.attempts.get(&attempt)?.clone();
        let award = self.inner.ledger().task(attempt).and_then(|task| task.award);
        let mut ops = Outbox::new();
        self.inner.commit(Command::Forget { task: attempt }, &mut ops);
        self.pass_on(ops, out);
        self.jobs.record(ManagerWrite::End(attempt), out);
        if self.job(&key)?.result.is_some() {
            return None;
        }
        let Some(award) = award.filter(|_| !is_withdrawn) else {
            self.backlog.put_back(key);
            return None;
        };
        self.back_off(key.clone(), out);
        Some(ManagerOutput::Retried { key, attempt, contractor: award.agent.node() })
    }

    fn back_off(&mut self, key: Text, out: &mut Outbox<Self>) {
        let (place, setbacks) = self.backlog.sleep(key);
        out.arm(Timer::Backoff(place, setbacks, self.timing));
    }

    fn drive(&mut self, event: Event<Inner<R>>, out: &mut Outbox<Self>) {
        let mut ops = Outbox::new();
        self.inner.step(event, &mut ops);
        self.pass_on(ops, out);
    }

    fn pass_on(&mut self, mut ops: Outbox<Inner<R>>, out: &mut Outbox<Self>) {
        for op in ops.drain() {
            match op {
                Op::Write(command) => self.jobs.record(ManagerWrite::Ledger(command), out),
                Op::Send { to, message: message @ net::Message::Announce { task, .. } } => {
                    if self.invited.contains(&to)
                        && let Some(attempt) = self.jobs.attempts.get(&task)
                        && let Some(job) = self.job(&attempt.key)
                    {
                        out.send(to, Message::Announce(message, attempt.timing, job.task.clone()));
                    }
                }
                Op::Send { to, message } => out.send(to, Message::Net(message)),
                Op::Arm(timer) => out.arm(self.timer(timer)),
                Op::Disarm(timer) => out.disarm(self.timer(timer)),
                // `advance` reads the ledger, and refusals concern only late or repeated messages.
                Op::Sync | Op::Output(_) => {}
            }
        }
    }

    fn timer(&self, timer: manager::Timer) -> Timer {
        use manager::Timer::{Bids, Lease, Resend};
        let (Bids(attempt) | Resend(attempt) | Lease(attempt, ..)) = timer;
        Timer::Manager(timer, self.timing_of(attempt))
    }

    fn timing_of(&self, attempt: TaskId) -> Timing {
        let announced = self.jobs.attempts.get(&attempt).map_or(self.timing, |attempt| attempt.timing);
        self.rules().timing_in_force(announced, self.timing)
    }
}
