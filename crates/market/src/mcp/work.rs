//! The tools of agents that work on tasks.

use std::collections::{BTreeMap, BTreeSet};
use std::num::NonZeroU32;

use althing::task_market::Text;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::list::report;
use super::outlook::Outlook;
use super::read::failures;
use super::tool::{Arguments, Reply, clamp_wait};
use super::transport::Call;
use crate::json::{Deadline, State};
use crate::payload::Payload;
use crate::service::{Offer, Problem};
use crate::wire::{Ask, Assignment, Bid, Counts, Delivery, NewTask, Page, Posted, Return, Splitting};

/// Get a task to work on. Call this when you have nothing to do, and again after each task, until all tasks have ended.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct AskForWork {
    /// A name that you keep and no other agent has, such as your role and a random number. Only needed if you have no access token.
    agent: Option<Text>,
    /// What you can do, for example `["python", "review"]`. You only get tasks that need nothing else.
    #[serde(default)]
    can: BTreeSet<Text>,
    /// What you want to be paid. The agent that asks for the least gets the task.
    #[serde(default)]
    cost: u64,
    /// Your bids for particular kinds of tasks, if they differ from `cost`.
    #[serde(default)]
    bids: Vec<KindBid>,
    /// How many seconds to wait if there is no task for you now, at most 45.
    #[serde(default = "patience")]
    wait: u64,
}

/// A bid for one kind of task.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct KindBid {
    /// The kind. A task without one has the kind `default`.
    kind: Text,
    /// What you want to be paid.
    cost: Option<u64>,
    /// Your chance of success, from 1 to 100 percent.
    #[serde(rename = "match")]
    capability_match: Option<u32>,
    /// How long you will take.
    seconds: Option<f64>,
}

fn by_kind(list: Vec<KindBid>) -> Result<BTreeMap<Text, Bid>, Problem> {
    let mut bids = BTreeMap::new();
    for KindBid { kind, cost, capability_match, seconds } in list {
        if bids.insert(kind.clone(), Bid { cost, capability_match, seconds }).is_some() {
            return Err(Problem::Invalid(format!("there are two bids for `{kind}`")));
        }
    }
    Ok(bids)
}

/// Some clients give up after half a minute.
fn patience() -> u64 {
    25
}

#[derive(Serialize, JsonSchema)]
pub(super) struct Found {
    #[serde(flatten)]
    work: Option<Assignment>,
    /// If there is no task for you: how many tasks have not ended yet.
    #[serde(skip_serializing_if = "Option::is_none")]
    unfinished: Option<usize>,
    /// If there is no task for you: how many tasks are in each state.
    #[serde(skip_serializing_if = "Option::is_none")]
    counts: Option<Counts>,
}

impl Arguments for AskForWork {
    type Output = Found;

    async fn call(self, Call { service, caller, ticket, .. }: &Call) -> Result<Reply<Found>, Problem> {
        let Self { agent, can, cost, bids, wait } = self;
        let ticket = ticket.as_ref().ok_or(Problem::Confused)?;
        let wait = clamp_wait(wait).as_secs() as u32;
        let ask = Ask {
            agent: agent.clone(),
            can,
            cost,
            capacity: NonZeroU32::MIN,
            wait,
            id: None,
            bids: by_kind(bids)?,
        };
        let offer = tokio::select! {
            biased;
            () = ticket.cancelled() => None,
            offer = service.ask_in_call(ticket.number, caller, ask.clone(), None) => Some(offer?),
        };
        let is_cancelled = offer.is_none();
        match offer {
            Some(Offer::Work(work)) => return Ok(assign(*work, agent.as_ref())),
            Some(Offer::Nothing | Offer::Pending) => {}
            // The list must know before the agent can ask again.
            None => service.hang_up(ticket.number).await,
        }
        let Page { unfinished, counts, .. } = service.list_tasks(None, 0, &[]).await?;
        let failures = failures(counts);
        let again = ask_again(agent.as_ref());
        let next = match (unfinished, &failures) {
            _ if is_cancelled => {
                &format!("This call was cancelled, and has no task. If you still want one, {again}.")
            }
            (0, None) => "No task is left, so you can stop, unless somebody still has to post some.",
            (0, Some(_)) => "No task can run, but the work is not complete. Report that before you stop.",
            _ if counts.in_progress == 0 => &Outlook::of(service, caller, &ask).await?.advice(&again),
            _ => &Outlook::Soon.advice(&again),
        };
        let next = format!("{next}{}", failures.unwrap_or_default());
        Ok(Reply::new(next, Found { work: None, unfinished: Some(unfinished), counts: Some(counts) }))
    }
}

/// The argument `agent` as `next` spells it. Models pass only the arguments that `next` names.
fn agent_argument(name: &Text) -> String {
    format!("agent {}", serde_json::json!(name))
}

/// An agent with an access token may have given no name, and then needs none.
fn ask_again(agent: Option<&Text>) -> String {
    let arguments = agent.map(|name| format!(" with {} and your other arguments", agent_argument(name)));
    format!("call ask_for_work{} as before", arguments.unwrap_or_default())
}

/// Tells an agent what to do with its task.
fn assign(work: Assignment, agent: Option<&Text>) -> Reply<Found> {
    let Assignment { task, token, .. } = work;
    let has_failed_subtask = work.subtasks.iter().any(|subtask| subtask.state != State::Done);
    let hints = [
        (
            !work.touches.is_empty(),
            " Change only the files that match `touches`: other agents may be working on the rest.",
        ),
        (
            !work.subtasks.is_empty(),
            " It was split, and its `subtasks` have ended: finish it with their `results`.",
        ),
        (has_failed_subtask, " Some subtasks have no result: see their `state` and `note`."),
        (work.previous.is_some(), " Read `previous` first: it says how the last attempt ended."),
        (
            !work.omitted_results.is_empty(),
            " Call read_task for the result of each task in `omitted_results`.",
        ),
    ];
    let hints: String = hints.iter().filter(|(applies, _)| *applies).map(|(_, hint)| *hint).collect();
    // A name can be long, and `next` is never shortened. So it has the name only once.
    let name = agent.map(|name| agent_argument(name) + ", ").unwrap_or_default();
    let same = if agent.is_some() { "agent, task and token" } else { "task and token" };
    let next = format!(
        "Do this task.{hints} If it reads or changes files in a git repository, work in the directory that `althing-market \
         worktree {task} {token}` prints: only there do you see the work of earlier tasks. Then deliver with `althing-market merge \
         {task} {token}`, which deletes that directory. Give both the options in this server's instructions. \
         For any other task, call deliver_result with \
         {name}task {task} and token {token}. Then call ask_for_work as before. If you need more time than `seconds`, call still_working \
         before they are over. If the task is too large, call split_task before you edit files. \
         If you can't do it, call give_task_back. These three need the same {same}."
    );
    Reply::new(next, Found { work: Some(work), unfinished: None, counts: None }).or_read_on(format!(
        "First read each such field: call read_task with task {task} and its name as `part`, or `history` for `previous`. \
         For `results`, read each task in `omitted_results`; the parts `after` and `subtasks` list all that have one."
    ))
}

/// Keep your task for longer. Call this before the deadline, or another agent gets the task.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct StillWorking {
    /// Your name. Only needed if you have no access token.
    agent: Option<Text>,
    /// The number of the task.
    task: u64,
    /// The token that you got with the task.
    token: u64,
}

impl Arguments for StillWorking {
    type Output = Deadline;

    async fn call(self, Call { service, caller, .. }: &Call) -> Result<Reply<Deadline>, Problem> {
        let until = service.renew(caller, self.agent, self.task, self.token).await?;
        Ok(Reply::new(
            format!(
                "Go on. The task is yours for {} more seconds, or until its time_limit if it has one.",
                until.seconds
            ),
            until,
        ))
    }
}

/// Deliver the result of your task. If you get no answer, call it again: that does no harm. If you have a worktree, run
/// `althing-market merge` instead.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct DeliverResult {
    /// Your name. Only needed if you have no access token.
    agent: Option<Text>,
    /// The number of the task.
    task: u64,
    /// The token that you got with the task.
    token: u64,
    /// What others should know: a text, or any JSON value. If it is long, save it somewhere, and say where.
    result: Payload,
    /// What the attempt has cost you, in the unit of your bids. Leave it out if you don't know.
    cost: Option<u64>,
}

#[derive(Serialize, JsonSchema)]
pub(super) struct Payment {
    /// What you are paid.
    paid: u64,
}

impl Arguments for DeliverResult {
    type Output = Payment;

    async fn call(self, Call { service, caller, .. }: &Call) -> Result<Reply<Payment>, Problem> {
        let Self { agent, task, token, result, cost } = self;
        let next = format!("The task is done. To get the next one, {}.", ask_again(agent.as_ref()));
        let delivery = Delivery { agent, token, result, stdout: None, stderr: None, cost, merge: None };
        let paid = service.deliver_result(caller, task, delivery).await?;
        Ok(Reply::new(next, Payment { paid }))
    }
}

/// Give your task back if you can't do it or have to stop. Without `failed` or `later` you decline it, and another agent can
/// have it at once.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct GiveTaskBack {
    /// Your name. Only needed if you have no access token.
    agent: Option<Text>,
    /// The number of the task.
    task: u64,
    /// The token that you got with the task.
    token: u64,
    /// Whether you have tried and failed. That uses up one of the task's attempts.
    #[serde(default)]
    failed: bool,
    /// Whether nobody should try for a while, for example because of a usage limit. That uses up no attempt.
    #[serde(default)]
    later: bool,
    /// For how many seconds nobody should try, up to a week. It implies `later`. By default, the delay doubles each time.
    retry_after: Option<u32>,
    /// Why, and what the next agent should know.
    why: Text,
    /// What the attempt has cost you, in the unit of your bids. Leave it out if you don't know.
    cost: Option<u64>,
}

#[derive(Serialize, JsonSchema)]
pub(super) struct Nothing {}

impl Arguments for GiveTaskBack {
    type Output = Nothing;

    async fn call(self, Call { service, caller, .. }: &Call) -> Result<Reply<Nothing>, Problem> {
        let Self { agent, task, token, failed, later, retry_after, why, cost } = self;
        // Some models fill in every field. Their 0 must not turn a failure into a postponement.
        let retry_after = retry_after.filter(|seconds| *seconds > 0);
        let reasons = Return { agent, token, failed, later, retry_after, why, cost, ..Return::default() };
        service.give_task_back(caller, task, reasons).await?;
        Ok(Reply::new("The task is no longer yours. Stop working on it.", Nothing {}))
    }
}

/// Split a task that you hold into subtasks, for any agent to do. You release the task. When the subtasks have ended, an agent
/// gets it again with their results. Your edits in a worktree are not passed on.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct SplitTask {
    /// Your name. Only needed if you have no access token.
    agent: Option<Text>,
    /// The number of the task.
    task: u64,
    /// The token that you got with the task.
    token: u64,
    /// The subtasks. If one is refused, nothing changes.
    tasks: Vec<NewTask>,
    /// What the agent that continues the task should know.
    #[serde(default)]
    note: Text,
    /// What the attempt has cost you, in the unit of your bids. Leave it out if you don't know.
    cost: Option<u64>,
}

impl Arguments for SplitTask {
    type Output = Posted;

    async fn call(self, Call { service, caller, .. }: &Call) -> Result<Reply<Posted>, Problem> {
        let Self { agent, task, token, tasks, note, cost } = self;
        let again = ask_again(agent.as_ref());
        let next = format!("The task is no longer yours, and waits for its subtasks. Now {again}.");
        let splitting = Splitting { agent, token, tasks, note, stdout: None, stderr: None, cost };
        let posted = service.split_task(caller, task, splitting).await?;
        Ok(report(&next, posted))
    }
}
