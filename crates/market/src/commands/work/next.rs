//! The field `next` of a program's input, which tells a model what to do with the other fields.

use std::path::Path;

use super::merge::Integration;
use super::task::Task;

/// `split_file` is where the program can leave subtasks.
pub(super) fn advice(task: &Task, integration: Option<&Integration>, split_file: Option<&Path>) -> String {
    let mut text = String::from("Do the task in `title` and `input`. Your final answer is its result.");
    text += if task.touches.is_empty() {
        " Change only the files that the task needs, in the current directory."
    } else {
        " Change only the files that match `touches`: other agents may be working on the rest."
    };
    if task.previous.is_some() {
        text += " Read `previous` first: it says how the last attempt ended, and has the end of its output.";
    }
    if !task.subtasks.is_empty() {
        text += " The task was split, and its `subtasks` have ended: check their `state`, and finish it with their `results`.";
    } else if !task.results.is_empty() {
        text += " `results` has the results of the tasks that had to be done first.";
    }
    if let Some(integration) = integration {
        text +=
            " You are in a fresh git worktree, and need not commit. When you end, your changes are merged";
        match &integration.commands.check {
            Some(check) => text += &format!(" if this check passes: `{check}`."),
            None => text += " without a check.",
        }
    }
    if let Some(file) = split_file {
        text += &format!(
            " If the task is too large, split it instead: write a JSON array of subtasks, each with a `title` and an `input`, \
             to the file `{}`, and end. The task comes back with their results.",
            file.display()
        );
        if integration.is_some() {
            text += " Your edits so far are then not passed on.";
        }
    }
    if let Some(seconds) = task.time_limit {
        text += &format!(" The attempt is stopped after {seconds} seconds.");
    }
    text + " Your lease is renewed and your result is delivered for you, so ignore `deadline` and `seconds`, and use none of \
            althing's tools or commands for that."
}
