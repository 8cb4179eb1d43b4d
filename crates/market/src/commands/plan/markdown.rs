//! Reads a plan in Markdown: a list item or a heading is a title, and the text below it is the input.

use std::ops::Range;

use althing_table::text::quoted;
use anyhow::{Context, Result, ensure};
use serde_json::Value;

use super::marks::{self, Checkbox};
use super::order::{self, Order};
use super::positions::Positions;
use super::sections::Section;
use super::{Plan, context, headings, lists, outline, place};
use crate::service::check_task;
use crate::wire::{Changes, NewTask};

pub(super) const OUTSIDE: &str = "not part of a task";
pub(super) const NO_TASK: &str = "its heading names no task";
pub(super) const CHECKED: &str = "checked off";

/// Lines that are posted or left out together.
pub(super) struct Piece<'a> {
    pub(super) lines: Range<usize>,
    pub(super) fate: Fate<'a>,
}

#[derive(PartialEq, Eq)]
pub(super) enum Fate<'a> {
    /// Has the first line, without its bullet or the marks of a heading.
    Task(&'a str),
    /// Left out for this reason.
    Skipped(String),
}

impl Fate<'_> {
    pub(super) fn under(section: Section<'_>) -> Self {
        Self::Skipped(format!("under {}", quoted(section.name)))
    }
}

pub(super) fn parse(text: &str, order: Option<Order>) -> Result<Plan> {
    let text = text.replace("\r\n", "\n");
    let lines: Vec<_> = text.split(['\n', '\r']).collect();
    let blocks = outline::blocks(&lines);
    let headings = headings::pieces(&lines, &blocks)?;
    let are_headings = headings.is_some();
    let mut pieces = match headings {
        Some(pieces) => pieces,
        None => lists::pieces(&lines, &blocks)?,
    };
    pieces.retain(|piece| !piece.lines.is_empty());
    let contexts = context::assign(&lines, &blocks, &mut pieces);
    let positions = Positions::new(&lines, &pieces, are_headings);
    // A heading that goes into an input is not reported as skipped.
    let mut unused = lines.clone();
    for (piece, context) in pieces.iter().zip(&contexts) {
        let is_task = matches!(piece.fate, Fate::Task(_));
        context.iter().filter(|_| is_task).for_each(|range| unused[range.start] = "");
    }
    let mut pieces: Vec<_> = pieces.into_iter().zip(contexts).collect();
    // A long list of notes gets one message.
    pieces.dedup_by(|(next, _), (piece, _)| {
        let joins = matches!(next.fate, Fate::Skipped(_)) && next.fate == piece.fate;
        if joins {
            piece.lines.end = next.lines.end;
        }
        joins
    });
    let mut plan = Plan::default();
    for (Piece { lines: Range { start, end }, fate }, context) in pieces {
        match fate {
            Fate::Task(text) => {
                let context: Vec<_> = context.into_iter().map(|range| &lines[range]).collect();
                let task = task(text, &context, &lines[start + 1..end]);
                plan.tasks.push(task.with_context(|| place(plan.tasks.len(), &marks::title(text), start))?);
            }
            Fate::Skipped(why) if why == OUTSIDE => plan.notes.extend(skipped(&unused, start..end, &why)),
            Fate::Skipped(why) => plan.notes.extend(skipped(&lines, start..end, &why)),
        }
    }
    plan.notes.extend(order::apply(order, &mut plan.tasks, &positions)?);
    Ok(plan)
}

/// Each part of the `context` is a title with the lines below it.
fn task(text: &str, context: &[&[&str]], below: &[&str]) -> Result<NewTask> {
    ensure!(
        marks::checkbox(text).0 != Some(Checkbox::Unclear),
        "its checkbox is unclear: write `[ ]` or `[x]`"
    );
    let title = marks::title(text);
    ensure!(
        !title.starts_with("title: "),
        "this looks like YAML, but a plan must be JSON or a Markdown list"
    );
    let part_of = context
        .iter()
        .map(|lines| format!("Part of: {}\n{}", context::plain(lines[0]), dedented(&lines[1..])));
    let paragraphs: Vec<_> = part_of.map(|text| text.trim_end().into()).chain([dedented(below)]).collect();
    let input = Value::from(paragraphs.join("\n\n").trim_end());
    let fields = Changes { title: Some(title.into()), input: Some(input.into()), ..Changes::default() };
    let task = fields.into_task(None).context("it has no title")?;
    check_task(&task)?;
    Ok(task)
}

/// Joins lines without their common indentation, and without empty lines at either end.
fn dedented(lines: &[&str]) -> String {
    let is_blank = |line: &&&str| line.trim().is_empty();
    let spaces = |line: &&str| line.chars().take_while(|it| it.is_whitespace()).count();
    let margin = lines.iter().filter(|line| !is_blank(line)).map(spaces).min().unwrap_or(0);
    let lines = lines.iter().skip_while(is_blank);
    let text: String = lines.flat_map(|line| line.chars().skip(margin).chain(['\n'])).collect();
    text.trim_end().into()
}

/// Tells the user about lines that are not posted, unless they have no words.
fn skipped(lines: &[&str], range: Range<usize>, why: &str) -> Option<String> {
    let mut written = range.filter(|line| lines[*line].contains(char::is_alphanumeric));
    let first = written.next()?;
    let place = match written.next_back() {
        Some(last) => format!("lines {} to {}", first + 1, last + 1),
        None => format!("line {}", first + 1),
    };
    Some(format!("skipped {place} ({why}): {}", quoted(lines[first].trim())))
}
