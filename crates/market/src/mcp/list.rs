//! The tools that add and change tasks.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::tool::{Arguments, Reply, invalid};
use super::transport::Call;
use crate::json::State;
use crate::service::Problem;
use crate::wire::{Changes, NewTask, Posted};

/// Add tasks to the list, for any agent to do. Set `after` if something else must be done first, and `touches` if a task changes
/// files that others may change, too. To break up a task that you hold, call split_task instead.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct PostTasks {
    /// The tasks, in any order. If one is refused, none is added.
    tasks: Vec<NewTask>,
}

impl Arguments for PostTasks {
    type Output = Posted;

    async fn call(self, call: &Call) -> Result<Reply<Posted>, Problem> {
        let posted = call.service.post_tasks(self.tasks).await?;
        Ok(report("Agents get these tasks with ask_for_work. To wait for results, call read_task.", posted))
    }
}

/// Tells the poster which tasks were not added.
pub(super) fn report(next: &str, mut posted: Posted) -> Reply<Posted> {
    if posted.known.is_empty() {
        return Reply::new(next, posted);
    }
    let needs_attention = |state| matches!(state, State::Failed | State::Cancelled);
    let differing = posted.known.iter().filter(|known| known.differs).count();
    let ended = posted.known.iter().filter(|known| needs_attention(known.state)).count();
    let mut text = format!(
        "{} of these tasks were not added, because their keys are in use already (see `known`). ",
        posted.known.len()
    );
    if differing > 0 {
        text += &format!(
            "For {differing} of them, the task in the list has other content. Post new work under a new key, or call edit_task. "
        );
    }
    if ended > 0 {
        text += &format!(
            "{ended} of them have failed or were cancelled. To run one again, call edit_task with `retry`. "
        );
    }
    // A shortened answer keeps the first ones.
    posted.known.sort_by_key(|known| !known.differs && !needs_attention(known.state));
    let read_on = "Call list_tasks to see all tasks. For the rest of `known`, post the tasks that have keys again, fewer at a time.";
    Reply::new(text + next, posted).or_read_on(read_on.into())
}

/// Edit a task that is neither in progress nor done, retry a failed or cancelled one, or both. If the server has access tokens,
/// this needs a manager's.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct EditTask {
    /// The number of the task.
    task: u64,
    /// New values. A field that is left out or null stays as it is.
    changes: Option<Changes>,
    /// The limits to remove.
    #[serde(default)]
    remove: Vec<Limit>,
    /// Whether to revive the task, and the tasks that have failed because of it. If it only waits for its next attempt, this
    /// ends the delay.
    #[serde(default)]
    retry: bool,
}

#[derive(Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
enum Limit {
    PriceLimit,
    TimeLimit,
}

#[derive(Serialize, JsonSchema)]
pub(super) struct Edited {
    /// The tasks that had ended, and can run again.
    revived: Vec<u64>,
}

impl Arguments for EditTask {
    type Output = Edited;

    async fn call(self, Call { service, caller, .. }: &Call) -> Result<Reply<Edited>, Problem> {
        let Self { task, changes, remove, retry } = self;
        let mut changes = changes.unwrap_or_default();
        // Some models send `null` for every field that they don't mean.
        changes.input.take_if(|input| input.json().is_some_and(|json| json.get() == "null"));
        for limit in remove {
            match limit {
                Limit::PriceLimit => changes.price_limit = Some(None),
                Limit::TimeLimit => changes.time_limit = Some(None),
            }
        }
        let is_edit = serde_json::to_string(&changes).is_ok_and(|json| json != "{}");
        if !is_edit && !retry {
            return Err(invalid("there is nothing to do: set `changes`, `remove` or `retry`"));
        }
        let (mut next, mut revived) = (Vec::new(), Vec::new());
        if is_edit {
            let state = service.edit_task(caller, task, changes).await?.summary.state;
            next.push("The task is changed.");
            next.extend((state.has_ended() && !retry).then_some("To run it again, set `retry`."));
        }
        if retry {
            revived = service.retry_task(caller, task).await.map_err(|problem| match is_edit {
                true => invalid(format!("the task is changed, but not retried: {problem}")),
                false => problem,
            })?;
            next.push(match revived.is_empty() {
                true => "The task had not ended, and has no delay now.",
                false => "Agents get the revived tasks with ask_for_work.",
            });
        }
        Ok(Reply::new(next.join(" "), Edited { revived }))
    }
}
