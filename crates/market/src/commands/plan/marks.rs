//! Reads the checkbox and the emphasis of a line.

use pulldown_cmark::{Event, Parser, Tag};

const OPEN: [&str; 4] = ["[ ]", "[\u{a0}]", "[]", "☐"];
const CHECKED: [&str; 4] = ["[x]", "[X]", "☑", "☒"];
/// Editors use these for "in progress", "cancelled" or "postponed", and don't agree.
const UNCLEAR: [&str; 4] = ["[-]", "[~]", "[/]", "[>]"];
const TICKS: [char; 3] = ['✅', '✔', '✓'];

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Checkbox {
    Open,
    Checked,
    Unclear,
}

/// The checkbox with which a text begins, and the rest. A link is no checkbox.
pub(super) fn checkbox(text: &str) -> (Option<Checkbox>, &str) {
    let kinds = [(Checkbox::Open, &OPEN[..]), (Checkbox::Checked, &CHECKED), (Checkbox::Unclear, &UNCLEAR)];
    for (kind, marks) in kinds {
        let rest = marks.iter().find_map(|mark| text.strip_prefix(mark));
        if let Some(rest) = rest.filter(|rest| !rest.starts_with(['(', '['])) {
            return (Some(kind), rest.trim_start());
        }
    }
    (None, text)
}

/// Whether a title has a checked box or a tick, or is struck out.
pub(super) fn is_done(text: &str) -> bool {
    let (checkbox, rest) = checkbox(text);
    let is_struck =
        rest.strip_prefix("~~").and_then(|it| it.strip_suffix("~~")).is_some_and(|it| !it.contains("~~"));
    checkbox == Some(Checkbox::Checked) || is_struck || checkbox.is_none() && rest.starts_with(TICKS)
}

/// Whether a heading ends with a tick or `(done)`.
pub(super) fn ends_as_done(text: &str) -> bool {
    let text = text.trim_end_matches(['\u{fe0f}', '*']).to_lowercase();
    let text = text.as_str();
    let is_marked = |word| {
        let ticked = text.strip_suffix(word).is_some_and(|rest| rest.trim_end().ends_with(TICKS));
        ticked || text.ends_with(&format!("({word})")) || text.ends_with(&format!("[{word}]"))
    };
    text.ends_with(TICKS) || ["done", "complete", "completed"].into_iter().any(is_marked)
}

/// A title without its checkbox and leading bold marks.
pub(super) fn title(text: &str) -> String {
    let title = checkbox(text).1;
    bold_length(title).map_or_else(|| title.into(), |end| [&title[2..end - 2], &title[end..]].concat())
}

pub(super) fn is_bold(text: &str) -> bool {
    bold_length(text) == Some(text.len())
}

/// The bytes of the bold text with which a line begins, with its marks. `__init__` and `**/*.rs` are not bold.
fn bold_length(line: &str) -> Option<usize> {
    let (event, range) = Parser::new(line).into_offset_iter().nth(1)?;
    let is_bold = event == Event::Start(Tag::Strong) && line.starts_with("**") && !line.starts_with("**/");
    is_bold.then_some(range.end)
}
