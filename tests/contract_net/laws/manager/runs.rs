//! Generates the runs of a manager, and follows them with a twin.

use althing::auction::Scale;
use althing::contract_net::award::Pricing;
use althing::contract_net::ledger::{self, Command};
use althing::contract_net::manager::{Config, Input, Timer};
use althing::contract_net::{Bid, BidId, Claim, Digest, Ledger, Manager, Message, Outcome, Phase, Tenure};

use super::twin::{Event, ManagerTwin};
use crate::laws::ledger::runs::{agent, amount, capabilities, new_task, open_round, task, tenure};
use crate::laws::ledger::twin::{LedgerTwin, has_ended};
use crate::laws::{MANAGER, Story, Timers, any_message};
use crate::random::Random;
use crate::subject::{Subject, count};

/// A run, right after its latest step.
pub(super) struct Run {
    /// The cause of the step, or `None` if that was a restart.
    pub(super) event: Option<Event>,
    pub(super) boss: Subject<Manager<Pricing>>,
    pub(super) timers: Timers<Timer>,
    pub(super) boss_before: Manager<Pricing>,
    /// The twin when it has heard the event, but not yet seen the writes.
    pub(super) before: ManagerTwin,
    pub(super) after: ManagerTwin,
    /// For each write of the step, how it has changed the twin's ledger.
    pub(super) changes: Vec<Vec<ledger::Event>>,
    random: Random,
    story: Story<Option<Event>>,
}

impl Run {
    pub(super) fn new(seed: u64, has_windows: bool) -> Self {
        let mut random = Random::new(seed);
        // A score that counts only the cost leads to second prices, but a window must refuse it.
        let by_score = Pricing::SecondScore(Scale { per_match: 0, per_time: 0 });
        let pricing = random.one_of([Pricing::AsBid, Pricing::SecondPrice]);
        let pricing = if random.percent(10) { by_score } else { pricing };

        let config = Config::new(MANAGER);
        let config = if has_windows { config.with_windows() } else { config };
        let boss: Subject<Manager<Pricing>> = Subject::restart(config.with_award(pricing), Ledger::default());
        let twin = ManagerTwin::new(pricing, has_windows, LedgerTwin::default());

        Self {
            event: None,
            boss_before: boss.machine.clone(),
            boss,
            timers: Timers::new(),
            before: twin.clone(),
            after: twin,
            changes: Vec::new(),
            random,
            story: Story::new(seed),
        }
    }

    pub(super) fn step(&mut self) {
        self.event = self.random.percent(98).then(|| event(&mut self.random, &self.after));
        self.story.causes.push(self.event.clone());
        self.boss_before = self.boss.machine.clone();

        match &self.event {
            Some(event) => {
                self.boss.step(event.clone());
                self.after.hear(event);
            }
            None => self.forget_tasks_and_restart(),
        }

        self.before = self.after.clone();
        self.changes = self.boss.written().iter().map(|command| self.after.write(command)).collect();
        self.timers.follow(self.event.as_ref(), &self.boss.ops);
    }

    /// Does what "Run for a long time" tells a host to do.
    fn forget_tasks_and_restart(&mut self) {
        let mut disk = self.boss.disk.clone();
        let mut ledger = self.after.ledger.clone();
        for &task in self.after.ledger.tasks.keys().rev() {
            let forget = Command::Forget { task };
            if self.random.percent(70) && ledger.check(&forget).is_ok() {
                ledger.apply(&forget);
                disk.apply(forget).expect("the task is no longer needed");
            }
        }

        self.boss = Subject::restart(self.boss.config, disk);
        self.after = ManagerTwin::new(self.after.pricing, self.after.has_windows, ledger);
    }
}

fn event(random: &mut Random, twin: &ManagerTwin) -> Event {
    // A window is a hard case only if its tasks compete for the same agents, so it usually waits for bids for several.
    let bids: usize = twin.ledger.tasks.keys().map(|task| twin.bids(*task).len().min(2)).sum();
    if twin.has_windows && random.percent(if bids >= 4 { 20 } else { 1 }) {
        let tasks = twin.ledger.tasks.keys().copied().filter(|_| random.percent(90));
        return Event::Input(Input::Clear(tasks.collect()));
    }

    match random.below(20) {
        0..=3 => Event::Input(input(random, &twin.ledger)),
        4..=5 => Event::Timer(timer(random, twin)),
        6..=15 if twin.ledger.in_phase(Phase::Bidding).count() < 2 && random.percent(50) => {
            Event::Input(input(random, &twin.ledger))
        }
        6..=15 => answer(random, twin),
        16..=18 => message_about_an_award(random, &twin.ledger),
        _ => any_message(random),
    }
}

fn input(random: &mut Random, ledger: &LedgerTwin) -> Input {
    match random.below(12) {
        0..=6 => {
            let (task, terms) = new_task(random, ledger);
            Input::Create { task, terms }
        }
        7..=9 => {
            let newcomer = agent(random, |agent| !ledger.is_member(agent)).node();
            let node = if random.percent(95) { newcomer } else { MANAGER };
            Input::Join {
                node,
                capabilities: capabilities(random),
                capacity: count(random.one_of([1, 2, 2, 3])),
            }
        }
        10 => Input::Leave(agent(random, |agent| ledger.is_member(agent)).node()),
        _ => Input::Cancel(task(random, ledger, |task| !has_ended(task))),
    }
}

/// A timer that is running, or one that expires late.
fn timer(random: &mut Random, twin: &ManagerTwin) -> Timer {
    let (awarded, Tenure { epoch, .. }) = tenure(random, &twin.ledger);
    match random.below(5) {
        0 => Timer::Resend(awarded),
        1 if random.percent(70) => Timer::Lease(awarded, epoch, twin.highest_claim(awarded)),
        1 => Timer::Lease(awarded, epoch, claim(random)),
        2 => Timer::Bids(awarded),
        _ => Timer::Bids(task(random, &twin.ledger, |task| task.phase == Phase::Bidding)),
    }
}

fn answer(random: &mut Random, twin: &ManagerTwin) -> Event {
    let (task, round) = open_round(random, &twin.ledger);
    let invited = if twin.ledger.open(task).is_ok() { twin.invited(task) } else { Vec::new() };
    let from = agent(random, |agent| invited.contains(&agent)).node();
    if random.percent(15) {
        return Event::Message { from, message: Message::Refuse { task, round, busy: random.percent(50) } };
    }

    let bid = Bid {
        id: BidId::new(random.below(3)),
        cost: amount(random),
        capability_match: random.one_of([0, 1]),
        time_estimate: random.below(2),
    };
    Event::Message { from, message: Message::Bid { task, round, bid } }
}

fn message_about_an_award(random: &mut Random, ledger: &LedgerTwin) -> Event {
    let (task, Tenure { epoch, agent }) = tenure(random, ledger);
    let message = match random.below(8) {
        0..=3 => Message::Claim { task, epoch, claim: claim(random) },
        4 => Message::Decline { task, epoch },
        5 => Message::Report { task, epoch, outcome: Outcome::Failed },
        _ => Message::Report { task, epoch, outcome: Outcome::Done(Digest::new(random.below(9))) },
    };
    Event::Message { from: agent.node(), message }
}

fn claim(random: &mut Random) -> Claim {
    Claim { start: random.one_of([0, 0, 1]), number: random.one_of([1, 2]) }
}
