//! Simulates a manager, its contractors, their hosts and the network between them.

mod calm;
mod seat;

use std::collections::BTreeSet;
use std::num::NonZeroU32;

use althing::contract_net::award::LowestCost;
use althing::contract_net::bidder;
use althing::contract_net::invariants::{self, Chronicle};
use althing::contract_net::ledger::Command;
use althing::contract_net::message::{Ack, Message, Offer};
use althing::contract_net::participant::{Config, Output, Participant, Timer, Write};
use althing::contract_net::{BidId, Digest, Money, Published, Rules, TaskId, Terms, contractor, manager};
use althing::observe::{Cause, History, Step};
use althing::{Capabilities, Durable, Event, Machine, NodeId, Op, Outbox};

use crate::counts::Counts;
use crate::random::Random;
use seat::Seat;

pub(crate) type Node<R> = Participant<LowestCost, R>;

/// How the hosts behave.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Host {
    Honest,
    /// Notices too late that a timer was stopped, so that it expires anyway.
    Late,
    /// Sends messages before it writes to the disk.
    SendsFirst,
    /// Loses the manager's writes of awards.
    ForgetsAwards,
    /// Loses the contractor's disk in a crash. To make failures likely, all bids are alike and most messages
    /// arrive more than once.
    ForgetsPromises,
    /// Never lets a manager's lease expire once the faults have ended.
    Patient,
}

/// The settings of a run.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Plan<R> {
    pub(crate) seed: u64,
    pub(crate) contractors: u8,
    pub(crate) tasks: u64,
    pub(crate) steps: u32,
    pub(crate) rules: R,
    pub(crate) host: Host,
}

impl Plan<Published> {
    pub(crate) fn new(seed: u64, contractors: u8, tasks: u64, steps: u32) -> Self {
        Self { seed, contractors, tasks, steps, rules: Published, host: Host::Honest }
    }
}

impl<R> Plan<R> {
    pub(crate) fn without<S>(self, rules: S) -> Plan<S> {
        let Self { seed, contractors, tasks, steps, rules: _, host } = self;
        Plan { seed, contractors, tasks, steps, rules, host }
    }
}

pub(crate) struct World<R: Rules> {
    random: Random,
    plan: Plan<R>,
    seats: Vec<Seat<R>>,
    network: Vec<(NodeId, NodeId, Message)>,
    chronicle: Chronicle,
    created: u64,
    pub(crate) counts: Counts,
    /// Whether the manager has crashed right before it would have written that a result was accepted.
    pub(crate) has_lost_a_payment: bool,
}

fn id(number: u8) -> NodeId {
    NodeId::new(number).expect("below 128")
}

impl<R: Rules> World<R> {
    pub(crate) fn new(plan: Plan<R>) -> Self {
        let mut random = Random::new(plan.seed);
        let seats = (0..=plan.contractors).map(|number| Seat::new(number, &plan, &mut random)).collect();
        let (network, chronicle) = (Vec::new(), Chronicle::default());
        Self {
            random,
            plan,
            seats,
            network,
            chronicle,
            created: 0,
            counts: Counts::default(),
            has_lost_a_payment: false,
        }
    }

    /// Runs with all kinds of faults first. Then the faults end, and every task must end.
    pub(crate) fn run(&mut self) -> Result<(), String> {
        for number in 1..=self.plan.contractors {
            self.join(number)?;
        }
        for _ in 0..self.plan.steps {
            self.any()?;
        }
        self.calm()
    }

    fn any(&mut self) -> Result<(), String> {
        match self.random.below(100) {
            55..=69 => self.expire_any(),
            70..=84 => self.work_any(),
            85..=90 => self.create(),
            91 => self.forget(),
            92..=93 => self.manager_is_asked(),
            94..=96 => self.crash_any(),
            _ => self.deliver_any(),
        }
    }

    fn deliver_any(&mut self) -> Result<(), String> {
        if self.network.is_empty() {
            return Ok(());
        }
        let place = self.random.index(self.network.len());
        let (from, to, message) = self.network[place];
        let forgets = self.plan.host == Host::ForgetsPromises;
        if !self.random.percent(if forgets { 85 } else { 15 }) || self.network.len() > 2_000 {
            self.network.swap_remove(place); // Otherwise, the message will arrive again.
        }
        if self.random.percent(10) {
            return Ok(());
        }
        self.step(to, Event::Message { from, message })
    }

    fn expire_any(&mut self) -> Result<(), String> {
        let seat = self.random.index(self.seats.len());
        let late = self.plan.host == Host::Late && self.random.percent(30);
        let armed = self.seats[seat].timers(!late);
        let Some(&timer) = armed.get(self.random.index(armed.len())) else { return Ok(()) };
        // Leases last long, so they rarely expire.
        let lease = matches!(timer, Timer::Manager(manager::Timer::Lease(..)))
            || matches!(timer, Timer::Contractor(contractor::Timer::Lease(..)));
        if lease && self.random.percent(60) {
            return Ok(());
        }
        self.expire(seat, timer)
    }

    fn expire(&mut self, seat: usize, timer: Timer) -> Result<(), String> {
        self.seats[seat].timers.remove(&timer);
        self.step(id(seat as u8), Event::Timer(timer))
    }

    fn work_any(&mut self) -> Result<(), String> {
        let seat = self.random.index(self.seats.len());
        self.work(seat).map(|_| ())
    }

    /// Lets the application of a contractor take its next step. Returns whether there was anything to do.
    fn work(&mut self, seat: usize) -> Result<bool, String> {
        let Seat { asked, at_work, stopping, model, .. } = &mut self.seats[seat];
        let alike = self.plan.host == Host::ForgetsPromises;
        if let Some((task, round, offer)) = asked.pop() {
            let work = if alike { 1 } else { 1 + self.random.below(20) };
            let reserve = if self.random.percent(20) { Money::new(u64::MAX) } else { offer.reserve };
            let offer = Offer { reserve, ..offer }; // Sometimes it bids above the real reserve.
            let number = BidId::new(if alike { 0 } else { self.random.below(3) });
            let bid = bidder::bid(model, &offer, work, number);
            // A round ends without an award only after passes, so every fourth task is unpopular.
            let percent_passed = if task.get() % 4 == 3 { 80 } else { 5 };
            let answer = match bid {
                Some(bid) if !self.random.percent(percent_passed) => {
                    contractor::Input::Bid { task, round, bid }
                }
                Some(_) | None => contractor::Input::Pass { task, round },
            };
            self.step(id(seat as u8), Event::Input(answer.into()))?;
            return Ok(true);
        }
        if let Some((task, epoch)) = stopping.pop() {
            self.step(id(seat as u8), Event::Input(contractor::Input::Failed { task, epoch }.into()))?;
            return Ok(true);
        }
        let Some((task, epoch)) = at_work.pop_first() else { return Ok(false) };
        let input = if self.random.percent(15) {
            contractor::Input::Failed { task, epoch }
        } else {
            contractor::Input::Finished { task, epoch, result: Digest::new(task.get() ^ epoch.get()) }
        };
        self.step(id(seat as u8), Event::Input(input.into()))?;
        Ok(true)
    }

    fn create(&mut self) -> Result<(), String> {
        if self.created == self.plan.tasks {
            return Ok(());
        }
        self.created += 1;
        let random = &mut self.random;
        let needs = (0..random.below(3)).map(|_| random.below(6) as u8);
        let needs = Capabilities::of(needs).expect("below 128");
        let reserve = Money::new(10 + random.below(60));
        let escalation = (3, 2).try_into().expect("more than one");
        let rounds = NonZeroU32::MIN.saturating_add(random.below(7) as u32);
        let mut after = BTreeSet::new();
        if random.percent(40) {
            after.extend((0..random.below(3)).map(|_| TaskId::new(random.below(self.created))));
        }
        let mut terms = Terms::new(Money::new(100)).needing(needs).offered(reserve, escalation, rounds);
        terms.idempotent = random.percent(30);
        terms.after = after;
        if random.percent(20) {
            terms.touches.insert("a.txt".into());
        }
        let task = TaskId::new(self.created - 1);
        self.step(id(0), Event::Input(manager::Input::Create { task, terms }.into()))
    }

    fn forget(&mut self) -> Result<(), String> {
        let manager = self.seats[0].node.manager().expect("node 0 is the manager");
        let ended = manager.ledger().tasks().filter(|(_, task)| task.phase.is_terminal());
        let Some((task, _)) = self.random.pick(ended) else { return Ok(()) };
        self.step(id(0), Event::Input(manager::Input::Forget(task).into()))
    }

    fn manager_is_asked(&mut self) -> Result<(), String> {
        let number = 1 + self.random.below(u64::from(self.plan.contractors)) as u8;
        let input = match self.random.below(8) {
            0 | 1 => manager::Input::Cancel(TaskId::new(self.random.below(self.plan.tasks))),
            2 => manager::Input::Leave(id(number)),
            3 | 4 => return self.clear(),
            _ => return self.join(number),
        };
        self.step(id(0), Event::Input(input.into()))
    }

    /// Ends a window of some or all tasks.
    fn clear(&mut self) -> Result<(), String> {
        let all = self.random.percent(50);
        let tasks = (0..self.plan.tasks).filter(|_| all || self.random.percent(30)).map(TaskId::new);
        let (input, before) = (manager::Input::Clear(tasks.collect()), self.counts.awarded);
        self.step(id(0), Event::Input(input.into()))?;
        self.counts.windows += u32::from(self.counts.awarded > before + 1);
        Ok(())
    }

    fn join(&mut self, number: u8) -> Result<(), String> {
        let Config::Contractor(config) = self.seats[usize::from(number)].config else { return Ok(()) };
        let (node, capacity) = (config.id(), config.capacity());
        let capabilities = self.seats[usize::from(number)].model.capabilities;
        self.step(id(0), Event::Input(manager::Input::Join { node, capabilities, capacity }.into()))
    }

    fn crash_any(&mut self) -> Result<(), String> {
        let seat = self.random.index(self.seats.len());
        self.crash(id(seat as u8))
    }

    fn crash(&mut self, node: NodeId) -> Result<(), String> {
        self.counts.crashes += 1;
        let seat = &mut self.seats[node.index()];
        if self.plan.host == Host::ForgetsPromises {
            seat.disk.promises = contractor::Promises::default();
        }
        let (before, disk) = (seat.node.clone(), seat.disk.clone());
        let mut out = Outbox::new();
        seat.node = Participant::restart(seat.config, disk, &mut out);
        (seat.timers, seat.asked, seat.at_work, seat.stopping) = Default::default();
        let ops: Vec<_> = out.drain().collect();
        self.perform(node, Cause::Restart, before, &ops, false)
    }

    /// Lets a node handle an event. The node may crash before it has performed all effects.
    fn step(&mut self, node: NodeId, event: Event<Node<R>>) -> Result<(), String> {
        let seat = &mut self.seats[node.index()];
        let (before, mut out) = (seat.node.clone(), Outbox::new());
        seat.node.step(event.clone(), &mut out);
        let mut ops: Vec<_> = out.drain().collect();
        if self.plan.host == Host::SendsFirst {
            ops.sort_by_key(|op| matches!(op, Op::Write(_)));
        }
        let fatal = !self.is_calm() && self.random.percent(1);
        if fatal {
            let lost = ops.split_off(self.random.index(ops.len() + 1));
            self.has_lost_a_payment |=
                lost.iter().any(|op| matches!(op, Op::Write(Write::Manager(Command::Accept { .. }))));
        }
        self.perform(node, Cause::Event(&event), before, &ops, fatal)?;
        if fatal { self.crash(node) } else { Ok(()) }
    }

    fn is_calm(&self) -> bool {
        self.plan.steps == 0
    }

    fn perform(
        &mut self,
        node: NodeId,
        cause: Cause<'_, Node<R>>,
        before: Node<R>,
        ops: &[Op<Node<R>>],
        fatal: bool,
    ) -> Result<(), String> {
        let disk = self.seats[node.index()].disk.clone();
        for op in ops {
            let seat = &mut self.seats[node.index()];
            match op {
                Op::Write(Write::Manager(Command::Award { .. })) if self.plan.host == Host::ForgetsAwards => {
                }
                Op::Write(write) => {
                    seat.disk.apply(write);
                    self.counts.add_write(write);
                }
                Op::Sync => {}
                Op::Send { to, message } => self.network.push((node, *to, *message)),
                Op::Arm(timer) => drop(seat.timers.insert(*timer, true)),
                Op::Disarm(timer) => drop(seat.timers.entry(*timer).and_modify(|runs| *runs = false)),
                Op::Output(output) => self.hear(node, output),
            }
        }
        let after = &self.seats[node.index()].node;
        let step = Step { node, cause, before: &before, disk: &disk, performed: ops, after, crashed: fatal };
        self.chronicle.observe(&step);
        self.check(&step).map_err(|broken| format!("{broken} after {node} <- {:?}", step.cause))
    }

    /// If the node crashes during this step, its disk may lack the latest changes. So it is checked after its
    /// restart.
    fn check(&self, step: &Step<'_, Node<R>>) -> Result<(), &'static str> {
        let (chronicle, hosts) = (&self.chronicle, self.chronicle.hosts());
        let nodes = || {
            let lives = |node: &&Node<R>| !step.crashed || node.id() != step.node;
            self.seats.iter().map(|seat| &seat.node).filter(lives)
        };
        let holds = [
            ("SingleAward", invariants::single_award(chronicle)),
            ("EpochsAscend", invariants::epochs_ascend(chronicle)),
            ("AcceptedOnce", invariants::accepted_once(chronicle)),
            ("AcceptedCurrent", invariants::accepted_current(chronicle)),
            ("StartedOnce", invariants::started_once(chronicle)),
            ("ReleaseBeforeAward", invariants::release_before_award(chronicle)),
            ("AwardOnBid", invariants::award_on_bid(chronicle) && invariants::holds_on_standing_bid(hosts)),
            ("losers", invariants::rejects_losers(chronicle) && invariants::raise_is_needed(chronicle)),
            ("WithinCapacity", invariants::within_capacity(hosts) && invariants::within_slots(step.after)),
            ("DurableBeforeAward", invariants::durable_before_award(step)),
            ("ReleaseOnDecline", invariants::release_on_decline(chronicle)),
            ("ReleaseOnFailure", invariants::release_on_failure(chronicle)),
            ("ReleaseOnExpiry", invariants::release_on_expiry(chronicle)),
            ("Fenced", invariants::fenced(chronicle)),
            ("DependenciesFirst", invariants::dependencies_first(nodes(), chronicle)),
            ("PaidOnce", invariants::paid_once(nodes(), chronicle)),
            ("award fits", invariants::award_fits(step)),
            ("reports", invariants::durable_before_report(step)),
            ("sound", invariants::sound(step.after)),
        ];
        holds.into_iter().find(|(_, holds)| !holds).map_or(Ok(()), |(name, _)| Err(name))
    }

    fn hear(&mut self, node: NodeId, output: &Output) {
        let (seat, counts) = (&mut self.seats[node.index()], &mut self.counts);
        match *output {
            Output::Manager(manager::Output::Happened(entry)) => counts.add(entry),
            Output::Manager(manager::Output::Refused(_)) => counts.refused += 1,
            Output::Contractor(contractor::Output::Refused(_)) => counts.refused += 1,
            Output::Contractor(contractor::Output::Asked { task, round, offer }) => {
                seat.asked.push((task, round, offer));
            }
            Output::Contractor(contractor::Output::Start { task, epoch }) => {
                seat.at_work.insert(task, epoch);
                counts.executing += 1;
            }
            Output::Contractor(contractor::Output::Stop { task, epoch }) => {
                seat.at_work.remove(&task);
                seat.stopping.push((task, epoch));
                counts.stopped += 1;
            }
            Output::Contractor(contractor::Output::Settled { ack, .. }) => {
                counts.settled_stale += u32::from(ack == Ack::Stale);
            }
        }
    }
}
