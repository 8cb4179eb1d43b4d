//! Finds the lines and the section of each task in a Markdown plan.

use std::mem;
use std::ops::Range;

use super::context::{PARENT, number};
use super::markdown::{CHECKED, Fate, NO_TASK, OUTSIDE, Piece};

pub(super) struct Positions<'a> {
    /// The whole plan.
    pub(super) lines: &'a [&'a str],
    pub(super) tasks: Vec<Position>,
    /// The first line of each task that is checked off.
    pub(super) finished: Vec<usize>,
    /// Whether the tasks are headings, and not list items.
    pub(super) are_headings: bool,
}

pub(super) struct Position {
    pub(super) lines: Range<usize>,
    /// The lines of each numbered parent, such as `2.`, for which this task is the first open step.
    pub(super) parents: Vec<Range<usize>>,
    /// The line at which its section begins. It never decreases from one task to the next.
    pub(super) section: usize,
}

impl<'a> Positions<'a> {
    /// A section begins at each heading, label or rule that is not part of a task.
    pub(super) fn new(lines: &'a [&'a str], pieces: &[Piece<'_>], are_headings: bool) -> Self {
        let mut tasks = Vec::new();
        let mut finished = Vec::new();
        let mut parents = Vec::new();
        let mut section = 0;
        for piece in pieces {
            match &piece.fate {
                Fate::Task(_) => {
                    tasks.push(Position {
                        lines: piece.lines.clone(),
                        parents: mem::take(&mut parents),
                        section,
                    });
                }
                Fate::Skipped(why) if why == PARENT => parents.push(piece.lines.clone()),
                Fate::Skipped(why) if why == OUTSIDE || why == NO_TASK => section = piece.lines.start,
                Fate::Skipped(why) if why.starts_with(CHECKED) => finished.push(piece.lines.start),
                Fate::Skipped(_) => {}
            }
        }

        for section in tasks.chunk_by_mut(|one, next| one.section == next.section) {
            divide_by_numbers(lines, section);
        }
        Self { lines, tasks, finished, are_headings }
    }

    pub(super) fn has_sections(&self) -> bool {
        self.second_section().is_some()
    }

    /// The line at which the second section with tasks begins.
    pub(super) fn second_section(&self) -> Option<usize> {
        let first = self.tasks.first()?.section;
        self.tasks.iter().map(|task| task.section).find(|section| *section != first)
    }
}

/// Numbers such as `1.1`, `1.2` and `2.1` make sections without headings: a new first part begins one.
fn divide_by_numbers(lines: &[&str], tasks: &mut [Position]) {
    let numbers: Vec<_> = tasks.iter().map(|task| number(lines[task.lines.start])).collect();
    if !numbers.iter().flatten().any(|number| number.contains('.')) {
        return;
    }

    let mut current = None;
    let mut section = None;
    for (task, number) in tasks.iter_mut().zip(&numbers) {
        let first_part = number.as_ref().and_then(|number| number.split('.').next());
        if current.zip(first_part).is_some_and(|(current, next)| current != next) {
            section = Some(task.lines.start);
        }
        current = first_part.or(current);
        task.section = section.unwrap_or(task.section);
    }
}
