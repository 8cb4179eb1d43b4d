//! Finds what a task needs from the lines above it: a heading that names its file, and the numbered item that it is a step of.

use std::ops::Range;

use althing_table::text::{is_among, normalised};

use super::lists::{begins_with_path, is_label};
use super::markdown::{Fate, OUTSIDE, Piece};
use super::marks;
use super::outline::{BULLETS, Block};

pub(super) const PARENT: &str = "its steps are the tasks, and have it in their input";

/// Marks a parent such as `1.` as skipped if its steps, such as `1.1`, are tasks. Returns, for each piece, the lines to put
/// before its input.
pub(super) fn assign(
    lines: &[&str],
    blocks: &[Block<'_>],
    pieces: &mut [Piece<'_>],
) -> Vec<Vec<Range<usize>>> {
    let mut headings =
        blocks.iter().filter_map(|block| Some((block.lines.start, block.heading()?.level))).peekable();
    let mut open: Vec<(usize, usize)> = Vec::new();
    let mut label = None;
    let mut parents: Vec<(String, usize)> = Vec::new();
    let mut contexts = Vec::new();
    for index in 0..pieces.len() {
        let range = pieces[index].lines.clone();
        while let Some((line, level)) = headings.next_if(|(line, _)| *line <= range.start) {
            open.retain(|(_, outer)| *outer < level);
            open.push((line, level));
            label = None;
        }
        if pieces[index].fate == Fate::Skipped(OUTSIDE.into()) {
            let last = range.rev().find(|line| !lines[*line].trim().is_empty());
            label = last.map_or(label, |line| is_label(lines[line]).then_some(line));
            contexts.push(Vec::new());
            continue;
        }
        let number = number(lines[range.start]);
        parents.retain(|(parent, _)| {
            number.as_ref().is_some_and(|number| number.starts_with(&format!("{parent}.")))
        });
        let above = open.iter().map(|(line, _)| *line).chain(label);
        let files = above.filter(|line| *line != range.start && names_file(lines[*line]));
        let mut context: Vec<_> = files.map(|line| line..line + 1).collect();
        if matches!(pieces[index].fate, Fate::Task(_)) {
            for (_, parent) in &parents {
                pieces[*parent].fate = Fate::Skipped(PARENT.into());
                context.retain(|file| file.start != pieces[*parent].lines.start);
                context.push(pieces[*parent].lines.clone());
            }
            // An item is a parent only if its `.1` comes next. Otherwise, `2.5 GB of logs` after `2.` would be a step.
            let next = pieces.get(index + 1).and_then(|next| self::number(lines[next.lines.start]));
            parents.extend(number.filter(|own| next == Some(format!("{own}.1"))).map(|own| (own, index)));
        }
        contexts.push(context);
    }
    contexts
}

/// The text of a heading, a label or an item, without its marks.
pub(super) fn plain(line: &str) -> String {
    let text = line.trim().trim_start_matches('#');
    marks::title(
        text.strip_prefix(BULLETS)
            .filter(|rest| rest.starts_with(char::is_whitespace))
            .unwrap_or(text)
            .trim(),
    )
}

/// The number in a title such as `1. Tax`, `1.2 Show it` or `Task 1.2: Show it`.
pub(super) fn number(line: &str) -> Option<String> {
    let title = plain(&normalised(line));
    // Some tools mark an optional step with `[ ]*`.
    let title = title.trim_start_matches(['*', ' ']);
    let title = ["Task ", "Step ", "T"].iter().find_map(|label| title.strip_prefix(label)).unwrap_or(title);
    let number = title.split_whitespace().next()?.trim_end_matches(['.', ':', ')']);
    let number = number.strip_suffix(".0").unwrap_or(number);
    number.split('.').all(|part| part.parse::<u32>().is_ok()).then(|| number.into())
}

/// Whether the line has a path or backticks. A title such as `# TODO.md` does not count, because it names the plan itself.
fn names_file(line: &str) -> bool {
    let is_own_name = line.strip_prefix("# ").is_some_and(|title| title.trim_end().ends_with(".md"));
    let is_file = |word: &str| {
        begins_with_path(word)
            || word.starts_with('.') && word.contains(char::is_alphabetic)
            || is_among(word, "Makefile Dockerfile")
    };
    !is_own_name && (line.trim_start_matches("```").contains('`') || line.split([' ', '(', ')']).any(is_file))
}
