//! The invariants of restores and limits, and their witnesses. They count the bytes themselves.

use althing::contract_net::ledger::{Phase, Task};
use althing::observe::{Cause, Step};
use althing::task_market::server::{Limits, Pause};
use althing::task_market::{Answer, Rules, TaskList, Text};
use althing::{Event, Op};

use althing_check::Cluster;

use super::machine::{Input, OTHER_REQUEST, Single, Told};
use super::{Bounds, LONGEST_TEXT, limits};

type Holds<R> = fn(&Single<R>) -> bool;

pub(super) fn add<R: Rules>(mut cluster: Cluster<Single<R>>, bounds: &Bounds) -> Cluster<Single<R>> {
    let limits = limits(bounds);
    if bounds.restores > 0 {
        cluster =
            cluster.each_step("OldTokensVoid", old_tokens_void).each_step("RestoreKeeps", restore_keeps);
    }
    if bounds.room > 0 {
        cluster = cluster
            .each_node("BytesBounded", move |node| bytes_bounded(&node.machine, limits))
            .each_step("FullListDrains", move |step| {
                is_report_taken(step) && is_work_awarded(step.after, limits)
            });
    }
    for (name, holds) in witnesses(bounds) {
        cluster = cluster.sometimes(name, move |view| view.machines().any(holds));
    }
    cluster
}

fn list<R: Rules>(single: &Single<R>) -> &TaskList {
    single.server.state().list()
}

fn tasks(list: &TaskList, phase: Phase) -> impl Iterator<Item = &Task> {
    list.ledger().tasks().map(|(_, task)| task).filter(move |task| task.phase == phase)
}

/// The award that this step reports about, and the answer.
fn report<R: Rules>(step: &Step<'_, Single<R>>) -> Option<(Told, Answer)> {
    let Cause::Event(Event::Input(Input::Report(place, _))) = step.cause else { return None };
    let answer = step.performed.iter().find_map(|op| match op {
        Op::Output((OTHER_REQUEST, answer)) => Some(answer.clone()),
        _ => None,
    });
    step.before.outside.award(*place).zip(answer)
}

fn old_tokens_void<R: Rules>(step: &Step<'_, Single<R>>) -> bool {
    report(step).is_none_or(|(award, answer)| {
        award.restores == step.before.outside.restores
            || (!matches!(answer, Answer::Renewed { .. })
                && step.before.server.state() == step.after.server.state())
    })
}

fn restore_keeps<R: Rules>(step: &Step<'_, Single<R>>) -> bool {
    let (Cause::Event(Event::Input(Input::Restore)), Some(backup)) =
        (&step.cause, &step.before.outside.backup)
    else {
        return true;
    };
    let (before, after) = (backup.list(), list(step.after));
    let is_open = |task: &Task| matches!(task.phase, Phase::Awarded | Phase::Bidding);
    let earnings =
        |list: &TaskList| Vec::from_iter(list.ledger().agents().map(|(id, it)| (id, it.done, it.earned)));
    earnings(before) == earnings(after)
        && before.ledger().tasks().all(|(task, was)| {
            let result = |list: &TaskList| list.entry(task).map(|entry| entry.result.clone());
            after.ledger().task(task).is_some_and(|is| {
                is.round == was.round && (is.phase == was.phase || is_open(is) && is_open(was))
            }) && result(before) == result(after)
        })
}

/// The bytes of the tasks, the results and the agents. The model's tasks have no other texts.
fn count(list: &TaskList) -> [u64; 3] {
    let length = |text: &Option<Text>| text.as_ref().map_or(0, |text| text.len() as u64);
    let entries = || list.ledger().tasks().filter_map(|(task, _)| list.entry(task));
    let agents = list.ledger().agents().filter_map(|(agent, _)| list.can(agent));
    [
        entries().map(|entry| 2_048 + length(&entry.note).saturating_sub(256)).sum(),
        entries().map(|entry| length(&entry.result)).sum(),
        agents.map(|can| 1_538 + 641 * can.len() as u64).sum(),
    ]
}

fn bytes_bounded<R: Rules>(single: &Single<R>, limits: Limits) -> bool {
    let ([tasks, results, agents], usage) = (count(list(single)), single.server.usage());
    tasks <= limits.bytes
        && results < limits.bytes + LONGEST_TEXT as u64
        && agents <= limits.agent_bytes
        && [usage.tasks, usage.results, usage.agents] == [tasks, results, agents]
}

fn is_report_taken<R: Rules>(step: &Step<'_, Single<R>>) -> bool {
    report(step).is_none_or(|(award, answer)| {
        let task = list(step.before).ledger().task(award.task);
        let is_in_force = task.is_some_and(|task| task.phase == Phase::Awarded && task.epoch == award.epoch);
        !is_in_force || !matches!(answer, Answer::Refused(_))
    })
}

/// An agent waits for an open task only if the results take all their room, or during the delay after a failure.
fn is_work_awarded<R: Rules>(single: &Single<R>, limits: Limits) -> bool {
    let reserved = tasks(list(single), Phase::Awarded).count() * LONGEST_TEXT;
    let pause = |task| single.server.state().details(task)?.pause.as_ref();
    let mut open = list(single).ledger().tasks().filter(|(_, task)| task.phase == Phase::Bidding);
    single.server.asking().next().is_none()
        || open.all(|(task, _)| matches!(pause(task), Some(Pause::Backoff(_))))
        || count(list(single))[1] + reserved as u64 >= limits.bytes
}

fn is_over_limit<R: Rules>(single: &Single<R>) -> bool {
    count(list(single)).iter().sum::<u64>() > single.server.usage().limits.bytes
}

/// Whether an award in force has an earlier one for its task, from before this many restores.
fn is_awarded_again<R: Rules>(single: &Single<R>, restores: u8) -> bool {
    let mut earlier = single.outside.awards.iter().filter(|award| award.restores + 1 == restores);
    single.outside.restores == restores
        && earlier
            .any(|award| list(single).ledger().task(award.task).is_some_and(|it| it.phase == Phase::Awarded))
}

/// Situations that must occur, or the invariants would say little.
fn witnesses<R: Rules>(bounds: &Bounds) -> impl Iterator<Item = (&'static str, Holds<R>)> + use<R> {
    let (restores, is_filled) = (bounds.restores, bounds.room > 0 && bounds.tasks >= bounds.room);
    let witnesses: [(_, _, Holds<R>); 5] = [
        ("a task is in progress again after a restore", restores > 0, |it| is_awarded_again(it, 1)),
        ("a task is in progress again after a second restore", restores > 1, |it| is_awarded_again(it, 2)),
        ("a restore has ended an award", restores > 0, |it| {
            let backup = it.outside.backup.as_ref().filter(|_| it.outside.restores > 0);
            backup.is_some_and(|backup| tasks(backup.list(), Phase::Awarded).next().is_some())
        }),
        ("a task is in progress in a list above its limit", is_filled, |it| {
            is_over_limit(it) && tasks(list(it), Phase::Awarded).next().is_some()
        }),
        ("an agent waits for room for a result", is_filled && bounds.room > 1, |it| {
            it.server.asking().next().is_some() && tasks(list(it), Phase::Bidding).next().is_some()
        }),
    ];
    witnesses.into_iter().filter(|(_, is_possible, _)| *is_possible).map(|(name, _, holds)| (name, holds))
}
