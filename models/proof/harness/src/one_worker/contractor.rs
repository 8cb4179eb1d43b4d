//! Any step or restart of a `Contractor` that has any state of two tasks, and any floor and gaps.

use std::collections::BTreeMap;

use althing::contract_net::contractor::{Call, Config, Input, Promise, Timer, Work};
use althing::contract_net::task_map::TaskMap;
use althing::contract_net::{Contractor, Digest, Epoch, Message, Promises, Published, Round, TaskId};
use althing::outbox::Persistent;
use althing::{Event, Machine, Outbox};

use super::message::{bid, claim, has_own_numbers, message, outcome};
use super::ranges::AnyRanges;
use crate::any::{Any, Part, one_of};
use crate::ledger::positive;
use crate::ties::one_worker::contractor::{Tie, is_open};
use crate::ties::one_worker::rank;

/// Returns `None` if a constructor or the invariant refuses the inputs.
pub(crate) fn run(any: &Any) -> Option<()> {
    let manager = any.node("manager");
    let id = any.node("id");
    let config = Config::new(id, manager, positive(any, "capacity")).ok()?;
    assert!(config == config.with_rules(Published));
    let task = TaskId::new(any.number("task"));
    let other = Some(TaskId::new(any.number("other-task"))).filter(|other| *other != task)?;
    let tasks = [(task, Part(any, "")), (other, Part(any, "other-"))];
    let mut disk = Promises { tasks: BTreeMap::new(), dropped: AnyRanges::new(task, any)? };
    for (task, any) in tasks.iter().filter(|(_, any)| any.flag("has-promise")) {
        disk.tasks.insert(*task, promise(any)?);
    }
    let old_resumptions = resumptions(&disk, task);
    let mut out = Outbox::new();
    let recorder = &mut Any { ..*any };
    let (tie, after) = if any.flag("restarts") {
        let tie = Tie::begin(id, manager, task, disk.clone(), None, recorder);
        (tie, Contractor::restart(config, disk, &mut out))
    } else {
        let promises = Persistent::restored(disk.clone());
        let mut contractor = Contractor { config, promises, calls: TaskMap::new(), works: TaskMap::new() };
        for (task, any) in &tasks {
            add_memory(&mut contractor, *task, any)?;
        }
        let subject = tasks[usize::from(any.flag("is-about-other"))].0;
        let event = event(subject, any);
        if subject != task && matches!(&event, Event::Message { message, .. } if has_own_numbers(message)) {
            return None;
        }
        let mut tie = Tie::begin(id, manager, task, disk, contractor.work(task).copied(), recorder);
        tie.receive(&event);
        contractor.step(event, &mut out);
        (tie, contractor)
    };
    tie.finish(out.drain(), &after);
    assert!(*after.config() == config && meets_invariant(&after, task));

    // Only the first restart resumes an award. A disk of an older release may count more resumptions.
    assert!(resumptions(after.promises(), task) <= old_resumptions.max(1));
    Some(())
}

fn resumptions(promises: &Promises, task: TaskId) -> u32 {
    promises.get(task).map_or_default(|promise| promise.start)
}

/// A restart establishes this for each task, and each step keeps it. [`run`] can begin with every state that meets it.
fn meets_invariant(contractor: &Contractor, task: TaskId) -> bool {
    let Some(&Work { epoch, executing, granted, pending, latest, stopping }) = contractor.work(task) else {
        return true;
    };
    let Some(promise) = contractor.promises().get(task) else { return false };
    let may_stop =
        !executing & granted.is_none() & pending.is_none() & (epoch.get() > 0) & (epoch <= promise.fence);
    let may_hold = (epoch == promise.fence)
        & is_open(promise)
        & (latest.start == promise.start)
        & (rank(latest) > 0)
        & (executing == granted.is_some())
        & (executing == (rank(granted) > 0))
        & (rank(granted) <= rank(latest))
        & (pending.is_none() | (rank(pending) == rank(latest)) & (rank(granted) < rank(latest)));
    stopping & may_stop | !stopping & may_hold
}

/// The tie shows that no write stores the epoch 0.
fn promise(any: &Part<'_>) -> Option<Promise> {
    Some(Promise {
        fence: Some(Epoch::new(any.number("fence"))).filter(|fence| fence.get() > 0)?,
        idempotent: any.flag("idempotent"),
        start: any.small_number("start"),
        outcome: any.flag("has-outcome").then_some(outcome(any)),
        settled: any.flag("settled"),
    })
}

fn add_memory(contractor: &mut Contractor, task: TaskId, any: &Part<'_>) -> Option<()> {
    if any.flag("has-work") {
        let work = Work {
            epoch: Epoch::new(any.number("epoch")),
            executing: any.flag("executing"),
            granted: any.flag("is-granted").then_some(claim(any, "granted")),
            pending: any.flag("is-pending").then_some(claim(any, "pending")),
            latest: claim(any, "latest"),
            stopping: any.flag("stopping"),
        };
        contractor.works.insert(task, work);
        meets_invariant(contractor, task).then_some(())?;
    }
    if any.flag("has-call") {
        let call = Call {
            round: Round::new(any.small_number("round")),
            idempotent: any.flag("call-idempotent"),
            bid: any.flag("has-bid").then_some(bid(any)),
        };
        contractor.calls.insert(task, call);
    }
    Some(())
}

fn event(task: TaskId, any: &Any) -> Event<Contractor> {
    let from = any.node("from");
    let part = &Part(any, "event-");
    let round = Round::new(part.small_number("round"));
    let epoch = Epoch::new(part.number("epoch"));
    let result = Digest::new(part.number("result"));
    let claim = claim(part, "claim");
    let bid = bid(part);
    let placeholder = Message::Cancel { task, epoch };
    let mut event = one_of!(
        any.choice("event"),
        [
            (Event::Message { from, message: placeholder }),
            (Event::Timer(Timer::Bid(task))),
            (Event::Timer(Timer::Claim(task))),
            (Event::Timer(Timer::Lease(task, claim))),
            (Event::Timer(Timer::Report(task))),
            (Event::Input(Input::Bid { task, round, bid })),
            (Event::Input(Input::Pass { task, round })),
            (Event::Input(Input::Finished { task, epoch, result })),
            (Event::Input(Input::Failed { task, epoch })),
        ]
    );
    // Choosing the message earlier would multiply the paths of the other events.
    if let Event::Message { message: placeholder, .. } = &mut event {
        *placeholder = message(task, any);
    }
    event
}
