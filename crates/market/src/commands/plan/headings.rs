//! Reads a plan whose tasks are sections, with headings such as `Task 1: Store the hours`.

use althing_table::text::{is_among, quoted, words};
use anyhow::{Result, bail};

use super::markdown::{CHECKED, Fate, NO_TASK, OUTSIDE, Piece};
use super::marks::{self, Checkbox};
use super::outline::{self, Block, Start};
use super::sections::{self, Purpose, Section};

/// What a heading calls its section.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Unit {
    Task,
    /// A task, or a group of checkboxes.
    Step,
}

/// Recognises `Task 1`, `TASK-001`, `T1: Title`, `Step 1: Title` and `[ ] Title`.
pub(super) fn unit(heading: &str) -> Option<Unit> {
    if marks::checkbox(heading).0.is_some() {
        return Some(Unit::Task);
    }
    let words = words(heading.trim_start_matches(|char: char| !char.is_alphabetic()));
    let (first, rest) = words.split_first()?;
    let name = first.trim_end_matches(char::is_numeric);
    let is_number = |word: &String| word.len() == 1 && name == "task" || word.starts_with(char::is_numeric);
    let title =
        if name.len() < first.len() { rest } else { rest.split_first().filter(|it| is_number(it.0))?.1 };
    match name {
        "task" => Some(Unit::Task),
        "t" if !title.is_empty() => Some(Unit::Task),
        "step" if !title.is_empty() => Some(Unit::Step),
        _ => None,
    }
}

/// `None` if the tasks are not headings.
pub(super) fn pieces<'a>(lines: &[&str], blocks: &'a [Block<'a>]) -> Result<Option<Vec<Piece<'a>>>> {
    let Some(wanted) = wanted_unit(blocks) else { return Ok(None) };
    let title = sections::title(blocks);
    let is_task = |index: usize| blocks[index].heading().is_some_and(|it| unit(&it.text) == Some(wanted));
    let has_several = (0..blocks.len()).filter(|index| is_task(*index)).count() > 1;
    let sections = sections::of(blocks);
    let mut pieces = Vec::new();
    let mut index = 0;
    while let Some(block) = blocks.get(index) {
        let start = block.lines.start;
        let heading = block.heading().filter(|_| is_task(index) && !(has_several && Some(index) == title));
        let Some(heading) = heading else {
            check_outside(block, sections[index])?;
            let why = if sections[index].is_top { OUTSIDE } else { NO_TASK };
            pieces.push(Piece { lines: block.lines.clone(), fate: Fate::Skipped(why.into()) });
            index += 1;
            continue;
        };
        let is_next =
            |at: &usize| is_task(*at) || blocks[*at].heading().is_some_and(|it| it.level <= heading.level);
        let next = (index + 1..blocks.len()).find(is_next).unwrap_or(blocks.len());
        let end = blocks.get(next).map_or(lines.len(), |block| block.lines.start);
        // Prerequisites that are met say nothing about the task itself.
        let own = (start + 1..end).find(|line| lines[*line].to_lowercase().contains("prerequisite"));
        let boxes: Vec<_> = outline::checkboxes(&lines[start + 1..own.unwrap_or(end)]).collect();
        let has_open_boxes = outline::checkboxes(&lines[start + 1..end]).any(|it| it != Checkbox::Checked);
        let is_checked =
            !boxes.is_empty() && !has_open_boxes || lines[start + 1..end].iter().any(|line| says_done(line));
        let is_open = marks::checkbox(&heading.text).0 == Some(Checkbox::Open);
        let fate = if sections[index].purpose == Purpose::Excluded {
            Fate::under(sections[index])
        } else if marks::is_done(&heading.text)
            || marks::ends_as_done(&heading.text)
            || is_checked && !is_open
        {
            Fate::Skipped(CHECKED.into())
        } else {
            Fate::Task(&heading.text)
        };
        // A rule between two sections belongs to neither.
        let is_rule = |line: &usize| lines[*line].trim().chars().all(|char| "-=*_".contains(char));
        let end = (start + 1..end).rfind(|line| !is_rule(line)).unwrap_or(start) + 1;
        pieces.push(Piece { lines: start..end, fate });
        index = next;
    }
    Ok(Some(pieces))
}

/// Recognises a line such as `**Status:** Complete`.
fn says_done(line: &str) -> bool {
    matches!(&words(line)[..], [label, state] if label == "status" && is_among(state, "done complete completed finished"))
}

fn wanted_unit(blocks: &[Block<'_>]) -> Option<Unit> {
    let has_items = blocks.iter().any(|block| block.item().is_some());
    // If the file's title is `Task 12`, its list items are the tasks, and the title is not one.
    let title = sections::title(blocks).filter(|_| has_items);
    let headings = blocks.iter().enumerate().filter(|(index, _)| Some(*index) != title);
    let units: Vec<_> = headings.filter_map(|(_, block)| unit(&block.heading()?.text)).collect();
    let has_boxes = blocks.iter().filter_map(Block::item).any(|item| marks::checkbox(item.text).0.is_some());
    [Unit::Task].into_iter().chain((!has_boxes).then_some(Unit::Step)).find(|unit| units.contains(unit))
}

/// Refuses an item outside the tasks' sections that may be a task too.
fn check_outside(block: &Block<'_>, section: Section<'_>) -> Result<()> {
    let Start::Item(item) = block.start else { return Ok(()) };
    let is_task = match (marks::checkbox(item.text).0, section.purpose) {
        (Some(Checkbox::Checked), _) | (_, Purpose::Excluded | Purpose::Notes) => false,
        (checkbox, purpose) => checkbox.is_some() || purpose == Purpose::Tasks,
    };
    if is_task {
        bail!(
            "line {}: {} may be a task, but other tasks are headings. Give it a heading such as `Task 9`, or move it \
             into a task's section or under `Notes`",
            block.lines.start + 1,
            quoted(item.text)
        );
    }
    Ok(())
}
