//! Reads when a usage limit ends. Clients write that for people: `3pm (Europe/Oslo)`, `Jan 2nd, 2027 3:05 PM`, `2h5m`.

use std::time::Duration;

use jiff::civil::{Date, Time};
use jiff::fmt::strtime;
use jiff::tz::TimeZone;
use jiff::{SignedDuration, ZonedDateTime};

/// A weekly limit ends within this time. A later reset is more likely misread, so the worker tries again by then.
const MAX_WAIT: Duration = Duration::from_secs(8 * 24 * 3600);
/// Clients cut off the seconds.
const PRECISION: SignedDuration = SignedDuration::from_mins(1);
/// A time that has passed by less than this is not tomorrow's: the provider is late, or the clocks differ.
const RECENT: SignedDuration = SignedDuration::from_hours(1);

/// The time until the reset with which `text` begins. `None` if it is unreadable or has passed.
pub(super) fn wait(text: &str, now: &ZonedDateTime) -> Option<Duration> {
    let first = text.split_whitespace().next()?.trim_end_matches(['.', ',', ')']);
    let wait = first.parse().ok().or_else(|| until_clock_time(text, now))?;
    Duration::try_from(wait).ok().map(|wait| wait.min(MAX_WAIT))
}

fn until_clock_time(text: &str, now: &ZonedDateTime) -> Option<SignedDuration> {
    let lowercase = text.to_ascii_lowercase();
    let end = ["am", "pm"].into_iter().filter_map(|half| lowercase.find(half)).min()?;
    let now = match text[end + 2..].strip_prefix(" (") {
        Some(rest) => now.with_time_zone(TimeZone::get(rest.split_once(')')?.0).ok()?),
        None => now.clone(),
    };
    let words: Vec<_> =
        lowercase[..end].split([' ', ',', '\u{202f}']).filter(|word| !matches!(*word, "" | "at")).collect();
    let (clock, date) = words.split_last()?;
    let minutes = if clock.contains(':') { "" } else { ":00" };
    let time = Time::strptime("%I:%M%P", format!("{clock}{minutes}{}", &lowercase[end..end + 2])).ok()?;
    let moments = dates(date, now.date())?.into_iter().filter_map(|date| {
        // When the clocks go back, an hour occurs twice. Waking up early only costs a refused request.
        date.to_datetime(time).to_zoned_datetime(now.time_zone().clone()).ok()
    });
    moments.map(|moment| now.duration_until(&moment) + PRECISION).find(|wait| *wait > -RECENT)
}

/// The dates that the words before a time can mean, the earliest first.
fn dates(words: &[&str], today: Date) -> Option<Vec<Date>> {
    let (month, day, year) = match words {
        [] => return Some(vec![today.yesterday().ok()?, today, today.tomorrow().ok()?]),
        [month, day] => (month, day, None),
        [month, day, year] => (month, day, Some(year.parse().ok()?)),
        _ => return None,
    };
    let month = strtime::parse("%b", month).ok()?.month()?;
    let day = day.trim_end_matches(char::is_alphabetic).parse().ok()?;
    let year = year.unwrap_or(today.year() + i16::from(today.month() == 12 && month == 1));
    Some(vec![Date::new(year, month, day).ok()?])
}

#[cfg(test)]
mod tests {
    use super::wait;

    #[test]
    fn a_reset_is_read_as_each_client_writes_it() {
        let now = "2026-12-30T22:00+01:00[+01:00]".parse().expect("it is a time");
        for (text, minutes) in [
            ("11pm", Some(61)),
            ("11pm (UTC)", Some(121)),
            ("12:30am", Some(151)),
            ("Jan 1 at 10pm", Some(2 * 24 * 60 + 1)),
            ("Dec 31, 1am (UTC) · more", Some(241)),
            ("10:00 PM.", Some(1)),
            ("Dec 31st, 2026 12:05 AM.", Some(126)),
            ("2h5m0s.", Some(125)),
            ("120.5s", Some(2)),
            ("Jan 1st, 9999 1:00 AM", Some(8 * 24 * 60)),
            ("9:55 PM.", None),
            ("Dec 29 at 1pm", None),
            ("11pm (Nowhere/Town)", None),
            ("25pm", None),
            ("when the team pays", None),
            ("", None),
        ] {
            assert_eq!(wait(text, &now).map(|wait| wait.as_secs() / 60), minutes, "{text}");
        }
    }
}
