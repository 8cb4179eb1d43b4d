//! Prints the answer, and then a table of team sizes.

use std::collections::BTreeSet;
use std::io::{self, Write};
use std::iter::successors;

use althing::coordination::Count;
use althing::coordination::laws::amdahl_limit;
use serde_json::json;

use super::job::{Job, Team};
use crate::table::{align_right, table};
use crate::text::{figure, print_json};

/// Up to this size, the teams in the table double. A table of larger ones has powers of ten, to stay short.
const MAX_DOUBLED: u32 = 256;

/// `solution` is the sentence that answers `--speedup`.
pub fn text(job: &Job, solution: Option<&str>) -> io::Result<()> {
    if let Some(solution) = solution {
        writeln!(io::stdout(), "{solution}")?;
    }

    let mut header = vec!["agents", "speed-up", "efficiency"];
    if job.work.is_some() {
        header.push("time");
    }
    if job.sync.is_some() {
        header.push("of which sync");
    }

    let mut table = table(header.iter().copied());
    align_right(&mut table, 0..header.len());
    for team in teams(job) {
        let efficiency = format!("{:.0}%", 100.0 * team.efficiency);
        let cells = [
            team.agents.to_string(),
            number(team.speedup),
            efficiency,
            number(team.time),
            number(team.overhead),
        ];
        table.add_row(&cells[..header.len()]);
    }
    writeln!(io::stdout(), "{}\n\n{}", answer(job), table.trim_fmt())
}

pub fn json(job: &Job) -> io::Result<()> {
    print_json(&json!({
        "kind": "amdahl",
        "parallel": job.parallel,
        "work": job.work(),
        "sync": job.sync,
        "limit": amdahl_limit(job.parallel),
        "team": job.team(job.agents),
        "best": job.best(),
    }))?;

    for team in teams(job) {
        let mut line = json!(team);
        line["kind"] = "team".into();
        print_json(&line)?;
    }
    Ok(())
}

fn answer(job: &Job) -> String {
    let team = job.team(job.agents);
    let limit = amdahl_limit(job.parallel);
    if job.sync.is_none() {
        let speedup =
            format!("A team of {} is {} times as fast as one agent", team.agents, number(team.speedup));
        let time = job.work.map_or_else(String::new, |_| format!(", and takes {}", number(team.time)));
        return match limit {
            Some(limit) => format!("{speedup}{time}.\nNo team is more than {} times as fast.", number(limit)),
            None => format!("{speedup}{time}.\nWithout serial work, the speed-up has no limit."),
        };
    }

    let best = job.best();
    let time = number(best.time);
    if best.agents == Count::ONE {
        return format!("One agent is best, and takes {time}. No team of up to {} is faster.", job.agents);
    }

    // Only a team below the limit of `--agents` is known to beat all larger ones.
    let among = if best.agents == job.agents { format!(" of up to {}", job.agents) } else { String::new() };
    format!(
        "The best team{among} has {} agents, and takes {time}.\nIt is {} times as fast as one agent.",
        best.agents,
        number(best.speedup)
    )
}

/// The teams in the table, in ascending order. They include the largest and the best one.
fn teams(job: &Job) -> impl Iterator<Item = Team> {
    let factor = if job.agents.get() <= MAX_DOUBLED { 2 } else { 10 };
    let powers = successors(Some(1_u32), |size| size.checked_mul(factor)).flat_map(Count::new);
    let mut sizes: BTreeSet<_> = powers.take_while(|size| *size < job.agents).collect();
    sizes.extend([job.agents, job.best().agents]);
    sizes.into_iter().map(|size| job.team(size))
}

/// A number with three significant digits, or with all its whole digits. It has no trailing zeros after the point.
pub fn number(value: f64) -> String {
    if (100.0..1e12).contains(&value) {
        return format!("{value:.0}");
    }
    let text = figure(value, 3);
    if text.contains('.') && !text.contains('e') {
        text.trim_end_matches('0').trim_end_matches('.').to_owned()
    } else {
        text
    }
}
