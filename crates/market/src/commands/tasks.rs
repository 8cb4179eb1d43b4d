use althing_table::text::{escaped, one_line, shortened};
use anyhow::Result;
use axum::http::Method;
use clap::Args;

use super::{naming, print, print_json, warn};
use crate::client::Client;
use crate::json::{State, TaskRef};
use crate::payload::Payload;
use crate::service::PAGE;
use crate::wire::{Attempt, Page, TaskView};

/// Shows the list, or a task.
#[derive(Args)]
pub(crate) struct List {
    /// Show everything about the task with this number or key, with its attempts and their output. `key:2` names the key 2
    #[arg(value_parser = naming::argument, value_name = "TASK")]
    task: Option<TaskRef>,
    /// Show ended tasks, too. Without it, the table has only those that have failed, and --json has none
    #[arg(long, conflicts_with = "task")]
    all: bool,
    /// Show only tasks in these states: waiting, open, in_progress, done, cancelled, failed
    #[arg(long, conflicts_with = "task", value_delimiter = ',', value_parser = State::parse, value_name = "STATE,...")]
    state: Vec<State>,
    /// Print JSON, with a task in each line
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    client: Client,
}

impl List {
    /// Prints what the user wants to see.
    ///
    /// # Errors
    /// If the server has no answer, or there is no such task.
    pub(crate) async fn run(&self) -> Result<()> {
        if let Some(task) = &self.task {
            let task = naming::number(&self.client, task).await?;
            return print_task(
                &self.client.call(Method::GET, &format!("/v1/tasks/{task}"), None).await?,
                self.json,
            );
        }
        let (mut counts, mut shown) = (State::ALL.map(|state| (state, 0)), 0);
        for_each(&self.client, |task| {
            counts
                .iter_mut()
                .filter(|(state, _)| *state == task.summary.state)
                .for_each(|(_, count)| *count += 1);
            if !self.shows(task.summary.state) {
                return Ok(());
            }
            if shown == 0 && !self.json {
                print(&format!("{:>6}  {:<11}  TITLE", "TASK", "STATE"))?;
            }
            shown += 1;
            Ok(if self.json { print_json(&task) } else { print(&line(&task)) }?)
        })
        .await?;
        self.summarize(&counts, shown)
    }

    fn shows(&self, state: State) -> bool {
        if !self.state.is_empty() {
            return self.state.contains(&state);
        }
        self.all || !state.has_ended() || state == State::Failed && !self.json
    }

    fn summarize(&self, counts: &[(State, usize)], shown: usize) -> Result<()> {
        let total: usize = counts.iter().map(|(_, count)| count).sum();
        let failed = counts.iter().find(|(state, _)| *state == State::Failed).map_or(0, |(_, count)| *count);
        if self.json {
            if failed > 0 && self.state.is_empty() && !self.all {
                warn(&format!("{failed} of the tasks failed: --state failed shows them"));
            }
            return Ok(());
        }
        if total == 0 {
            return Ok(print(
                "The list is empty. Add a task: althing-market post --title \"Write the tests\"",
            )?);
        }
        let counts = counts
            .iter()
            .filter(|(_, count)| *count > 0)
            .map(|(state, count)| format!("{count} {}", name(*state)));
        let hidden = if shown < total && self.state.is_empty() { " (--all shows them all)" } else { "" };
        print(&format!("Tasks: {}{hidden}", counts.collect::<Vec<_>>().join(", ")))?;
        if failed > 0 {
            print(
                "See why a task failed: althing-market tasks TASK. Try again: althing-market retry --failed",
            )?;
        }
        Ok(())
    }
}

/// Reads the whole list, page by page.
pub(super) async fn for_each(client: &Client, mut visit: impl FnMut(TaskView) -> Result<()>) -> Result<()> {
    let mut after = 0;
    loop {
        let Page { tasks, .. } =
            client.call(Method::GET, &format!("/v1/tasks?after={after}&limit={PAGE}"), None).await?;
        let Some(last) = tasks.last() else { return Ok(()) };
        after = last.summary.task;
        tasks.into_iter().try_for_each(&mut visit)?;
    }
}

pub(super) fn print_task(task: &TaskView, as_json: bool) -> Result<()> {
    Ok(if as_json { print_json(task) } else { print(&describe(task)) }?)
}

pub(super) fn name(state: State) -> String {
    state.name().replace('_', " ")
}

/// A line of the table.
fn line(TaskView { summary: task, retry_at, .. }: &TaskView) -> String {
    const TITLE: usize = 40;
    let mut title: String = task.title.chars().take(TITLE).collect();
    if task.title.chars().count() > TITLE {
        title.pop();
        title.push('…');
    }
    let note = task
        .note
        .as_ref()
        .filter(|note| !note.is_empty() && (task.state == State::Failed || retry_at.is_some()));
    let remark = match (&task.why, note, &task.agent) {
        (Some(why), Some(note), _) => format!("{why} ({})", shortened(&one_line(note), 60)),
        (Some(why), None, _) => why.clone(),
        (None, _, Some(agent)) => format!("by {agent}"),
        (None, _, None) => String::new(),
    };
    let (title, remark) = (escaped(&title), escaped(&remark));
    format!("{:>6}  {:<11}  {title:<TITLE$}  {remark}", task.task, name(task.state)).trim_end().to_string()
}

/// Everything about a task.
fn describe(view: &TaskView) -> String {
    fn list<T: ToString>(items: impl IntoIterator<Item = T>) -> Option<String> {
        Some(items.into_iter().map(|item| item.to_string()).collect::<Vec<_>>().join(", "))
    }
    let task = &view.summary;
    let fields = [
        ("state", Some(name(task.state))),
        ("why", task.why.clone()),
        ("agent", list(&task.agent)),
        ("award", view.award.as_ref().map(|award| award.why.clone())),
        ("price", list(task.price)),
        ("attempt", Some(format!("{} of {}", task.attempt, task.attempts))),
        ("priority", list(Some(view.priority).filter(|priority| *priority != 0))),
        ("kind", list(&view.kind)),
        ("needs", list(&task.needs)),
        ("after", list(&task.after)),
        ("parent", list(view.parent)),
        ("subtasks", list(&view.subtasks)),
        ("touches", list(&task.touches)),
        ("price limit", list(task.price_limit)),
        ("time limit", task.time_limit.map(|limit| format!("{limit} s"))),
        ("key", list(&task.key)),
        ("posted", view.posted.clone()),
        ("started", view.started.clone()),
        ("commit", list(&view.commit)),
        ("last note", list(&task.note)),
    ];
    let fields =
        fields.into_iter().filter_map(|(name, value)| Some((name, value.filter(|it| !it.is_empty())?)));
    let fields: String = fields.map(|(name, value)| format!("\n{name:>12}: {}", escaped(&value))).collect();
    let omitted = (view.history_omitted > 0)
        .then(|| format!("({} earlier ones are no longer kept)", view.history_omitted));
    let attempts =
        omitted.into_iter().chain(view.history.iter().map(describe_attempt)).collect::<Vec<_>>().join("\n");
    let text = |payload: &Option<Payload>| {
        payload.as_ref().map(|payload| payload.json().map_or(&*payload.0, |json| json.get()).to_string())
    };
    let sections =
        [("Input", text(&view.input)), ("Attempts", Some(attempts)), ("Result", text(&view.result))];
    let sections =
        sections.into_iter().filter_map(|(name, text)| Some((name, text.filter(|it| !it.is_empty())?)));
    let sections: String = sections.map(|(name, text)| format!("\n\n{name}:\n{text}")).collect();
    format!("Task {}: {}{fields}{sections}", task.task, escaped(&task.title))
}

fn describe_attempt(attempt: &Attempt) -> String {
    let time = |time: &Option<String>| humantime::parse_rfc3339(time.as_ref()?).ok();
    let took = time(&attempt.ended)
        .zip(time(&attempt.started))
        .and_then(|(end, start)| end.duration_since(start).ok());
    let took = took.map(|took| format!(" after {:.1} s", took.as_secs_f64())).unwrap_or_default();
    let (started, outcome) =
        (attempt.started.as_deref().unwrap_or("(no time)"), format!("{:?}", attempt.outcome).to_lowercase());
    let award = attempt.award.as_ref().map(|award| award.why.as_str().into());
    let cost = attempt.cost.map(|cost| cost.to_string().into());
    let texts = [
        ("award", &award),
        ("cost", &cost),
        ("note", &attempt.note),
        ("stdout", &attempt.stdout),
        ("stderr", &attempt.stderr),
    ];
    let lines = texts.into_iter().flat_map(|(name, text)| {
        text.iter().flat_map(|text| text.lines()).map(move |line| format!("\n  {name:>6}| {line}"))
    });
    format!("{started}  {}: {outcome}{took}{}", escaped(&attempt.agent), lines.collect::<String>())
}
