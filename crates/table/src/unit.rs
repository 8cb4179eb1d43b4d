//! Units of time, in the names of columns and in cells.

use crate::informal::Quantity;
use crate::text::{is_among, words};

/// The symbol of each unit, its other names, and its length in seconds. Days and weeks have no fixed
/// length, because a working day has fewer than 24 hours.
const TIMES: [(&str, &str, Option<f64>); 8] = [
    ("ns", "ns nsec nanos nanosecond nanoseconds", Some(1e-9)),
    ("us", "us \u{3bc}s \u{b5}s usec micros microsecond microseconds", Some(1e-6)),
    ("ms", "ms msec msecs millis millisecond milliseconds", Some(1e-3)),
    ("s", "s sec secs second seconds sekunden", Some(1.0)),
    ("min", "min mins minute minutes minuten", Some(60.0)),
    ("h", "h hr hrs hour hours stunden", Some(3600.0)),
    ("days", "d day days tage", None),
    ("weeks", "wk wks week weeks wochen", None),
];

/// Units of work. Before an `s`, as in `read_mb_s`, they are counted per second.
const WORK_UNITS: &str = "kb mb gb tb kib mib gib tib kbit mbit gbit bits bytes kbytes mbytes gbytes tok toks tokens \
    req reqs requests msg msgs ops kops mops flop gflop tflop tx txn txns img imgs iters it";
/// Things that are counted per second in `rows_s`. In `load_rows_s`, they may name a step whose time was measured.
const ITEMS: &str = "rows items records images frames events messages queries samples pages lines packets files docs \
    transactions iterations";

/// How [`convert`] counts work.
pub(crate) const WORKING_TIME: &str = "a day was read as 8 hours, and a week as 5 days";

/// The symbol of a unit of time, whichever way it is spelled.
pub(crate) fn time_unit(word: &str) -> Option<&'static str> {
    let word = word.to_lowercase();
    TIMES.iter().find(|(_, names, _)| is_among(&word, names)).map(|(symbol, ..)| *symbol)
}

/// The unit of time with which the name of a column ends, as in `latency_ms` or `Time (s)`.
pub(crate) fn time_unit_of(name: &str) -> Option<&'static str> {
    let words = words(name);
    // In `ops per s` the time is the denominator. A lone `min` is a minimum, and `worker(s)` is a plural.
    let is_other = words.iter().any(|word| word == "per") || words == ["min"];
    words.last().filter(|_| !is_other && !is_rate_without_slash(name)).and_then(|word| time_unit(word))
}

/// Whether a name such as `mb_s` or `tok_sec` stands for a rate. An identifier cannot contain the slash.
pub(crate) fn is_rate_without_slash(name: &str) -> bool {
    let is_rate = |words: Vec<String>| {
        // In `sec_per_tok_s`, the tokens are the denominator.
        let numerator = words.split(|word| word == "per").next().unwrap_or_default();
        let Some(place) = numerator.iter().position(|word| time_unit(word) == Some("s")) else {
            return false;
        };
        let Some((item, before)) = numerator[..place].split_last() else { return false };

        let is_statistic = |word: &String| is_among(word, "mean avg average median max min");
        let is_time = |word: &String| is_among(word, "time elapsed duration latency first");
        (is_among(item, WORK_UNITS) && !before.iter().any(is_time))
            || (is_among(item, ITEMS) && before.iter().all(is_statistic))
    };

    // Brackets set a unit apart, as in `tokens (s)`. Capitals start a word in `readMbS`, but not in `MiB_s`.
    let is_bracketed = ["(s", "[s"].iter().any(|unit| name.contains(unit));
    !is_bracketed && (is_rate(words(name)) || is_rate(words(&name.to_lowercase())))
}

/// Converts a value between two units, if they are the same or are both times of a known length.
pub(crate) fn convert(value: f64, from: &str, to: &str, quantity: Quantity) -> Option<f64> {
    if from == to {
        return Some(value);
    }
    let seconds = |unit| match (unit, quantity) {
        ("days", Quantity::Work) => Some(8.0 * 3600.0),
        ("weeks", Quantity::Work) => Some(5.0 * 8.0 * 3600.0),
        _ => TIMES.iter().find(|(symbol, ..)| *symbol == unit)?.2,
    };
    let (from, to) = (seconds(from)?, seconds(to)?);
    // The ratio of the larger unit to the smaller is a whole number, so this rounds only once.
    Some(if from > to { value * (from / to).round() } else { value / (to / from).round() })
}

/// Whether a text is a unit of time, a rate or a percentage.
pub(crate) fn is_unit(text: &str) -> bool {
    let words = words(text);
    match &words[..] {
        [word] => time_unit(word).is_some() || is_among(word, "% rps qps tps ops iops fps hz"),
        [.., per, last] => words.len() <= 4 && per == "per" && time_unit(last).is_some(),
        [] => false,
    }
}
