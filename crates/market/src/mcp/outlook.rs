//! Tells an agent that got no task whether to ask again. Each call of a model costs money, so it must not ask for ever.

use althing::task_market::Text;
use althing::task_market::server::{DEFAULT_KIND, Outcome};

use super::shorten::abbreviate;
use crate::json::State;
use crate::service::{Caller, PAGE, Problem, Service};
use crate::wire::{Ask, Attempt, Page, TaskView};

/// The advice becomes the answer's field `next`, which is never shortened. So it quotes only this much of a capability's name.
const MAX_NAME_BYTES: usize = 100;

/// What an agent can expect, unless somebody posts, edits or retries a task.
pub(super) enum Outlook {
    /// A task in progress or the end of a delay may bring the agent work. This is also the answer if no obstacle is known.
    Soon,
    /// No task is in progress, and the agent can get work only after other agents have done theirs. They may be just between two
    /// tasks, or they may never come. The text says why one of the open tasks is not for this agent.
    AfterOthers(String),
    /// No task is in progress, none of the unfinished ones suits the agent, and it has declined one. The text names that task.
    Never(String),
}

impl Outlook {
    /// Reads one page of tasks, so that the cost does not grow with the list.
    pub(super) async fn of(service: &Service, caller: &Caller, ask: &Ask) -> Result<Self, Problem> {
        let agent = caller.agent(ask.agent.clone())?;
        let states = [State::Open, State::Waiting];
        let Page { tasks, unfinished, counts, .. } =
            service.list_tasks_as(TaskView::all_with_history, None, PAGE, &states).await?;
        if counts.in_progress > 0 {
            return Ok(Self::Soon);
        }

        let open = || tasks.iter().filter(|task| task.summary.state == State::Open);
        let suits = |task: &TaskView| obstacle(task, &agent, ask).is_none();
        let Some(why) = open().find_map(|task| obstacle(task, &agent, ask)) else { return Ok(Self::Soon) };

        // This is certain only if the page holds all unfinished tasks.
        if tasks.len() == unfinished && !tasks.iter().any(suits) {
            // A planner or a reviewer may still come, and post tasks for this agent. But an agent that has declined a task
            // would get that one again and again while it waits.
            let declined = open().find(|task| has_declined(task, &agent));
            return Ok(declined
                .and_then(|task| obstacle(task, &agent, ask))
                .map_or(Self::AfterOthers(why), Self::Never));
        }

        // No agent can take a task during the delay after a failure, so that does not show that the others have gone.
        let is_delayed = |task: &TaskView| task.retry_at.is_some() && declines(task).next().is_none();
        Ok(if open().any(|task| suits(task) || is_delayed(task)) {
            Self::Soon
        } else {
            Self::AfterOthers(why)
        })
    }

    /// `again` says how to repeat the request.
    pub(super) fn advice(&self, again: &str) -> String {
        match self {
            Self::Soon => format!(
                "There is no task for you now. There may be one soon, so {again}. To see why tasks wait, call list_tasks."
            ),
            Self::AfterOthers(why) => format!(
                "There is no task for you now, and none is in progress. The open tasks need other agents: {why}. Your turn may \
                 come after them, so {again}. If you get this answer ten times in a row with the same `counts`, report that \
                 and stop. If your `can` or `cost` was wrong, correct it."
            ),
            Self::Never(why) => format!(
                "No task is in progress, and none of the unfinished ones is for you: {why}. Report that the work is not complete, \
                 and stop. Only if your `can` or `cost` was wrong, correct it and {again}."
            ),
        }
    }
}

/// Why this agent cannot have the task, even when its turn has come.
/// The text says "task #1", because our advice writes "task 1" only where the agent should pass that as an argument.
fn obstacle(task: &TaskView, agent: &Text, ask: &Ask) -> Option<String> {
    let number = task.summary.task;
    if let Some(missing) = task.summary.needs.difference(&ask.can).next() {
        let missing = abbreviate(missing, MAX_NAME_BYTES);
        return Some(format!("task #{number} needs `{missing}`, which is not in your `can`"));
    }

    let bid = ask.bids.get(task.kind.as_deref().unwrap_or(DEFAULT_KIND));
    let cost = bid.and_then(|bid| bid.cost).unwrap_or(ask.cost);
    if task.summary.price_limit.is_some_and(|limit| cost > limit) {
        return Some(format!("you ask for more than the price limit of task #{number}"));
    }

    // The task would come back after a delay, only to be declined again.
    has_declined(task, agent).then(|| format!("you have declined task #{number}"))
}

fn has_declined(task: &TaskView, agent: &Text) -> bool {
    declines(task).any(|attempt| attempt.agent == *agent)
}

/// The declines since the last time that an agent tried the task.
fn declines(task: &TaskView) -> impl Iterator<Item = &Attempt> {
    task.history.iter().rev().take_while(|attempt| attempt.outcome == Outcome::Declined)
}
