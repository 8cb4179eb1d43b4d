//! Random steps of a contract net's manager with huge numbers, and with agents that say anything.

use std::num::NonZeroU32;
use std::sync::Arc;

use althing::contract_net::ledger::Command;
use althing::contract_net::manager::{self, Input, Timer};
use althing::contract_net::participant::{Config, Disk};
use althing::contract_net::{
    AgentId, Bid, BidId, Claim, Digest, Epoch, Ledger, LowestCost, Message, Money, Outcome, Participant,
    Published, Round, Rules, TaskId, Terms,
};
use althing::observe::{Cause, Step};
use althing::{Capabilities, Durable, Event, Machine, NodeId, Outbox};
use althing_prover::Spec;
use anyhow::ensure;
use fastrand::Rng;

use crate::job::Job;
use crate::monitor::Monitor;
use crate::ties::award;
use crate::ties::bugs::Truncating;

const RUNS_PER_WALK: u64 = 10;
const STEPS_PER_RUN: usize = 60;

struct Draw {
    random: Rng,
    tasks: [TaskId; 3],
    agents: [NodeId; 3],
}

pub(crate) fn job(spec: &Arc<Spec>, walks: u64) -> Job<'_> {
    Job::new("award/random", "tested", move || {
        let [published, broken] = [spec; 2].map(Monitor::new);
        let mut seeds = 0..walks * RUNS_PER_WALK;
        seeds.clone().all(|seed| run(Published, seed, &published));
        let steps = published.conclude(&["revive"])?;
        seeds.all(|seed| run(Truncating, seed, &broken));
        ensure!(broken.violation()?.is_some(), "epochs of 16 bits go unnoticed");
        Ok(format!("{steps} random steps with huge numbers, which would notice epochs of 16 bits"))
    })
}

/// Returns whether every step was allowed.
fn run<R: Rules>(rules: R, seed: u64, monitor: &Monitor) -> bool {
    let mut random = Rng::with_seed(seed);
    let tasks = [(); 3].map(|()| TaskId::new(huge(&mut random)));
    let agents = [(); 3].map(|()| NodeId::outside(random.u32(1..)));
    let mut draw = Draw { random, tasks, agents };
    let node = NodeId::default();
    // Each start has its own first epoch, which may be above or below those in the ledger.
    let restart = |disk: &Disk, first_epoch, out: &mut _| {
        let config = manager::Config::new(node).with_first_epoch(first_epoch).with_rules(rules);
        Participant::restart(Config::Manager(config), disk.clone(), out)
    };
    let mut disk = Disk {
        ledger: if seed.is_multiple_of(8) { Ledger::default() } else { draw.ledger() },
        ..Disk::default()
    };
    let mut after = restart(&disk, draw.first_epoch(), &mut Outbox::new());
    let mut crashed = true;
    (0..STEPS_PER_RUN).all(|_| {
        let before = after.clone();
        let event = (!crashed).then(|| draw.event(&disk.ledger));
        let mut out = Outbox::new();
        match &event {
            Some(event) => after.step(event.clone(), &mut out),
            None => after = restart(&disk, draw.first_epoch(), &mut out),
        }
        let mut performed: Vec<_> = out.drain().collect();
        crashed = draw.random.u8(..16) == 0;
        if crashed {
            performed.truncate(draw.random.usize(..=performed.len()));
        }
        let cause = event.as_ref().map_or(Cause::Restart, Cause::Event);
        let step =
            Step { node, cause, before: &before, disk: &disk, performed: &performed, after: &after, crashed };
        let is_allowed = monitor.allows(|records| award::step(&step, records));
        disk = step.disk_after();
        is_allowed
    })
}

impl Draw {
    /// Its first task has had very many awards.
    fn ledger(&mut self) -> Ledger {
        let task = self.tasks[0];
        let join = |node: NodeId| Command::Join {
            agent: node.into(),
            capabilities: Capabilities::default(),
            capacity: NonZeroU32::MAX,
        };
        let award = Command::Award {
            task,
            round: Round::new(1),
            epoch: Epoch::new(huge(&mut self.random)),
            agent: AgentId::from(self.agents[0]),
            bid: BidId::default(),
            price: Money::new(huge(&mut self.random)),
            bids: Digest::default(),
        };
        let mut ledger = Ledger::default();
        for command in
            self.agents.map(join).into_iter().chain([Command::Create { task, terms: self.terms() }, award])
        {
            Durable::apply(&mut ledger, &command);
        }
        ledger
    }

    fn first_epoch(&mut self) -> Epoch {
        Epoch::new(if self.random.bool() { 1 } else { huge(&mut self.random) })
    }

    fn terms(&mut self) -> Terms {
        let rounds = NonZeroU32::new(self.random.u32(..4)).unwrap_or(NonZeroU32::MAX);
        Terms { rounds, ..Terms::new(Money::new(huge(&mut self.random) | 1 << 63)) }
    }

    /// Mostly about the current award, and otherwise about one that differs from it in a single bit.
    fn event<R: Rules>(&mut self, ledger: &Ledger) -> Event<Participant<LowestCost, R>> {
        let terms = self.terms();
        let Self { random, tasks, agents } = self;
        let task = tasks[random.usize(..5) % 3];
        let known = ledger.task(task);
        let holder = known.and_then(|it| it.award).map(|award| award.agent.node());
        let from = holder.filter(|_| random.bool()).unwrap_or(agents[random.usize(..3)]);
        let epoch = Epoch::new(known.map_or(0, |it| it.epoch.get()) ^ 1_u64.unbounded_shl(random.u32(..200)));
        let round = known.map_or(Round::default(), |it| it.round);
        let number = huge(random);
        let claim = Claim::default();
        let message = match random.u8(..31) {
            0..6 => Message::Bid {
                task,
                round,
                bid: Bid {
                    id: BidId::new(number),
                    cost: Money::new(number),
                    capability_match: 0,
                    time_estimate: 0,
                },
            },
            6 => Message::Refuse { task, round, busy: random.bool() },
            7 | 8 => Message::Claim { task, epoch, claim },
            9 => Message::Decline { task, epoch },
            10 => Message::Report { task, epoch, outcome: Outcome::Failed },
            11..14 => Message::Report { task, epoch, outcome: Outcome::Done(Digest::new(number)) },
            14 | 15 => return Event::Timer(Timer::Bids(task).into()),
            16 => return Event::Timer(Timer::Resend(task).into()),
            17 => return Event::Timer(Timer::Lease(task, epoch, claim).into()),
            18 | 19 => {
                let dependency = random.bool().then(|| tasks[random.usize(..2)]);
                return Event::Input(Input::Create { task, terms: terms.after(dependency) }.into());
            }
            20 => return Event::Input(Input::Cancel(task).into()),
            21 => return Event::Input(Input::Leave(from).into()),
            22 => return Event::Input(Input::Forget(task).into()),
            23 | 24 => return Event::Timer(Timer::Backoff(task, random.u8(..2)).into()),
            25 => return Event::Timer(Timer::Pause(from).into()),
            26 => return Event::Timer(Timer::Recall(from, random.u8(..2)).into()),
            27 => {
                let named = tasks.iter().copied().filter(|_| random.bool());
                return Event::Input(Input::ForgetAll(named.collect()).into());
            }
            28 => return Event::Input(Input::ForgetAgent(from).into()),
            _ => {
                return Event::Input(
                    Input::Join {
                        node: from,
                        capabilities: Capabilities::default(),
                        capacity: NonZeroU32::MIN,
                    }
                    .into(),
                );
            }
        };
        Event::Message { from, message }
    }
}

/// Often just below the end of an integer type.
fn huge(random: &mut Rng) -> u64 {
    if random.bool() {
        random.u64(..)
    } else {
        (u64::MAX >> [0, 1, 32, 33, 48][random.usize(..5)]) - random.u64(..3)
    }
}
