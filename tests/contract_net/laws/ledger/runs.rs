//! Generates the changes of a ledger. The ledger is that of a task list, because nothing else edits or revives tasks.

use std::collections::BTreeSet;

use althing::contract_net::ledger::{Command, NoAward, ReleaseReason, Task, UnallocatedReason};
use althing::contract_net::{
    AgentId, BidId, Digest, Epoch, Ledger, Money, Phase, Ratio, Round, TaskId, Tenure, Terms,
};
use althing::task_market::server::{Change, Outcome, Policy, State, Write};
use althing::task_market::{Entry, TaskList};
use althing::{Capabilities, Durable};
use serde_json::json;

use super::twin::{LedgerTwin, has_ended, has_failed};
use crate::random::Random;
use crate::subject::count;

pub(super) const THINGS: [&str; 2] = ["a.txt", "b.txt"];

#[derive(Clone, Debug)]
pub(super) enum Act {
    Command(Command),
    Edit(TaskId, Terms),
    /// Ends an award without using up a round.
    Revoke(TaskId),
    Revive(Vec<TaskId>),
    ForgetAgents,
}

/// The disk of a task server.
pub(super) struct List(State);

impl List {
    pub(super) fn new() -> Self {
        let mut state = State::default();
        state.apply(&Change::Upgrade(Policy::default()).into());
        Self(state)
    }

    pub(super) fn tasks(&self) -> &TaskList {
        self.0.list()
    }

    pub(super) fn ledger(&self) -> &Ledger {
        self.tasks().ledger()
    }

    pub(super) fn perform(&mut self, act: &Act) {
        let write = match act.clone() {
            Act::Command(Command::Create { task, terms }) => {
                Write::Post { task, terms, entry: Entry::default().into() }
            }
            Act::Command(Command::Join { agent, capabilities, capacity }) => {
                // The list needs a name for each agent. It would choose the capabilities itself.
                let name = agent.to_string().into();
                self.0.apply(&Write::Join { agent, name, can: BTreeSet::new(), capacity });
                Write::Command(Command::Join { agent, capabilities, capacity })
            }
            Act::Command(Command::Forget { task }) => Change::Forget(vec![task]).into(),
            Act::Command(command) => Write::Command(command),
            Act::Edit(task, terms) => {
                // A definition has no public constructor.
                let stored =
                    json!({ "task": task, "terms": terms, "entry": Entry::default(), "priority": 0 });
                Change::Edit(serde_json::from_value(stored).expect("it is a definition")).into()
            }
            Act::Revoke(task) => Change::Release(task, Outcome::Withdrawn, "".into()).into(),
            Act::Revive(tasks) => Change::Retry(tasks).into(),
            Act::ForgetAgents => Write::Tidy { keep: u32::MAX },
        };
        self.0.apply(&write);
    }
}

/// A command, which may be invalid, or a change that the task list allows.
pub(super) fn act(random: &mut Random, twin: &LedgerTwin) -> Act {
    let change = match random.below(30) {
        0..=2 => edit(random, twin),
        3..=6 => revival(random, twin),
        7 => random.pick(twin.in_phase(Phase::Awarded)).map(|(task, _)| Act::Revoke(task)),
        8 => Some(Act::ForgetAgents),
        _ => None,
    };
    change.unwrap_or_else(|| Act::Command(command(random, twin)))
}

pub(super) fn command(random: &mut Random, twin: &LedgerTwin) -> Command {
    let (open, round) = open_round(random, twin);
    let (awarded, tenure) = tenure(random, twin);
    let why = random.one_of([NoAward::NoBid, NoAward::NoRoom, NoAward::Restart]);
    let cause = random.one_of([ReleaseReason::Declined, ReleaseReason::Failed, ReleaseReason::Expired]);

    match random.below(26) {
        0..=3 => {
            let (task, terms) = new_task(random, twin);
            Command::Create { task, terms }
        }
        4..=6 => {
            let capacity = count(random.one_of([1, 2]));
            let agent = agent(random, |agent| !twin.is_member(agent));
            Command::Join { agent, capabilities: capabilities(random), capacity }
        }
        7 => Command::Leave { agent: tenure.agent },
        8 => Command::Reannounce { task: open, round, why },
        9 => Command::GiveUp { task: open, round, why, lowest: random.percent(50).then(|| amount(random)) },
        10..=16 => {
            let latest = twin.tasks.get(&open).map_or(0, |task| task.epoch.get());
            let epoch = Epoch::new(random.near(latest + 1));
            let agent = agent(random, |agent| twin.is_member(agent));
            let bid = BidId::new(random.below(9));
            let bids = Digest::new(random.below(9));
            Command::Award { task: open, round, epoch, agent, bid, price: amount(random), bids }
        }
        17..=18 => Command::Release { task: awarded, tenure, cause },
        19..=20 => Command::Accept { task: awarded, tenure, result: Digest::new(random.below(9)) },
        21 => Command::Cancel { task: task(random, twin, |task| !has_ended(task)) },
        22 => Command::Detach { task: task(random, twin, has_ended) },
        23 => Command::ForgetAgent { agent: agent(random, |agent| twin.has_left(agent)) },
        _ => Command::Forget { task: task(random, twin, has_ended) },
    }
}

/// New terms for a task that is neither awarded nor done. It keeps some of its dependencies, and may get others.
fn edit(random: &mut Random, twin: &LedgerTwin) -> Option<Act> {
    let editable = twin.tasks.iter().filter(|(_, task)| !matches!(task.phase, Phase::Awarded | Phase::Done));
    let (&task, old) = random.pick(editable)?;

    let mut new = terms(random, twin);
    new.rounds = new.rounds.saturating_add(old.round.get() - 1);
    new.after.extend(old.terms.after.iter().filter(|_| random.percent(70)));

    let downstream = with_dependents(twin, task, &|_| true);
    new.after.retain(|after| !downstream.contains(after) && !has_failed(&twin.tasks[after]));
    Some(Act::Edit(task, new))
}

/// Draws a revival of a failed task whose own dependencies have not failed.
fn revival(random: &mut Random, twin: &LedgerTwin) -> Option<Act> {
    let failed = twin.tasks.iter().filter(|(_, task)| has_failed(task)).map(|(id, _)| *id);
    let task = random.pick(failed.filter(|task| twin.failed_dependency(*task).is_none()))?;

    let is_victim = |task: &Task| matches!(task.phase, Phase::Unallocated(UnallocatedReason::Dependency(_)));
    Some(Act::Revive(Vec::from_iter(with_dependents(twin, task, &is_victim))))
}

fn with_dependents(twin: &LedgerTwin, task: TaskId, counts: &dyn Fn(&Task) -> bool) -> BTreeSet<TaskId> {
    let direct = twin.dependents(task).into_iter().filter(|dependent| counts(&twin.tasks[dependent]));
    direct.flat_map(|dependent| with_dependents(twin, dependent, counts)).chain([task]).collect()
}

/// Usually a task that fits. Otherwise any number, which may be forgotten or not used yet.
pub(crate) fn task(random: &mut Random, twin: &LedgerTwin, fits: impl Fn(&Task) -> bool) -> TaskId {
    match random.pick(twin.tasks.iter().filter(|(_, task)| fits(task))) {
        Some((task, _)) if random.percent(90) => *task,
        Some(_) | None => TaskId::new(random.below(highest_number(twin) + 2)),
    }
}

fn highest_number(twin: &LedgerTwin) -> u64 {
    twin.tasks.keys().chain(&twin.forgotten).max().map_or(0, |task| task.get())
}

/// Usually a valid task. The numbers have gaps, which later tasks may fill.
pub(crate) fn new_task(random: &mut Random, twin: &LedgerTwin) -> (TaskId, Terms) {
    let mut terms = terms(random, twin);
    let highest = highest_number(twin);
    let number = if random.percent(75) { highest + random.one_of([1, 2]) } else { random.below(highest + 1) };

    if random.percent(10) {
        let any = random.below(number + 1);
        terms.after.insert(TaskId::new(random.one_of([number, any, any])));
    }
    (TaskId::new(number), terms)
}

fn terms(random: &mut Random, twin: &LedgerTwin) -> Terms {
    let needs = Capabilities::from_bits(random.one_of([0, 0, 0, 1, 2, 3]));
    let reserve = Money::new(random.one_of([6, 9]));
    let by_half = Ratio::new(3, 2).expect("more than one");
    let rounds = count(random.one_of([1, 2, 3]));
    let recent = twin.tasks.iter().rev().filter(|(_, task)| !has_failed(task)).take(3);

    let terms = Terms::new(Money::new(20))
        .needing(needs)
        .offered(reserve, by_half, rounds)
        .after(recent.map(|(id, _)| *id).filter(|_| random.percent(25)))
        .touching(THINGS.into_iter().filter(|_| random.percent(25)).map(Into::into));
    Terms { idempotent: random.percent(50), ..terms }
}

/// Usually a task that is open for bids, and its round.
pub(crate) fn open_round(random: &mut Random, twin: &LedgerTwin) -> (TaskId, Round) {
    let task = task(random, twin, |task| task.phase == Phase::Bidding);
    let round = twin.tasks.get(&task).map_or(1, |task| task.round.get());
    (task, Round::new(random.near(round.into()) as u32))
}

/// Usually an award in force.
pub(crate) fn tenure(random: &mut Random, twin: &LedgerTwin) -> (TaskId, Tenure) {
    let task = task(random, twin, |task| task.phase == Phase::Awarded);
    let record = twin.tasks.get(&task);
    let epoch = Epoch::new(random.near(record.map_or(1, |task| task.epoch.get())));
    let holder = record.and_then(|task| task.award).map(|award| award.agent);
    let agent = agent(random, |agent| Some(agent) == holder);
    (task, Tenure { epoch, agent })
}

/// Usually an agent that fits, and otherwise any.
pub(crate) fn agent(random: &mut Random, fits: impl Fn(AgentId) -> bool) -> AgentId {
    let all = [1, 2, 3, 4].map(AgentId::new);
    match random.pick(all.into_iter().filter(|agent| fits(*agent))) {
        Some(agent) if random.percent(85) => agent,
        Some(_) | None => random.one_of(all),
    }
}

pub(crate) fn capabilities(random: &mut Random) -> Capabilities {
    Capabilities::from_bits(random.one_of([0, 1, 2, 3, 3, 3]))
}

/// An amount on either side of the usual reserves.
pub(crate) fn amount(random: &mut Random) -> Money {
    Money::new(3 + random.below(9))
}
