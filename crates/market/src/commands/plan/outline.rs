//! Finds the lines of a Markdown text at which a list item or a section begins.

use std::ops::Range;

use pulldown_cmark::{CodeBlockKind, Event, Options, Parser, Tag};

use super::headings::{self, Unit};
use super::marks::{self, Checkbox};

/// Word processors and chat windows turn Markdown's bullets into the later ones.
pub(super) const BULLETS: [char; 9] = ['-', '*', '+', '•', '◦', '▪', '●', '–', '—'];
/// CommonMark's limit for the number of an item.
const MAX_DIGITS: usize = 9;
const TAB_WIDTH: usize = 4;

/// The first line of a list item.
#[derive(Clone, Copy)]
pub(super) struct Item<'a> {
    pub(super) indent: usize,
    pub(super) is_numbered: bool,
    /// What follows the bullet or the number.
    pub(super) text: &'a str,
}

pub(super) struct Heading {
    /// From 1, for the outermost.
    pub(super) level: usize,
    pub(super) text: String,
}

/// A list item or a heading with the text below it, or text that belongs to neither.
pub(super) struct Block<'a> {
    pub(super) start: Start<'a>,
    pub(super) lines: Range<usize>,
}

pub(super) enum Start<'a> {
    Item(Item<'a>),
    Heading(Heading),
    Text,
}

/// Divides the lines into blocks, without gaps.
pub(super) fn blocks<'a>(lines: &[&'a str]) -> Vec<Block<'a>> {
    let margin = margin(lines);
    let mut source: Vec<_> = lines.iter().map(|line| as_commonmark(line, margin)).collect();
    let (blocks, fences) = scan(lines, &source);
    let is_task = |heading: &Heading| headings::unit(&heading.text).is_some();
    if blocks.iter().any(|block| block.item().is_some() || block.heading().is_some_and(is_task)) {
        return blocks;
    }
    // Models often put the whole plan into a code block.
    for line in fences {
        if source[line].trim_start().starts_with(['`', '~']) {
            source[line] = "#\n".into();
        }
    }
    scan(lines, &source).0
}

/// Returns the blocks, and the first and last line of each code block that could hold Markdown.
fn scan<'a>(lines: &[&'a str], source: &[String]) -> (Vec<Block<'a>>, Vec<usize>) {
    let text = source.concat();
    let ends: Vec<_> = text.match_indices('\n').map(|(offset, _)| offset).collect();
    let line_at = |offset| ends.partition_point(|end| *end < offset);
    let mut options = Options::empty();
    options.set(Options::ENABLE_YAML_STYLE_METADATA_BLOCKS, text.starts_with("---\n"));
    let mut blocks = Vec::new();
    let mut fences = Vec::new();
    let mut open = Block { start: Start::Text, lines: 0..lines.len() };
    let mut depth = 0;
    for (event, range) in Parser::new_ext(&text, options).into_offset_iter() {
        let line = line_at(range.end - text[range.clone()].trim_start().len());
        let begins = match (&event, depth) {
            (Event::Start(Tag::Item), 1) => {
                let item = lines.get(line).and_then(|line| Item::parse(line));
                item.filter(|item| !open.item().is_some_and(|above| item.is_detail_of(above)))
                    .map(Start::Item)
            }
            (Event::Start(Tag::Heading { level, .. }), 0) => source.get(line).map(|text| {
                let text = text.trim().trim_start_matches('#');
                // `C#` keeps its sign.
                let text = text.trim_end_matches('#').strip_suffix(' ').unwrap_or(text);
                Start::Heading(Heading { level: *level as usize, text: text.trim().into() })
            }),
            (Event::Rule, 0) => open.item().map(|_| Start::Text),
            (Event::Start(Tag::CodeBlock(CodeBlockKind::Fenced(language))), 0) => {
                if matches!(&**language, "" | "md" | "markdown" | "text") {
                    fences.extend([line, line_at(range.end - 1)]);
                }
                None
            }
            _ => None,
        };
        if let Some(start) = begins {
            open.lines.end = line;
            blocks.push(open);
            open = Block { start, lines: line..lines.len() };
        }
        match event {
            Event::Start(_) => depth += 1,
            Event::End(_) => depth -= 1,
            _ => {}
        }
    }
    blocks.push(open);
    (blocks, fences)
}

/// A line as the parser gets it. Every number becomes 1, because no other can begin a list directly after a paragraph.
fn as_commonmark(line: &str, margin: usize) -> String {
    let spaces = " ".repeat(indent(line).saturating_sub(margin));
    match Item::parse(line) {
        Some(Item { is_numbered: true, text, .. }) => format!("{spaces}1. {text}\n"),
        // Other lines with a bullet are rules, such as `* * *`.
        Some(Item { text, .. }) if text.contains(char::is_alphanumeric) => format!("{spaces}- {text}\n"),
        _ if spaces.is_empty() => format!("{}\n", as_heading(line.trim()).as_deref().unwrap_or(line.trim())),
        _ => format!("{spaces}{}\n", line.trim()),
    }
}

/// Repairs a heading with a no-break space, and a task's heading that is written `##Task 1` or `**Task 1**`.
fn as_heading(line: &str) -> Option<String> {
    let text = line.trim_start_matches('#');
    let is_task = || headings::unit(text) == Some(Unit::Task);
    match &line[..line.len() - text.len()] {
        "" => (text.starts_with("**") && is_task()).then(|| format!("###### {text}")),
        signs => {
            (text.starts_with(char::is_whitespace) || is_task()).then(|| format!("{signs} {}", text.trim()))
        }
    }
}

/// The checkboxes of the items in these lines, at any depth.
pub(super) fn checkboxes(lines: &[&str]) -> impl Iterator<Item = Checkbox> {
    lines.iter().filter_map(|line| marks::checkbox(Item::parse(line)?.text).0)
}

/// The indentation of the outermost items. Markdown would take a list with four spaces for code.
fn margin(lines: &[&str]) -> usize {
    lines.iter().filter_map(|line| Item::parse(line)).map(|item| item.indent).min().unwrap_or(0)
}

/// The width of the white space with which a line begins.
pub(super) fn indent(line: &str) -> usize {
    let spaces = line.chars().take_while(|it| it.is_whitespace());
    spaces.map(|space| if space == '\t' { TAB_WIDTH } else { 1 }).sum()
}

impl<'a> Block<'a> {
    pub(super) fn item(&self) -> Option<Item<'a>> {
        if let Start::Item(item) = self.start { Some(item) } else { None }
    }

    pub(super) fn heading(&self) -> Option<&Heading> {
        if let Start::Heading(heading) = &self.start { Some(heading) } else { None }
    }
}

impl<'a> Item<'a> {
    fn parse(line: &'a str) -> Option<Self> {
        let start = line.trim_start();
        let after_number = start.trim_start_matches(|it: char| it.is_ascii_digit());
        let is_numbered = (1..=MAX_DIGITS).contains(&(start.len() - after_number.len()));
        let rest =
            if is_numbered { after_number.strip_prefix(['.', ')']) } else { start.strip_prefix(BULLETS) }?;
        let item = Self { indent: indent(line), is_numbered, text: rest.trim() };
        rest.chars().next().is_none_or(char::is_whitespace).then_some(item)
    }

    /// People indent the details of a numbered item less than Markdown demands, or not at all.
    fn is_detail_of(self, above: Self) -> bool {
        above.is_numbered && (!self.is_numbered || self.indent >= above.indent + 2)
    }
}
