//! Finds a sign that a plan may have an order. A false sign only costs the user a flag, so this errs on that side.

use althing_table::text::{is_among, quoted};

use super::positions::Positions;
use super::tokens::{self, is_word};
use super::{context, sections};

/// Phrases that speak of an order wherever they stand. Each is shown without the spaces around its punctuation.
const PHRASES: [&str; 31] = [
    "depends on",
    "depends upon",
    "depends :",
    "depend on",
    "dependent on",
    "dependency :",
    "dependencies :",
    "blocked by",
    "blocked on",
    "blocks :",
    "requires :",
    "prerequisite",
    "prerequisites",
    "after :",
    "( after",
    "( before",
    "( requires",
    "( needs",
    "after that",
    "after this",
    "afterwards",
    "the previous task",
    "the previous step",
    "in this order",
    "in the following order",
    "in sequence",
    "sequential",
    "sequentially",
    "one after",
    "one at a time",
    "[ p ]",
];
/// Words that speak of an order at the beginning of a line.
const OPENERS: &str = "first second then next finally lastly after before once";
/// In `after the tests pass`, one of these follows `after`.
const COMPLETIONS: &str = "done finished complete completed merged ready pass passes passed lands above";

/// Describes the first sign, with its line.
pub(super) fn first(positions: &Positions<'_>) -> Option<String> {
    let show = |line: usize, what: &str| {
        format!("line {}: {} {what}", line + 1, quoted(positions.lines[line].trim()))
    };
    if let Some(line) = positions.second_section() {
        return Some(show(line, "begins another section"));
    }

    // A single title such as `404 page` is no numbering.
    let first_lines = positions.tasks.iter().map(|task| task.lines.start);
    let numbered: Vec<_> = first_lines.filter(|line| is_numbered(positions.lines[*line])).collect();
    if let [line, _, ..] = numbered[..] {
        return Some(show(line, "is numbered"));
    }

    positions.lines.iter().enumerate().find_map(|(index, line)| {
        let is_task = positions.tasks.binary_search_by_key(&index, |task| task.lines.start).is_ok();
        let words = ordering_words(line, is_task)?;
        Some(show(index, &format!("says {}", quoted(&words))))
    })
}

fn is_numbered(line: &str) -> bool {
    let tokens = tokens::of(&[line]);
    tokens::number(tokens::without_marks(&tokens)).is_some() || sections::is_numbered(&context::plain(line))
}

/// The words with which a line speaks of an order.
fn ordering_words(line: &str, is_task: bool) -> Option<String> {
    let tokens = tokens::of(&[line]);
    if is_task && let Some(opener) = opener(tokens::without_marks(&tokens)) {
        return Some(opener.into());
    }
    if !is_task
        && matches!(tokens::without_marks(&tokens), [word, end, ..] if word == "steps" && !is_word(end))
    {
        return Some("steps".into());
    }

    (0..tokens.len()).find_map(|at| phrase(&tokens[at..]))
}

fn opener(tokens: &[String]) -> Option<&str> {
    match tokens {
        // `Next.js` and `First-run wizard` begin with other words.
        [_, next, ..] if is_among(next, ". -") => None,
        [word, ..] if is_among(word, OPENERS) => Some(word),
        _ => None,
    }
}

/// The phrase with which the tokens begin.
fn phrase(tokens: &[String]) -> Option<String> {
    if let Some(phrase) = PHRASES.iter().find(|phrase| tokens::after(tokens, phrase).is_some()) {
        return Some(phrase.replace(" :", ":").replace("( ", "(").replace("[ p ]", "[P]"));
    }
    if tokens::after(tokens, "in order").is_some_and(|rest| tokens::after(rest, "to").is_none()) {
        return Some("in order".into());
    }

    let (first, rest) =
        tokens.split_first().filter(|(first, _)| is_among(first, "after once until before"))?;
    let clause: Vec<_> = rest.iter().map(String::as_str).take_while(|token| is_word(token)).take(8).collect();
    let end = clause.iter().position(|word| is_among(word, COMPLETIONS))?;
    Some(format!("{first} {}", clause[..=end].join(" ")))
}
