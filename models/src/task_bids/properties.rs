//! The invariants of `task-bids`, and their witnesses. They use the agents' true costs, and never ask the rules.

use std::cmp::Reverse;

use althing::contract_net::ledger::{Command, Phase};
use althing::contract_net::{AgentId, TaskId};
use althing::observe::{Cause, Step};
use althing::task_market::server::{Attempt, Details, Outcome, Purpose, Reason, State, Write};
use althing::task_market::{self, Answer, Rules, TaskServer};
use althing::{Durable, Event, Op};

use althing_check::{Cell, Cluster};

use super::{AGENTS, Bounds, KINDS, TIMES, WAIT};

pub(super) fn add<R: Rules>(cluster: Cluster<TaskServer<R>>, bounds: &Bounds) -> Cluster<TaskServer<R>> {
    let may_lose = bounds.crashes > 0;
    let may_go_back = bounds.crashes > 0 || bounds.expiries;
    let mut cluster = cluster
        .each_step("WaitBounded", move |step| ends_in_time(step, may_go_back))
        .each_node("WaitTimed", is_timed)
        .each_node("WaitsForBetter", |node| {
            let (state, cheapest) = (node.machine.state(), AGENTS[1].0);
            let is_fair =
                |(task, agent)| name(state, agent) != cheapest || has_unknown_rival(state, task, agent);
            passed_over(&node.machine).all(is_fair)
        })
        .each_step("BestWins", |step| {
            each_rival(step, |state, task, winner, rival| {
                !is_known_for(state, task, winner)
                    || !is_known_for(state, task, rival)
                    || cost(state, winner) <= cost(state, rival)
            })
        })
        .each_step("NewcomersFirst", |step| {
            each_rival(step, |state, _, winner, rival| !is_known(state, winner) || is_known(state, rival))
                && (step.crashed || passed_over(step.after).all(|(_, it)| is_known(step.after.state(), it)))
        })
        .each_step("OvertakingBounded", overtakes_fairly)
        .each_node("LearntAsReported", move |node| is_learnt(node.machine.state(), may_lose))
        .sometimes("SomethingLearnt", |scene| {
            scene.machines().any(|list| agents(list.state()).any(|it| is_known(list.state(), it)))
        });
    if bounds.known {
        cluster = cluster
            .sometimes("TaskWaits", |scene| scene.machines().any(|list| passed_over(list).next().is_some()))
            .sometimes("WaitRunsOut", |scene| {
                scene.machines().any(|it| has_award(it, Reason::BetterAgentsBusy, 1))
            })
            .sometimes("BetterAgentWins", |scene| {
                scene.machines().any(|it| has_award(it, Reason::LowestExpectedCost, 2))
            });
    }
    if bounds.known && bounds.kinds && bounds.tasks > 1 {
        cluster =
            cluster.sometimes("TaskOvertakes", |scene| scene.machines().any(|it| has_overtaken(it.state())));
    }
    if !bounds.known || bounds.agents > 2 {
        cluster = cluster
            .sometimes("NewcomerWins", |scene| scene.machines().any(|it| has_award(it, Reason::Newcomer, 2)));
    }
    cluster
}

/// Whether a task in progress was awarded for this reason, among at least this many bidders.
fn has_award<R: Rules>(list: &TaskServer<R>, reason: Reason, bidders: u32) -> bool {
    details(list.state())
        .filter_map(|it| it.basis.as_ref())
        .any(|it| it.reason == reason && it.bidders >= bidders)
}

/// Whether a task in progress overtook an earlier one whose wait had expired.
fn has_overtaken(state: &State) -> bool {
    let mut awarded = state.list().ledger().tasks().filter(|(_, task)| task.phase == Phase::Awarded);
    first_open(state).is_some_and(|first| {
        awarded.any(|(task, _)| first < task && deadline(state, first) <= started(state, task))
    })
}

fn details(state: &State) -> impl Iterator<Item = &Details> {
    state.list().ledger().tasks().filter_map(|(task, _)| state.details(task).map(|details| &**details))
}

fn agents(state: &State) -> impl Iterator<Item = AgentId> {
    state.list().ledger().agents().map(|(agent, _)| agent)
}

fn name(state: &State, agent: AgentId) -> &str {
    state.list().name_of(agent).map_or("", |name| name)
}

fn cost(state: &State, agent: AgentId) -> u64 {
    AGENTS.iter().find(|(known, ..)| *known == name(state, agent)).map_or(0, |(.., cost)| *cost)
}

fn is_known(state: &State, agent: AgentId) -> bool {
    KINDS.iter().any(|kind| state.experience(agent, kind).is_some())
}

fn is_known_for(state: &State, task: TaskId, agent: AgentId) -> bool {
    has_reported(state, agent, state.kind(task))
}

/// Whether the agent has certainly reported a cost in time. An expiry counts as a failure, but teaches no cost.
fn has_reported(state: &State, agent: AgentId, kind: &str) -> bool {
    let expired = attempts(state, agent, kind).filter(|it| it.outcome == Outcome::Expired).count() as u64;
    state
        .experience(agent, kind)
        .is_some_and(|it| it.done > 0 || state.list().tidied() == 0 && it.failed > expired)
}

/// The agent's attempts at the tasks of this kind that are still in the list.
fn attempts<'a>(state: &'a State, agent: AgentId, kind: &'a str) -> impl Iterator<Item = &'a Attempt> {
    let tasks = state.list().ledger().tasks().filter(move |(task, _)| state.kind(*task) == kind);
    let all = tasks.filter_map(|(task, _)| state.details(task)).flat_map(|it| &it.attempts);
    all.filter(move |it| &*it.agent == name(state, agent))
}

/// Whether another agent may seem cheaper than this one, because only its bid is known.
fn has_unknown_rival(state: &State, task: TaskId, agent: AgentId) -> bool {
    agents(state).any(|other| other != agent && !is_known_for(state, task, other))
}

/// The latest time in the state.
pub(super) fn latest_time(state: &State) -> u64 {
    details(state).map(|details| opened(details).max(details.started)).max().unwrap_or(0)
}

fn opened(details: &Details) -> u64 {
    details.attempts.last().map_or(details.posted, |attempt| attempt.ended)
}

fn started(state: &State, task: TaskId) -> u64 {
    state.details(task).map_or(0, |details| details.started)
}

fn priority(state: &State, task: TaskId) -> i32 {
    state.details(task).map_or(0, |details| details.priority)
}

fn open_tasks(state: &State) -> impl Iterator<Item = TaskId> {
    state.list().ledger().tasks().filter(|(_, task)| task.phase == Phase::Bidding).map(|(task, _)| task)
}

/// The first open task, by priority and then by number.
fn first_open(state: &State) -> Option<TaskId> {
    open_tasks(state).min_by_key(|task| (Reverse(priority(state, *task)), *task))
}

/// Each open task with each agent that asks in vain.
fn passed_over<R: Rules>(list: &TaskServer<R>) -> impl Iterator<Item = (TaskId, AgentId)> {
    open_tasks(list.state()).flat_map(|task| list.asking().map(move |(agent, ..)| (task, agent)))
}

fn deadline(state: &State, task: TaskId) -> u64 {
    state.details(task).map_or(0, |details| opened(details)) + WAIT
}

/// After a step that has decided on awards, no task waits although its time was over by then.
///
/// A review or an expiry can record a later time than any request tells. With `may_go_back`, a request may have set the clock back
/// since, so such a time counts only in the step that records it.
fn ends_in_time<R: Rules>(step: &Step<'_, TaskServer<R>>, may_go_back: bool) -> bool {
    let now = match step.cause {
        Cause::Event(Event::Input((_, request)))
            if matches!(request.request, task_market::Request::Ask(_)) =>
        {
            request.now
        }
        Cause::Event(_) | Cause::Restart => 0,
    };
    let latest = latest_time(step.after.state());
    let is_current = !may_go_back || latest > latest_time(step.disk);
    let now = now.max(if is_current { latest } else { latest.min(TIMES[1]) });
    let is_reminder =
        |op: &Op<_>| matches!(op, Op::<TaskServer<R>>::Output((_, it)) if matches!(it, Answer::Busy(_)));
    step.crashed
        || step.performed.iter().any(is_reminder)
        || passed_over(step.after).all(|(task, _)| now < deadline(step.after.state(), task))
}

fn is_timed<R: Rules>(node: &Cell<TaskServer<R>>) -> bool {
    passed_over(&node.machine).all(|(task, _)| {
        let until = deadline(node.machine.state(), task);
        node.timers.iter().any(|timer| matches!(timer.purpose(), Purpose::Review(due) if due <= until))
    })
}

/// While the first task may still wait for a better agent, any other one may go before it.
fn overtakes_fairly<R: Rules>(step: &Step<'_, TaskServer<R>>) -> bool {
    each_award(step, |state, task, _| {
        first_open(state).is_some_and(|first| {
            let may_wait = started(step.after.state(), task) < deadline(state, first);
            let is_of_similar_age = deadline(state, task) < deadline(state, first) + WAIT;
            may_wait || priority(state, task) == priority(state, first) && is_of_similar_age
        })
    })
}

/// Compares each winner with the agents that still ask afterwards. The agent that had the task last doesn't compete.
fn each_rival<R: Rules>(
    step: &Step<'_, TaskServer<R>>,
    is_right: fn(&State, TaskId, AgentId, AgentId) -> bool,
) -> bool {
    each_award(step, |state, task, winner| {
        let last = state.list().ledger().task(task).and_then(|task| task.award).map(|it| it.agent);
        let mut rivals = step.after.asking().map(|(rival, ..)| rival).filter(|it| Some(*it) != last);
        rivals.all(|rival| is_right(state, task, winner, rival))
    })
}

/// Judges each award of a step by the state just before it.
fn each_award<R: Rules>(
    step: &Step<'_, TaskServer<R>>,
    is_right: impl Fn(&State, TaskId, AgentId) -> bool,
) -> bool {
    let is_award = |op: &Op<TaskServer<R>>| matches!(op, Op::Write(Write::Command(Command::Award { .. })));
    let Some(last) = step.performed.iter().rposition(is_award) else { return true };
    let mut state = step.disk.clone();
    step.performed[..=last].iter().all(|op| {
        let Op::Write(write) = op else { return true };
        let mut is_fair = true;
        if let Write::Command(Command::Award { task, agent, .. }) = write {
            is_fair = is_right(&state, *task, *agent);
        }
        state.apply(write);
        is_fair
    })
}

/// With `may_lose`, a crash may have come between the end of an attempt and its lesson.
fn is_learnt(state: &State, may_lose: bool) -> bool {
    agents(state).flat_map(|agent| KINDS.map(|kind| (agent, kind))).all(|(agent, kind)| {
        let attempts = || attempts(state, agent, kind);
        let count = |outcome| attempts().filter(|it: &&Attempt| it.outcome == outcome).count() as u64;
        let (known, cost) = (state.experience(agent, kind).cloned().unwrap_or_default(), cost(state, agent));
        let agrees = |learnt: u64, recorded: u64| learnt == recorded || may_lose && learnt < recorded;
        let expired = count(Outcome::Expired);
        // A cost that comes after the expiry is still spent. It has writes of its own, which a crash can separate.
        let unreported =
            attempts().filter(|it| it.outcome == Outcome::Expired && it.cost.is_none()).count() as u64;
        let error = (known.spent.get() + cost * unreported).abs_diff(cost * known.attempts);
        let is_counted = agrees(known.done, count(Outcome::Done))
            && agrees(known.failed, count(Outcome::Failed) + expired)
            && error <= if may_lose { cost * expired } else { 0 };
        let is_estimated = known.bid.is_none_or(|bid| {
            known.cost(&bid) == cost as f64
                || !has_reported(state, agent, kind) && known.cost(&bid) == bid.cost.get() as f64
        });
        // The attempts at forgotten tasks can no longer be counted.
        is_estimated && (is_counted || state.list().tidied() > 0)
    })
}
