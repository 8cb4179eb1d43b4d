//! Draws a schedule as a Gantt chart in SVG, with a row for each agent.

use alloc::collections::BTreeSet;
use alloc::format;
use alloc::string::{String, ToString};
use core::fmt::Write;

use crate::coordination::schedule::Schedule;

/// The texts in the chart. Agents and tasks without a name are shown by number.
#[derive(Clone, Copy, Debug)]
pub struct Labels<'a> {
    /// The title of the chart. Screen readers read it first.
    pub title: &'a str,
    /// The names of the agents.
    pub agents: &'a [String],
    /// The names of the tasks.
    pub tasks: &'a [String],
    /// How many ticks make one unit of the times shown. 0 counts as 1.
    pub ticks: u64,
}

/// All lengths are in SVG units.
const WIDTH: f64 = 960.0;
const LEFT: f64 = 120.0;
const RIGHT: f64 = 24.0;
const TOP: f64 = 48.0;
const ROW: f64 = 32.0;
const BOTTOM: f64 = 40.0;
/// The approximate width of a letter.
const LETTER: f64 = 7.0;
/// Fill colours that differ in lightness as well, and are light enough for dark text.
const FILLS: [&str; 6] = ["#8ecae6", "#ffd166", "#b7e4c7", "#f4a6a6", "#cdb4db", "#e9c9a0"];
/// The fills of a chart that shows the critical path. They also differ in lightness.
const CRITICAL: &str = "#f28e6b";
const UNCRITICAL: &str = "#dcebf5";

/// Draws the chart. The schedule does not have to be valid. Each task has a tooltip with its name and
/// times, and names that do not fit are shortened. O(n).
pub fn gantt(schedule: &Schedule, labels: Labels) -> String {
    gantt_with_critical_path(schedule, labels, &[])
}

/// Draws the chart like [`gantt`], and marks these tasks by colour, by outline and in their tooltips. They
/// usually come from [`critical_path`](crate::coordination::dag::TaskGraph::critical_path).
pub fn gantt_with_critical_path(schedule: &Schedule, labels: Labels, path: &[usize]) -> String {
    let path: BTreeSet<_> = path.iter().collect();
    let height = TOP + ROW * schedule.agents as f64 + BOTTOM + if path.is_empty() { 0.0 } else { ROW };
    let end = schedule.placements.iter().map(|it| it.finish).fold(schedule.makespan, u64::max);
    let scale = Scale { ticks: labels.ticks.max(1), end: end.max(1) };
    let title = escape(labels.title);
    let mut out = format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 {WIDTH} {height}\" width=\"{WIDTH}\" \
         height=\"{height}\" role=\"img\" aria-labelledby=\"title desc\" font-family=\"sans-serif\" \
         font-size=\"12\" fill=\"#1b1b1b\">\n<title id=\"title\">{title}</title>\n\
         <desc id=\"desc\">{} tasks on {} agents, from 0 to {}</desc>\n\
         <rect width=\"100%\" height=\"100%\" fill=\"#ffffff\"/>\n\
         <text x=\"{LEFT}\" y=\"24\" font-size=\"16\">{title}</text>\n",
        schedule.placements.len(),
        schedule.agents,
        scale.time(schedule.makespan),
    );
    axis(&mut out, schedule, &scale);
    for agent in 0..schedule.agents {
        let name = short(&name(labels.agents, agent, "agent"), (LEFT - 16.0) / LETTER);
        let y = TOP + ROW * agent as f64 + ROW / 2.0 + 4.0;
        line(
            &mut out,
            format_args!("<text x=\"{}\" y=\"{y}\" text-anchor=\"end\">{name}</text>", LEFT - 8.0),
        );
    }
    for (task, placement) in schedule.placements.iter().enumerate() {
        let (x, until) = (scale.x(placement.start), scale.x(placement.finish));
        let (y, width) = (TOP + ROW * placement.agent as f64 + 3.0, until - x);
        let name = name(labels.tasks, task, "task");
        let (fill, outline, remark) = match path.contains(&task) {
            true => (CRITICAL, 1.5, ", on the critical path"),
            false if path.is_empty() => (FILLS[task % FILLS.len()], 0.5, ""),
            false => (UNCRITICAL, 0.5, ""),
        };
        let (from, to) = (scale.time(placement.start), scale.time(placement.finish));
        let (tip, shown) = (escape(&name), short(&name, (width - 6.0) / LETTER));
        line(
            &mut out,
            format_args!(
                "<g><title>{tip}: {from} to {to}{remark}</title><rect x=\"{x:.2}\" y=\"{y}\" width=\"{width:.2}\" \
                 height=\"{}\" fill=\"{fill}\" stroke=\"#1b1b1b\" stroke-width=\"{outline}\"/>\
                 <text x=\"{:.2}\" y=\"{}\">{shown}</text></g>",
                ROW - 6.0,
                x + 3.0,
                y + 17.0,
            ),
        );
    }
    if !path.is_empty() {
        legend(&mut out, height - ROW);
    }
    out.push_str("</svg>\n");
    out
}

fn legend(out: &mut String, y: f64) {
    for (x, fill, outline, text) in
        [(LEFT, CRITICAL, 1.5, "critical path"), (LEFT + 130.0, UNCRITICAL, 0.5, "other tasks")]
    {
        line(
            out,
            format_args!(
                "<rect x=\"{x}\" y=\"{y}\" width=\"22\" height=\"14\" fill=\"{fill}\" stroke=\"#1b1b1b\" \
                 stroke-width=\"{outline}\"/><text x=\"{}\" y=\"{}\">{text}</text>",
                x + 28.0,
                y + 11.0
            ),
        );
    }
}

/// Converts ticks to positions and labels.
struct Scale {
    ticks: u64,
    end: u64,
}

impl Scale {
    fn x(&self, time: u64) -> f64 {
        LEFT + (WIDTH - LEFT - RIGHT) * (time as f64 / self.end as f64)
    }

    /// The time in units, without trailing zeros. It has up to three decimals, or more if a tick needs them.
    fn time(&self, time: u64) -> String {
        let text = format!("{:.*}", self.ticks.ilog10().max(3) as usize, time as f64 / self.ticks as f64);
        text.trim_end_matches('0').trim_end_matches('.').to_string()
    }
}

/// Draws a labelled line at each round time, and a dashed one at the makespan.
fn axis(out: &mut String, schedule: &Schedule, scale: &Scale) {
    let bottom = TOP + ROW * schedule.agents as f64;
    let step = step(scale.end);
    let round = (0..).map(|number| number * step).take_while(|time| *time <= u128::from(scale.end));
    for time in round.filter_map(|time| u64::try_from(time).ok()) {
        let (x, label) = (scale.x(time), scale.time(time));
        line(
            out,
            format_args!(
                "<path d=\"M{x:.2} {TOP}V{bottom}\" stroke=\"#d0d0d0\"/>\
                 <text x=\"{x:.2}\" y=\"{}\" text-anchor=\"middle\">{label}</text>",
                bottom + 18.0
            ),
        );
    }
    let x = scale.x(schedule.makespan);
    line(
        out,
        format_args!("<path d=\"M{x:.2} {TOP}V{bottom}\" stroke=\"#b00020\" stroke-dasharray=\"4 3\"/>"),
    );
}

/// The distance between lines: 1, 2 or 5 times a power of ten, such that there are at most ten steps.
fn step(end: u64) -> u128 {
    let powers = (0..=20).map(|power| 10_u128.pow(power)).flat_map(|ten| [ten, 2 * ten, 5 * ten]);
    powers.into_iter().find(|step| u128::from(end) <= step * 10).unwrap_or(u128::MAX)
}

fn name(names: &[String], place: usize, what: &str) -> String {
    names.get(place).cloned().unwrap_or_else(|| format!("{what} {place}"))
}

/// Shortens the name to the number of letters that fit, and escapes it.
fn short(name: &str, letters: f64) -> String {
    // A negative number of letters becomes 0.
    let room = letters as usize;
    let fits = name.chars().count() <= room;
    let kept: String = name.chars().take(if fits { room } else { room.saturating_sub(1) }).collect();
    if fits || kept.is_empty() { escape(&kept) } else { escape(&kept) + "\u{2026}" }
}

/// Escapes text for XML, and replaces characters that XML does not allow or that change the writing direction. O(n).
pub fn escape(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    for c in text.chars() {
        match c {
            '&' => out.push_str("&amp;"),
            '<' => out.push_str("&lt;"),
            '>' => out.push_str("&gt;"),
            '"' => out.push_str("&quot;"),
            '\'' => out.push_str("&#39;"),
            '\u{fffe}' | '\u{ffff}' => out.push('\u{fffd}'),
            // Unicode's Bidi_Control characters, and its separators of lines and paragraphs.
            '\u{61c}' | '\u{200e}' | '\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}' => {
                out.push('\u{fffd}')
            }
            c if c.is_control() => out.push(' '),
            c => out.push(c),
        }
    }
    out
}

fn line(out: &mut String, text: core::fmt::Arguments) {
    // Writing to a string cannot fail.
    let _ = writeln!(out, "{text}");
}
