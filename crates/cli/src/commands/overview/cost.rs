//! Simulates teams of every size on one project, and compares their times with the analytic bounds.
//! `docs/library/coordination.md` begins with the same project.

use std::error::Error;

use althing::coordination::laws::{Load, amdahl};
use althing::coordination::regimes::Sandwich;
use althing::coordination::simulator::{self, Running, Syncs, Task};
use althing::coordination::sync_cost::{Shape, SyncCost};
use althing::coordination::{Count, Fraction, NonNegative, Positive};
use althing_check::cli::Verdict;
use comfy_table::presets;

use crate::table::{align_right, table};

/// The project begins with one task of this many hours, for which all others wait.
const SERIAL_HOURS: f64 = 10.0;
/// The hours of the other tasks. Each length is equally common, and the longest start first.
const TASK_HOURS: [f64; 5] = [5.0, 4.0, 3.0, 2.0, 1.0];
const PARALLEL_TASKS: usize = 30;
/// At the end, one agent talks to each of the others for this many hours.
const SYNC_HOURS: f64 = 2.5;
const MAX_AGENTS: u32 = 32;
/// The table has these teams, and the best one.
const SHOWN: [u32; 2] = [1, MAX_AGENTS];
/// The relative error that rounding may cause.
const TOLERANCE: f64 = 1e-12;

struct Team {
    agents: u32,
    /// The time by Amdahl's law, in which coordination is free.
    amdahl: f64,
    time: Sandwich,
}

/// The text, and whether every team is within its bounds.
pub fn section() -> (String, Verdict) {
    match teams() {
        Ok(teams) => describe(&teams),
        Err(error) => (format!("Amdahl's law: FAILED: {error}"), Verdict::Bad),
    }
}

fn parallel_hours() -> impl Iterator<Item = f64> {
    TASK_HOURS.into_iter().flat_map(|hours| [hours; PARALLEL_TASKS / TASK_HOURS.len()])
}

fn work() -> f64 {
    SERIAL_HOURS + parallel_hours().sum::<f64>()
}

fn teams() -> Result<Vec<Team>, Box<dyn Error>> {
    let mut tasks = vec![Task { time: Positive::new(SERIAL_HOURS)?, after: Vec::new() }];
    for hours in parallel_hours() {
        tasks.push(Task { time: Positive::new(hours)?, after: vec![0] });
    }
    let longest = parallel_hours().fold(0.0, f64::max);
    let load = Load::new(Positive::new(parallel_hours().sum())?, Positive::new(longest)?)?;
    let parallel = Fraction::new(1.0 - SERIAL_HOURS / work())?;
    let sync = SyncCost { price: NonNegative::new(SYNC_HOURS)?, shape: Shape::Linear };
    let every = Count::new(tasks.len().try_into()?)?;
    let team = |agents| {
        let count = Count::new(agents)?;
        let pause = NonNegative::new(sync.at(count))?;
        let syncs = Syncs { every, pause, rework: NonNegative::ZERO, running: Running::Held };
        let amdahl = work() / amdahl(parallel, count.into());
        let time = Sandwich {
            lower: SERIAL_HOURS + sync.time(&load, count),
            simulated: simulator::run(&tasks, count, syncs)?.makespan,
            upper: SERIAL_HOURS + load.at_most(count.into()) + pause.get(),
        };
        Ok(Team { agents, amdahl, time })
    };
    (1..=MAX_AGENTS).map(team).collect()
}

fn describe(teams: &[Team]) -> (String, Verdict) {
    let best = teams.iter().min_by(|a, b| a.time.simulated.total_cmp(&b.time.simulated)).map(|it| it.agents);
    let mut table = table(["agents", "no syncing", "lower bound", "simulated", "upper bound", ""]);
    // The screen has no row left for a line under the header.
    table.load_style(presets::NOTHING);
    align_right(&mut table, 0..5);
    let mut verdict = Verdict::Good;
    for Team { agents, amdahl, time } in teams {
        let remark = if !time.is_ordered(TOLERANCE) {
            verdict = Verdict::Bad;
            "FAILED: outside its bounds".to_owned()
        } else if best == Some(*agents) {
            "the best team".to_owned()
        } else if SHOWN.contains(agents) {
            String::new()
        } else {
            continue;
        };
        let hours = [*amdahl, time.lower, time.simulated, time.upper].map(|hours| format!("{hours:.1} h"));
        table.add_row([agents.to_string()].into_iter().chain(hours).chain([remark]));
    }
    let text = format!(
        "Amdahl's law: {SERIAL_HOURS} h serial, {} h in {PARALLEL_TASKS} tasks, {SYNC_HOURS} h of syncing per extra agent\n{}",
        work() - SERIAL_HOURS,
        table.trim_fmt()
    );
    (text, verdict)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_smallest_and_the_largest_team_take_their_closed_form_times() {
        let (text, verdict) = section();
        assert_eq!(verdict, Verdict::Good, "{text}");
        let rows: Vec<_> =
            text.lines().map(|it| it.split_whitespace().collect::<Vec<_>>().join(" ")).collect();
        assert_eq!(rows[2], "1 100.0 h 100.0 h 100.0 h 100.0 h");
        // 10 + 90/32 by Amdahl. Each task has its own agent, so 10 + 5 + 77.5. Graham's bound adds 85/32.
        assert_eq!(rows[4], "32 12.8 h 92.5 h 92.5 h 95.2 h");
        // The manual gets this team and its time from `SyncCost::optimum`.
        assert_eq!(rows[3], "6 25.0 h 37.5 h 37.5 h 41.7 h the best team");
    }

    #[test]
    fn any_team_outside_its_bounds_is_shown_and_fails() {
        for index in 0..MAX_AGENTS as usize {
            for is_too_fast in [true, false] {
                let mut teams = teams().expect("the project is valid");
                let time = &mut teams[index].time;
                time.simulated = if is_too_fast { time.lower - 0.01 } else { time.upper + 0.01 };
                let (text, verdict) = describe(&teams);
                assert_eq!(verdict, Verdict::Bad);
                let row = text.lines().find(|line| line.contains("FAILED")).expect("a failed row");
                assert!(row.trim().starts_with(&format!("{} ", index + 1)), "{text}");
            }
        }
    }
}
