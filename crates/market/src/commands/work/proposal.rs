//! Describes an attempt's work: its commit messages, and what a reviewer should know about it.

use std::path::Path;

use althing::task_market::touches::overlap;
use althing_table::text::{escaped, escaped_lines, shortened};
use anyhow::Result;
use serde_json::Value;

use super::check::{Commands, path_of};
use super::git::{Change, Repository, Snapshot, Worktree, listed};
use super::streams::Output;
use crate::json::Task;

const MAX_SUMMARY_CHARS: usize = 2_000;

/// Work that is ready to be merged.
pub(super) struct Proposal {
    pub(super) commit: String,
    /// The message of a commit with all of the work.
    pub(super) work_message: String,
    /// The message of its merge.
    pub(super) message: String,
    pub(super) is_empty: bool,
    pub(super) remarks: String,
    /// The check's scripts that it changes, although its task doesn't touch them.
    pub(super) rewritten: Vec<String>,
}

impl Proposal {
    pub(super) async fn new(
        repository: &Repository,
        commands: &Commands,
        (worktree, snapshot): (&Worktree, &Snapshot),
        task: &Task,
        output: &Output,
    ) -> Result<Self> {
        let subject = format!("{}: {}", task.task, escaped(&task.title));
        let summary = summary(output);
        let agent = format!("Althing-Agent: {}", escaped(task.agent.as_deref().unwrap_or_default()));
        let work_message = format!("Task {subject}\n\n{summary}{agent}");
        let commit = repository.work(worktree, snapshot, &work_message).await?;
        worktree.refuse_soft_resets(&commit).await?;
        let changes = repository.review(worktree, &commit).await?;

        let prefix = repository.prefix();
        let is_outside = |change: &&Change| !is_touched(task, prefix, &change.path);
        let is_script = |change: &&Change| commands.scripts().any(|it| path_of(it, prefix) == change.path);
        let is_mentioned =
            |change: &&Change| commands.mentions().any(|it| path_of(it, prefix) == change.path);
        let outside = changes.iter().filter(|it| !task.touches.is_empty() && is_outside(it));
        let forced =
            if changes.iter().any(Change::is_addition) { worktree.forced_files().await? } else { Vec::new() };
        let is_forced = |change: &&Change| change.is_addition() && forced.contains(&change.path);
        let remarks = [
            changes.is_empty().then(|| "it changed nothing".into()),
            remark("it changed files that the check uses", changes.iter().filter(is_mentioned)),
            remark("it changed files outside its touches", outside),
            remark("it added files that git ignores", changes.iter().filter(is_forced)),
            snapshot.leftovers(),
        ];
        let remarks = escaped(&remarks.into_iter().flatten().collect::<Vec<_>>().join("; "));
        let note = if remarks.is_empty() { String::new() } else { format!("Althing-Note: {remarks}\n") };
        let rewritten = changes.iter().filter(|it| !it.is_addition() && is_script(it) && is_outside(it));
        Ok(Self {
            commit,
            work_message,
            message: format!("Merge task {subject}\n\n{summary}{note}{agent}\nAlthing-Task: {}", task.task),
            is_empty: changes.is_empty(),
            remarks,
            rewritten: rewritten.map(|it| it.path.to_string_lossy().into()).collect(),
        })
    }
}

/// A task's names may be relative to the top of the repository, or to the worker's directory.
fn is_touched(task: &Task, prefix: &Path, file: &Path) -> bool {
    let mut names = [file].into_iter().chain(file.strip_prefix(prefix).ok());
    names.any(|name| task.touches.iter().any(|touched| covers(touched, &name.to_string_lossy())))
}

/// A name without an extension could be a folder, and so overlaps `*.rs`. A file in such a folder does not.
fn covers(touched: &str, file: &str) -> bool {
    overlap(touched, &format!("{file}/althing.probe"))
}

fn remark<'a>(text: &str, changes: impl Iterator<Item = &'a Change>) -> Option<String> {
    let files = listed(changes.map(|change| &change.path));
    (!files.is_empty()).then(|| format!("{text}: {files}"))
}

/// The agent's output as a paragraph, or nothing. If it is a JSON object, its `summary`, `result` or `response` is preferred.
fn summary(output: &Output) -> String {
    let text = String::from_utf8_lossy(&output.start);
    let json: Value = serde_json::from_str(&text).unwrap_or_default();
    let text = [&json["summary"], &json["result"], &json["response"], &json]
        .into_iter()
        .find_map(Value::as_str)
        .unwrap_or(&text)
        .trim();
    if text.is_empty() {
        return String::new();
    }
    // No line of the output may pass for one of our trailers.
    let indent = |line: &str| format!("{}{line}\n", if line.starts_with("Althing-") { "> " } else { "" });
    escaped_lines(&shortened(text, MAX_SUMMARY_CHARS).lines().map(indent).collect::<String>()) + "\n"
}
