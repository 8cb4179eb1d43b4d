//! Reads a plan as a Markdown list: an item's first line is a title, and the text below it is the input.

use std::ops::Range;

use althing_table::text::quoted;
use anyhow::{Context, Result, ensure};
use pulldown_cmark::{Event, Parser, Tag};
use serde_json::Value;

use super::outline::{self, Block, Item, indent};
use super::{Plan, place};
use crate::service::check_task;
use crate::wire::{Changes, NewTask};

/// Words with which a plan says that one task waits for another.
const ORDERING_WORDS: [&str; 4] = ["depends on", "blocked by", "after:", "(after "];
const NO_ORDER: &str = "these tasks may run at the same time, because a Markdown list sets no dependencies. \
                        To make one wait, use `althing-market edit TASK --after TASK`";

pub(super) fn parse(text: &str) -> Result<Plan> {
    let text = text.replace("\r\n", "\n");
    let lines: Vec<_> = text.split(['\n', '\r']).collect();
    let mut plan = Plan::default();
    let lowercase = text.to_lowercase();
    let mut implies_order = ORDERING_WORDS.iter().any(|words| lowercase.contains(words));
    let mut blocks = outline::blocks(&lines).into_iter().peekable();
    while let Some(Block { item, lines: Range { start, end } }) = blocks.next() {
        let Some(item) = item else {
            plan.notes.extend(skipped(&lines, start..end, "not part of a list item"));
            continue;
        };
        let last = (start + 1..end).rfind(|line| !lines[*line].trim().is_empty());
        let list_goes_on = blocks.peek().is_some_and(|next| next.item.is_some());
        let label = last.filter(|line| list_goes_on && is_label(lines[*line], item)).unwrap_or(end);
        if let Some(title) = open_title(item.text) {
            let task = task(&title, &lines[start + 1..label]);
            plan.tasks.push(task.with_context(|| place(plan.tasks.len(), &title, start))?);
            implies_order |= item.is_numbered;
        } else {
            plan.notes.extend(skipped(&lines, start..label, "checked off"));
        }
        plan.notes.extend(skipped(&lines, label..end, "not part of a list item"));
    }
    plan.notes.extend((implies_order && plan.tasks.len() > 1).then(|| NO_ORDER.into()));
    Ok(plan)
}

/// Whether a line such as `Backend:` or `**Phase 2**` is a heading for the items after it.
fn is_label(line: &str, above: Item) -> bool {
    let text = line.trim();
    indent(line) <= above.indent && (text.ends_with(':') || bold_length(text) == Some(text.len()))
}

/// An item's title without its checkbox and leading bold marks, unless the item is checked off.
fn open_title(text: &str) -> Option<String> {
    let after_box = |mark| text.strip_prefix(mark).filter(|rest: &&str| !rest.starts_with(['(', '[']));
    if after_box("[x]").or(after_box("[X]")).is_some() {
        return None;
    }
    let title = after_box("[ ]").unwrap_or(text).trim_start();
    Some(bold_length(title).map_or_else(|| title.into(), |end| [&title[2..end - 2], &title[end..]].concat()))
}

/// The bytes of the bold text with which a line begins, with its marks. `__init__` and `**/*.rs` are not bold.
fn bold_length(line: &str) -> Option<usize> {
    let (event, range) = Parser::new(line).into_offset_iter().nth(1)?;
    let is_bold = event == Event::Start(Tag::Strong) && line.starts_with("**") && !line.starts_with("**/");
    is_bold.then_some(range.end)
}

fn task(title: &str, below: &[&str]) -> Result<NewTask> {
    ensure!(
        !title.starts_with("title: "),
        "this looks like YAML, but a plan must be JSON or a Markdown list"
    );
    let input = Value::from(dedented(below));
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
