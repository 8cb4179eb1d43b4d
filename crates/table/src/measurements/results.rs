//! Recognises the columns of times, rates and percentages. They often grow with the team, but never are its size.

use super::Meaning;
use super::names::{self, Kind};
use crate::informal::{self, Quantity};
use crate::number::Reading;
use crate::text::{is_among, words};
use crate::{Table, unit};

/// Words for a time, a rate or a percentage, besides units and the names of measured values.
const RESULTS: &str = "% perc percentage prozent pcpu util efficiency speedup timestamp timeout bitrate framerate \
    mhz ghz";
/// These also count at the end of a word, as in `cputime` or `CPUUtilization`.
const RESULT_SUFFIXES: [&str; 6] = ["time", "percent", "pct", "usage", "utilization", "utilisation"];
/// These may describe agents instead, as in `real cores` or `runtime threads`.
const ADJECTIVES: &str = "real realtime runtime rt response ops efficiency min us";
const PROCESSORS: &str = "cpu gpu";
/// A processor's load in percent is above this even with one agent. A scan over team sizes usually begins below it.
const MIN_PERCENT_BUSY: f64 = 32.0;

/// Whether the name or the cells of a column say that it has times, rates or percentages.
pub(super) fn is_result(table: &Table, column: usize) -> bool {
    let has_unit = |reading: Reading| {
        unit::is_unit(&reading.unit) || Kind::of(&reading.unit) == Kind::Value(Meaning::Throughput)
    };
    if readings(table, column).any(has_unit) {
        return true;
    }

    match judge_name(table.name(column)) {
        Evidence::None => false,
        Evidence::Weak => !has_team_sizes(table, column),
        Evidence::Strong => true,
    }
}

/// Whether a column named like `CPU` may say how busy the processors were, although it has no percent sign.
pub(super) fn may_be_utilisation(table: &Table, column: usize) -> bool {
    let mut words = words(table.name(column));
    words.retain(|word| !is_among(word, "avg average mean max peak total"));

    matches!(&words[..], [word] if is_among(word, PROCESSORS))
        && values(table, column).all(|value| value > MIN_PERCENT_BUSY)
}

/// How clearly a name says time, rate or percentage.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Evidence {
    None,
    /// The name has a second meaning: `t` is a time or a number of threads, and `host(s)` may be a plural.
    Weak,
    Strong,
}

fn judge_name(name: &str) -> Evidence {
    let words = words(name);
    let has = |list| words.iter().any(|word| is_among(word, list));
    if has(PROCESSORS) && has("load busy idle") {
        return Evidence::Strong;
    }

    let has_plural_s = name.contains("'s") || (name.contains("(s)") && !name.contains(" (s)"));
    let judge_word = |(place, word): (usize, &String)| {
        if !is_result_word(word) {
            return Evidence::None;
        }

        let is_weak =
            (word == "s" && has_plural_s) || has_other_meaning(&words[..place], word, &words[place + 1..]);
        if is_weak { Evidence::Weak } else { Evidence::Strong }
    };
    words.iter().enumerate().map(judge_word).max().unwrap_or(Evidence::None)
}

/// Whether the words around a time or a rate allow it to be a symbol for the agents, or a description of them.
fn has_other_meaning(before: &[String], word: &str, after: &[String]) -> bool {
    let previous = before.last().map_or("", String::as_str);
    let is_symbol = word.len() == 1 && word != "%" && after.is_empty();
    // A unit follows its quantity, so `cpu_s` is a time, but `-s` and `n_s` need not be. `t` is not a unit.
    let is_alone = word == "t" || before.iter().all(|word| is_among(word, "parameter n num #"));

    let noun = after.iter().find(|word| *word != "time");
    let is_adjective = is_among(word, ADJECTIVES) || (word == "time" && is_among(previous, "real run"));
    let describes_plural = is_adjective && noun.is_some_and(|noun| noun.ends_with('s'));

    // Examples are `jobs at a time` and `full-time staff`.
    let is_idiom = word == "time" && is_among(previous, "a same full part");
    (is_symbol && is_alone) || describes_plural || is_idiom
}

fn is_result_word(word: &str) -> bool {
    names::is_time_or_rate(word)
        || unit::time_unit(word).is_some()
        || is_among(word, RESULTS)
        || RESULT_SUFFIXES.iter().any(|suffix| word.ends_with(suffix))
}

/// Whether the cells look like team sizes: integers that rise, or that include one up to 2. Run times fall, and are seldom so small.
fn has_team_sizes(table: &Table, column: usize) -> bool {
    let values: Vec<_> = values(table, column).collect();
    let are_whole = values.iter().all(|value| value.fract() == 0.0);
    are_whole && (values.first() <= values.last() || values.iter().any(|value| *value <= 2.0))
}

fn values(table: &Table, column: usize) -> impl Iterator<Item = f64> {
    readings(table, column).filter_map(|reading| reading.with_point.or(reading.with_comma))
}

fn readings(table: &Table, column: usize) -> impl Iterator<Item = Reading> {
    let read = |cell| Reading::new(cell).or_else(|| informal::read(cell, Quantity::Measurement));
    super::columns::sample(table, column).filter_map(read)
}
