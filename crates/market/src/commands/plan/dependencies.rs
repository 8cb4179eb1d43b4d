//! Finds the tasks that a task names as its dependencies, as in `(depends on T002)` or `after Build the site`.

use std::collections::{BTreeMap, BTreeSet};

use althing_table::text::is_among;

use super::context;
use super::positions::Positions;
use super::tokens::{self, LABELS, NEWLINE, is_word};

/// Phrases that a dependency follows.
const PHRASES: [&str; 16] = [
    "depends on",
    "depends upon",
    "depend on",
    "dependent on",
    "depends",
    "dependency",
    "dependencies",
    "deps",
    "blocked by",
    "blocked on",
    "waits for",
    "after",
    "requires",
    "needs",
    "prerequisite",
    "prerequisites",
];
/// What may stand between two dependencies. Of a range, only the ends are read.
const SEPARATORS: &str = ", / & + - – — and to through [ ]";

/// Both are indexes of tasks.
#[derive(Clone, Copy)]
pub(super) struct Dependency {
    pub(super) task: usize,
    pub(super) on: usize,
}

/// What a task can be called.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Name {
    Number(String),
    /// The words of its title, up to the first punctuation mark.
    Title(String),
}

pub(super) fn find(positions: &Positions<'_>) -> Vec<Dependency> {
    let names_at = |line: usize| names_of(positions.lines[line]);
    let finished: BTreeSet<_> = positions.finished.iter().flat_map(|line| names_at(*line)).collect();
    let mut tasks_by_name = BTreeMap::<Name, Vec<usize>>::new();
    for (index, task) in positions.tasks.iter().enumerate() {
        for name in names_at(task.lines.start).into_iter().flat_map(Name::with_parent) {
            tasks_by_name.entry(name).or_default().push(index);
        }
    }

    let mut dependencies = Vec::new();
    for (task, position) in positions.tasks.iter().enumerate() {
        let mut names = named_in(&positions.lines[position.lines.clone()]);
        for parent in &position.parents {
            let lines = &positions.lines[parent.clone()];
            // A parent's first open step inherits the parent's dependencies, except those on the parent's own steps.
            let own = context::number(lines[0]).map_or_default(|number| format!("{number}."));
            let is_own = |name: &Name| matches!(name, Name::Number(number) if number.starts_with(&own));
            names.extend(named_in(lines).into_iter().filter(|name| !is_own(name)));
        }

        for name in names.into_iter().filter(|name| !finished.contains(name)) {
            // Lists may begin at 1 in each section. The nearest earlier task is then the likeliest.
            let namesakes = tasks_by_name.get(&name).map_or(&[][..], Vec::as_slice);
            let (earlier, later) = namesakes.split_at(namesakes.partition_point(|other| *other < task));
            let on = earlier.last().or(later.first().filter(|other| **other != task));
            dependencies.extend(on.map(|on| Dependency { task, on: *on }));
        }
    }
    dependencies
}

impl Name {
    /// The task `2.1` is also a part of task `2`.
    fn with_parent(self) -> Vec<Self> {
        match &self {
            Self::Number(number) if let Some((parent, _)) = number.split_once('.') => {
                vec![Self::Number(parent.into()), self]
            }
            Self::Number(_) | Self::Title(_) => vec![self],
        }
    }
}

/// The names of the task that begins with this line.
fn names_of(line: &str) -> Vec<Name> {
    let tokens = tokens::of(&[line]);
    let mut rest = tokens::without_marks(&tokens);
    let mut names = Vec::new();
    while let Some(number) = tokens::number(rest) {
        names.push(Name::Number(number.value));
        rest = tokens::without_marks(number.rest);
    }

    names.extend(title(rest).map(|(name, _)| name));
    names
}

/// The title with which the tokens begin, and the tokens after it.
fn title(tokens: &[String]) -> Option<(Name, &[String])> {
    let (words, rest) = tokens.split_at(tokens.iter().take_while(|token| is_word(token)).count());
    (!words.is_empty()).then(|| (Name::Title(words.join(" ")), rest))
}

/// The names that these lines give as dependencies.
fn named_in(lines: &[&str]) -> Vec<Name> {
    let tokens = tokens::of(lines);
    let lists = (0..tokens.len()).flat_map(|at| PHRASES.map(|phrase| tokens::after(&tokens[at..], phrase)));
    lists.flatten().flat_map(listed).collect()
}

/// The names with which the tokens begin: on the same line, or in a list on the next ones.
fn listed(tokens: &[String]) -> Vec<Name> {
    let mut rest = &tokens[tokens.iter().take_while(|token| is_among(token, ": \" “")).count()..];
    let is_vertical = tokens::after(tokens, ": \n").is_some();

    let mut names = Vec::new();
    while let Some((first, others)) = rest.split_first() {
        let is_paragraph_over = !names.is_empty() && tokens::after(rest, "\n \n").is_some();
        if is_paragraph_over {
            break;
        }

        if let Some(number) = tokens::number(rest) {
            // In `after 3 retries`, the number is no task.
            let ends =
                number.rest.first().is_none_or(|next| !is_word(next) || is_among(next, "and is are to"));
            if !number.is_labelled && !ends {
                break;
            }
            names.push(Name::Number(number.value));
            rest = without_remark(number.rest, is_vertical);
        } else if is_among(first, SEPARATORS) || is_among(first, LABELS) || is_vertical && first == NEWLINE {
            rest = others;
        } else if let Some((name, others)) = title(rest) {
            names.push(name);
            // After a title, the text goes on with ordinary words, unless a comma continues the list.
            let Some(others) = tokens::after(others, ",") else { break };
            rest = others;
        } else {
            break;
        }
    }
    names
}

/// Skips what explains a number, as in `Task 2 (the pages)`, or in the item `Task 2: Proofread` of a vertical list.
fn without_remark(tokens: &[String], is_vertical: bool) -> &[String] {
    let position = |end: &str| tokens.iter().position(|token| token == end);
    let length = match tokens.first().map(String::as_str) {
        Some("(") => position(")").map(|at| at + 1),
        Some(":") if is_vertical => position(NEWLINE),
        _ => Some(0),
    };
    length.map_or(&[], |length| &tokens[length..])
}
