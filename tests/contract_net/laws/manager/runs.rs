//! Generates the runs of a manager, and follows them with a twin.

use std::collections::{BTreeMap, BTreeSet};

use althing::auction::Scale;
use althing::contract_net::award::Pricing;
use althing::contract_net::ledger;
use althing::contract_net::manager::{Config, Input, Timer};
use althing::contract_net::{
    AgentId, Bid, BidId, Claim, Digest, Epoch, Ledger, Manager, Message, Outcome, Phase, Refusal, Round,
    TaskId, Tenure,
};

use super::twin::{Event, ManagerTwin};
use super::window::silenced_by_awards_without_gain;
use crate::laws::ledger::runs::{agent, amount, capabilities, new_task, open_round, task, tenure};
use crate::laws::ledger::twin::{LedgerTwin, has_ended};
use crate::laws::{MANAGER, Story, Timers, any_message};
use crate::random::Random;
use crate::subject::{Subject, count};

/// A run, right after its latest step.
pub(super) struct Run {
    /// The cause of the step, or `None` if that was a restart.
    pub(super) event: Option<Event>,
    /// Why the twin refuses the event.
    pub(super) refusal: Option<Refusal>,
    /// Whether the event is neither refused nor stale, nor a late or repeated answer.
    pub(super) is_news: bool,
    pub(super) boss: Subject<Manager<Pricing>>,
    pub(super) timers: Timers<Timer>,
    pub(super) boss_before: Manager<Pricing>,
    /// The twin when it has heard the event, but not yet acted on it.
    pub(super) before: ManagerTwin,
    pub(super) after: ManagerTwin,
    /// For each write of the step, how it has changed the twin's ledger.
    pub(super) changes: Vec<Vec<ledger::Event>>,
    /// The tasks that the step has announced, each with the contractors that the twin would ask.
    pub(super) announced: BTreeMap<TaskId, Vec<AgentId>>,
    /// The announcements of the step to contractors that have passed on their tasks.
    pub(super) recalled: Vec<(TaskId, AgentId)>,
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
        let twin = ManagerTwin::new(pricing, has_windows, Epoch::new(1));

        Self {
            event: None,
            refusal: None,
            is_news: false,
            boss_before: boss.machine.clone(),
            boss,
            timers: Timers::new(),
            before: twin.clone(),
            after: twin,
            changes: Vec::new(),
            announced: BTreeMap::new(),
            recalled: Vec::new(),
            random,
            story: Story::new(seed),
        }
    }

    pub(super) fn step(&mut self) {
        self.event = self.random.percent(98).then(|| event(&mut self.random, &self.after));
        self.story.causes.push(self.event.clone());
        self.boss_before = self.boss.machine.clone();
        self.refusal = self.event.as_ref().and_then(|event| self.after.refusal(event));

        if let Some(event) = &self.event {
            self.boss.step(event.clone());
            self.is_news = self.after.hear(event);
        } else {
            // The first epoch may be lower than before, and lower than the epochs in the ledger.
            let first_epoch = Epoch::new(self.random.one_of([0, 1, 2, 9]));
            self.boss =
                Subject::restart(self.boss.config.with_first_epoch(first_epoch), self.boss.disk.clone());
            self.after = self.after.restarted(first_epoch);
        }
        self.timers.follow(self.event.as_ref(), &self.boss.ops);

        self.before = self.after.clone();
        if let Some(event) = self.event.as_ref().filter(|_| self.is_news) {
            self.after.decide(event, &self.boss.ops);
        }

        let silenced = silenced_by_awards_without_gain(self);
        self.after.silent.extend(silenced);

        let mut ledger = self.before.ledger.clone();
        self.changes = self.boss.written().iter().map(|command| ledger.apply(command)).collect();
        self.follow_queue();
    }

    /// Tells the twin which tasks the step has announced, who is recalled, and with which announcement each pause has begun.
    fn follow_queue(&mut self) {
        let mut tasks = BTreeSet::new();
        self.recalled.clear();
        for (to, message) in self.boss.sent() {
            let Message::Announce { task, .. } = message else { continue };
            let agent = AgentId::new(to.into());
            if self.after.round(task).unwilling.contains(&agent) {
                self.recalled.push((task, agent));
            } else {
                tasks.insert(task);
            }
        }
        self.announced = tasks.into_iter().map(|task| (task, self.after.announce(task))).collect();
        self.after.follow_recalls(&self.recalled, &self.boss.ops);

        for &agent in &self.after.silent {
            if self.boss.armed(Timer::Pause(agent.node())) {
                let mut open =
                    self.after.ledger.in_phase(Phase::Bidding).map(|(task, record)| (task, record.round));
                let probe =
                    open.find(|(task, round)| self.boss.machine.expects_answer(agent.node(), *task, *round));
                self.after.probes.insert(agent, probe.expect("a silent contractor pauses when it is asked"));
            }
        }
    }
}

fn event(random: &mut Random, twin: &ManagerTwin) -> Event {
    // A window is a hard case only if its tasks compete for the same agents, so it usually waits for bids for several.
    let bids: usize = twin.rounds.iter().map(|round| twin.bids(round.task).len().min(2)).sum();
    if twin.has_windows && random.percent(if bids >= 4 { 20 } else { 1 }) {
        let tasks = twin.ledger.tasks.keys().copied().filter(|_| random.percent(90));
        return Event::Input(Input::Clear(tasks.collect()));
    }

    let announced = twin.rounds.iter().filter(|round| round.is_running).count();
    match random.below(24) {
        0..=2 => Event::Input(input(random, &twin.ledger)),
        3..=7 => Event::Timer(timer(random, twin)),
        8..=17 if announced < 2 && random.percent(30) => Event::Input(input(random, &twin.ledger)),
        8..=17 => answer(random, twin),
        18..=22 => message_about_an_award(random, &twin.ledger),
        _ => any_message(random),
    }
}

fn input(random: &mut Random, ledger: &LedgerTwin) -> Input {
    match random.below(17) {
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
        11 => Input::Cancel(task(random, ledger, |task| !has_ended(task))),
        12 => Input::Cancel(task(random, ledger, |task| task.phase == Phase::Awarded)),
        13 => Input::ForgetAgent(agent(random, |agent| ledger.has_left(agent)).node()),
        14 => Input::ForgetAll((0..random.below(6)).map(|_| task(random, ledger, has_ended)).collect()),
        _ => Input::Forget(task(random, ledger, has_ended)),
    }
}

/// A timer that is running, or one that expires late.
fn timer(random: &mut Random, twin: &ManagerTwin) -> Timer {
    let (awarded, Tenure { epoch, .. }) = tenure(random, &twin.ledger);
    let backoff = random.pick(twin.rounds.iter().filter_map(|round| Some((round.task, round.backoff?))));
    let announced = random.pick(twin.rounds.iter().filter(|round| round.is_running));

    if let Some((agent, doublings)) = random.pick(twin.recalls.timers()).filter(|_| random.percent(30)) {
        return Timer::Recall(agent.node(), random.near(doublings.into()) as u8);
    }

    match (random.below(12), backoff, announced) {
        (0, ..) => Timer::Resend(awarded),
        (1, ..) if random.percent(70) => Timer::Lease(awarded, epoch, twin.highest_claim(awarded)),
        (1, ..) => Timer::Lease(awarded, epoch, claim(random)),
        (2, ..) => Timer::Stopping(task(random, &twin.ledger, |task| task.phase == Phase::Cancelled)),
        (3..=4, ..) => Timer::Pause(agent(random, |agent| twin.ledger.is_member(agent)).node()),
        (5..=6, Some((task, doublings)), _) => Timer::Backoff(task, random.near(doublings.into()) as u8),
        (5..=10, _, Some(round)) => Timer::Bids(round.task),
        _ => Timer::Bids(task(random, &twin.ledger, |_| true)),
    }
}

/// Usually an answer that the manager waits for. Otherwise a second, late or uninvited one.
fn answer(random: &mut Random, twin: &ManagerTwin) -> Event {
    if let Some((agent, &(task, round))) = random.pick(&twin.probes).filter(|_| random.percent(15)) {
        return Event::Message { from: agent.node(), message: Message::Refuse { task, round, busy: true } };
    }

    let (task, round) = match random.pick(twin.rounds.iter().filter(|round| round.is_running)) {
        Some(open) if random.percent(75) => {
            (open.task, Round::new(random.near(twin.ledger.tasks[&open.task].round.get().into()) as u32))
        }
        Some(_) | None => open_round(random, &twin.ledger),
    };
    let mut invited = Vec::new();
    if twin.ledger.open(task).is_ok() {
        let awaited = twin.unanswered(task);
        invited = if !awaited.is_empty() && random.percent(60) { awaited } else { twin.invited(task) };
    }

    let from = agent(random, |agent| invited.contains(&agent)).node();
    if random.percent(20) {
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
