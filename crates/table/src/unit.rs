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
    words.last().filter(|_| !is_other).and_then(|word| time_unit(word))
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
