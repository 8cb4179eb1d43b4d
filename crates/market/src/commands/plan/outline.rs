//! Finds the lines of a Markdown text at which a list item or a section begins.

use std::ops::Range;

use pulldown_cmark::{CodeBlockKind, Event, Options, Parser, Tag};

/// Word processors and chat windows turn Markdown's bullets into the later ones.
const BULLETS: [char; 9] = ['-', '*', '+', '•', '◦', '▪', '●', '–', '—'];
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

/// Lines that belong together: an item with the text below it, or text outside any item.
pub(super) struct Block<'a> {
    pub(super) item: Option<Item<'a>>,
    pub(super) lines: Range<usize>,
}

/// Divides the lines into blocks, without gaps.
pub(super) fn blocks<'a>(lines: &[&'a str]) -> Vec<Block<'a>> {
    let margin = margin(lines);
    let mut source: Vec<_> = lines.iter().map(|line| as_commonmark(line, margin)).collect();
    let (blocks, fences) = scan(lines, &source);
    if blocks.iter().any(|block| block.item.is_some()) {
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
    let mut open = Block { item: None, lines: 0..lines.len() };
    let mut depth = 0;
    for (event, range) in Parser::new_ext(&text, options).into_offset_iter() {
        let line = line_at(range.end - text[range.clone()].trim_start().len());
        let begins = match (&event, depth) {
            (Event::Start(Tag::Item), 1) => {
                let item = lines.get(line).and_then(|line| Item::parse(line));
                item.filter(|item| !open.item.is_some_and(|above| item.is_detail_of(above))).map(Some)
            }
            (Event::Start(Tag::Heading { .. }) | Event::Rule, 0) => open.item.map(|_| None),
            (Event::Start(Tag::CodeBlock(CodeBlockKind::Fenced(language))), 0) => {
                if matches!(&**language, "" | "md" | "markdown" | "text") {
                    fences.extend([line, line_at(range.end - 1)]);
                }
                None
            }
            _ => None,
        };
        if let Some(item) = begins {
            open.lines.end = line;
            blocks.push(open);
            open = Block { item, lines: line..lines.len() };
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
        _ => format!("{spaces}{}\n", line.trim()),
    }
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
