//! Reads a plan whose tasks are list items, and tells their lists from lists of notes and files.

use std::ops::Range;

use althing_table::text::{is_among, quoted, words};
use anyhow::{Result, bail};

use super::headings;
use super::markdown::{CHECKED, Fate, OUTSIDE, Piece};
use super::marks::{self, Checkbox};
use super::outline::{self, Block, Item, indent};
use super::sections::{self, Purpose, Section};

/// Labels of items that describe a task or the plan, as in `Status: draft`.
const FIELDS: &str =
    "note notes file files status owner author date estimate priority dependson goal why acceptance";
/// These also begin tasks, so they count only before a path, as in `New: hours.py`.
const FILE_FIELDS: &str = "new changed modified create modify edit update delete test tests";

/// Items without a heading, a label or a paragraph between them.
struct List<'a> {
    section: Section<'a>,
    entries: Vec<Entry<'a>>,
}

struct Entry<'a> {
    item: Item<'a>,
    lines: Range<usize>,
    checkbox: Option<Checkbox>,
    /// Whether there is an open box in the text below it.
    has_open_parts: bool,
    /// Whether an empty line comes before it, within its list.
    is_apart: bool,
}

pub(super) fn pieces<'a>(lines: &[&'a str], blocks: &'a [Block<'a>]) -> Result<Vec<Piece<'a>>> {
    let sections = sections::of(blocks);
    let (mut lists, mut pieces) = gather(lines, blocks, &sections);
    let has_prose = |block: &Block<'_>| lines[block.lines.clone()].iter().skip(1).any(|line| is_prose(line));
    let texts =
        blocks.iter().zip(&sections).filter(|(block, _)| block.heading().is_some() && has_prose(block));
    let described: Vec<_> = texts.map(|(_, section)| section).filter(|it| !it.is_top).collect();
    // If a file has only one list, that is the plan, even under a heading such as `Goals`.
    if let [list] = &mut lists[..]
        && list.section.purpose == Purpose::Notes
        && described.iter().all(|it| it.name == list.section.name)
    {
        list.section.purpose = Purpose::Group;
    }
    let has_open_boxes =
        lists.iter().any(|list| list.section.purpose != Purpose::Excluded && list.has_open_boxes());
    if !has_open_boxes {
        let is_essay = described.iter().filter(|it| it.purpose == Purpose::Unknown).count() > 1;
        let is_task = blocks.iter().filter_map(Block::heading).any(|it| headings::unit(&it.text).is_some());
        check_plain(&lists, is_essay, is_task)?;
        check_steps(lines, blocks, &sections)?;
    }
    for list in &lists {
        for entry in &list.entries {
            pieces.push(Piece { lines: entry.lines.clone(), fate: list.fate(entry, has_open_boxes)? });
        }
    }
    pieces.sort_by_key(|piece| piece.lines.start);
    Ok(pieces)
}

/// Returns the lists, and the text outside them.
fn gather<'a>(
    lines: &[&'a str],
    blocks: &[Block<'a>],
    sections: &[Section<'a>],
) -> (Vec<List<'a>>, Vec<Piece<'a>>) {
    let mut lists: Vec<List> = Vec::new();
    let mut outside = Vec::new();
    let mut label = None;
    let mut goes_on = false;
    for (index, (block, section)) in blocks.iter().zip(sections).enumerate() {
        let Range { start, end } = block.lines;
        let first = start + usize::from(block.item().is_some() || block.heading().is_some());
        let last = (first..end).rfind(|line| !lines[*line].trim().is_empty());
        let is_outer = |line: &usize| block.item().is_none_or(|item| indent(lines[*line]) <= item.indent);
        let precedes_item = blocks.get(index + 1).is_some_and(|next| next.item().is_some());
        let next_label = last.filter(|line| precedes_item && is_outer(line) && is_label(lines[*line]));
        let mut rest = start;
        if let Some(item) = block.item() {
            rest = next_label.unwrap_or(end);
            if !goes_on {
                let section = label.map_or(*section, |line: usize| section.below(lines[line].trim()));
                lists.push(List { section, entries: Vec::new() });
            }
            let entry = Entry {
                item,
                lines: start..rest,
                checkbox: marks::checkbox(item.text).0,
                has_open_parts: outline::checkboxes(&lines[first..rest]).any(|it| it == Checkbox::Open),
                is_apart: goes_on && lines[start - 1].trim().is_empty(),
            };
            if let Some(list) = lists.last_mut() {
                list.entries.push(entry);
            }
        }
        outside.push(Piece { lines: rest..end, fate: Fate::Skipped(OUTSIDE.into()) });
        let has_paragraph = || {
            (first + 1..end)
                .any(|line| lines[line - 1].trim().is_empty() && is_prose(lines[line]) && is_outer(&line))
        };
        // The numbers show that a list goes on after a paragraph.
        goes_on =
            next_label.is_none() && block.item().is_some_and(|item| item.is_numbered || !has_paragraph());
        label = next_label;
    }
    (lists, outside)
}

/// Refuses a plan without open boxes if one of its lists might not hold tasks. The plan `is_essay` if several
/// sections have their own prose, and `is_task` if it describes a single task.
fn check_plain(lists: &[List<'_>], is_essay: bool, is_task: bool) -> Result<()> {
    let has = |purpose| lists.iter().any(|list| list.section.purpose == purpose);
    let is_candidate = |list: &&List<'_>| {
        !matches!(list.section.purpose, Purpose::Excluded | Purpose::Notes)
            && list.entries.iter().any(|entry| !marks::is_done(entry.item.text))
    };
    let candidates: Vec<_> = lists.iter().filter(is_candidate).collect();
    let has_boxes =
        |list: &List<'_>| list.entries.iter().any(|it| it.checkbox.is_some() || it.has_open_parts);
    let is_files = |list: &List<'_>| list.entries.iter().all(|entry| begins_with_path(entry.item.text));
    let has_notes = has(Purpose::Notes) || has(Purpose::Excluded);
    let has_marked_tasks = has(Purpose::Tasks) || lists.iter().any(has_boxes);
    let has_other_than_files = !candidates.iter().all(|list| is_files(list));
    for list in candidates.iter().filter(|list| !has_boxes(list)) {
        let Section { purpose, is_top, .. } = list.section;
        let is_alone = candidates.len() == 1;
        let is_obvious = is_alone && (is_top || list.entries[0].item.is_numbered);
        let has_only_names = list.entries.iter().all(|entry| !entry.item.text.contains(char::is_whitespace));
        let is_doubtful = match purpose {
            _ if is_files(list) && has_other_than_files => purpose == Purpose::Unknown || has_only_names,
            Purpose::Unknown => is_essay || !is_obvious && (has_notes || has_marked_tasks),
            Purpose::Excluded | Purpose::Notes | Purpose::Tasks | Purpose::Group => false,
        };
        let field = list.entries.iter().find(|entry| is_field(entry.item.text));
        let field = field.filter(|_| is_task || !(is_alone && (is_top || purpose == Purpose::Tasks)));
        if let Some(entry) = field.or(list.entries.first().filter(|_| is_doubtful)) {
            bail!(
                "line {}: {} may be a task or a note. Begin each task with `- [ ]`, or give it a heading such as \
                 `## Task 1: Title`",
                entry.lines.start + 1,
                quoted(entry.item.text)
            );
        }
    }
    Ok(())
}

/// Refuses a numbered section of the work that has only prose. The sections are then the tasks, and the lists their details.
fn check_steps(lines: &[&str], blocks: &[Block<'_>], sections: &[Section<'_>]) -> Result<()> {
    for (index, (block, section)) in blocks.iter().zip(sections).enumerate() {
        let Some(heading) = block.heading().filter(|it| sections::is_numbered(&it.text)) else { continue };
        let is_leaf = blocks
            .get(index + 1)
            .is_none_or(|next| next.heading().is_some_and(|it| it.level <= heading.level));
        let has_prose = lines[block.lines.clone()].iter().skip(1).any(|line| is_prose(line));
        if is_leaf && has_prose && matches!(section.purpose, Purpose::Tasks | Purpose::Group) {
            bail!(
                "line {}: {} may be a task, but it has no list. Give each task a heading such as `## Task 1: Title`, or \
                 begin it with `- [ ]`",
                block.lines.start + 1,
                quoted(&heading.text)
            );
        }
    }
    Ok(())
}

impl<'a> List<'a> {
    fn has_open_boxes(&self) -> bool {
        self.entries.iter().any(|entry| entry.checkbox == Some(Checkbox::Open))
    }

    fn fate(&self, entry: &Entry<'a>, plan_has_open_boxes: bool) -> Result<Fate<'a>> {
        let Item { text, is_numbered, .. } = entry.item;
        let purpose = self.section.purpose;
        if marks::is_done(text) {
            let remark = if entry.has_open_parts { ", although it has open boxes" } else { "" };
            return Ok(Fate::Skipped(format!("{CHECKED}{remark}")));
        }
        if purpose == Purpose::Excluded
            || purpose == Purpose::Notes && entry.checkbox.is_none() && !entry.has_open_parts
        {
            return Ok(Fate::under(self.section));
        }
        if entry.checkbox.is_some() || !plan_has_open_boxes {
            return Ok(Fate::Task(text));
        }
        let is_among_boxes = self.entries.iter().any(|it| it.checkbox.is_some());
        if is_among_boxes && !entry.is_apart && !is_field(text) {
            return Ok(Fate::Task(text));
        }
        let is_work = purpose == Purpose::Tasks || purpose == Purpose::Group && is_numbered;
        if is_among_boxes || entry.has_open_parts || is_work && !is_field(text) {
            bail!(
                "line {}: {} may be a task, but other tasks have a checkbox. Give it one, or move it under `Notes`",
                entry.lines.start + 1,
                quoted(text)
            );
        }
        Ok(Fate::Skipped("a list without checkboxes".into()))
    }
}

/// Whether a line such as `Backend:` or `**Phase 2**` is a heading for the items after it.
pub(super) fn is_label(line: &str) -> bool {
    line.trim_end().ends_with(':') || marks::is_bold(line.trim())
}

fn is_prose(line: &str) -> bool {
    line.contains(char::is_alphanumeric) && !is_label(line)
}

fn is_field(text: &str) -> bool {
    let title = marks::title(text);
    title.split_once(':').is_some_and(|(label, value)| {
        let label = words(label).concat();
        is_among(&label, FIELDS) || is_among(&label, FILE_FIELDS) && begins_with_path(value)
    })
}

pub(super) fn begins_with_path(text: &str) -> bool {
    let word = text.split_whitespace().next().unwrap_or_default().trim_matches(['`', '*', ':', ',', '.']);
    word.ends_with('/') || word.rsplit_once('.').is_some_and(|(_, end)| end.starts_with(char::is_alphabetic))
}
